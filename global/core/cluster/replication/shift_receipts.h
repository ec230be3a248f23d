/* A receipt records whom the latest announcement of a schedule named. The global nodes exchange
 * their recent receipts in their statuses (node_status.h), and the newest one for each schedule
 * wins. Schedules and sets of people are identified by hashes. */
#pragma once

#include "common/base/json/json.h"

#define SHIFT_RECEIPTS_MAX 100
#define SHIFT_RECEIPT_MS MS_PER_H /* Older receipts are ignored. */

struct shift_receipt {
    uint64_t schedule, people;
    int64_t wall_ms;
};

struct shift_receipts {
    struct shift_receipt v[SHIFT_RECEIPTS_MAX];
};

/* In these two functions, the time in `r` is the current time. */
void shift_receipts_add(struct shift_receipts *t, struct shift_receipt r);
bool shift_receipts_have(const struct shift_receipts *t, struct shift_receipt r);
/* Returns whether a receipt from `since_wall_ms` or later may have been evicted. */
bool shift_receipts_overflowed(const struct shift_receipts *t, int64_t since_wall_ms);

void shift_receipts_read(struct shift_receipts *t, const struct json_view *status);
void shift_receipts_write(const struct shift_receipts *t, int64_t now_wall_ms,
                          struct json_writer *w);
