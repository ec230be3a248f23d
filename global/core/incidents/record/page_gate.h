/* Decides whether an incident's policy may page now, and gives the reason if it may not. Steps,
 * pages, standby holds and the API all use this decision.
 *
 * An unanswered escalation, reassignment or manual incident outranks every suppression. The pages
 * for an added responder do not depend on the decision at all. */
#pragma once

#include "global/core/incidents/record/incident.h"

/* If several reasons apply, the first one counts. */
enum page_gate {
    GATE_OPEN,
    GATE_RESOLVED,
    GATE_INHIBITED,         /* Another incident inhibits this one. */
    GATE_ALERTS_SUPPRESSED, /* Each firing alert is silenced, or is inhibited or muted at its site.
                             */
    GATE_ACKNOWLEDGED,
    GATE_SUPPORT_HOURS
};

enum page_gate incident_gate(const struct global *g, const struct incident *i);
/* Returns whether the reason is GATE_INHIBITED or GATE_ALERTS_SUPPRESSED. */
bool incident_suppressed(const struct global *g, const struct incident *i);
bool incident_alerts_suppressed(const struct global *g, const struct incident *i);
bool incident_outranks(const struct incident *i);
/* Works like incident_outranks, but also counts added responders who have not answered. */
bool incident_has_open_request(const struct incident *i);
/* Returns whether any page may be sent for the alert, so that its site needs a paging node. */
bool report_may_page(const struct report *report);
