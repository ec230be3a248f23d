/* Declares the functions and methods that templates can call, both Go's built-in ones and
 * Alertmanager's. */
#pragma once

#include "common/core/template/value.h"

/* Returns NULL if there is no function with this name. */
const struct tv_func *funcs_find(struct str name);

/* Returns true if `f` is one of Go's built-in functions rather than Alertmanager's. */
bool funcs_is_builtin(const struct tv_func *f);

/* The function tables, each defined in the file of the same name and terminated by an entry without
 * a name. */
extern const struct tv_func funcs_builtin[], funcs_alertmanager[];

/* The method tables that the type descriptions in value.c refer to. */
extern const struct tv_func methods_time[], methods_duration[], methods_named_int[], methods_kv[],
    methods_pairs[], methods_strings[], methods_alerts[], methods_data[];
