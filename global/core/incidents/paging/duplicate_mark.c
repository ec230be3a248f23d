#include "global/core/incidents/paging/duplicate_mark.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/urgency.h"

/* A node detects wrong clocks and unreachable nodes within this time after it starts. */
#define ALARM_DETECTION_MS (3 * MS_PER_MIN)

struct split_watch {
    int64_t checked_mono_ms;
    uint64_t checked_revision;
    int64_t lacked_peer_mono_ms, shared_duty_mono_ms; /* When each was last observed. */
};

struct split_watch *split_watch_new(void)
{
    struct split_watch *t = xcalloc(1, sizeof(*t));

    t->lacked_peer_mono_ms = t->shared_duty_mono_ms = INT64_MIN;
    return t;
}

/* The result is reused within an engine step, which can page for thousands of incidents. */
static const struct split_watch *observe(const struct global *g)
{
    struct split_watch *t = node_modules(g)->split_watch;
    int64_t now_ms = node_now(g).mono_ms;

    if (t->checked_mono_ms == now_ms && t->checked_revision == streams_revision(g))
        return t;
    t->checked_mono_ms = now_ms;
    t->checked_revision = streams_revision(g);
    if (node_status_lacks_peer(g))
        t->lacked_peer_mono_ms = now_ms;
    if (node_config(g)->nodes_n > 1 &&
        (duty_is_shared(g) || node_status_has_duty_for_unheard_site(g)))
        t->shared_duty_mono_ms = now_ms;
    return t;
}

void split_watch_run(const struct global *g)
{
    if (node_now(g).mono_ms - node_modules(g)->split_watch->checked_mono_ms >= MS_PER_S)
        (void)observe(g);
}

enum doubt doubt_since(const struct global *g, const struct incident *i, int64_t cause_mono_ms)
{
    const struct split_watch *t = observe(g);

    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        if (first->site->took_over && first->site->duty_since_mono_ms > cause_mono_ms)
            return DOUBT_TAKEOVER;
    }
    if (node_context(g)->crashed && node_context(g)->started_mono_ms > cause_mono_ms)
        return DOUBT_RESTART;
    if (i->system != NULL && system_alert_local(i->system))
        return DOUBT_NONE;
    if (t->lacked_peer_mono_ms >= cause_mono_ms ||
        (t->shared_duty_mono_ms >= cause_mono_ms && i->system == NULL))
        return DOUBT_SPLIT;
    return DOUBT_NONE;
}

static bool is_alarm(const struct incident *i)
{
    return i->system != NULL && !system_alert_is_manual(i->system);
}

/* Returns since when the incident has been firing. An alarm has no start time, so after a crash it
 * may be older than it appears, because a failing or lost database has no record of it. */
static int64_t firing_since_mono(const struct global *g, const struct incident *i)
{
    int64_t since_ms = i->begun_mono_ms;
    const struct report *report;

    if (is_alarm(i) && node_context(g)->crashed)
        return since_ms - ALARM_DETECTION_MS;
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        /* A restored report has no age. */
        since_ms = min_i64(since_ms, report->s.age_ms >= 0
                                         ? report->firing.episode.from_mono_ms
                                         : past_wall_to_mono(g, report->s.first_seen_wall_ms));
    }
    return since_ms;
}

/* The cause of a step is the latest of the start of the firing, the previous step, a change of the
 * holder, and the start of support hours. */
enum doubt doubt_of_next_step(const struct global *g, const struct incident *i, bool takes_over)
{
    int64_t now_ms = node_now(g).mono_ms, fired_ms = firing_since_mono(g, i), cause_ms = fired_ms;
    /* A process that has lost the steps of its predecessor may repeat all of them. */
    bool repeats = i->step_doubt == DOUBT_RESTART && i->begun_mono_ms != 0 &&
                   now_ms - i->begun_mono_ms <= node_context(g)->started_mono_ms - fired_ms;

    /* Nodes raise low-urgency alarms at different times, so such a takeover is no failure. */
    if (takes_over && !(is_alarm(i) && incident_is_low_urgency(g, i)))
        return DOUBT_TAKEOVER;
    if (i->claim == CLAIM_HERE && i->step_doubt != DOUBT_NONE &&
        (repeats || i->facts.shared.empty_steps > 0))
        return i->step_doubt;
    if (i->facts.shared.at.step >= 0 ||
        ((i->begun_mono_ms != 0 || i->facts.shared.owner.n > 0) &&
         i->step_mono_ms > max_i64(i->begun_mono_ms, node_context(g)->started_mono_ms)))
        cause_ms = max_i64(cause_ms, i->step_mono_ms);
    return doubt_since(g, i, min_i64(now_ms, urgency_defer_mono(g, i, max_i64(cause_ms, 0))));
}

const char *doubt_name(enum doubt doubt)
{
    static const char *const names[] = {[DOUBT_NONE] = "",
                                        [DOUBT_TAKEOVER] = "takeover",
                                        [DOUBT_RESTART] = "restart",
                                        [DOUBT_SPLIT] = "dc_split"};

    return names[doubt];
}
