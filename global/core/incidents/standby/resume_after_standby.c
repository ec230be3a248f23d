#include "global/core/incidents/standby/resume_after_standby.h"

#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "common/core/escalation/snooze.h"
#include "common/core/escalation/standby_id.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/firings/ends.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/paging/effects.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/firing_by_site.h"
#include "global/core/incidents/record/gaps.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/timeline.h"
#include "global/core/incidents/standby/ack_scope.h"
#include "global/core/incidents/standby/journal.h"
#include "global/core/incidents/standby/journal_timeline.h"

/* Clock error that an edge can have before its timestamps are corrected. */
#define CLOCK_ERROR_MS MS_PER_MIN
/* Tolerance for events that count as simultaneous, such as the arrival of an edge's journal and of
 * its rows after a network partition. */
#define TOLERANCE_MS (5 * MS_PER_S)
/* Maximum number of standby IDs, and of fingerprints, in one hint. An edge may page for further
 * alerts as if no global node had seen them. */
#define HINT_IDS_MAX 200

/* ---- hints for the edges ---- */

struct standby_key {
    struct str site, alertname, service;
};

static struct standby_key key_of(const struct report *report)
{
    return (struct standby_key){.site = str_from(report->stream->site->name),
                                .alertname = labels_get(report->s.labels, STR("alertname")),
                                .service = labels_get(report->s.labels, STR("service"))};
}

static bool same_key(const struct standby_key *a, const struct standby_key *b)
{
    return str_eq(a->site, b->site) && str_eq(a->alertname, b->alertname) &&
           str_eq(a->service, b->service);
}

static bool is_new_key(const struct standby_key *v, size_t n, const struct standby_key *x)
{
    for (size_t i = n; i > 0; i--) {
        /* A linear search is enough, because even thousands of alerts have few distinct keys. */
        if (same_key(&v[i - 1], x))
            return false;
    }
    return true;
}

/* M9: a bystander must not tie its site's standby to the incident, or displace other alerts. */
static bool is_involved(const struct incident *i, const struct report *report)
{
    return !report_is_bystander(report) || report->covered || i->facts.shared.forced;
}

/* Writes the fingerprints of the incident's alerts that are firing at the edge of stream `s`. The
 * edge needs them because several incidents can share one standby ID. */
static void write_alerts(const struct incident *i, const struct stream *s, struct json_writer *w)
{
    size_t n = 0;

    json_key_array(w, "alerts");
    for (int involved = 1; involved >= 0; involved--) {
        for (const struct report *report = firing_index_first(i, s->site);
             report != NULL && n < HINT_IDS_MAX; report = firing_index_next(report)) {
            if (report->stream != s || !report->holds_open || is_involved(i, report) != involved)
                continue;
            n++;
            json_add_hex(w, report->fp);
        }
    }
    json_close_array(w);
}

/* Writes the firings that are acknowledged or that only the edge's peers have reported, because the
 * edge cannot derive them from its row numbers. */
static void write_firings(const struct global *g, const struct incident *i, const struct stream *s,
                          struct json_writer *w)
{
    const struct report *report = firing_index_first(i, s->site);
    size_t listed = 0;

    for (size_t n = 0; report != NULL && n < HINT_IDS_MAX; report = firing_index_next(report)) {
        const struct report *own = report_find(s, report->fp);

        if (own != report &&
            ((own != NULL && own->holds_open) || !stream_same_group(report->stream, s)))
            continue;
        if (!is_involved(i, report))
            continue;
        n++;
        if (own == report && !report->covered)
            continue;
        if (listed++ == 0)
            json_key_array(w, "firings");
        JSON_OBJECT(w, KV_HEX("fp", report->fp),
                    KV_HEX("id", standby_firing_id(report->fp, report->s.starts_wall_ms)),
                    kv_bool("peer", own != report), kv_bool("covered", report->covered));
    }
    if (listed > 0)
        json_close_array(w);
    json_put_bool(w, "complete", report == NULL);
    if (acks_are_about_to_lapse(i))
        json_put_i64(w, "acks_left_ms", 0);
    else if (acks_need_renewal(i))
        json_put_i64(w, "acks_left_ms",
                     acks_have_lapsed(i) ? 0
                                         : reopen_ack_ends_mono(i->refired_mono_ms,
                                                                node_config(g)->reopen_window_ms) -
                                               node_now(g).mono_ms);
}

