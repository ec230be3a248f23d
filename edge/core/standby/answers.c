#include "edge/core/standby/answers.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/escalation/firing_token.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/messages.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/uplink.h"

static uint64_t firing_id(const struct standby_firing *f)
{
    return standby_firing_id(f->fp, f->last_starts_wall_ms);
}

/* ---- new answers ---- */

static bool is_in_effect(const struct standby_incident *i, const char *id)
{
    const struct ack *a = ack_list_find(&i->facts.shared.acks, str_from(id));

    return a != NULL && !a->revoked;
}

/* These facts never leave the process, so their wall times follow the monotonic clock. A step of
 * the wall clock then cannot reorder them. */
static void add_fact(struct standby_incident *i, const struct ack *from, int64_t mono_ms,
                     struct now now)
{
    const struct shared_incident *shared = &i->facts.shared;
    bool precedes_step = i->r.steps > 0 && i->step_mono_ms >= mono_ms;
    struct ack a = {.user = from->user,
                    .comment = from->comment,
                    .at_wall_ms = mono_ms,
                    .snooze_ms = from->snooze_ms,
                    .only_extends = from->only_extends,
                    .gaps = shared->ends.notified,
                    .run = precedes_step ? 0 : shared->at.run};

    memcpy(a.id, from->id, sizeof(a.id));
    if (ack_list_find(&shared->acks, str_from(a.id)) == NULL)
        (void)facts_add_answer(&i->facts, &a,
                               (struct now){.mono_ms = now.mono_ms, .wall_ms = now.mono_ms});
}

void standby_answer_record(const struct edge *e, struct standby_incident *i,
                           const struct standby_ack *ack, struct now now)
{
    struct ack a = {.user = unconst(ack->by),
                    .comment = unconst(ack->comment),
                    .snooze_ms = ack->snoozed ? ack->timeout_ms : 0};
    const struct ack *snooze;

    /* The earlier snoozes continue outside the facts (earlier_snoozes.h). */
    VEC_EACH (&i->facts.shared.acks, const struct ack, earlier) {
        if (ack->only_extends && earlier->snooze_ms > 0 && strcmp(earlier->id, ack->id) != 0)
            facts_end_answer(&i->facts, earlier);
    }
    i->r.ack = *ack;
    i->ack_mono_ms = mono_of(ack->at_wall_ms, now);
    memcpy(a.id, ack->id, sizeof(a.id));
    add_fact(i, &a, i->ack_mono_ms, now);
    /* The record has only one acknowledgement, so a plain one inherits the end of the snooze,
     * unless that may be another incident's. */
    snooze = ack_list_snooze(&i->facts.shared.acks);
    if (snooze != NULL && (strcmp(snooze->id, ack->id) == 0 || ack->timeout_ms == 0 ||
                           !standby_global_summary(e, i->r.id).is_shared)) {
        i->r.ack.snoozed = true;
        i->r.ack.timeout_ms = snooze->at_mono_ms + snooze->snooze_ms - i->ack_mono_ms;
    }
    i->covered.n = i->refired.n = 0;
    i->covers_by_time = false;
    firing_set_clear(&i->answered);
    STANDBY_EACH_FIRING (i, f) {
        f->returned = f->lapsed = false;
        if (f->covered)
            (void)standby_alert_set_add(&i->covered, firing_id(f), now);
    }
    i->pageable_mono_ms = 0;
    edge_standby(e)->acks_end_mono_ms = edge_standby(e)->review_mono_ms = now.mono_ms;
}

/* Records an answer that no other edge has put into the record. */
static void record_own(const struct edge *e, struct standby_incident *i, struct standby_ack *ack,
                       struct now now)
{
    const struct spool *spool = uplink_spool(edge_uplink(e));

    ack->epoch = spool_epoch(spool);
    str_copy(ack->stream, sizeof(ack->stream), spool_stream(spool));
    if (i->r.steps == 0)
        str_copy(i->r.by, sizeof(i->r.by), edge_options(e)->node);
    standby_answer_record(e, i, ack, now);
}

/* Copies the global tier's answer into the record, because a peer may have missed it. Its `seq`
 * stays 0, so no alert is covered by row number. */
static void adopt(const struct edge *e, struct standby_incident *i,
                  const struct standby_verdict *from, struct now now)
{
    const struct ack *a = ack_list_find(&i->facts.shared.acks, str_from(from->ack->id));
    struct standby_ack ack = {.at_wall_ms = now.wall_ms - (now.mono_ms - a->at_mono_ms),
                              .timeout_ms = from->ack_timeout_ms};

    memcpy(ack.id, a->id, sizeof(ack.id));
    str_copy(ack.by, sizeof(ack.by), str_from(a->user));
    str_copy(ack.comment, sizeof(ack.comment), str_from(a->comment));
    record_own(e, i, &ack, now);
}

