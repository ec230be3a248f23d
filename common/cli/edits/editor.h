/* The steps that "schedule edit" and "teams edit" share. They load a setting, change it, print the
 * effect, and save it after a confirmation. */
#pragma once

#include "common/cli/lib/http_client.h"

extern const struct cli_table cli_rotation_editor, cli_policy_editor;

#define EDITOR_OPTIONS_N 4
extern const struct cli_option editor_options[EDITOR_OPTIONS_N];

/* Applies the command's options to the value. */
typedef int editor_change(const struct cli_args *a, struct json_object *value, struct err *err);

/* Edits a setting of the object that the first argument names, and returns the exit status. */
int editor_run(const struct cli_args *a, const char *kind, const char *setting,
               editor_change *change);
/* Reads an option that counts from 1 to `max`, as an index. It may be omitted if `max` is 1. */
MUST_CHECK int editor_index(const struct cli_args *a, const char *option, size_t max, size_t *ret,
                            struct err *err);
/* Sets the key to the option's value if the option is given. */
void editor_set(struct json_object *o, const char *key, const struct cli_args *a,
                const char *option);