static bool step_awaits_digest(const struct global *g, const struct incident *i)
{
    bool awaits = false;

    VEC_EACH (&i->facts.step_pages, struct step_page, page) {
        if (page->done && (!step_page_is_requested(page) || i->facts.shared.at.to_assignee))
            return false;
        awaits |= step_page_is_pending(page) && page->due_mono_ms <= node_now(g).mono_ms &&
                  page->reason.kind != REASON_REQUEST &&
                  target_gets_digests(node_config(g), str_from(page->target));
    }
    return awaits;
}

/* Returns the time from the last step until the edges must page on standby, or -1 if they need not.
 * If the step's pages are all waiting for a digest, the edges do not wait, because the digest is
 * lost if the global tier fails (M8). */
static int64_t standby_wait_ms(const struct global *g, const struct incident *i)
{
    struct next_step next = decision_successor(g, i);

    if (decide_owes_reopening(DECISION_INPUT(g, i, INPUT_POLICY)) ||
        (!incident_acked(i) && step_awaits_digest(g, i)))
        return 0;
    return next.exists ? next.delay_ms : -1;
}

/* Writes the incident's escalation timing and the standby IDs of its alerts at `site`. */
static void write_hint_fields(const struct global *g, const struct incident *i,
                              const struct site *site, struct json_writer *w)
{
    struct standby_key seen[HINT_IDS_MAX];
    size_t n = 0;

    json_put_i64(w, "next_ms", standby_wait_ms(g, i));
    json_put_i64(w, "ack_timeout_ms", phase_policy(g, i, i->facts.shared.at.phase)->ack_timeout_ms);
    /* This node took the step, so it knows the step's age without using wall clocks. */
    if (i->facts.shared.at.step >= 0 && i->claim == CLAIM_HERE)
        json_put_i64(w, "step_ago_ms", node_now(g).mono_ms - i->step_mono_ms);
    json_key_array(w, "standby");
    for (const struct report *report = firing_index_first(i, site); report != NULL;
         report = firing_index_next(report)) {
        struct standby_key x = key_of(report);
        char id[STANDBY_ID_N + 1];

        if (n == HINT_IDS_MAX)
            break;
        if (!report->holds_open || !is_involved(i, report) || !is_new_key(seen, n, &x))
            continue;
        seen[n++] = x;
        standby_make_id(id, x.site, x.alertname, x.service);
        json_add_str(w, str_from(id));
    }
    json_close_array(w);
}

void incident_write_hint(const struct global *g, const struct stream *s, struct str incident,
                         struct json_writer *w)
{
    const struct incident *i = incident_get(g, incident);
    struct json_writer fields;
    struct buf b CLEARED = BUF_EMPTY;

    if (i == NULL)
        return;
    json_begin(&fields, &b);
    write_hint_fields(g, i, s->site, &fields);
    write_alerts(i, s, &fields);
    write_firings(g, i, s, &fields);
    json_put_str(w, "hint", json_end(&fields));
}

/* ---- steps, acknowledgements and notes from the edges ---- */

struct standby_report *standby_report_of(const struct report *report)
{
    struct standby_key x = key_of(report);
    char id[STANDBY_ID_N + 1];

    if (report->stream->site->standby == NULL)
        return NULL;
    standby_make_id(id, x.site, x.alertname, x.service);
    return standby_report_find(report->stream->site, id);
}

struct standby_report_cache {
    struct standby_key key;
    const struct standby_report *report;
};

/* Consecutive alerts usually have the same standby report, whose ID is expensive to compute. */
static const struct standby_report *cached_standby_report(struct standby_report_cache *c,
                                                          const struct report *report)
{
    struct standby_key key = key_of(report);

    if (!same_key(&key, &c->key))
        *c = (struct standby_report_cache){key, standby_report_of(report)};
    return c->report;
}

