/* A small set of users who are on call together. It is passed by value, and it borrows the users
 * from a configuration. Users are compared by name, so sets from two configurations can be
 * compared. */
#pragma once

#include "common/base/arena.h"
#include "common/base/str.h"

#define PEOPLE_SET_MAX 10

struct person;

struct people_set { /* Has no duplicates, and keeps the order in which the users were added. */
    const struct person *v[PEOPLE_SET_MAX];
    size_t n;
};

/* Adds the user unless the set already has them. The set must not be full. */
void people_set_add(struct people_set *s, const struct person *p);
bool people_set_has(const struct people_set *s, const struct person *p);
/* Returns whether both sets have the same users, in any order. */
bool people_set_equal(const struct people_set *a, const struct people_set *b);
/* Returns the users who are in `a` but not in `b`. */
struct people_set people_set_minus(const struct people_set *a, const struct people_set *b);
/* Returns the display names in the form "Ann Lee, bob and eve", or "" if the set is empty. */
struct str people_set_names(const struct people_set *s, struct arena *a);