bool standby_answers_import(const struct edge *e, struct standby_incident *i,
                            const struct standby_verdict *from, struct now now)
{
    const struct standby *s = edge_standby(e);

    /* A full list would drop an ended answer, which could then be imported again. */
    VEC_EACH (from->acks, const struct ack, a) {
        if (!a->revoked && i->facts.shared.acks.n < INCIDENT_ACKS_MAX)
            add_fact(i, a, standby_global_mono(s->global_state, a->at_wall_ms), now);
    }
    if (!is_in_effect(i, from->ack->id))
        return false;
    if (s->on && !is_in_effect(i, i->r.ack.id))
        adopt(e, i, from, now);
    return true;
}

/* Describes a new answer for global nodes and older edges. A global node applies `seq` to alerts
 * with other standby IDs too, so it is set only if there are too many firings to record one by one.
 */
static void summarize(const struct edge *e, struct standby_incident *i, struct now now)
{
    uint64_t last = 0, limit = UINT64_MAX;
    size_t n = 0;

    STANDBY_EACH_FIRING (i, f) {
        if (f->ended)
            continue;
        standby_ack_review_firing(e, i, f, NULL, now);
        n += f->covered;
        if (f->covered && f->epoch == i->r.ack.epoch && f->last > last)
            last = f->last;
        if (!f->covered && f->first <= limit)
            limit = f->first - 1;
    }
    i->r.ack.seq = n <= CURSOR_WINDOWS_MAX ? 0 : last < limit ? last : limit;
    if (limit == UINT64_MAX && !i->covers_by_time) {
        i->r.covered_wall_ms = now.wall_ms;
        i->covered_mono_ms = now.mono_ms;
    }
}

struct answer_scope {
    const struct message_fact *message; /* NULL if the answer refers to no known message. */
    struct firing_set viewed;           /* What the link's view listed, according to the client. */
};

static bool was_viewed(const struct edge *e, const struct standby_firing *f,
                       const struct answer_scope *scope)
{
    struct firing firing = standby_firing_identity(e, f);

    return !f->ended && !f->suppressed && firing_set_has(&scope->viewed, &firing);
}

/* M9: an answer without a message covers suppressed firings only if the incident has no others. */
static bool is_in_answer(const struct edge *e, const struct standby_incident *i,
                         const struct standby_firing *f, const struct answer_scope *scope)
{
    struct firing firing = standby_firing_identity(e, f);

    if (f->ended)
        return false;
    if (scope->message != NULL)
        return firing_set_has(&scope->message->firings, &firing) || was_viewed(e, f, scope);
    /* The incident has paged for another alert, which is suppressed now. */
    if (f->bystander && i->seen.involved > 0 && !i->shows_bystanders)
        return false;
    return !f->suppressed || (i->firing.n == 0 && standby_is_shown_as_open(i));
}

/* M3: an answer to further firings leaves the earlier snoozes alone. Any other snooze replaces
 * them. */
static void review_snoozes(const struct edge *e, struct standby_incident *i,
                           struct standby_ack *ack, const struct answer_scope *scope,
                           struct now now)
{
    const struct ack *snooze = ack_list_snooze(&i->facts.shared.acks);
    bool adds_firing = false;

    STANDBY_EACH_FIRING (i, f) {
        if (ack->snoozed ? standby_firing_is_unanswered(f) && !f->suppressed : !f->covered)
            adds_firing |= is_in_answer(e, i, f, scope);
    }
    if (adds_firing && snooze != NULL)
        standby_snoozes_keep(i, snooze, now);
    standby_snoozes_drop(i, ack->snoozed && !adds_firing ? TIME_NEVER : now.mono_ms);
    ack->only_extends = adds_firing && (snooze != NULL || i->seen.separate.exists);
}

/* Makes the record's answer refer to the earlier snoozes. */
static void describe_snoozes(struct standby_incident *i)
{
    int64_t ends_ms = TIME_NEVER;

    if (i->snoozes.n == 0)
        return;
    VEC_EACH (&i->snoozes, const struct standby_earlier_snooze, s)
        ends_ms = min_i64(ends_ms, s->ends_mono_ms);
    i->r.ack.only_extends = true;
    if (!i->r.ack.snoozed)
        i->r.ack.legacy_snooze_ms = ends_ms - i->ack_mono_ms;
}

