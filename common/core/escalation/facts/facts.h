/* The recorded facts of an incident, from which `decide` derives every page. This header has only
 * the types and the queries. See docs/decisions/paging-facts.md. */
#pragma once

#include "common/core/escalation/facts/deliveries.h"
#include "common/core/escalation/facts/messages.h"
#include "common/core/escalation/facts/requests.h"
#include "common/core/escalation/facts/sent_pages.h"
#include "common/core/escalation/facts/shared_incident.h"
#include "common/core/escalation/facts/step_pages.h"

struct incident_facts {
    struct shared_incident shared;
    struct step_pages step_pages;
    struct notified notified;
    struct shift_facts shifts;
    struct incident_actions actions;
    struct message_facts messages;
    struct deliveries deliveries;
    struct sent_page_list paged;
    FACT bool resolved; /* It follows from this node's episodes, so it is not merged. */
};

/* Returns a positive number if a merge keeps the step of `a`, and 0 if `a` and `b` have the same
 * step. */
static inline int facts_step_cmp(const struct incident_facts *a, const struct incident_facts *b)
{
    return shared_incident_step_cmp(&a->shared, &b->shared);
}
/* Returns the node that made the last change of the holder, or "". */
const char *facts_owner_node(const struct incident_facts *f);
/* Returns whether the user was paged for the incident, which lets them respond without a role. */
bool facts_have_paged(const struct incident_facts *f, struct str user);
/* Returns the number of gaps before a time on the senders' clocks. */
unsigned facts_gaps_before(const struct incident_facts *f, int64_t wall_ms);
