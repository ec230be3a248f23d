/* Sorts arrays, and copies and grows arrays in an arena. */
#pragma once

#include "common/base/arena.h"

#include <stdlib.h>

/* Returns -1, 0 or 1 if the number a is less than, equal to or greater than b. */
#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))

/* Comparison functions for qsort and bsearch. Each element must be of the named type, or a struct
 * whose first member is of that type. */
int order_by_str(const void *a, const void *b);
int order_by_u64(const void *a, const void *b);
int order_by_i64(const void *a, const void *b);

/* Returns a copy of `size` bytes. `p` may be NULL if `size` is 0. */
void *arena_copy(struct arena *a, const void *p, size_t size);

/* Works like VEC_PUSH (see vec.h), but allocates from an arena. */
/* NOLINTBEGIN(bugprone-sizeof-expression): the elements may be pointers */
#define ARENA_PUSH(a, vec) \
    ((vec)->v = arena_grow((a), (vec)->v, (vec)->n, &(vec)->cap, sizeof(*(vec)->v)), \
     &(vec)->v[(vec)->n++])
/* NOLINTEND(bugprone-sizeof-expression) */
void *arena_grow(struct arena *a, void *v, size_t n, size_t *cap, size_t size);