void standby_answer_accept(const struct edge *e, struct standby_incident *i,
                           struct standby_ack *ack, const struct standby_message_ref *message,
                           struct str viewed, struct now now)
{
    const struct message_fact *named = message != NULL ? standby_message_find(i, *message) : NULL;
    struct answer_scope scope = {.message = named};

    firing_token_read(viewed, &scope.viewed);
    review_snoozes(e, i, ack, &scope, now);
    record_own(e, i, ack, now);
    describe_snoozes(i);
    STANDBY_EACH_FIRING (i, f)
        f->covered |= message == NULL ? is_in_answer(e, i, f, &scope) : was_viewed(e, f, &scope);
    firing_set_clear(&scope.viewed);
    if (message == NULL) {
        /* The edge may know the firings only from a peer's page. */
        if (i->seen.involved == 0 && i->facts.messages.n > 0)
            named = &i->facts.messages.v[i->facts.messages.n - 1];
    } else if (named == NULL) { /* An older release sent the message. */
        i->covers_by_time = true;
        i->covered_mono_ms =
            i->r.steps > 0 ? min_i64(i->step_mono_ms + SAME_BURST_MS, now.mono_ms) : now.mono_ms;
        i->r.covered_wall_ms = now.wall_ms - (now.mono_ms - i->covered_mono_ms);
    }
    if (named != NULL)
        (void)firing_set_merge(&i->answered, &named->firings);
    summarize(e, i, now);
}

/* ---- matching the reports of the edges ---- */

/* Returns whether the record's answer covers the firing. `a` may be NULL. */
static bool is_answered(const struct edge *e, struct standby_incident *i,
                        const struct standby_firing *f, const struct alert *a)
{
    struct firing firing = standby_firing_identity(e, f);

    /* M3: the answered message named an earlier firing of the alert. */
    if (standby_firing_is_later(e, f, &i->answered))
        return false;

    /* An older release names no firings, so the times decide. */
    if (i->covers_by_time && f->since_mono_ms <= i->covered_mono_ms &&
        firing.suppressed_until_wall_ms <= i->r.covered_wall_ms)
        return true;

    /* A sender may use a startsAt again, so a firing that arrives long after the answer is new. */
    if (firing_set_has(&i->answered, &firing) &&
        f->since_mono_ms <= i->ack_mono_ms + STANDBY_ALERT_RESEND_MS)
        return true;

    /* A peer may have missed a resolve, so its list covers no firing newer than the answer. */
    if (standby_fingerprints_have(&i->covered_at_peers, f->fp) &&
        f->since_mono_ms <= i->ack_mono_ms)
        return true;

    /* Otherwise the firing ID must match, which needs a startsAt that the previous firing did not
     * have. */
    if (a == NULL || firing.last_starts_wall_ms == 0)
        return false;
    return standby_alert_set_has(&i->covered, standby_alert_firing_id(e, a), f->since_mono_ms);
}

void standby_ack_review_firing(const struct edge *e, struct standby_incident *i,
                               struct standby_firing *f, const struct alert *a, struct now now)
{
    if (!f->covered && !f->lapsed && is_in_effect(i, i->r.ack.id) && is_answered(e, i, f, a)) {
        f->covered = i->seen.coverage_grew = true;
        f->returned = false;
    }
    if (!f->covered) {
        /* The firing must not inherit the ID of an earlier one with the same startsAt. */
        if (f->lapsed && f->returned)
            i->firings_changed |= standby_alert_set_remove(&i->covered, firing_id(f));
    } else if (!f->returned) {
        i->seen.coverage_grew |= standby_alert_set_add(&i->covered, firing_id(f), now);
        if (a != NULL && standby_alert_firing_id(e, a) != firing_id(f))
            i->seen.coverage_grew |=
                standby_alert_set_add(&i->covered, standby_alert_firing_id(e, a), now);
    }
}

void standby_ack_write(struct json_writer *w, const struct standby_incident *i)
{
    size_t n = 0;

    if (i->r.ack.id[0] == '\0' || i->covers_by_time)
        return;
    firing_set_write_listed(w, "ack_episodes", &i->answered);
    if (i->answered.rows.n > 0)
        stream_cursors_write(w, "ack_rows", &i->answered.rows);
    if (i->answered.omits_wall_ms != 0)
        json_put_i64(w, "ack_omits_ms", i->answered.omits_wall_ms);
    json_key_array(w, "ack_alerts");
    STANDBY_EACH_FIRING (i, f) {
        if (f->covered && !f->ended && n++ < STANDBY_FIRINGS_MAX)
            json_add_hex(w, f->fp);
    }
    json_close_array(w);
}

