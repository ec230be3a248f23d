/* Helpers that sort and print lists from the API in the same way as amtool. */
#pragma once

#include "common/base/str.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/amtool_columns.h"

/* Sorts the objects of the array stably by the time that `time_of` returns for them and `key`. */
void list_sort(struct json_object *array, const char *key,
               struct go_time (*time_of)(struct json_object *o, const char *key));
void list_print_json(struct json_object *v); /* Prints the value to stdout as one line of JSON. */
/* Adds a cell that shows the time stored under `key`. */
void list_add_date(const struct am *am, struct tabbed *t, struct json_object *o, const char *key);

typedef void (*list_add_row_fn)(const struct am *am, struct tabbed *t, struct json_object *o);
/* Prints one row for each object, sorted by the time under `time_key`. `titles` is a
 * comma-separated list. */
void list_print_table(const struct am *am, struct json_object *array, const char *time_key,
                      const char *titles, list_add_row_fn add_row);
