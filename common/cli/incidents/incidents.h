/* Implements "tocsinctl incidents list" and "tocsinctl incidents show". This header exports the
 * incident table, which the bulk actions print before they ask for confirmation. */
#pragma once

#include <json-c/json.h>

/* Prints the incidents in the table format of "incidents list". */
void incidents_print(struct json_object *list);
