/* Declares the functions and methods that templates can call, both Go's built-in ones and
 * Alertmanager's. */
#pragma once

#include "common/core/template/value.h"

/* Returns NULL if there is no function with this name. */
const struct tv_func *funcs_find(struct str name);

/* Returns true if `f` is one of Go's built-in functions rather than Alertmanager's. */
bool funcs_is_builtin(const struct tv_func *f);

/* The results of a comparison. The variant of a comparison function is the set of results for which
 * it returns true. */
enum { ORDER_LESS = 1, ORDER_EQUAL = 2, ORDER_GREATER = 4 };

int fn_print(struct tv_call *c);      /* Implements the built-in function print. */
int method_string(struct tv_call *c); /* Implements the String method of every type that has one. */

/* The function tables, each defined in the file of the same name and terminated by an entry without
 * a name. */
extern const struct tv_func funcs_builtin[], funcs_alertmanager[], funcs_messages[];

/* The method tables that the type descriptions in value.c refer to. */
extern const struct tv_func methods_time[], methods_duration[], methods_named_int[], methods_kv[],
    methods_pairs[], methods_strings[], methods_alerts[], methods_data[], methods_incident[];
