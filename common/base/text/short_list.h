/* Writes lists that name only their first items, such as "fra1, ams1 and 3 more".
 *
 *     struct short_list list = {.out = &b, .max = 2};
 *
 *     for (size_t i = 0; i < n; i++)
 *         short_list_add(&list, sites[i]);
 *     short_list_end(&list); */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"

struct short_list {
    struct buf *out;
    size_t max;          /* Maximum number of items to write. */
    const char *opening; /* Precedes the first item. May be NULL. */
    size_t n;            /* Number of items so far, including the omitted ones. */
};

void short_list_add(struct short_list *l, struct str item);
/* Counts an item. If the list has room, writes the separator and returns true, and the caller then
 * appends the item to l->out. */
MUST_CHECK bool short_list_next(struct short_list *l);
/* Appends " and N more" if any items were omitted. */
void short_list_end(const struct short_list *l);

/* These functions produce only the suffix " and N more", which is empty unless total > shown. */
void short_list_add_suffix(struct buf *b, size_t total, size_t shown);
const char *short_list_suffix(struct arena *a, size_t total, size_t shown);
