#include "global/core/paging/claims.h"

#include "global/core/incident/system_alert.h"
#include "global/core/incident/urgency.h"
#include "global/core/node/events.h"
#include "global/core/node/node.h"
#include "global/core/sites/reported_alerts.h"

/* A node detects wrong clocks and unreachable nodes within this time after it starts. */
#define ALARM_DETECTION_MS (3 * MS_PER_MIN)

/* Returns whether the previous process may already have claimed the next step before it crashed. If
 * the database was failing or was restored from a backup, this process can open or reopen an
 * incident that the previous one was already escalating. That process had the time from the first
 * alert until the restart, so it may have reached any step that this process reaches in the same
 * amount of time. */
static bool may_have_claimed_before_crash(const struct global *g, const struct incident *i)
{
    int64_t started_mono_ms = node_context(g)->started_mono_ms;
    int64_t started_wall_ms = node_now(g).wall_ms - (node_now(g).mono_ms - started_mono_ms);
    int64_t fired_wall_ms = started_wall_ms + 1;
    const struct member *m;

    if (i->begun_mono_ms == 0 || urgency_defer_mono(g, i, started_mono_ms) > started_mono_ms)
        return false;
    /* The previous process cannot have followed a step that was taken after it had crashed. */
    if (i->at.step >= 0 &&
        ((i->claim == CLAIM_HERE && i->step_mono_ms >= i->begun_mono_ms && !i->at.to_acker) ||
         (i->claim == CLAIM_OTHER && i->step_wall_ms > started_wall_ms + MS_PER_MIN)))
        return false;
    /* An alarm has no start time, so only a lost database could tell whether it is new. */
    if (i->system != NULL)
        return node_context(g)->fresh && !system_alert_is_manual(i->system) &&
               i->begun_mono_ms - started_mono_ms <= ALARM_DETECTION_MS;
    TAILQ_FOREACH (m, &i->members, incident_link) {
        if (m->holds_open)
            fired_wall_ms = min_i64(fired_wall_ms, m->s.first_seen_wall_ms);
    }
    return fired_wall_ms <= started_wall_ms &&
           ((i->at.step < 0 && i->step_mono_ms <= i->begun_mono_ms) ||
            node_now(g).mono_ms - i->begun_mono_ms <= started_wall_ms - fired_wall_ms);
}

/* Returns the kind of claim, which determines whether the step's pages are marked as possible
 * duplicates. A step that was already overdue when the incident was restored has the process's
 * start time as its due time. */
static enum claim classify_claim(const struct global *g, const struct incident *i, enum pager who,
                                 int64_t due_mono_ms)
{
    if ((who == PAGER_OTHER && !pager_lacks_alarm(g, i)) ||
        pager_may_have_missed_claim(g, i, due_mono_ms) ||
        node_events(g)->standby_may_have_paged(g, i))
        return CLAIM_TAKEN_OVER;
    /* The previous step had no one to page, so this step inherits its kind of claim. */
    if (i->empty_steps > 0 && (i->claim == CLAIM_TAKEN_OVER || i->claim == CLAIM_HERE_AGAIN))
        return i->claim;
    return node_context(g)->crashed && (due_mono_ms <= node_context(g)->started_mono_ms ||
                                        may_have_claimed_before_crash(g, i))
               ? CLAIM_HERE_AGAIN
               : CLAIM_HERE;
}

void claim_next_step(const struct global *g, struct incident *i, enum pager who,
                     int64_t due_mono_ms)
{
    i->split = pager_may_be_duplicated(g, i) || (i->empty_steps > 0 && i->split);
    i->claim = classify_claim(g, i, who, due_mono_ms);
}
