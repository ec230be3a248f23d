/* Finds the users and receivers that a reload has added, removed or changed. The list is usually
 * short, so searching it is much faster than looking up a name in both configurations. */
#pragma once

#include "common/base/str.h"

struct global_config;

struct changed_names {
    struct str *v; /* Sorted. The names belong to the two configurations. */
    size_t n, cap;
};

/* Lists the users and receivers that only one configuration has, and the receivers whose settings
 * differ. Release the result with VEC_CLEAR. */
struct changed_names changed_names_between(const struct global_config *a,
                                           const struct global_config *b);
/* Returns whether a page's target, which is RECEIVER or USER/RECEIVER, has one of the names. */
bool changed_names_affect(const struct changed_names *names, struct str target);
