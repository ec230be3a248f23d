#include "global/core/incidents/lifecycle/acknowledge.h"

#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "common/core/escalation/snooze.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/firings/ends.h"
#include "global/core/incidents/firings/inexact_coverage.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/firings/viewed_firings.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/lifecycle/write_confirmation.h"
#include "global/core/incidents/paging/answers.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/record/digest_members.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/timeline.h"

#include <stdio.h>

#include <errno.h>

static bool covers_new_alerts(const struct global *g, const struct incident *i, const struct ack *a)
{
    const struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (report->new_alerts && report_is_in_set(g, report, &a->firings))
            return true;
    }
    return false;
}

/* M3, M4: the answer ends a run for new alerts if it covers any of them, even during a gap. */
static bool answers_current_run(const struct global *g, const struct incident *i,
                                const struct ack *a, const struct message_fact *message)
{
    bool is_of_run = message != NULL && message->run == i->facts.shared.at.run;

    return covers_new_alerts(g, i, a) ||
           (is_of_run && ack_coverage_lacks_any(g, i, &a->firings, false));
}

static bool has_ended_at_all_edges(const struct global *g, const struct incident *i,
                                   const struct report *report)
{
    for (const struct report *p = NULL; (p = report_next_of_alert(report, p)) != NULL;) {
        if (p->incident == i && (p->s.firing || report_is_in_gap(g, i, p)))
            return false;
    }
    return true;
}

/* M3: a snooze covers the later firings of the alerts that it lists, so it must not list an alert
 * only because an earlier page named it. */
static void unlist_ended_alerts(const struct global *g, const struct incident *i, struct ack *a)
{
    const struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        uint64_t alert = report_firing(report).alert;

        if (!has_ended_at_all_edges(g, i, report))
            continue;
        firing_set_unlist(&a->firings, alert);
        for (size_t n = a->alerts.n; n-- > 0;) {
            if (a->alerts.v[n] == alert)
                VEC_REMOVE(&a->alerts, n);
        }
    }
}

/* R13: a snooze does not shorten an attachment, and an attachment does not shorten a snooze. */
static bool has_other_kind_of_snooze(const struct incident *i, const struct ack *snooze)
{
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (!a->revoked && a->snooze_ms > 0 && ack_is_attachment(a) != ack_is_attachment(snooze))
            return true;
    }
    return false;
}

/* Records the firings that a new ack covers (rule M3). */
static void set_coverage(const struct global *g, const struct incident *i, struct ack *a,
                         struct answer_scope scope, bool late)
{
    const struct shared_incident *shared = &i->facts.shared;
    const struct firing_set stepped = incident_stepped_firings(i);

    if (scope.message != NULL)
        (void)firing_set_merge(&a->firings, &scope.message->firings);
    else if (late)
        (void)firing_set_merge(&a->firings, &stepped);
    else if (scope.sent_wall_ms != 0)
        firings_begun_by(g, i, scope.sent_wall_ms, scope.rounded_up_ms, &a->firings);
    else if (scope.viewed.n == 0)
        named_add_known(g, i, &a->firings);
    viewed_add(g, i, scope.viewed, &a->firings);
    a->message_wall_ms = scope.sent_wall_ms == 0 && scope.message != NULL
                             ? scope.message->sent_wall_ms
                             : scope.sent_wall_ms;
    a->gaps = shared->ends.gaps;
    a->only_extends =
        a->snooze_ms > 0 && ack_list_has_snooze(&shared->acks) &&
        (has_other_kind_of_snooze(i, a) || ack_coverage_lacks_any(g, i, &a->firings, false));
    a->bounded = a->lists_episodes = i->system == NULL && a->firings.rows.n < CURSORS_MAX;
    a->run = shared->at.run;
    /* An earlier message does not answer the current page about new alerts. */
    if (a->run > 0 && shared->new_alerts.n > 0 && !incident_acked(i) &&
        !answers_current_run(g, i, a, scope.message))
        a->run--;
    ack_add_rows_and_hashes(g, i, a);
    if (a->snooze_ms > 0 && scope.message == NULL)
        unlist_ended_alerts(g, i, a);
}

/* Records a new ack and applies its effects. `cause` is the origin of the ack, as recorded in the
 * ledger. */
static void apply_new_ack(struct global *g, struct incident *i, struct ack *answer,
                          struct str comment, const char *cause, struct out *out)
{
    const struct ack *a = ack_record(g, i, answer);
    struct str id;

    if (a == NULL)
        return;
    id = str_from(a->id);

    ack_coverage_review(g, i);
    reconcile_facts(g, i, RULE_BIT(RULE_REQUEST_ANSWERED), out);
    confirmation_note_ack(g, i, id, out);
    node_modules(g)->lifecycle->counts.acks++;
    if (a->snooze_ms > 0) {
        node_modules(g)->lifecycle->counts.snoozes++;
        comment = snooze_describe_utc(out_arena(out), ack_snooze_end_wall_ms(g, a), comment);
    }
    ack_log(i, a, cause, out);
    incident_add_entry_once(g, i, out, "acknowledged", str_from(a->user), comment, id);
    incident_log(i, out, "acked");
    incident_changed(g, i);
}

