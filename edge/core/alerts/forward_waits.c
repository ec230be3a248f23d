#include "edge/core/alerts/forward_waits.h"

#include "common/base/heap.h"
#include "common/base/map.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/escalation/reopen.h"
#include "edge/core/alerts/forward_selection.h"
#include "edge/core/alerts/hooks.h"
#include "edge/core/node/node.h"

/* Beyond this number of tracked alerts, new alerts page without waiting. */
#define FORWARD_WAITS_MAX 1000000

/* An alert that is waiting, or that has resolved recently, or that has returned since then. */
struct forward_wait {
    uint64_t fp;
    bool is_waiting;
    bool is_flapping; /* The alert has returned as a new firing within reopen_window. */
    struct now began;
    int64_t firing_ends_mono_ms; /* Until then, the alert returns without a wait. */
    int64_t kept_mono_ms;        /* The entry outlasts its wait until then. */
    struct heap_node end;        /* The end of the wait, or else kept_mono_ms. */
    UT_hash_handle hh;
};

struct forward_waits {
    struct forward_wait *by_fp;
    struct heap ends;
};

struct forward_waits *forward_waits_new(void)
{
    struct forward_waits *t = xcalloc(1, sizeof(*t));

    heap_init(&t->ends);
    return t;
}

static void forget(struct forward_waits *t, struct forward_wait *w)
{
    heap_remove(&t->ends, &w->end);
    HASH_DELETE(hh, t->by_fp, w);
    free(w);
}

void forward_waits_free(struct forward_waits *t)
{
    struct forward_wait *w, *next;

    HASH_ITER (hh, t->by_fp, w, next)
        forget(t, w);
    heap_clear(&t->ends);
    free(t);
}

static struct forward_wait *find(const struct forward_waits *t, uint64_t fp)
{
    struct forward_wait *w;

    HASH_FIND(hh, t->by_fp, &fp, sizeof(fp), w);
    return w;
}

/* Returns NULL if the table is full. The caller sets the end of a new entry. */
static struct forward_wait *find_or_add(struct forward_waits *t, uint64_t fp)
{
    struct forward_wait *w = find(t, fp);

    if (w == NULL && HASH_COUNT(t->by_fp) < FORWARD_WAITS_MAX) {
        w = xcalloc(1, sizeof(*w));
        w->fp = fp;
        HASH_ADD(hh, t->by_fp, fp, sizeof(w->fp), w);
    }
    return w;
}

static void start_wait(struct forward_waits *t, uint64_t fp, int64_t began_mono_ms,
                       int64_t lasts_ms, struct now now)
{
    struct forward_wait *w = began_mono_ms + lasts_ms > now.mono_ms ? find_or_add(t, fp) : NULL;

    if (w == NULL)
        return;
    w->is_waiting = true;
    w->began.mono_ms = began_mono_ms;
    w->began.wall_ms = now.wall_ms - (now.mono_ms - began_mono_ms);
    heap_set(&t->ends, &w->end, began_mono_ms + lasts_ms);
}

static void keep_until(struct forward_waits *t, struct forward_wait *w, int64_t mono_ms)
{
    w->kept_mono_ms = mono_ms;
    if (!w->is_waiting)
        heap_set(&t->ends, &w->end, mono_ms);
}

static bool could_be_inhibited(const struct am_config *am, struct labels labels)
{
    for (size_t i = 0; i < am->inhibit_rules_n; i++) {
        if (!am->inhibit_rules[i].never && matchers_match(&am->inhibit_rules[i].target, labels))
            return true;
    }
    return false;
}

/* Returns the shortest group_wait of the routes that select the alert, or 0 if it need not wait. A
 * muted route sends nothing after its wait, so it counts only if all of the routes are muted. */
static int64_t wait_ms(const struct edge *e, const struct alert *a, struct now now,
                       struct arena *scratch)
{
    const struct edge_config *c = edge_config(e);
    int64_t any_ms = TIME_NEVER, unmuted_ms = TIME_NEVER;
    struct route_list routes;
    struct labels labels;

