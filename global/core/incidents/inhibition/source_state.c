#include "global/core/incidents/inhibition/source_state.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stale_reports.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/policy_reach.h"
#include "global/core/incidents/firings/ends.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/urgency.h"

/* Returns whether the target is a user, or a shared receiver that can wake someone. */
static bool is_person(const struct global *g, const char *target)
{
    const struct person *person;
    const struct receiver *r = target_receiver(node_config(g), str_from(target), &person);

    return r != NULL && (person != NULL || receiver_wakes(r));
}

/* Considers the whole run, because a new round would otherwise interrupt the inhibition. */
static bool has_reached_person(const struct global *g, const struct incident *i)
{
    /* A page from before a suppression does not count, because its step is about to be repeated. */
    if (incident_step_is_interrupted(i))
        return false;
    VEC_EACH (&i->facts.notified, const struct notified_receiver, r) {
        if (r->accepted && is_person(g, r->name) &&
            !deliveries_target_failed(&i->facts, str_from(r->name)))
            return true;
    }
    return false;
}

/* Returns whether a page to a person is due or is being sent, and no page of the step has failed.
 */
static bool is_page_under_way(const struct global *g, const struct incident *i, int64_t due_mono_ms)
{
    bool any = due_mono_ms <= node_now(g).mono_ms;
    bool is_reloaded = node_now(g).mono_ms - node_context(g)->configured_mono_ms < TAKEOVER_MS;

    VEC_EACH (&i->facts.step_pages, const struct step_page, page) {
        if (step_page_reached_nobody(&i->facts, page))
            return false;
        /* If a reload has just removed the recipient, the paging node is paging the successor. */
        any |= page->done ? is_reloaded && target_receiver(node_config(g), str_from(page->target),
                                                           NULL) == NULL
                          : is_person(g, page->target);
    }
    return any;
}

/* Returns whether an edge has recently confirmed an alert of the incident. This node's copy of a
 * silent site does not count while another node has the site's paging duty. */
static bool is_confirmed(const struct global *g, const struct incident *i)
{
    const struct report *report;

    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        if (first->site->silent &&
            node_status_next_on_duty(g, str_from(first->site->name), NULL) != NULL)
            return false;
    }
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (reports_inhibit_until_mono(g, report->stream) > node_now(g).mono_ms)
            return true;
    }
    return i->system != NULL;
}

static enum source_state active_unless_overdue(const struct global *g, int64_t due_mono_ms)
{
    return node_now(g).mono_ms - SOURCE_OVERDUE_MS < due_mono_ms ? SOURCE_ACTIVE : SOURCE_NONE;
}

static enum source_state state_of(const struct global *g, const struct incident *i)
{
    int64_t due_mono_ms;

    if (i->facts.resolved || incident_is_low_urgency(g, i) || !is_confirmed(g, i))
        return SOURCE_NONE;
    if (incident_suppressed(g, i))
        /* It is indexed only while its alerts are changing. */
        return i->system == NULL ? SOURCE_STARTING : SOURCE_NONE;
    if (acks_have_lapsed(i)) /* A new run is about to begin. */
        return SOURCE_STARTING;
    if (incident_acked(i)) /* No answer can expire during a gap. */
        return active_unless_overdue(
            g, max_i64(decision_of(g, i).answers_expire_ms, i->begun_mono_ms));
    due_mono_ms = decision_of(g, i).next.due_mono_ms;
    if (due_mono_ms == TIME_NEVER) /* The policy has stopped or is paused. */
        return SOURCE_NONE;
    if (has_reached_person(g, i)) /* No step was due during an acknowledgement. */
        return active_unless_overdue(g, max_i64(due_mono_ms, i->inhibition.acked_mono_ms));
    return is_page_under_way(g, i, due_mono_ms) ? SOURCE_STARTING : SOURCE_NONE;
}

enum source_state source_state_of(const struct global *g, const struct incident *i)
{
    struct incident uninhibited = *i;

    uninhibited.inhibition =
        (struct incident_inhibition){.acked_mono_ms = i->inhibition.acked_mono_ms};
    /* The wait ends as soon as a target fires, so the first page counts as under way. */
    uninhibited.group_wait.began_wall_ms = 0;
    return state_of(g, &uninhibited);
}
