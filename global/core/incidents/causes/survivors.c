#include "global/core/incidents/causes/survivors.h"

#include "common/base/arrays.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/causes/onsets.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/record/firing_by_site.h"
#include "global/core/incidents/record/incident_table.h"

struct incident *attachment_cause(const struct global *g, const struct incident *i)
{
    const struct incident_action *d = attachment_of(&i->facts);

    return d != NULL ? incident_get(g, str_from(d->name)) : NULL;
}

static int64_t began_mono(const struct global *g, const struct report *report)
{
    return node_now(g).mono_ms - (node_now(g).wall_ms - report_began_wall_ms(g, report));
}

static bool was_firing_at(const struct global *g, const struct report *report, int64_t mono_ms)
{
    return !report_was_always_left_out(report) && began_mono(g, report) <= mono_ms &&
           (report->s.firing || report->firing.episode.to_mono_ms >= mono_ms);
}

struct outage_start outage_start_of(const struct global *g, const struct incident *cause,
                                    int64_t attached_mono_ms)
{
    int64_t newest_ms = LONG_AGO_MS, first_ms = attached_mono_ms;
    int64_t opened_ms = past_wall_to_mono(g, cause->opened_wall_ms);
    /* For example, this node has rebuilt the cause from the edges' alerts after a data loss. */
    bool is_rebuilt = opened_ms > attached_mono_ms ||
                      (cause->begun_mono_ms > attached_mono_ms && cause->reopened_mono_ms == 0);
    bool had_old = false, has_newer = false;
    const struct report *report;

    if (opened_ms >= attached_mono_ms - OUTAGE_OLD_MS && opened_ms <= attached_mono_ms)
        return (struct outage_start){.wall_ms = cause->opened_wall_ms};
    if (is_rebuilt) /* Its newest alert may have been lost. */
        newest_ms = attached_mono_ms;
    TAILQ_FOREACH (report, &cause->reports, incident_link) {
        if (was_firing_at(g, report, attached_mono_ms))
            newest_ms = max_i64(newest_ms, began_mono(g, report));
    }
    TAILQ_FOREACH (report, &cause->reports, incident_link) {
        bool is_old = began_mono(g, report) < newest_ms - OUTAGE_OLD_MS;

        has_newer |= !is_old && report->holds_open && report_is_pageable(report);
        if (!was_firing_at(g, report, attached_mono_ms))
            continue;
        had_old |= is_old;
        if (!is_old)
            first_ms = min_i64(first_ms, began_mono(g, report));
    }
    if (!had_old && opened_ms <= attached_mono_ms)
        return (struct outage_start){.wall_ms = cause->opened_wall_ms};
    return (struct outage_start){node_now(g).wall_ms - (node_now(g).mono_ms - first_ms),
                                 had_old && !has_newer};
}

int64_t outage_start_wall_ms(const struct global *g, const struct incident *cause)
{
    for (size_t n = cause->facts.actions.n; n-- > 0;) {
        const struct incident_action *d = &cause->facts.actions.v[n];

        if (action_is(d, ACTION_CAUSE))
            return outage_start_of(g, cause, past_wall_to_mono(g, d->at_wall_ms)).wall_ms;
    }
    return 0;
}

struct attachment_answers attachment_answers_of(const struct global *g, const struct incident *i,
                                                const struct incident *cause)
{
    const struct ack_list *l = &i->facts.shared.acks;
    const struct ack *snooze = attachment_snooze(&i->facts);
    /* If the cause is unknown, each attachment still lists the answers that were not old. */
    const struct incident_action *d = cause == NULL ? latest_attachment(&i->facts) : NULL;
    struct attachment_answers ret = {.snoozes = 0};
    int64_t old_wall_ms = INT64_MIN;

    if (cause != NULL && snooze != NULL)
        old_wall_ms = outage_start_of(g, cause, snooze->at_mono_ms).wall_ms - OUTAGE_OLD_MS;
    else if (d != NULL)
        old_wall_ms = d->at_wall_ms - OUTAGE_OLD_MS;
    VEC_EACH (l, const struct ack, a) {
        if (a->revoked)
            continue;
        if (ack_is_attachment(a))
            ret.snoozes |= ack_bit(l, a);
        else if (a->at_wall_ms < old_wall_ms && !ack_coverage_is_total(i, a) &&
                 (d == NULL || !request_knew_answer(d, a)))
            ret.old |= ack_bit(l, a);
    }
    return ret;
}

/* A longer snooze extends the attachment to firings that begin after its own end. */
static bool is_attached_alert(const struct report *report, uint64_t covering, uint64_t snoozes)
{
    const struct ack_list *l = &report->incident->facts.shared.acks;

    VEC_EACH (l, const struct ack, a) {
        if ((snoozes & ack_bit(l, a)) != 0 &&
            ((covering & ack_bit(l, a)) != 0 || snooze_includes(a, report)))
            return true;
    }
    return false;
}

uint64_t survivor_answers(const struct global *g, const struct report *report,
                          struct attachment_answers answers)
{
    const struct incident *i = report->incident;
    uint64_t covering = report->answers.acks;

    if (!report->holds_open && report_is_in_gap(g, i, report))
        covering = ack_coverage_answers(g, i, report);
    if ((covering & answers.old) != 0 || !is_attached_alert(report, covering, answers.snoozes))
        return 0;
    /* M3: an answer after the end of the snooze has replaced it, for example on standby. */
    return ack_list_snooze_of(&i->facts.shared.acks, covering) != NULL ? covering : 0;
}

void survivors_add_sites(const struct global *g, const struct incident *i, struct site_names *sites,
                         struct arena *a)
{
    const struct attachment_answers answers = attachment_answers_of(g, i, attachment_cause(g, i));

    for (const struct report *r = TAILQ_FIRST(&i->holding); r != NULL;) {
        struct str name = report_site(r);
        bool is_listed =
            sites->n > 0 && bsearch(&name, sites->v, sites->n, sizeof(name), order_by_str) != NULL;

        if (!is_listed && survivor_answers(g, r, answers) == 0) {
            r = TAILQ_NEXT(r, holding_link);
            continue;
        }
        if (!is_listed) {
            *ARENA_PUSH(a, sites) = arena_str(a, name);
            qsort(sites->v, sites->n, sizeof(*sites->v), order_by_str);
        }
        r = firing_index_next_alert_site(i, r);
    }
}