bool standby_ack_merge(struct standby_incident *i, const struct json_view *record, bool is_new)
{
    const struct json_view *episodes = NULL, *rows = NULL, *alerts = NULL;
    size_t before = i->covered_at_peers.n;
    int64_t omits_wall_ms = 0;

    if (JSON_GET(record, NULL, INTO_OBJECT("ack_episodes", &episodes),
                 INTO_OBJECT("ack_rows", &rows), INTO("ack_omits_ms", &omits_wall_ms),
                 INTO_ARRAY("ack_alerts", &alerts)) < 0)
        return false;
    if (is_new) {
        i->covers_by_time = episodes == NULL;
        firing_set_read_listed(episodes, &i->answered);
        stream_cursors_read(rows, &i->answered.rows);
        i->answered.omits_wall_ms = omits_wall_ms;
    }
    JSON_VIEW_EACH (alerts, it) {
        const struct standby_firing *f;
        uint64_t fp;

        if (!json_view_is(it, JSON_STRING) || !str_to_hex_u64(it->text, &fp))
            continue;
        f = standby_firing_find(i, fp);
        if ((f == NULL || !f->covered) && i->covered_at_peers.n < STANDBY_FIRINGS_MAX)
            *VEC_PUSH(&i->covered_at_peers) = fp;
    }
    if (i->covered_at_peers.n == before)
        return false;
    standby_fingerprints_sort(&i->covered_at_peers);
    return true;
}

/* ---- the end of an answer ---- */

bool standby_ack_has_timed_out(const struct standby_incident *i, struct now now)
{
    return i->r.ack.timeout_ms > 0 && i->ack_mono_ms + i->r.ack.timeout_ms <= now.mono_ms;
}

int64_t standby_ack_timeout_ms(const struct edge *e, const char *id)
{
    int64_t ms = standby_global_summary(e, id).ack_timeout_ms;

    return ms >= 0 ? ms : edge_config(e)->federation->standby.ack_timeout_ms;
}

int64_t standby_answers_timeout_ms(const struct edge *e, const struct standby_incident *i)
{
    int64_t ms = standby_global_summary(e, i->r.id).ack_timeout_ms;

    return ms >= 0 ? ms : i->r.ack.timeout_ms;
}

int64_t standby_answers_first_expiry(const struct edge *e, const struct standby_incident *i)
{
    if (!edge_standby(e)->on || !standby_global_summary(e, i->r.id).is_shared)
        return TIME_NEVER;
    return i->r.ack.timeout_ms > 0 ? i->ack_mono_ms + i->r.ack.timeout_ms : TIME_NEVER;
}

void standby_answers_separate(struct standby_incident *i)
{
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (strcmp(a->id, i->r.ack.id) != 0)
            facts_end_answer(&i->facts, a);
    }
    facts_forget_ended_answers(&i->facts);
}

void standby_answers_uncover(struct standby_incident *i)
{
    i->covered_at_peers.n = 0;
    STANDBY_EACH_FIRING (i, f)
        standby_firing_lapse(i, f);
}

void standby_ack_clear(struct standby_incident *i)
{
    i->r.ack = (struct standby_ack){0};
    standby_snoozes_drop(i, TIME_NEVER);
    i->r.covered_wall_ms = 0;
    i->ack_mono_ms = i->covered_mono_ms = STANDBY_LONG_AGO;
    i->covered.n = i->refired.n = 0;
    firing_set_clear(&i->answered);
    standby_answers_uncover(i);
}

void standby_answers_import_ends(const struct edge *e, struct standby_incident *i)
{
    const struct standby *s = edge_standby(e);

    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (standby_global_ack_is_revoked(s, i->r.id, str_from(a->id), a->at_mono_ms))
            facts_end_answer(&i->facts, a);
    }
    if (!standby_global_ack_is_revoked(s, i->r.id, str_from(i->r.ack.id), i->ack_mono_ms))
        return;
    /* After a reconnect, the journal keeps the answer, which may apply to another team (R4). */
    if (s->on)
        standby_ack_clear(i);
    else
        standby_answers_uncover(i);
}

struct unanswered_alerts standby_unanswered_alerts(const struct standby_incident *i)
{
    struct unanswered_alerts ret = {0};

    STANDBY_EACH_FIRING (i, f)
        ret.n += f->seen && !f->suppressed && standby_firing_is_unanswered(f);
    return ret;
}
