#include "global/core/incidents/handover/answered_alerts.h"

#include "global/core/cluster/node/node.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/system_alert.h"

/* M1: a forced resolve ends the firing of a sender that posts once. */
static bool is_answered(const struct incident *i, const struct report *report)
{
    if (!i->facts.shared.forced)
        return report->covered;
    return !report_is_from_sender(report) && !forced_alerts_spare(i, report);
}

static bool is_answered_system_alert(const struct global *g, const struct incident *i)
{
    if (i->system->resolved || incident_suppressed(g, i))
        return false;
    return i->facts.shared.forced ? !system_alert_is_manual(i->system) : incident_acked(i);
}

int64_t answered_alerts_age_ms(const struct global *g, const struct incident *i)
{
    const struct report *report;
    int64_t age_ms = -1;

    if (i->facts.resolved && !i->facts.shared.forced)
        return -1;
    if (i->system != NULL && is_answered_system_alert(g, i))
        return max_i64(0, node_now(g).wall_ms - i->opened_wall_ms);
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (report_is_pageable(report) && is_answered(i, report))
            age_ms = max_i64(age_ms, node_now(g).mono_ms - report->firing.began_mono_ms);
    }
    return age_ms;
}
