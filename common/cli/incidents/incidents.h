/* Output helpers shared by the incident commands. */
#pragma once

#include <json-c/json.h>

/* Prints the incidents in the table format of "incidents list". */
void incidents_print(struct json_object *list);
