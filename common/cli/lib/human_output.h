/* Prints JSON objects in human-readable form. It tolerates unexpected input. A missing field
 * becomes an empty cell, fields without a column are omitted, and values can have any type. */
#pragma once

#include "common/cli/lib/http_client.h"
#include "common/cli/lib/table.h"

struct object_column {
    const char *title;
    const char *keys[2]; /* JSON keys to try in order. keys[1] may be NULL. */
    const char *none;    /* Placeholder for a value that is present but empty. May be NULL. */
    enum table_kind kind;
};

/* Prints a table with one row per object in `list`, or `when_empty` if the list is empty or NULL.
 */
void objects_print_table(struct json_object *list, const struct object_column *columns, size_t n,
                         const char *when_empty);

/* Like objects_print_table, but every key that occurs gets a column, with the key as its title.
 * `internal` lists the keys of the internal columns. */
void objects_print_all_keys(struct json_object *list, const char *const *internal, size_t n,
                            const char *when_empty);

/* Prints the fields of the object as a table of names and values. Omits the version field "v",
 * nulls, empty arrays and arrays of objects. */
void objects_print_fields(struct json_object *o);

bool objects_is_list(struct json_object *v); /* Returns whether `v` is an array of objects. */
/* Returns the object under `key` if the response wraps its payload that way, and otherwise the
 * response itself. */
struct json_object *objects_unwrap(struct json_object *response, const char *key);

/* Prints the response body unchanged, adding a final newline if it is missing. */
void objects_print_json(const struct cli_response *a);

/* Stores a string in the object, for example to change the text of a table cell. */
void objects_set_text(struct json_object *o, const char *key, struct str text);

/* Adds the members of `from` to `to`, replacing those with the same keys. `from` may be NULL. */
void objects_merge(struct json_object *to, struct json_object *from);
/* Prints the string stored under `key` as a warning, unless it is missing or empty. */
void objects_warn(struct json_object *o, const char *key);

/* Runs a command that fetches `path` from a global node, and returns its exit status. `print` gets
 * the array named `list`, or the whole response if `list` is NULL. With -o json, the response is
 * printed unchanged instead. */
int objects_show(const struct cli_args *a, const char *path, const char *list,
                 void (*print)(struct json_object *o));
