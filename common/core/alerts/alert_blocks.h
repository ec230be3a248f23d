/* Where the alerts of a table lie: in blocks, side by side as they came. So whoever looks at all of
 * them reads memory in its order, which takes a fraction of the time of going from one to another.
 * An alert keeps its address.
 *
 * Blocks, and not alerts, stand in the order of their ends: a source moves the end of each alert
 * every minute, and it is seldom the earliest of its block. */
#pragma once

#include "common/base/heap.h"
#include "common/base/queue.h"
#include "common/core/alerts/alerts.h"

struct alert_block;

struct alert_blocks {
    struct alert_block **v; /* NULL where one has become empty, for the next that is made */
    size_t n, cap;
    TAILQ_HEAD(roomy_blocks, alert_block) roomy; /* not full */
    struct heap ends; /* no alert of a block ends before its time there */
};

void alert_blocks_init(struct alert_blocks *b);
void alert_blocks_clear(struct alert_blocks *b);
struct alert *alert_blocks_add(struct alert_blocks *b); /* zeroed, but for its place and end */
void alert_blocks_remove(struct alert_blocks *b, struct alert *a);
/* The next n, or fewer at the end, mostly the newest first; *place is 0 at first. Whatever has
 * changed meanwhile, one that is there from the first call to the last is returned once. */
size_t alert_blocks_next(const struct alert_blocks *b, size_t *place, struct alert **ret, size_t n);

/* Whether that has come by the place where the alert lies, or never will. */
static inline bool alert_blocks_passed(size_t place, const struct alert *a)
{
    return place > 0 && a->place >= place - 1;
}

void alert_blocks_set_end(struct alert_blocks *b, struct alert *a, int64_t until_mono_ms);
int64_t alert_blocks_next_end_ms(struct alert_blocks *b); /* TIME_NEVER for none */
/* The alert that ends first, if that is by then; else NULL. */
struct alert *alert_blocks_first_end(struct alert_blocks *b, int64_t by_mono_ms);
