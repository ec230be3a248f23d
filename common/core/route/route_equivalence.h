/* Finds routes that can produce groups with the same key for the same receiver. Such groups share
 * their entries in the notification log. */
#pragma once

#include "common/core/route/route.h"

/* Returns all routes of the tree, sorted by key, then by receiver, and then in tree order. The
 * caller must free the array. */
const struct route **routes_sorted_by_key(const struct route *root, size_t *ret_n);

/* Returns whether two routes of one tree have the same key and the same receiver. */
bool routes_collide(const struct route *a, const struct route *b);
/* Returns whether two routes collide and also group and notify in the same way. Equivalent routes
 * share their groups, so an alert that matches both is notified once. */
bool routes_are_equivalent(const struct route *a, const struct route *b);

/* Returns an array that maps the index of each route to the first route in tree order that is
 * equivalent to it, which is usually the route itself. The caller must free the array. */
const struct route **routes_first_equivalents(const struct route *root);
