#include "global/core/standby/resume_after_standby.h"

#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "common/core/escalation/snooze.h"
#include "common/core/escalation/standby_id.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/config/config.h"
#include "global/core/firings/ack_coverage.h"
#include "global/core/firings/ends.h"
#include "global/core/firings/named_firings.h"
#include "global/core/incident/ack_list.h"
#include "global/core/incident/firing_by_site.h"
#include "global/core/incident/gaps.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/timeline.h"
#include "global/core/node/node.h"
#include "global/core/paging/effects.h"
#include "global/core/paging/reconcile.h"
#include "global/core/paging/targets.h"
#include "global/core/sites/reported_alerts.h"
#include "global/core/sites/site_liveness.h"
#include "global/core/standby/ack_scope.h"
#include "global/core/standby/journal.h"
#include "global/core/standby/journal_timeline.h"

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

static struct standby_key key_of(const struct member *m)
{
    return (struct standby_key){.site = str_from(m->stream->site->name),
                                .alertname = labels_get(m->s.labels, STR("alertname")),
                                .service = labels_get(m->s.labels, STR("service"))};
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
static bool is_involved(const struct incident *i, const struct member *m)
{
    return !member_is_bystander(m) || m->covered || i->forced;
}

/* Writes the fingerprints of the incident's alerts that are firing at the edge of stream `s`. The
 * edge needs them because several incidents can share one standby ID. */
static void write_alerts(const struct incident *i, const struct stream *s, struct json_writer *w)
{
    size_t n = 0;

    json_key_array(w, "alerts");
    for (int involved = 1; involved >= 0; involved--) {
        for (const struct member *m = firing_index_first(i, s->site); m != NULL && n < HINT_IDS_MAX;
             m = firing_index_next(m)) {
            if (m->stream != s || !m->holds_open || is_involved(i, m) != involved)
                continue;
            n++;
            json_add_hex(w, m->fp);
        }
    }
    json_close_array(w);
}

/* Writes the firings that are acknowledged or that only the edge's peers have reported, because the
 * edge cannot derive them from its row numbers. */
static void write_firings(const struct global *g, const struct incident *i, const struct stream *s,
                          struct json_writer *w)
{
    const struct member *m = firing_index_first(i, s->site);
    size_t listed = 0;

    for (size_t n = 0; m != NULL && n < HINT_IDS_MAX; m = firing_index_next(m)) {
        const struct member *own = member_find(s, m->fp);

        if (own != m && ((own != NULL && own->holds_open) || !stream_same_group(m->stream, s)))
            continue;
        if (!is_involved(i, m))
            continue;
        n++;
        if (own == m && !m->covered)
            continue;
        if (listed++ == 0)
            json_key_array(w, "firings");
        JSON_OBJECT(w, KV_HEX("fp", m->fp),
                    KV_HEX("id", standby_firing_id(m->fp, m->s.starts_wall_ms)),
                    kv_bool("peer", own != m), kv_bool("covered", m->covered));
    }
    if (listed > 0)
        json_close_array(w);
    json_put_bool(w, "complete", m == NULL);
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

