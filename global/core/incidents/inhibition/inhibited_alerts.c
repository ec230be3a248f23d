#include "global/core/incidents/inhibition/inhibited_alerts.h"

#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/inhibition/rule_index.h"
#include "global/core/incidents/record/group_wait.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/page_gate.h"

static bool has_source(struct rule_index *ix, const struct report *report)
{
    return ix != NULL && rule_index_source_of(ix, report->incident, report->s.labels).entry != NULL;
}

/* A user who forces a resolve or answers by ID does not mean an alert that no page or answer has
 * included. Such an alert is a bystander, so those actions spare it, and it pages when its
 * inhibition ends (M9). Any other inhibited alert is only suppressed, because the incident has
 * already been about it. */
static enum standing inhibited_standing(const struct global *g, const struct report *report)
{
    if (report->suppression.inhibition == STANDING_SUPPRESSED || report->covered)
        return STANDING_SUPPRESSED;
    return named_includes(g, report->incident, report) ? STANDING_SUPPRESSED : STANDING_BYSTANDER;
}

/* A request must page someone (R7), and its page needs an alert to name. It therefore overrides the
 * inhibition if the incident has no other alert to page for. If there is another, the inhibited
 * alerts stay left out, because the answer would otherwise cover them and they would not page when
 * their inhibition ends (M9). */
static bool is_overridden(struct rule_index *ix, const struct incident *i)
{
    const struct report *report;

    if (!incident_has_open_request(i))
        return false;
    if (i->inhibition.active)
        return true;
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (!report_has_suppressed_standing(report) && !has_source(ix, report))
            return false;
    }
    return true;
}

void inhibited_alerts_note(const struct global *g, struct rule_index *ix, struct report *report)
{
    /* The mark is from an earlier episode or incident, so its end starts no wait. */
    report->suppression.inhibition = STANDING_UNSUPPRESSED;
    if (!has_source(ix, report))
        return;
    /* The review finds out whether a page or an answer has included the firing. */
    standing_set_inhibition(g, report, STANDING_BYSTANDER);
    report->incident->inhibition.has_alerts = true;
}

static void apply(struct global *g, struct report *report, enum standing standing, struct out *out)
{
    struct incident *i = report->incident;

    if (standing == report->suppression.inhibition)
        return;
    if (standing == STANDING_UNSUPPRESSED)
        i->inhibition.released_mono_ms = node_now(g).mono_ms;
    standing_set_inhibition(g, report, standing);
    /* An inhibition begins and ends without a row from the edge, so nothing else updates the state
     * that depends on the report. For example, an alert that has just fired must still wait for
     * group_wait when its inhibition ends (M2). */
    ack_coverage_update_report(g, i, report);
    group_wait_note_report(g, i, report);
    named_note_report(g, i, report);
    report_put(g, report, out);
    incident_changed(g, i);
}

bool inhibited_alerts_review(struct global *g, struct rule_index *ix, const struct index_entry *e,
                             struct out *out)
{
    struct incident *i = e->incident;

    if (i->facts.resolved || !(e->is_symptom || i->inhibition.has_alerts))
        return true;
    /* A mark can change the state of a source, and thus other marks. To end any such cycle with a
     * page, no inhibition begins in the instant in which one has ended. */
    bool may_begin = i->inhibition.released_mono_ms != node_now(g).mono_ms;
    bool rules_apply = !is_overridden(ix, i);
    struct report *report;

    i->inhibition.has_alerts = false;
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        bool is_matched =
            (i->inhibition.active && !report_suppressed(report)) || has_source(ix, report);
        bool is_inhibited = rules_apply && is_matched && (may_begin || report_is_inhibited(report));

        apply(g, report, is_inhibited ? inhibited_standing(g, report) : STANDING_UNSUPPRESSED, out);
        i->inhibition.has_alerts |= is_inhibited;
    }
    return may_begin;
}
