#include "global/core/lifecycle/invariants.h"

#include "common/base/poison.h"
#include "global/core/incident/incident.h"
#include "global/core/lifecycle/lifecycle_internal.h"
#include "global/core/node/node.h"

#include <assert.h>

#define LOG_EVERY_MS MS_PER_MIN

#if POISONS /* Only the tests use builds with sanitizers. */
#define REQUIRE(condition) assert(condition)
#else
#define REQUIRE(condition) \
    do { \
        if (!(condition)) \
            return #condition; \
    } while (0)
#endif
#define IMPLIES(premise, conclusion) (!(premise) || (conclusion))

/* Returns the first invariant that the incident violates, or NULL. */
static const char *invariant_violated_by(const struct incident *i)
{
    REQUIRE(i->team != NULL);
    REQUIRE(TAILQ_EMPTY(&i->reports) == (i->reports_n == 0));
    REQUIRE(TAILQ_EMPTY(&i->holding) == (i->firing_sites.n == 0));
    REQUIRE(i->firing_sites.n <= i->reports_n);
    REQUIRE(IMPLIES(i->system != NULL, i->reports_n == 0));
    REQUIRE(IMPLIES(i->facts.shared.forced, i->facts.resolved));

    REQUIRE(i->facts.shared.acks.n <= INCIDENT_ACKS_MAX);
    REQUIRE(i->facts.shared.new_alerts.n <= i->reports_n);

    REQUIRE(i->facts.shared.at.step >= -1);
    REQUIRE(i->facts.step_pages.n <= INCIDENT_STEP_PAGES_MAX);
    REQUIRE(IMPLIES(i->facts.resolved, heap_has(&i->due) == incident_holds_bystanders(i)));
    REQUIRE(IMPLIES(incident_holds_bystanders(i), i->standings.firing[STANDING_UNSUPPRESSED] == 0));
    return NULL;
}

void invariants_check(struct global *g, const struct incident *i, struct out *out)
{
    struct lifecycle *t = node_modules(g)->lifecycle;
    const char *violated = invariant_violated_by(i);

    if (violated == NULL)
        return;
    if (t->counts.violations++ > 0 && node_now(g).mono_ms - t->violation_mono_ms < LOG_EVERY_MS)
        return;
    t->violation_mono_ms = node_now(g).mono_ms;
    OUT_LOG(out, LOG_ERROR, "incident",
            "incident is in an inconsistent state; paging continues, but please report this bug",
            KV("incident", incident_id(i)), KV("violated", violated));
}
