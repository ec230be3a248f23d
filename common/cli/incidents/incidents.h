/* What the commands about incidents share. */
#pragma once

#include <json-c/json.h>

void incidents_print(struct json_object *list); /* a table, as of `incidents list` */
