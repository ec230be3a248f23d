/* Implements GET /api/v2/alerts, which is streamed in slices. A listing keeps its filters and its
 * position. The table may change between slices, but an alert that exists for the whole listing
 * appears exactly once.
 *
 * Most queries select a few alerts by required labels. Those alerts are found through the label
 * index (alerts_with_label) and then sorted. All other queries scan the table. */
#include "common/core/api/api_list_common.h"

/* Returns true if one of the alert's receivers matches the name filter and one, possibly a
 * different one, matches the label filter. */
static bool receivers_pass(const struct api_filter *f, const struct alert *a)
{
    bool named = f->receiver == NULL, matched = f->receiver_matchers.n == 0;

    for (const struct group_alert *m = a->groups; m != NULL && !(named && matched); m = m->next) {
        const struct receiver *r = group_route(m->group)->receiver;

        named = named || api_filter_receiver_name(f, r);
        matched = matched || api_filter_receiver_labels(f, r);
    }
    return named && matched;
}

static void prepare(struct api_v2 *api, struct api_listing *l)
{
    l->fps = api_candidates(api, &l->filter, &l->fps_n);
}

/* ---- slices ---- */

#define BATCH_SIZE 32 /* number of alerts that are prefetched together */

static size_t next_candidates(const struct api_v2 *api, struct api_listing *l,
                              const struct alert **v)
{
    size_t n = 0;

    while (n < BATCH_SIZE && l->fps_at < l->fps_n) {
        v[n] = alerts_find(api->alerts, l->fps[l->fps_at++]);
        n += v[n] != NULL;
    }
    return n;
}

static size_t next_from_table(const struct api_v2 *api, struct api_listing *l,
                              const struct alert **v)
{
    size_t n = l->ended ? 0 : alerts_many_from(api->alerts, l->next_fp, v, BATCH_SIZE);

    l->ended = n == 0 || v[n - 1]->fp == UINT64_MAX;
    if (!l->ended)
        l->next_fp = v[n - 1]->fp + 1;
    return n;
}

/* Writes the alert if it passes the filters. Returns the cost, which counts toward
 * API_SLICE_COST_MAX. */
static size_t write_if_matching(struct api_v2 *api, struct api_listing *l, const struct alert *a,
                                struct now now, struct buf *b)
{
    struct alert_status status;

    arena_reset(api->scratch);
    if (!api_filter_alert(&l->filter, a, api->scratch) || !receivers_pass(&l->filter, a))
        return 1;
    api->status(api->arg, a, now, api->scratch, &status);
    if (api_filter_status(&l->filter, &status)) {
        if (l->comma)
            buf_add_char(b, ',');
        l->comma = true;
        api_add_alert(b, a, &status, NULL, 0, api->scratch);
    }
    return 1 + API_COST_STATUS;
}

/* Rewinds the listing so that the next slice starts with `a`, which was fetched but not written. */
static void rewind_to(struct api_listing *l, const struct alert *a)
{
    l->next_fp = a->fp;
    l->ended = false;
    while (l->fps != NULL && l->fps[--l->fps_at] != a->fp)
        continue;
}

static bool fill(struct api_v2 *api, struct api_listing *l, struct now now, struct buf *b)
{
    const struct alert *v[BATCH_SIZE];
    size_t cost = 0, n;

    while ((n = l->fps != NULL ? next_candidates(api, l, v) : next_from_table(api, l, v)) > 0) {
        for (size_t i = 0; i < n; i++)
            alert_prefetch(v[i]);
        for (size_t i = 0; i < n; i++)
            groups_prefetch_of(v[i]);
        for (size_t i = 0; i < n; i++) {
            if (b->n >= API_SLICE_BYTES || cost >= API_SLICE_COST_MAX) {
                rewind_to(l, v[i]);
                return false;
            }
            cost += write_if_matching(api, l, v[i], now, b);
        }
    }
    return true;
}

void api_v2_get_alerts(struct api_v2 *api, const struct engine_request *r, enum matcher_mode mode,
                       struct now now, struct out *out)
{
    api_listing_begin(api, r, mode, now, fill, prepare, out);
}
