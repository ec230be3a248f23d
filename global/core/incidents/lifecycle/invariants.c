#include "global/core/incidents/lifecycle/invariants.h"

#include "common/core/engine/violation_log.h"
#include "global/core/cluster/node/node.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/record/incident.h"

static void require_consistent(struct violations *v, const struct incident *i)
{
    REQUIRE(v, i->team != NULL);
    REQUIRE(v, TAILQ_EMPTY(&i->reports) == (i->reports_n == 0));
    REQUIRE(v, TAILQ_EMPTY(&i->holding) == (i->firing_sites.n == 0));
    REQUIRE(v, i->firing_sites.n <= i->reports_n);
    REQUIRE(v, IMPLIES(i->system != NULL, i->reports_n == 0));
    REQUIRE(v, IMPLIES(i->facts.shared.forced, i->facts.resolved));

    REQUIRE(v, i->facts.shared.acks.n <= INCIDENT_ACKS_MAX);
    REQUIRE(v, i->facts.shared.new_alerts.n <= i->reports_n);

    REQUIRE(v, i->facts.shared.at.step >= -1);
    REQUIRE(v, i->facts.step_pages.n <= INCIDENT_STEP_PAGES_MAX);
    REQUIRE(v, IMPLIES(i->facts.resolved, heap_has(&i->due) == incident_holds_bystanders(i)));
    REQUIRE(v,
            IMPLIES(incident_holds_bystanders(i), i->standings.firing[STANDING_UNSUPPRESSED] == 0));
}

void invariants_check(struct global *g, const struct incident *i, struct out *out)
{
    struct violations *v = node_violations(g);

    /* An earlier violation in this engine step may concern another incident. */
    violations_log(v, STR_EMPTY, node_now(g).mono_ms, out);
    require_consistent(v, i);
    violations_log(v, incident_id(i), node_now(g).mono_ms, out);
}