static bool has_other_ack(const struct incident *i, const struct ack *a)
{
    VEC_EACH (&i->facts.shared.acks, const struct ack, other) {
        if (other != a && !other->revoked)
            return true;
    }
    return false;
}

/* Revokes an acknowledgement that had already ended when the edge reported it. */
static void revoke_ended_ack(struct global *g, struct incident *i, const struct ack *a,
                             struct out *out)
{
    /* M3: the reconciler ends a snooze together with the other answers to its firings. */
    if (a->snooze_ms > 0 && has_other_ack(i, a))
        return;
    facts_end_answer(&i->facts, a);
    incident_add_entry_once(
        g, i, out, ENTRY_ANSWER_ENDED, a->snooze_ms > 0 ? STR(SNOOZE_ACTOR) : STR("ack_timeout"),
        a->snooze_ms > 0 ? STR("the snooze ended while the site was on standby")
                         : STR("the acknowledgement timed out while the site was on standby"),
        str_from(a->id));
    if (!incident_has_ack(i) && i->facts.shared.at.step >= 0)
        incident_restart_run(g, i, STR_EMPTY);
}

/* Returns the last row up to which the ack covers the incident. An alert with another standby ID
 * was not in the answered page (M3). */
static uint64_t covered_cursor(const struct incident *i, const struct standby_report *d)
{
    struct standby_report_cache cache = {0};
    uint64_t cursor = d->r.ack.seq;
    const struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (report->firing.first.episode <= cursor &&
            report->firing.first.epoch == d->r.ack.epoch &&
            strcmp(report->stream->uuid, d->r.ack.stream) == 0 &&
            cached_standby_report(&cache, report) != d)
            cursor = report->firing.first.episode - 1;
    }
    return cursor;
}

/* An edge reports an acknowledgement during a snooze as a snooze with the same end. R6: that
 * acknowledgement outlasts the snooze if the user who snoozed is removed. */
static bool is_own_snooze(const struct incident *i, const struct standby_ack *a)
{
    int64_t ends_ms =
        standby_clamp_time(a->at_wall_ms) + clamp_i64(a->timeout_ms, 0, SNOOZE_MAX_MS);

    /* Beside earlier snoozes, the same end does not show that the firings are the same. */
    if (!a->snoozed || a->only_extends)
        return a->snoozed;
    VEC_EACH (&i->facts.shared.acks, const struct ack, other) {
        if (!other->revoked && other->snooze_ms > 0 &&
            llabs(standby_clamp_time(other->at_wall_ms) + other->snooze_ms - ends_ms) <= MS_PER_S)
            return false;
    }
    return true;
}

/* Adds an acknowledgement from an edge to the incident. It covers the alerts that this edge had
 * reported when it accepted the acknowledgement. Returns NULL if the incident has no room for
 * another acknowledgement. */
static const struct ack *add_standby_ack(struct global *g, struct incident *i,
                                         const struct report *report,
                                         const struct standby_report *d, struct out *out)
{
    struct str id = str_from(d->r.ack.id), by = str_from(d->r.ack.by);
    struct stream_position at = {.epoch = d->r.ack.epoch, .cursor = covered_cursor(i, d)};
    struct ack answer = ack_new(id, by, d->r.ack.at_wall_ms, str_from(d->r.ack.comment));
    const struct ack *a;

    answer.snooze_ms =
        is_own_snooze(i, &d->r.ack) ? clamp_i64(d->r.ack.timeout_ms, 0, SNOOZE_MAX_MS) : 0;
    answer.only_extends = answer.snooze_ms > 0 && d->r.ack.only_extends;
    answer.bounded = answer.lists_episodes = true;
    answer.gaps = i->facts.shared.ends.notified;
    /* M6: a run for new alerts continues if it has not included the answered firing. */
    answer.run = i->facts.shared.at.run - (i->facts.shared.at.run > 0 &&
                                           i->facts.shared.new_alerts.n > 0 && !incident_acked(i) &&
                                           (report->covered || named_awaits_page(g, i, report)));
    stream_cursors_add(&answer.firings.rows, str_from(d->r.ack.stream), &at);
    a = ack_record(g, i, &answer);
    if (a == NULL)
        return NULL;
    report->stream->site->has_new_acks = true;
    ack_log(i, a, "edge", out);
    standby_timeline_add_ack(g, i, d, out);
    if (d->r.ack.timeout_ms > 0 && node_now(g).mono_ms - d->ack_mono_ms >= d->r.ack.timeout_ms)
        revoke_ended_ack(g, i, a, out);
    return a;
}

