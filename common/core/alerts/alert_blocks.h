/* Allocates the alerts of a table in contiguous blocks, in order of arrival. A scan of all alerts
 * therefore reads memory sequentially, which is several times faster than following pointers. An
 * alert's address never changes.
 *
 * The expiry heap contains blocks instead of alerts. A sender extends each alert every minute, but
 * that alert is rarely the first of its block to expire, so the heap rarely changes. */
#pragma once

#include "common/base/heap.h"
#include "common/base/queue.h"
#include "common/core/alerts/alert_table.h"

struct alert_block;

struct alert_blocks {
    struct alert_block **v; /* a freed block leaves a NULL entry, which the next new block reuses */
    size_t n, cap;
    TAILQ_HEAD(alert_block_list, alert_block) not_full; /* blocks that are not full */
    struct heap ends; /* blocks, keyed by a lower bound on the expiry times of their alerts */
};

void alert_blocks_init(struct alert_blocks *b);
void alert_blocks_clear(struct alert_blocks *b);
/* Allocates an alert, which is zeroed except for `place` and until_mono_ms. */
struct alert *alert_blocks_add(struct alert_blocks *b);
void alert_blocks_remove(struct alert_blocks *b, struct alert *a);
/* Returns the next n alerts, or fewer at the end, roughly newest first. *place is the cursor and
 * must be 0 for the first call. An alert that exists from the first call to the last is returned
 * exactly once, even if other alerts change. */
size_t alert_blocks_next(const struct alert_blocks *b, size_t *place, struct alert **ret, size_t n);

/* Returns true if an alert_blocks_next scan with the cursor `place` has already passed the alert's
 * position or will never visit it. */
static inline bool alert_blocks_passed(size_t place, const struct alert *a)
{
    return place > 0 && a->place >= place - 1;
}

void alert_blocks_set_end(struct alert_blocks *b, struct alert *a, int64_t until_mono_ms);
/* Returns the earliest expiry time, or TIME_NEVER if no alert is firing. */
int64_t alert_blocks_next_end_ms(struct alert_blocks *b);
/* Returns the alert that expires first if it expires by by_mono_ms, and NULL otherwise. */
struct alert *alert_blocks_first_end(struct alert_blocks *b, int64_t by_mono_ms);
