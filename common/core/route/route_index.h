/* Finds the children of a route that may match an alert, in time that depends on the alert's labels
 * instead of the number of children.
 *
 * Each child is indexed under the matcher that it shares with the fewest siblings. The key is the
 * label name plus an equality value, the values of an alternation of literals, or the literal
 * prefixes or substrings of a regex (see model/regex_prefixes.h). A child can also be indexed under
 * the regex itself, and such regexes on one label are evaluated together in a regex_set. A child
 * that has only negations or matchers that accept a missing label is a candidate for every alert.
 *
 * Candidates are returned in file order. The caller evaluates all their matchers and stops after
 * the first match without `continue`, so the index affects only speed, never the result.
 *
 * Unlike mute/match_index.h, this index is immutable and returns candidates one at a time, so a
 * long list of identical children costs no more than the first one. */
#pragma once

#include "common/core/model/labels.h"

#define ROUTE_INDEX_CHILDREN_MIN 8 /* Routes with fewer children are scanned without an index. */

struct route;
struct route_index;

/* Builds an index in the arena. Only its regex sets are allocated separately. `children` is
 * borrowed for the lifetime of the index. */
struct route_index *route_index_new(const struct route *const *children, size_t n, struct arena *a);
void route_index_clear(struct route_index *ix); /* Frees the regex sets. `ix` may be NULL. */

struct route_run { /* A list of child positions in ascending order. */
    const uint32_t *v;
    size_t n;
};

#define ROUTE_WALK_RUNS 8 /* Candidate lists stored inline. Larger walks use the arena. */

/* Iterator over the candidate children. Its members are private to route_index.c. */
struct route_walk {
    struct arena *arena;
    struct route_run *runs;
    size_t n, cap;
    struct route_run first[ROUTE_WALK_RUNS];
};

#define ROUTE_WALK_END SIZE_MAX

void route_walk_begin(struct route_walk *w, const struct route_index *ix, struct labels labels,
                      struct arena *a);
/* Returns the next candidate's position in ascending order, or ROUTE_WALK_END. */
size_t route_walk_next(struct route_walk *w);
