#include "global/core/incidents/record/page_gate.h"

#include "common/base/vec.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/record/holder.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/urgency.h"
#include "global/core/incidents/silences/silences.h"

bool incident_outranks(const struct incident *i)
{
    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (d->outranks && action_is_open(&i->facts, d))
            return true;
    }
    return i->facts.shared.acks.n == 0 && system_alert_is_manual(i->system);
}

bool incident_has_open_request(const struct incident *i)
{
    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (action_is_open(&i->facts, d))
            return true;
    }
    return incident_outranks(i);
}

bool report_may_page(const struct report *report)
{
    return !report_suppressed(report) || incident_has_open_request(report->incident);
}

bool incident_alerts_suppressed(const struct global *g, const struct incident *i)
{
    const struct report *report;

    if (i->system != NULL)
        return global_silences_mute(g, i->system->labels, ALERT_FROM_GLOBAL,
                                    incident_assigned_team(g, i));
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (!report_suppressed(report))
            return false;
    }
    return true;
}

bool incident_suppressed(const struct global *g, const struct incident *i)
{
    return (i->inhibition.active || incident_alerts_suppressed(g, i)) && !incident_outranks(i);
}

enum page_gate incident_gate(const struct global *g, const struct incident *i)
{
    if (i->facts.resolved)
        return GATE_RESOLVED;
    if (incident_suppressed(g, i))
        return i->inhibition.active ? GATE_INHIBITED : GATE_ALERTS_SUPPRESSED;
    if (incident_acked(i))
        return GATE_ACKNOWLEDGED;
    return incident_is_deferred(g, i) ? GATE_SUPPORT_HOURS : GATE_OPEN;
}
