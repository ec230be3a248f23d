#include "global/core/incidents/lifecycle/standby_hold.h"

#include "common/core/escalation/standby_record.h"
#include "common/core/mute/silence.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/paging/decision.h"
#include "global/core/incidents/record/holder.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/urgency.h"
#include "global/core/incidents/silences/silences.h"

#define LOW_URGENCY_HOLD_MS (12 * MS_PER_H)

/* Returns until when the new team's silences cover all alerts of a reassigned incident, or 0. The
 * copies at the edges follow the alerts' labels, so they do not cover them. */
static int64_t silenced_until_wall_ms(const struct global *g, const struct incident *i)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    int64_t all_ms = TIME_NEVER;
    const struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        const struct silence *const *v;
        int64_t until_ms = 0;

        /* M9: the edge suppresses the alert itself. */
        if (report->edge_suppressed && !report->ignores_copy && !report->silenced)
            continue;
        for (size_t n = global_silences_match(g, report->s.labels, ALERT_FROM_EDGE, i->team, a, &v);
             n-- > 0;)
            until_ms = max_i64(until_ms, v[n]->ends_wall_ms);
        all_ms = min_i64(all_ms, until_ms);
    }
    return all_ms != TIME_NEVER ? all_ms : 0;
}

static bool overrides_site(const struct incident *i)
{
    const struct report *report;

    if (i->facts.shared.owner.run == 0)
        return false;
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (report->edge_suppressed && report->ignores_copy)
            return true;
    }
    return false;
}

/* M9: answers leave out inhibited alerts, which standby would take for new ones. */
static bool is_answered_except_inhibited(const struct incident *i)
{
    const struct report *report;
    bool has_unanswered = false;

    if (!i->inhibition.has_alerts || !incident_acked(i))
        return false;
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (!report->covered && !report_is_inhibited(report))
            return false;
        has_unanswered |= !report->covered;
    }
    return has_unanswered;
}

/* Returns 0 if the answers do not end. The time is rounded, so that each review gives the same. */
static int64_t answers_end_wall_ms(const struct global *g, const struct incident *i)
{
    const struct decision d = decision_of(g, i);
    int64_t ends_ms = min_i64(d.answers_expire_ms, d.answers_outlived_ms);

    if (ends_ms == TIME_NEVER)
        return 0;
    return (node_now(g).wall_ms + (ends_ms - node_now(g).mono_ms)) / MS_PER_S * MS_PER_S;
}

struct standby_hold standby_hold_of(const struct global *g, const struct incident *i)
{
    struct standby_hold hold = {0};

    if (i->facts.resolved || i->system != NULL)
        return hold;
    hold.overrides = incident_outranks(i) ? 2 : overrides_site(i);
    if (incident_assigned_team(g, i) != NULL && incident_gate(g, i) == GATE_ALERTS_SUPPRESSED)
        hold.until_wall_ms = silenced_until_wall_ms(g, i);
    if (hold.until_wall_ms != 0) {
        hold.for_ms = STANDBY_TIMEOUT_MAX_MS;
    } else if (incident_is_low_urgency(g, i)) {
        struct hours_change change = urgency_next_change(g, i, node_now(g).wall_ms);

        hold.until_wall_ms =
            change.wall_ms != TIME_NEVER && (incident_is_deferred(g, i) ||
                                             !incident_is_low_urgency_at(g, i, change.wall_ms))
                ? change.wall_ms
                : 0;
        hold.for_ms = incident_is_deferred(g, i) && hold.until_wall_ms != 0 ? STANDBY_TIMEOUT_MAX_MS
                                                                            : LOW_URGENCY_HOLD_MS;
    } else if (incident_gate(g, i) == GATE_INHIBITED) {
        hold.for_ms = UNCONFIRMED_INHIBITION_MS;
    } else if (is_answered_except_inhibited(i)) {
        hold.for_ms = UNCONFIRMED_INHIBITION_MS;
        hold.until_wall_ms = answers_end_wall_ms(g, i);
    } else if (!hold.overrides && !incident_has_ack(i)) {
        return hold;
    }
    hold.alerts_hash = hold.for_ms > 0 || hold.overrides ? i->holding_hash : i->returned_hash;
    return hold;
}

bool standby_hold_has_changed(const struct global *g, const struct incident *i)
{
    struct standby_hold hold = standby_hold_of(g, i);

    return memcmp(&hold, &i->hold, sizeof(hold)) != 0;
}
