#include "global/core/incidents/causes/watch.h"

#include "common/core/metrics/metrics_writer.h"
#include "global/core/cluster/node/node.h"
#include "global/core/incidents/causes/open_outages.h"
#include "global/core/incidents/causes/outage_alarm.h"
#include "global/core/incidents/causes/release.h"
#include "global/core/incidents/causes/updates.h"

/* No event reports that a cause has lost its urgency or that the sender of an update has failed. */
#define REVIEW_MS MS_PER_S
/* The alarm is evaluated once for all changes within this time. */
#define ALARM_CHECK_MS (2 * MS_PER_S)

struct cause_watch {
    int64_t review_mono_ms, alarm_mono_ms; /* TIME_NEVER if there is nothing to do. */
    int64_t alarm_page_mono_ms;
    uint64_t configs; /* The configuration of the last alarm check. */
    uint64_t attached, released;
};

struct cause_watch *cause_watch_new(void)
{
    struct cause_watch *t = xcalloc(1, sizeof(*t));

    t->review_mono_ms = t->alarm_mono_ms = t->alarm_page_mono_ms = TIME_NEVER;
    return t;
}

static void review_later(const struct global *g, struct cause_watch *t)
{
    t->review_mono_ms = min_i64(t->review_mono_ms, node_now(g).mono_ms + REVIEW_MS);
}

/* Returns whether the incident is attached. */
static bool review(struct global *g, struct cause_watch *t, struct incident *i, struct out *out)
{
    enum attachment_state state = attachment_review(g, i, out);

    t->released += state == ATTACHMENT_RELEASED;
    if (state == STILL_ATTACHED)
        review_later(g, t);
    i->outage.has_waiting_update = updates_review(g, i);
    if (i->outage.has_waiting_update)
        review_later(g, t);
    return state == STILL_ATTACHED;
}

void cause_watch_on_incident(struct global *g, struct incident *i, struct out *out)
{
    struct cause_watch *t = node_modules(g)->cause_watch;

    if (node_context(g)->dry_run)
        return;
    (void)review(g, t, i, out);
    if (outage_alarm_is_enabled(g))
        t->alarm_mono_ms = min_i64(t->alarm_mono_ms, node_now(g).mono_ms + ALARM_CHECK_MS);
}

int64_t cause_watch_next_ms(const struct global *g)
{
    const struct cause_watch *t = node_modules(g)->cause_watch;

    return min_i64(t->review_mono_ms, t->alarm_mono_ms);
}

static void review_all(struct global *g, struct cause_watch *t, struct out *out)
{
    t->review_mono_ms = TIME_NEVER;
    t->attached = 0;
    for (struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        t->attached += review(g, t, i, out) && !i->facts.resolved;
        updates_send_due(g, i, out);
    }
    open_outages_update(g);
}

void cause_watch_run(struct global *g, struct out *out)
{
    struct cause_watch *t = node_modules(g)->cause_watch;

    if (node_context(g)->dry_run)
        return;
    if (t->review_mono_ms <= node_now(g).mono_ms)
        review_all(g, t, out);
    if (t->alarm_mono_ms <= node_now(g).mono_ms || t->configs != node_context(g)->configs) {
        t->configs = node_context(g)->configs;
        t->alarm_mono_ms = outage_alarm_check(g, &t->alarm_page_mono_ms, out);
    }
}

void cause_watch_metrics(const struct global *g, struct metrics *m)
{
    const struct cause_watch *t = node_modules(g)->cause_watch;

    metrics_gauge(m, "tocsin_global_attached_incidents",
                  "Number of open incidents that are attached to a cause.", (int64_t)t->attached);
    metrics_counter(m, "tocsin_global_attachments_released_total",
                    "Total number of attachments that this node released because the incident "
                    "outlasted its cause.",
                    t->released);
}
