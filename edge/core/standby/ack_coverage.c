#include "edge/core/standby/ack_coverage.h"

#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/alert_set.h"
#include "edge/core/standby/standby_internal.h"

bool standby_ack_covers(struct standby_incident *i, const struct alert *a, int64_t since_mono_ms)
{
    return !i->ack_timed_out && (standby_alert_set_has(&i->covered, a, since_mono_ms) ||
                                 since_mono_ms <= i->covered_mono_ms);
}

int64_t standby_ack_ends_mono(const struct standby_incident *i)
{
    return i->r.ack.id[0] != '\0' && i->r.ack.timeout_ms > 0 ? i->ack_mono_ms + i->r.ack.timeout_ms
                                                             : TIME_NEVER;
}

/* A step shortly before the timeout counts as a step after it, because the edges see the timeout at
 * slightly different moments. */
bool standby_is_restarting(const struct standby_incident *i)
{
    return (i->ack_timed_out &&
            i->step_mono_ms < standby_ack_ends_mono(i) - STANDBY_PROPAGATION_MS) ||
           (i->restart_mono_ms != 0 &&
            i->step_mono_ms < i->restart_mono_ms - STANDBY_PROPAGATION_MS);
}

int64_t standby_ack_timeout_ms(const struct edge *e, const struct standby *s, const char *id)
{
    int64_t ms = standby_global_ack_timeout_ms(s->global_state, id);

    return ms >= 0 ? ms : edge_config(e)->federation->standby.ack_timeout_ms;
}

bool standby_ack_cover(const struct edge *e, struct standby_incident *i, bool only_paged,
                       struct now now)
{
    /* A reopening counts only if this edge has paged for it. */
    int64_t sent_ms =
        i->page_log.n == 0
            ? 0
            : now.mono_ms - (now.wall_ms - i->page_log.v[i->page_log.n - 1].at_wall_ms);
    int64_t page_age_ms =
        now.mono_ms -
        max_i64(max_i64(i->step_mono_ms, min_i64(i->reopened_mono_ms, sent_ms)) + SAME_BURST_MS,
                i->covered_mono_ms);
    bool all = true;

    i->due_since_mono_ms = i->reopened_mono_ms = 0;
    i->covered.n = 0;
    VEC_EACH (&i->firing, uint64_t, fp) {
        const struct alert *a = alerts_find(edge_alerts(e), *fp);

        if (a == NULL)
            continue;
        /* Both clocks must agree, because the alert may have reached another edge first. */
        if (only_paged && a->changed_state_mono_ms > now.mono_ms - page_age_ms &&
            a->starts_wall_ms > now.wall_ms - page_age_ms)
            all = false;
        else
            (void)standby_alert_set_add(&i->covered, a, now);
    }
    i->r.covered_wall_ms = now.wall_ms - (all ? 0 : page_age_ms);
    i->covered_mono_ms = now.mono_ms - (all ? 0 : page_age_ms);
    return all;
}

void standby_ack_clear(struct standby_incident *i)
{
    i->r.ack = (struct standby_ack){0};
    i->r.covered_wall_ms = 0;
    i->ack_timed_out = false;
    i->ack_mono_ms = i->covered_mono_ms = STANDBY_LONG_AGO;
    i->reopened_mono_ms = 0;
    i->covered.n = 0;
}

void standby_ack_follow_global_snooze(const struct standby *s, struct standby_incident *i)
{
    int64_t ends_ms;

    if (i->r.ack.id[0] == '\0')
        return;
    ends_ms = standby_global_snooze_ends_mono(s->global_state, i->r.id, &i->r.ack, i->ack_mono_ms);
    if (ends_ms == TIME_NEVER)
        return;
    i->r.ack.snoozed = true;
    i->r.ack.timeout_ms = ends_ms - i->ack_mono_ms;
}