    VEC_EACH (&i->step_pages, struct step_page, page) {
        if (page->done && (!step_page_is_requested(page) || i->at.to_assignee))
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
    json_put_i64(w, "ack_timeout_ms", phase_policy(g, i, i->at.phase)->ack_timeout_ms);
    /* This node took the step, so it knows the step's age without using wall clocks. */
    if (i->at.step >= 0 && i->claim == CLAIM_HERE)
        json_put_i64(w, "step_ago_ms", node_now(g).mono_ms - i->step_mono_ms);
    json_key_array(w, "standby");
    for (const struct member *m = firing_index_first(i, site); m != NULL;
         m = firing_index_next(m)) {
        struct standby_key x = key_of(m);
        char id[STANDBY_ID_N + 1];

        if (n == HINT_IDS_MAX)
            break;
        if (!m->holds_open || !is_involved(i, m) || !is_new_key(seen, n, &x))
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

struct standby_report *standby_report_of(const struct member *m)
{
    struct standby_key x = key_of(m);
    char id[STANDBY_ID_N + 1];

    if (m->stream->site->standby == NULL)
        return NULL;
    standby_make_id(id, x.site, x.alertname, x.service);
    return standby_report_find(m->stream->site, id);
}

struct report_cache {
    struct standby_key key;
    const struct standby_report *report;
};

/* Consecutive members usually have the same report, whose ID is expensive to compute. */
static const struct standby_report *cached_report(struct report_cache *c, const struct member *m)
{
    struct standby_key key = key_of(m);

    if (!same_key(&key, &c->key))
        *c = (struct report_cache){key, standby_report_of(m)};
    return c->report;
}

static bool has_other_ack(const struct incident *i, const struct ack *a)
{
    VEC_EACH (&i->acks, const struct ack, other) {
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
        g, i, out, "unacknowledged", a->snooze_ms > 0 ? STR(SNOOZE_ACTOR) : STR("ack_timeout"),
        a->snooze_ms > 0 ? STR("the snooze ended while the site was on standby")
                         : STR("the acknowledgement timed out while the site was on standby"),
        str_from(a->id));
    if (!incident_has_ack(i) && i->at.step >= 0)
        incident_restart_run(g, i, STR_EMPTY);
}

/* Returns the last row up to which the ack covers the incident. An alert with another standby ID
 * was not in the answered page (M3). */
static uint64_t covered_cursor(const struct incident *i, const struct standby_report *d)
{
    struct report_cache cache = {0};
    uint64_t cursor = d->r.ack.seq;
    const struct member *m;

    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (m->firing.first.episode <= cursor && m->firing.first.epoch == d->r.ack.epoch &&
            strcmp(m->stream->uuid, d->r.ack.stream) == 0 && cached_report(&cache, m) != d)
            cursor = m->firing.first.episode - 1;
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
    VEC_EACH (&i->acks, const struct ack, other) {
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
                                         const struct member *m, const struct standby_report *d,
                                         struct out *out)
{
    struct str id = str_from(d->r.ack.id), by = str_from(d->r.ack.by);
    struct stream_position at = {.epoch = d->r.ack.epoch, .cursor = covered_cursor(i, d)};
    struct ack answer = ack_new(id, by, d->r.ack.at_wall_ms, str_from(d->r.ack.comment));
    const struct ack *a;

    answer.snooze_ms =
        is_own_snooze(i, &d->r.ack) ? clamp_i64(d->r.ack.timeout_ms, 0, SNOOZE_MAX_MS) : 0;
    answer.only_extends = answer.snooze_ms > 0 && d->r.ack.only_extends;
    answer.bounded = answer.lists_episodes = true;
    answer.gaps = i->ends.notified;
    /* M6: a run for new alerts continues if it has not included the answered firing. */
    answer.run = i->at.run - (i->at.run > 0 && i->new_alerts.n > 0 && !incident_acked(i) &&
                              (m->covered || named_awaits_page(g, i, m)));
    stream_cursors_add(&answer.firings.rows, str_from(d->r.ack.stream), &at);
    a = ack_record(g, i, &answer);
    if (a == NULL)
        return NULL;
    m->stream->site->has_new_acks = true;
    ack_log(i, a, "edge", out);
    standby_timeline_add_ack(g, i, d, out);
    if (d->r.ack.timeout_ms > 0 && node_now(g).mono_ms - d->ack_mono_ms >= d->r.ack.timeout_ms)
        revoke_ended_ack(g, i, a, out);
    return a;
}

static bool is_refired(const struct standby_report *d, const struct member *m)
{
    return !standby_report_covers(d, m, false) && standby_report_covers(d, m, true);
}

/* Records a gap from before the incident opened here, which only the site's edges have seen. */
static bool record_gap_at_site(struct global *g, struct incident *i, const struct member *m,
                               const struct standby_report *d)
{
    const struct member *other;

    if (!m->holds_open || i->ends.gaps > i->ends.notified)
        return false;
    TAILQ_FOREACH (other, &i->holding, holding_link) {
        if (!member_is_bystander(other) && !is_refired(d, other))
            return false;
    }
    /* The episode may already stand for an earlier gap, whose end it overtook in the backlog. */
    ends_record(g, i,
                &(struct incident_gap){.ended_by = ends_include(i, m) ? NULL : m,
                                       .to_mono_ms = m->firing.episode.from_mono_ms},
                false);
    return i->ends.gaps > i->ends.notified;
}

/* The ack was given during the member's last episode, so it follows the gaps before that. */
static bool add_episode(struct incident *i, const struct ack *a, const struct member *m)
{
    const struct firing f = member_firing(m);
    struct firing_set episode = {0};
    bool changed = firing_set_add(&episode, &f) && facts_extend_answer(&i->facts, a, &episode);

    firing_set_clear(&episode);

    if (m->holds_open && stream_connected(m->stream) && stream_is_fully_received(m->stream))
        changed |= facts_answer_follows(&i->facts, a, i->ends.gaps);
    return changed;
}

/* Makes the standby acknowledgement cover member `m`, which may come from another edge of the site.
 * Adds the acknowledgement to the incident first if necessary. Returns false if nothing changed. */
static bool cover_member(struct global *g, struct incident *i, const struct member *m,
                         const struct standby_report *d, struct out *out)
{
    struct str uuid = str_from(m->stream->uuid);
    const struct ack *a = ack_find(i, str_from(d->r.ack.id));
    const struct firing f = member_firing(m);
    struct firing_set row = {0};
    bool changed = a == NULL;

    if (a == NULL && standby_ack_applies(g, m, d, out))
        a = add_standby_ack(g, i, m, d, out);
    if (a == NULL)
        return false;
    if (a->revoked || !a->bounded)
        return changed;
    if (is_refired(d, m))
        changed |= record_gap_at_site(g, i, m, d);
    else if (m->firing.episode.from_mono_ms <= d->ack_mono_ms ||
             episode_id_cmp(f.first, f.last) == 0)
        changed |= add_episode(i, a, m);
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
static bool was_firing_at(const struct global *g, const struct member *m, int64_t wall_ms)
{
    int64_t ago_ms = node_now(g).wall_ms - wall_ms;
    bool received = m->opened_mono_ms > 0 && m->opened_mono_ms <= node_now(g).mono_ms - ago_ms;

    return m->holds_open && (received || m->s.first_seen_wall_ms <= wall_ms + CLOCK_ERROR_MS);
}

/* Returns whether the alert was firing when the incident was acknowledged on standby.
 *
 * Rows of the acknowledging edge are covered up to the sequence number in the acknowledgement. For
 * other rows, the report's list of covered alerts decides. Without that list, rows of other edges
 * are compared by time. They cannot be matched against the acknowledging edge's row, because this
 * node's copy of that row may describe an earlier firing of the alert. */
static bool fired_before_ack(const struct global *g, const struct member *m,
                             const struct standby_report *d)
{
    bool own = strcmp(m->stream->uuid, d->r.ack.stream) == 0 && m->s.epoch == d->r.ack.epoch;

    if (d->r.ack.id[0] == '\0')
        return false;
    if (!m->holds_open) /* Other alerts have kept the incident open since. */
        return standby_report_covers(d, m, false) && d->ack_mono_ms > m->incident->begun_mono_ms &&
               !member_is_firing_elsewhere(m);
    if (own && m->s.episode <= d->r.ack.seq)
        return true;
    if (d->covered.n > 0)
        return standby_report_covers(d, m, true);
    return !own && !member_is_left_out(m) && was_firing_at(g, m, d->r.ack.at_wall_ms);
}

/* Returns whether another edge of the site reports a newer firing of the same alert. After a long
 * network partition, an edge's last report can describe an earlier firing that has since
 * resolved. */
static bool is_outdated(const struct member *m)
{
    for (const struct member *same = NULL; (same = member_next_report(m, same)) != NULL;) {
        if (same != m && same->incident == m->incident && same->holds_open &&
            member_start_wall_ms(same) > member_start_wall_ms(m) + TOLERANCE_MS)
            return true;
    }
    return false;
}

void standby_timeline_add_notes(struct global *g, struct incident *i, const struct member *m,
                                const struct standby_report *d, struct out *out)
{
    VEC_EACH (&d->notes, const struct standby_note, n) {
        if (strlen(n->id) == sizeof(n->id) - 1 &&
            (m == NULL || was_firing_at(g, m, n->at_wall_ms)) &&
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

/* Returns whether this node has received every row that the edge wrote after the member's row, up
 * to its last heartbeat. Earlier rows may still be missing, but they cannot change the member.
 * The last heartbeat of a silent edge is too old to tell. */
static bool is_up_to_date(const struct member *m)
{
    const struct stream *s = m->stream;

    if (s->silent)
        return false;
    if (stream_is_fully_received(s))
        return true;
    return s->high_epoch == s->at.epoch && m->s.epoch == s->at.epoch && s->at.live_to != 0 &&
           s->at.live_from <= m->s.seq && s->at.live_to >= s->high;
}

/* Returns whether the edge's acknowledgement may belong to the previous generation of the incident,
 * which already has it. This happens when another global node opens the next generation before this
 * node has received the row that resolves the alert. */
static bool may_be_for_previous(const struct global *g, const struct incident *i,
                                const struct member *m, const struct standby_report *d)
{
    struct incident *previous;

    if (is_up_to_date(m))
        return false;
    /* The edge has just reconnected and sent this firing, and has announced no later rows. */
    if (!m->stream->silent && m->stream->high_epoch == 0 && m->stream->reconnected_mono_ms > 0 &&
        m->opened_mono_ms >= m->stream->reconnected_mono_ms)
        return false;
    previous = incident_before(g, i->dedup_key, i->generation);
    return previous != NULL && ack_find(previous, str_from(d->r.ack.id)) != NULL;
}

/* M1: an isolated edge may have missed the resolve that ended the answered firing, and then reports
 * a known answer for the next firing too. Only a snooze of the same incident covers that (M3). */
static bool is_for_ended_firing(const struct global *g, struct incident *i, const struct member *m,
                                const struct standby_report *d)
{
    struct str id = str_from(d->r.ack.id);
    const struct ack *a = ack_find(i, id);
    struct incident *previous;

    if (d->ack_mono_ms >= m->firing.earlier_ended_mono_ms)
        return false;
    if (a != NULL)
        return a->snooze_ms == 0;
    previous = incident_before(g, i->dedup_key, i->generation);
    return previous != NULL && ack_find(previous, id) != NULL;
}

static bool apply_answer(struct global *g, struct incident *i, const struct member *m,
                         const struct standby_report *d, struct out *out)
{
    if (!fired_before_ack(g, m, d) || is_outdated(m) || may_be_for_previous(g, i, m, d))
        return false;
    if (is_for_ended_firing(g, i, m, d))
        return false;
    if (!standby_ack_awaits_backlog(g, m, d, out_arena(out)))
        return cover_member(g, i, m, d, out);
    m->stream->site->acks_await_backlog = true;
    return false;
}

static bool apply_reports(struct global *g, struct incident *i, struct out *out)
{
    struct report_cache cache = {0};
    const struct member *m;
    bool changed = false;

    TAILQ_FOREACH (m, &i->members, incident_link) {
        const struct standby_report *d = cached_report(&cache, m);

        if (d == NULL)
            continue;
        standby_timeline_add_notes(g, i, m, d, out);
        changed |= apply_answer(g, i, m, d, out);
        VEC_EACH (&d->snoozes, const struct standby_report, snooze) {
            if (snooze->covered.n > 0)
                changed |= apply_answer(g, i, m, snooze, out);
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
    struct report_cache cache = {0};
    const struct standby_report *d = NULL;
    const struct member *m;

    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (m->covered || member_suppressed(m))
            continue;
        d = m->stream->site->acks_await_backlog ? cached_report(&cache, m) : NULL;
        if (d == NULL || !fired_before_ack(g, m, d) || !standby_ack_awaits_backlog(g, m, d, a))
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
    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if (!i->resolved && i->system == NULL)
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
    struct str text = STR_EMPTY;
    size_t n = 0;

    for (const struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if (i->resolved || i->system != NULL || !incident_has_site(i, str_from(site->name)))
            continue;
        if (n++ < OPEN_LISTED_MAX)
            text = arena_fmt(a, STR_FMT "%s%s (%s)", STR_ARG(text), n > 1 ? ", " : "", i->title,
                             incident_state(i));
    }
    if (n > OPEN_LISTED_MAX)
        text = arena_fmt(a, STR_FMT " and %zu more", STR_ARG(text), n - OPEN_LISTED_MAX);
    return text;
}