static bool is_refired(const struct standby_report *d, const struct report *report)
{
    return !standby_report_covers(d, report, false) && standby_report_covers(d, report, true);
}

/* Records a gap from before the incident opened here, which only the site's edges have seen. */
static bool record_gap_at_site(struct global *g, struct incident *i, const struct report *report,
                               const struct standby_report *d, struct out *out)
{
    const struct report *other;

    if (!report->holds_open || i->facts.shared.ends.gaps > i->facts.shared.ends.notified)
        return false;
    TAILQ_FOREACH (other, &i->holding, holding_link) {
        if (!report_is_bystander(other) && !is_refired(d, other))
            return false;
    }
    /* The episode may already stand for an earlier gap, whose end it overtook in the backlog. */
    ends_record(g, i,
                &(struct incident_gap){.ended_by = ends_include(i, report) ? NULL : report,
                                       .to_mono_ms = report->firing.episode.from_mono_ms},
                false, out);
    return i->facts.shared.ends.gaps > i->facts.shared.ends.notified;
}

/* The ack was given during the report's last episode, so it follows the gaps before that. */
static bool add_episode(struct incident *i, const struct ack *a, const struct report *report)
{
    const struct firing f = report_firing(report);
    struct firing_set episode = {0};
    bool changed = firing_set_add(&episode, &f) && facts_extend_answer(&i->facts, a, &episode);

    firing_set_clear(&episode);

    if (report->holds_open && stream_connected(report->stream) &&
        stream_is_fully_received(report->stream))
        changed |= facts_answer_follows(&i->facts, a, i->facts.shared.ends.gaps);
    return changed;
}

/* Makes the standby acknowledgement cover `report`, which may come from another edge of the site.
 * Adds the acknowledgement to the incident first if necessary. Returns false if nothing changed. */
static bool cover_report(struct global *g, struct incident *i, const struct report *report,
                         const struct standby_report *d, struct out *out)
{
    struct str uuid = str_from(report->stream->uuid);
    const struct ack *a = ack_find(i, str_from(d->r.ack.id));
    const struct firing f = report_firing(report);
    struct firing_set row = {0};
    bool changed = a == NULL;

    if (a == NULL && standby_ack_applies(g, report, d, out))
        a = add_standby_ack(g, i, report, d, out);
    if (a == NULL)
        return false;
    if (a->revoked || !a->bounded)
        return changed;
    /* M3: an edge lists the firings of all its answers under one of them. */
    if (a->snooze_ms == 0 && report->firing.began_mono_ms > a->at_mono_ms + CLOCK_ERROR_MS)
        return changed;
    if (is_refired(d, report))
        changed |= record_gap_at_site(g, i, report, d, out);
    else if (report->firing.episode.from_mono_ms <= d->ack_mono_ms ||
             episode_id_cmp(f.first, f.last) == 0)
        changed |= add_episode(i, a, report);
    if (stream_cursors_is_full(&a->firings.rows, uuid) ||
        stream_cursors_has(&a->firings.rows, f.stream, f.first.epoch, f.first.episode))
        return changed;
    stream_cursors_add_row(&row.rows, uuid, f.first.epoch, f.first.episode);
    (void)facts_extend_answer(&i->facts, a, &row);
    firing_set_clear(&row);
    return true;
}

/* Returns whether the alert is firing and had already begun at `wall_ms`. If not, an event at that
 * time belongs to an earlier incident with the same standby ID. For an alert that this node had
 * received by then, the monotonic clock decides, so later changes of the wall clock do not
 * matter. */
static bool was_firing_at(const struct global *g, const struct report *report, int64_t wall_ms)
{
    int64_t ago_ms = node_now(g).wall_ms - wall_ms;
    bool received =
        report->opened_mono_ms > 0 && report->opened_mono_ms <= node_now(g).mono_ms - ago_ms;

    return report->holds_open &&
           (received || report->s.first_seen_wall_ms <= wall_ms + CLOCK_ERROR_MS);
}