void incident_acknowledge_external(struct global *g, struct incident *i,
                                   const struct external_ack *f, struct out *out)
{
    struct ack a = ack_new(f->id, f->user, f->at_wall_ms, f->comment);

    a.snooze_ms = f->snooze_ms;
    set_coverage(g, i, &a, f->scope, f->late);
    apply_new_ack(g, i, &a, f->comment, "service", out);
}

const struct ack *incident_add_answer(struct global *g, struct incident *i,
                                      const struct new_answer *answer, struct out *out)
{
    char hex[2 * SHA256_BYTES + 1];
    struct str text = arena_fmt(out_arena(out), "%s\n%s\n%s\n%lu", i->id, node_name(g),
                                node_context(g)->boot, actions_next_number(g));
    int64_t at_wall_ms = node_now(g).wall_ms;
    struct str id;
    struct ack a;

    /* Order the answer after the last request, even if the clocks disagree. */
    if (actions_last_request(&i->facts) != NULL)
        at_wall_ms = max_i64(at_wall_ms, actions_last_request(&i->facts)->at_wall_ms);
    VEC_EACH (&i->facts.shared.acks, const struct ack, other) {
        bool is_ordered = answer->snooze_ms > 0 || ack_is_attachment(other);

        /* A full list evicts its oldest ack, and the order of snoozes matters, so make this ack
         * the newest even if the clocks disagree. */
        if (i->facts.shared.acks.n >= INCIDENT_ACKS_MAX || (is_ordered && !other->revoked))
            at_wall_ms = max_i64(at_wall_ms, other->at_wall_ms + (other->at_wall_ms < INT64_MAX));
    }
    sha256_hex(text.p, text.n, hex);
    id = str_sub(arena_fmt(out_arena(out), "%s%s", answer->id_prefix, hex), 0, ACTION_ACK_ID_N);
    a = ack_new(id, answer->user, at_wall_ms, answer->comment);
    a.snooze_ms = answer->snooze_ms;
    set_coverage(g, i, &a, answer->scope, false);
    apply_new_ack(g, i, &a, answer->comment, "api", out);
    return ack_find(i, id);
}

void incident_answer(struct global *g, struct incident *i, struct str user, struct str comment,
                     int64_t snooze_ms, struct answer_scope scope, struct out *out)
{
    (void)incident_add_answer(g, i, &(struct new_answer){"", user, comment, snooze_ms, scope}, out);
}

void incident_acknowledge(struct global *g, struct incident *i, struct str user, struct str comment,
                          struct out *out)
{
    incident_answer(g, i, user, comment, 0, (struct answer_scope){.outdated = NULL}, out);
}

bool answer_covers_more(const struct global *g, const struct incident *i, struct answer_scope scope)
{
    if (scope.message == NULL || scope.outdated != NULL)
        return false;
    return ack_coverage_lacks_any(g, i, &scope.message->firings, true);
}

bool incident_awaits_ack(const struct global *g, const struct incident *i, struct str user)
{
    if (!incident_accepts_answers(g, i))
        return false;
    if (!incident_acked(i))
        return true;
    if (requests_await_user(&i->facts, user))
        return true;
    if (acks_need_renewal(i))
        return true;
    return answer_covers_more(g, i, answer_scope(g, i, (struct message_ref){.user = user}));
}

/* The answer also waits for earlier acknowledgements, so that a retry after status 202 is not
 * confirmed too early. */
void digest_acknowledge(struct global *g, const struct digest_members *members, struct str user,
                        struct str comment, uint64_t request_id, acks_answer_fn answer,
                        struct out *out)
{
    struct incident **open = ARENA_ARRAY(out_arena(out), struct incident *, members->n);
    struct ack_counts counts = {.missing = members->missing};
    size_t open_n = 0;

    for (size_t n = 0; n < members->n; n++) {
        struct incident *i = members->v[n];
        struct answer_scope scope = answer_scope(
            g, i, (struct message_ref){.user = user, .sent_wall_ms = members->sent_wall_ms});
        const char *outdated = scope.outdated;

        if (!incident_accepts_answers(g, i)) {
            counts.resolved++;
            continue;
        }
        if (incident_awaits_ack(g, i, user) && outdated != NULL) {
            if (counts.skipped++ < SKIPPED_NAMES_MAX) {
                struct str title = incident_full_title(i, out_arena(out));
                size_t at = strlen(counts.skipped_text);

                (void)snprintf(counts.skipped_text + at, sizeof(counts.skipped_text) - at,
                               "%s%.*s %s", at > 0 ? ", " : "",
                               (int)utf8_truncated_length(title, SKIPPED_TITLE_MAX), title.p,
                               outdated);
            }
            continue;
        }
        open[open_n++] = i;
        if (incident_awaits_ack(g, i, user) ||
            (i->facts.shared.new_alerts.n > 0 && outdated == NULL)) {
            incident_answer(g, i, user, comment, 0, scope, out);
            counts.acknowledged++;
        } else {
            counts.already_acknowledged++;
        }
    }
    acks_answer_later(g, request_id, open, open_n, user, &counts, answer);
}