    if (c->federation == NULL || c->federation->forward_receivers.n == 0)
        return 0;
    labels = alert_labels(a, scratch);
    routes = forward_routes(c->federation, c->am->root, labels, scratch);
    if (routes.n == 0)
        return 0;
    if (!c->federation->honor_group_wait && !could_be_inhibited(c->am, labels))
        return 0;
    for (size_t i = 0; i < routes.n; i++) {
        const struct route *r = routes.v[i];

        any_ms = min_i64(any_ms, r->group_wait_ms);
        if (!interval_mutes(&r->intervals, now.wall_ms, edge_options(e)->zones, NULL, NULL))
            unmuted_ms = min_i64(unmuted_ms, r->group_wait_ms);
    }
    return unmuted_ms != TIME_NEVER ? unmuted_ms : any_ms;
}

void forward_waits_begin(struct forward_waits *t, const struct edge *e, const struct alert *a,
                         struct now now, struct arena *scratch)
{
    struct forward_wait *w = find(t, a->fp);
    int64_t lasts_ms;

    if (w != NULL && w->kept_mono_ms > now.mono_ms) {
        keep_until(t, w, TIME_NEVER);
        if (now.mono_ms < w->firing_ends_mono_ms)
            return;
        w->is_flapping = true;
    }
    /* An alert that returns during its wait keeps the end time, so a flapping alert still pages. */
    if (forward_waits_until(t, a->fp, now) > 0)
        return;
    lasts_ms = wait_ms(e, a, now, scratch);
    /* As in Alertmanager, an alert that started more than group_wait ago does not wait. */
    if (lasts_ms > 0 && a->starts_wall_ms + lasts_ms >= now.wall_ms)
        start_wait(t, a->fp, min_i64(a->changed_state_mono_ms, now.mono_ms), lasts_ms, now);
}

void forward_waits_resume(struct forward_waits *t, const struct edge *e, const struct alert *a,
                          int64_t began_mono_ms, struct now now, struct arena *scratch)
{
    start_wait(t, a->fp, min_i64(began_mono_ms, now.mono_ms), wait_ms(e, a, now, scratch), now);
}

void forward_waits_resolved(struct forward_waits *t, const struct edge *e, const struct alert *a,
                            bool could_page, struct now now, struct arena *scratch)
{
    struct forward_wait *w =
        could_page && wait_ms(e, a, now, scratch) > 0 ? find_or_add(t, a->fp) : find(t, a->fp);
    int64_t window_ms;

    if (w == NULL)
        return;
    window_ms = edge_alert_hooks(e)->reopen_window_ms(e);
    w->firing_ends_mono_ms =
        now.mono_ms + (could_page ? reopen_resolved_delay_ms(w->is_flapping, window_ms) : 0);
    if (could_page || w->kept_mono_ms == TIME_NEVER)
        keep_until(t, w, now.mono_ms + window_ms);
}

void forward_waits_config(struct forward_waits *t, const struct edge *e, struct now now)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    for (struct forward_wait *w = t->by_fp; w != NULL; w = w->hh.next) {
        const struct alert *a = alerts_find(edge_alerts(e), w->fp);
        int64_t lasts_ms = a != NULL ? wait_ms(e, a, now, scratch) : 0;

        if (w->is_waiting && w->began.mono_ms + lasts_ms < w->end.at_ms)
            heap_set(&t->ends, &w->end, w->began.mono_ms + lasts_ms);
        arena_reset(scratch);
    }
}

int64_t forward_waits_until(const struct forward_waits *t, uint64_t fp, struct now now)
{
    const struct forward_wait *w = find(t, fp);

    return w != NULL && w->is_waiting && w->end.at_ms > now.mono_ms
               ? w->began.wall_ms + (w->end.at_ms - w->began.mono_ms)
               : 0;
}

bool forward_waits_pop(struct forward_waits *t, struct now now, uint64_t *ret_fp)
{
    struct forward_wait *w;

    if (heap_next_ms(&t->ends) > now.mono_ms)
        return false;
    w = CONTAINER_OF(heap_first(&t->ends), struct forward_wait, end);
    *ret_fp = w->fp;
    w->is_waiting = false;
    if (w->kept_mono_ms > now.mono_ms)
        keep_until(t, w, w->kept_mono_ms);
    else
        forget(t, w);
    return true;
}

int64_t forward_waits_next_ms(const struct forward_waits *t)
{
    return heap_next_ms(&t->ends);
}