/* Returns whether the alert was firing when the incident was acknowledged on standby.
 *
 * Rows of the acknowledging edge are covered up to the sequence number in the acknowledgement. For
 * other rows, the standby report's list of covered alerts decides. Without that list, rows of other
 * edges are compared by time. They cannot be matched against the acknowledging edge's row, because
 * this node's copy of that row may describe an earlier firing of the alert. */
static bool fired_before_ack(const struct global *g, const struct report *report,
                             const struct standby_report *d)
{
    bool own =
        strcmp(report->stream->uuid, d->r.ack.stream) == 0 && report->s.epoch == d->r.ack.epoch;

    if (d->r.ack.id[0] == '\0')
        return false;
    if (!report->holds_open) /* Other alerts have kept the incident open since. */
        return standby_report_covers(d, report, false) &&
               d->ack_mono_ms > report->incident->begun_mono_ms &&
               !report_is_firing_elsewhere(report);
    if (own && report->s.episode <= d->r.ack.seq)
        return true;
    if (d->covered.n > 0)
        return standby_report_covers(d, report, true);
    return !own && !report_has_suppressed_standing(report) &&
           was_firing_at(g, report, d->r.ack.at_wall_ms);
}

/* Returns whether another edge of the site reports a newer firing of the same alert. After a long
 * network partition, an edge's last report can describe an earlier firing that has since
 * resolved. */
static bool is_outdated(const struct report *report)
{
    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        if (same != report && same->incident == report->incident && same->holds_open &&
            report_start_wall_ms(same) > report_start_wall_ms(report) + TOLERANCE_MS)
            return true;
    }
    return false;
}

void standby_timeline_add_notes(struct global *g, struct incident *i, const struct report *report,
                                const struct standby_report *d, struct out *out)
{
    VEC_EACH (&d->notes, const struct standby_note, n) {
        if (strlen(n->id) == sizeof(n->id) - 1 &&
            (report == NULL || was_firing_at(g, report, n->at_wall_ms)) &&
            !standby_timeline_has(g, i, str_from(n->id)))
            incident_add_event(
                g, i, out,
                &(struct timeline_event){.at_wall_ms = n->at_wall_ms,
                                         .what = str_from(action_kind_name(ACTION_NOTE)),
                                         .who = str_from(n->by),
                                         .text = str_from(n->text),
                                         .id = str_from(n->id)});
    }
}

/* Returns whether this node has received every row that the edge wrote after the report's row, up
 * to its last heartbeat. Earlier rows may still be missing, but they cannot change the report.
 * The last heartbeat of a silent edge is too old to tell. */
static bool is_up_to_date(const struct report *report)
{
    const struct stream *s = report->stream;

    if (s->silent)
        return false;
    if (stream_is_fully_received(s))
        return true;
    return s->high_epoch == s->at.epoch && report->s.epoch == s->at.epoch && s->at.live_to != 0 &&
           s->at.live_from <= report->s.seq && s->at.live_to >= s->high;
}

/* Returns whether the edge's acknowledgement may belong to the previous generation of the incident,
 * which already has it. This happens when another global node opens the next generation before this
 * node has received the row that resolves the alert. */
static bool may_be_for_previous(const struct global *g, const struct incident *i,
                                const struct report *report, const struct standby_report *d)
{
    struct incident *previous;

    if (is_up_to_date(report))
        return false;
    /* The edge has just reconnected and sent this firing, and has announced no later rows. */
    if (!report->stream->silent && report->stream->high_epoch == 0 &&
        report->stream->reconnected_mono_ms > 0 &&
        report->opened_mono_ms >= report->stream->reconnected_mono_ms)
        return false;
    previous = incident_before(g, i->dedup_key, i->generation);
    return previous != NULL && ack_find(previous, str_from(d->r.ack.id)) != NULL;
}

/* M1: an isolated edge may have missed the resolve that ended the answered firing, and then reports
 * a known answer for the next firing too. Only a snooze of the same incident covers that (M3). */
