/* Macros for growable arrays. They work on any struct with the members `v`, `n` and `cap`:
 *
 *     struct names { struct str *v; size_t n, cap; } names = {0};
 *     *VEC_PUSH(&names) = name;
 *     VEC_EACH(&names, struct str, it) …
 *     VEC_CLEAR(&names); */
#pragma once

#include "common/base/base.h"

#include <stdlib.h>

/* Grows the array if necessary so that it can hold n + 1 elements. */
void *vec_grow(void *v, size_t n, size_t *cap, size_t size);

/* VEC_PUSH appends an uninitialized element and returns a pointer to it, which is valid until the
 * next push. */
/* NOLINTBEGIN(bugprone-sizeof-expression): the elements may be pointers */
#define VEC_PUSH(vec) \
    ((vec)->v = vec_grow((vec)->v, (vec)->n, &(vec)->cap, sizeof(*(vec)->v)), &(vec)->v[(vec)->n++])
#define VEC_EACH(vec, type, it) \
    for (type *it = (vec)->v; it != NULL && it < (vec)->v + (vec)->n; it++)
#define VEC_REMOVE(vec, i) \
    vec_remove_at((vec)->v, &(vec)->n, (i), \
                  sizeof(*(vec)->v)) /* Preserves the order of the other elements. */
/* NOLINTEND(bugprone-sizeof-expression) */
#define VEC_CLEAR(vec) (free((vec)->v), (vec)->v = NULL, (vec)->n = (vec)->cap = 0)

void vec_remove_at(void *v, size_t *n, size_t i, size_t size);
