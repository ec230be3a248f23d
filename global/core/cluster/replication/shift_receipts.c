#include "global/core/cluster/replication/shift_receipts.h"

#include "common/base/json/json_fields.h"

static bool is_recent(const struct shift_receipt *r, int64_t now_wall_ms)
{
    return r->wall_ms > now_wall_ms - SHIFT_RECEIPT_MS &&
           r->wall_ms < now_wall_ms + SHIFT_RECEIPT_MS;
}

/* Returns the position of the schedule's receipt, or else of the oldest receipt. */
static size_t slot_of(const struct shift_receipts *t, uint64_t schedule)
{
    size_t oldest = 0;

    for (size_t n = 0; n < SHIFT_RECEIPTS_MAX; n++) {
        if (t->v[n].schedule == schedule)
            return n;
        if (t->v[n].wall_ms < t->v[oldest].wall_ms)
            oldest = n;
    }
    return oldest;
}

void shift_receipts_add(struct shift_receipts *t, struct shift_receipt r)
{
    struct shift_receipt *slot = &t->v[slot_of(t, r.schedule)];

    /* The new receipt must also win against one from a node whose clock is ahead. */
    if (is_recent(slot, r.wall_ms))
        r.wall_ms = max_i64(r.wall_ms, slot->wall_ms + 1);
    *slot = r;
}

bool shift_receipts_have(const struct shift_receipts *t, struct shift_receipt r)
{
    const struct shift_receipt *slot = &t->v[slot_of(t, r.schedule)];

    return slot->schedule == r.schedule && slot->people == r.people && is_recent(slot, r.wall_ms);
}

bool shift_receipts_overflowed(const struct shift_receipts *t, int64_t since_wall_ms)
{
    for (size_t n = 0; n < SHIFT_RECEIPTS_MAX; n++) {
        if (t->v[n].wall_ms < since_wall_ms)
            return false;
    }
    return true;
}

void shift_receipts_read(struct shift_receipts *t, const struct json_view *status)
{
    const struct json_view *list = NULL;

    (void)!JSON_GET(status, NULL, INTO_ARRAY("announced", &list));
    JSON_VIEW_EACH (list, it) {
        struct shift_receipt r = {0}, *slot;

        if (JSON_GET(it, NULL, INTO_HEX("s", &r.schedule), INTO_HEX("p", &r.people),
                     INTO("ms", &r.wall_ms)) < 0)
            continue;
        slot = &t->v[slot_of(t, r.schedule)];
        if (r.wall_ms > slot->wall_ms)
            *slot = r;
    }
}

void shift_receipts_write(const struct shift_receipts *t, int64_t now_wall_ms,
                          struct json_writer *w)
{
    size_t written = 0;

    for (const struct shift_receipt *r = t->v; r < t->v + SHIFT_RECEIPTS_MAX; r++) {
        if (r->wall_ms == 0 || !is_recent(r, now_wall_ms))
            continue;
        if (written++ == 0)
            json_key_array(w, "announced");
        JSON_OBJECT(w, KV_HEX("s", r->schedule), KV_HEX("p", r->people), KV("ms", r->wall_ms));
    }
    if (written > 0)
        json_close_array(w);
}