static bool is_for_ended_firing(const struct global *g, struct incident *i,
                                const struct report *report, const struct standby_report *d)
{
    struct str id = str_from(d->r.ack.id);
    const struct ack *a = ack_find(i, id);
    struct incident *previous;

    if (d->ack_mono_ms >= report->firing.earlier_ended_mono_ms)
        return false;
    if (a != NULL)
        return a->snooze_ms == 0;
    previous = incident_before(g, i->dedup_key, i->generation);
    return previous != NULL && ack_find(previous, id) != NULL;
}

static bool apply_answer(struct global *g, struct incident *i, const struct report *report,
                         const struct standby_report *d, struct out *out)
{
    if (!fired_before_ack(g, report, d) || is_outdated(report) ||
        may_be_for_previous(g, i, report, d))
        return false;
    if (is_for_ended_firing(g, i, report, d))
        return false;
    if (!standby_ack_awaits_backlog(g, report, d, out_arena(out)))
        return cover_report(g, i, report, d, out);
    report->stream->site->acks_await_backlog = true;
    return false;
}

static bool apply_reports(struct global *g, struct incident *i, struct out *out)
{
    struct standby_report_cache cache = {0};
    const struct report *report;
    bool changed = false;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        const struct standby_report *d = cached_standby_report(&cache, report);

        if (d == NULL)
            continue;
        standby_timeline_add_notes(g, i, report, d, out);
        changed |= apply_answer(g, i, report, d, out);
        VEC_EACH (&d->snoozes, const struct standby_report, snooze) {
            if (snooze->covered.n > 0)
                changed |= apply_answer(g, i, report, snooze, out);
        }
    }
    return changed;
}

static bool acknowledge(struct global *g, struct incident *i, struct out *out)
{
    if (!apply_reports(g, i, out))
        return false;
    (void)ends_apply_to_acks(i);
    ack_coverage_review(g, i);
    if (incident_acked(i))
        facts_answers_end_run(&i->facts);
    incident_changed(g, i);
    return true;
}

/* Returns whether every alert that needs a page has an acknowledgement that awaits a backlog. */
static bool is_undecided(const struct global *g, const struct incident *i, struct arena *a)
{
    struct standby_report_cache cache = {0};
    const struct standby_report *d = NULL;
    const struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (report->covered || report_suppressed(report))
            continue;
        d = report->stream->site->acks_await_backlog ? cached_standby_report(&cache, report) : NULL;
        if (d == NULL || !fired_before_ack(g, report, d) ||
            !standby_ack_awaits_backlog(g, report, d, a))
            return false;
    }
    return d != NULL;
}

bool standby_acknowledge(struct global *g, struct incident *i, struct out *out)
{
    if (acknowledge(g, i, out))
        return true;
    if (!is_undecided(g, i, out_arena(out)))
        return false;
    /* Paging could break the acknowledgement (I4), and applying it could silence a team (R4). */
    incident_due(g, i, node_now(g).mono_ms + DUTY_RECHECK_MS);
    return true;
}

void standby_apply_acks(struct global *g, struct site *site, struct out *out)
{
    site->acks_await_backlog = false;
    if (site->standby == NULL)
        return;
    for (struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        if (!i->facts.resolved && i->system == NULL)
            (void)acknowledge(g, i, out);
    }
}

void standby_on_progress(struct global *g, const struct stream *s, struct out *out)
{
    if (s->site->acks_await_backlog && stream_is_fully_received(s))
        standby_apply_acks(g, s->site, out);
}

/* ---- unreachable sites ---- */

#define OPEN_LISTED_MAX 5

struct str standby_describe_open_incidents(const struct global *g, const struct site *site,
                                           struct arena *a)
{
    struct buf b = BUF_EMPTY;
    struct short_list list = {.out = &b, .max = OPEN_LISTED_MAX};

    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        if (i->facts.resolved || i->system != NULL ||
            !incident_has_reporting_site(i, str_from(site->name)))
            continue;
        if (short_list_next(&list))
            buf_add_fmt(&b, "%s (%s)", i->title, incident_state(i));
    }
    short_list_end(&list);
    return buf_take(&b, a);
}
