#define WRITES_FACTS
#include "common/core/escalation/facts/shared_incident_json.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "common/core/escalation/snooze.h"

#define FIELD(name, member, ...) JSON_FIELD(struct shared_incident, name, member, __VA_ARGS__)

/* The stored and transmitted name of a run is "lap". */
static const struct json_field owner[] = {
    FIELD("team", team_name),
    FIELD("owner", owner.n, .optional = true),
    FIELD("owner_by", owner.by, .optional = true),
    FIELD("owner_lap", owner.run, .optional = true),
    FIELD("owner_user", owner.user, .optional = true),
};

static const struct json_field run[] = {
    FIELD("lap", at.run),
    FIELD("first_round", at.first_round),
};
static const struct json_field new_alerts[] = {
    FIELD("news", new_alerts.rounds),
    FIELD("news_at_ms", new_alerts.wall_ms),
    FIELD("earlier_news", new_alerts.earlier_rounds, .optional = true),
};
static const struct json_field row_only[] = {
    FIELD("new_firing_at_ms", new_alerts.firing_wall_ms, .optional = true),
};
static const struct json_field restart[] = {
    FIELD("restart_lap", restart.run, .optional = true),
    FIELD("restart_again", restart.again, .optional = true),
    FIELD("restart_skip", restart.skip, .optional = true),
};
static const struct json_field position[] = {
    FIELD("phase", at.phase),
    FIELD("round", at.round),
    FIELD("step", at.step),
    FIELD("step_at_ms", step_wall_ms),
    FIELD("in_vain", empty_steps, .optional = true),
    FIELD("last_silent_round", last_silent_round, .optional = true),
    FIELD("low_urgency_step", low_urgency_step, .optional = true),
    FIELD("to_acker", at.to_acker, .optional = true),
    FIELD("to_assignee", at.to_assignee, .optional = true),
    FIELD("skips_wait", at.skips_wait, .optional = true),
    FIELD("retry_round", at.is_retry, .optional = true),
    FIELD("escalated_step", at.is_escalated, .optional = true),
    FIELD("follows_answer", at.follows_answer, .optional = true),
    FIELD("first_step", at.first_paging_step, .optional = true),
};

static const struct json_field outcome[] = {
    FIELD("sites_paged", sites_paged),
    FIELD("told", page_accepted),
    FIELD("forced", forced),
    FIELD("gaps", ends.gaps, .optional = true),
    FIELD("notified_gap", ends.notified, .optional = true),
    FIELD("run_gaps", ends.before_run, .optional = true),
    FIELD("gap_end_ms", ends.at_wall_ms, .optional = true),
    FIELD("reopened_at_ms", reopenings.last_wall_ms, .optional = true),
    FIELD("first_flap_at_ms", reopenings.first_flap_wall_ms, .optional = true),
    FIELD("last_flap_at_ms", reopenings.last_flap_wall_ms, .optional = true),
};

/* The fields of an ack in the row. The mirror contains a subset of them. */
static const struct json_field ack_fields[] = {
    JSON_FIELD(struct ack, "id", id),
    JSON_FIELD(struct ack, "user", user, .max = ACK_USER_MAX),
    JSON_FIELD(struct ack, "comment", comment, .optional = true, .max = MIRROR_COMMENT_MAX),
    JSON_FIELD(struct ack, "at_ms", at_wall_ms),
    JSON_FIELD(struct ack, "snooze_ms", snooze_ms, .optional = true),
    JSON_FIELD(struct ack, "revoked", revoked),
    JSON_FIELD(struct ack, "outlived", outlived, .optional = true),
    JSON_FIELD(struct ack, "lapsed", lapsed, .optional = true),
    JSON_FIELD(struct ack, "by_user", by_user, .optional = true),
};

static const struct json_field answer_fields[] = {
    JSON_FIELD(struct ack, "message_at_ms", message_wall_ms, .optional = true),
    JSON_FIELD(struct ack, "gaps", gaps, .optional = true),
    JSON_FIELD(struct ack, "only_extends", only_extends, .optional = true),
    JSON_FIELD(struct ack, "omits_ms", firings.omits_wall_ms, .optional = true),
};

/* ---- writing ---- */

static bool is_attached(const struct shared_incident *i)
{
    VEC_EACH (&i->acks, const struct ack, a) {
        if (!a->revoked && ack_is_attachment(a))
            return true;
    }
    return false;
}

/* Returns whether `b` takes the place of `a` for the firings that both cover. R13: a release judges
 * each acknowledgement by its own firings. */
static bool replaces(const struct shared_incident *i, const struct ack *b, const struct ack *a)
{
    if (a->snooze_ms > 0)
        return b->snooze_ms > 0 && !b->only_extends && ack_cmp(b, a) > 0;
    return b->snooze_ms == 0 && ack_cmp(b, a) > 0 && !is_attached(i);
}

/* Returns whether another active ack replaces `a` for all its firings. The coverage of `a` is then
 * treated as redundant, because such acks are normally revoked together. */
static bool is_covered_by_other_ack(const struct shared_incident *i, const struct ack *a)
{
    VEC_EACH (&i->acks, const struct ack, b) {
        if (b->revoked || !b->bounded || !replaces(i, b, a))
            continue;
        if (b->firings.omits_wall_ms != 0) /* M9: its cursors do not cover all their rows. */
            continue;
        if (stream_cursors_has_all(&b->firings.rows, &a->firings.rows))
            return true;
    }
    return false;
}

/* Writes the ack's coverage and run. To save space, the coverage is empty if the ack is revoked or
 * another ack includes it. */
static void put_coverage(struct json_writer *w, const struct shared_incident *i,
                         const struct ack *a)
{
    static const struct stream_cursors nothing;

    if (a->bounded)
        stream_cursors_write(
            w, "known", a->revoked || is_covered_by_other_ack(i, a) ? &nothing : &a->firings.rows);
    if (a->run > 0)
        JSON_PUT(w, KV("lap", a->run));
}

static bool lists_episode(const struct firing_set *s, const struct listed_episode *e)
{
    VEC_EACH (&s->listed, const struct listed_episode, it) {
        if (it->alert != e->alert || it->starts_wall_ms != e->starts_wall_ms)
            continue;
        if (episode_id_cmp(it->id, e->id) == 0 && strcmp(it->stream, e->stream) == 0)
            return true;
    }
    return false;
}

/* An alert's episodes are kept or left out together, because firing_set_has compares them. */
static bool repeats_alert(const struct firing_set *later, const struct firing_set *s,
                          uint64_t alert)
{
    VEC_EACH (&s->listed, const struct listed_episode, e) {
        if (e->alert == alert && !lists_episode(later, e))
            return false;
    }
    return true;
}

/* R13: the first acknowledgement of an alert can outlast the later ones, as an old answer. */
static bool is_first_for(const struct shared_incident *i, const struct ack *a, uint64_t alert)
{
    VEC_EACH (&i->acks, const struct ack, b) {
        if (!b->revoked && b->snooze_ms == 0 && ack_cmp(b, a) < 0 &&
            repeats_alert(&b->firings, &a->firings, alert))
            return false;
    }
    return a->snooze_ms == 0;
}

static void unlist_repeated(const struct shared_incident *i, const struct ack *a,
                            struct firing_set *s, const struct firing_set *later)
{
    for (size_t n = 0; n < s->listed.n;) {
        if (repeats_alert(later, s, s->listed.v[n].alert) &&
            !is_first_for(i, a, s->listed.v[n].alert))
            firing_set_unlist(s, s->listed.v[n].alert);
        else
            n++;
    }
}

/* Leaves out the alerts that a later ack lists again, so that the size does not grow with the
 * number of acks times the number of alerts. */
static void put_episodes(struct json_writer *w, const struct shared_incident *i,
                         const struct ack *a)
{
    struct firing_set rest = {0};

    /* The cursors of a snooze cover more if its list is incomplete. */
    if (a->snooze_ms > 0 && !is_covered_by_other_ack(i, a)) {
        firing_set_write_listed(w, "episodes", &a->firings);
        return;
    }
    (void)firing_set_merge(&rest, &(struct firing_set){.listed = a->firings.listed});
    VEC_EACH (&i->acks, const struct ack, b) {
        if (!b->revoked && b->lists_episodes && b->gaps >= a->gaps && replaces(i, b, a))
            unlist_repeated(i, a, &rest, &b->firings);
    }
    firing_set_write_listed(w, "episodes", &rest);
    firing_set_clear(&rest);
}

static void put_ack_alerts(struct json_writer *w, const struct shared_incident *i,
                           const struct ack *a)
{
    if (a->lists_episodes && !a->revoked)
        put_episodes(w, i, a);
    if (a->revoked || a->alerts.n == 0)
        return;
    json_key_array(w, "alerts");
    VEC_EACH (&a->alerts, const uint64_t, hash)
        json_add_hex(w, *hash);
    json_close_array(w);
}

static void put_mirror_acks(struct json_writer *w, const struct shared_incident *i,
                            enum brevity brevity)
{
    json_key_array(w, "acks");
    VEC_EACH (&i->acks, const struct ack, a) {
        json_open_object(w);
        JSON_PUT(w, KV("id", a->id), KV("user", a->user), KV("at_ms", a->at_wall_ms));
        JSON_PUT_FIELDS(w, answer_fields, a);
        if (a->snooze_ms > 0 && !a->revoked)
            JSON_PUT(w, KV("snooze_ms", a->snooze_ms));
        if (brevity < NO_SITES && a->comment != NULL)
            JSON_PUT(w, KV("comment", a->comment));
        if (brevity < NO_KNOWN)
            put_coverage(w, i, a);
        if (brevity < NO_SITES)
            put_ack_alerts(w, i, a);
        json_close_object(w);
    }
    json_close_array(w);
    json_key_array(w, "revoked");
    VEC_EACH (&i->acks, const struct ack, a) {
        if (a->revoked)
            json_add_str(w, str_from(a->id));
    }
    json_close_array(w);
}

void shared_incident_write_mirror(struct json_writer *w, const struct shared_incident *i,
                                  enum brevity brevity)
{
    JSON_PUT_FIELDS(w, owner, i);
    if (i->at.run > 0 || i->at.first_round > 0 || i->new_alerts.rounds > 0) {
        JSON_PUT_FIELDS(w, run, i);
        JSON_PUT_FIELDS(w, new_alerts, i);
    }
    if (i->rounds > i->at.round)
        JSON_PUT(w, KV("rounds", i->rounds));
    JSON_PUT_FIELDS(w, position, i);
    JSON_PUT_FIELDS(w, restart, i);
    JSON_PUT(w, KV("severity", i->severity_paged));
    JSON_PUT_FIELDS(w, outcome, i);
    if (brevity < NO_NOTIFIED)
        stream_cursors_write(w, "known", &i->notified_known);
    if (brevity < NO_NOTIFIED && i->ends.rows.n > 0)
        stream_cursors_write(w, "gap_rows", &i->ends.rows);
    if (i->acks.n > 0)
        put_mirror_acks(w, i, brevity);
}

void shared_incident_write_row(struct json_writer *w, const struct shared_incident *i)
{
    JSON_PUT_FIELDS(w, owner, i);
    json_key_array(w, "acks");
    VEC_EACH (&i->acks, const struct ack, a) {
        json_open_object(w);
        JSON_PUT_FIELDS(w, ack_fields, a);
        JSON_PUT_FIELDS(w, answer_fields, a);
        put_coverage(w, i, a);
        put_ack_alerts(w, i, a);
        json_close_object(w);
    }
    json_close_array(w);
    JSON_PUT_FIELDS(w, run, i);
    JSON_PUT(w, KV("rounds", i->rounds));
    JSON_PUT_FIELDS(w, position, i);
    JSON_PUT_FIELDS(w, restart, i);
    stream_cursors_write(w, "told_known", &i->notified_known);
    if (i->ends.rows.n > 0)
        stream_cursors_write(w, "gap_rows", &i->ends.rows);
    JSON_PUT_FIELDS(w, new_alerts, i);
    JSON_PUT_FIELDS(w, row_only, i);
    JSON_PUT(w, KV("severity_paged", i->severity_paged));
    JSON_PUT_FIELDS(w, outcome, i);
}

/* ---- reading ---- */

static void read_ack_alerts(const struct json_view *o, struct ack *a)
{
    const struct json_view *list = NULL;
    uint64_t hash;

    if (JSON_GET(o, NULL, INTO_ARRAY("alerts", &list)) < 0)
        return;
    JSON_VIEW_EACH (list, it) {
        if (a->alerts.n < ACK_ALERTS_MAX && json_view_is(it, JSON_STRING) &&
            str_to_hex_u64(it->text, &hash))
            *VEC_PUSH(&a->alerts) = hash;
    }
}

/* Parses a list of acks. Skips invalid entries, and returns false if there were any. */
static bool read_acks(const struct json_view *list, struct shared_incident *i)
{
    bool all = true;

    JSON_VIEW_EACH (list, it) {
        const struct json_view *known = NULL, *episodes = NULL;
        struct ack a = {.user = NULL};

        if (JSON_GET_FIELDS(it, ack_fields, &a, NULL) < 0 ||
            JSON_GET_FIELDS(it, answer_fields, &a, NULL) < 0 ||
            JSON_GET(it, NULL, INTO("lap", &a.run), INTO_OBJECT("known", &known),
                     INTO_OBJECT("episodes", &episodes)) < 0) {
            ack_clear(&a);
            all = false;
            continue;
        }
        a.snooze_ms = clamp_i64(a.snooze_ms, 0, SNOOZE_MAX_MS);
        a.bounded = known != NULL;
        stream_cursors_read(known, &a.firings.rows);
        a.lists_episodes = episodes != NULL;
        firing_set_read_listed(episodes, &a.firings);
        read_ack_alerts(it, &a);
        *VEC_PUSH(&i->acks) = a;
    }
    return all;
}

static bool read_members(const struct json_view *o, bool is_row, struct shared_incident *i)
{
    const struct json_view *acks = NULL, *known = NULL;

    if (JSON_GET_FIELDS(o, owner, i, NULL) < 0 || JSON_GET_FIELDS(o, run, i, NULL) < 0 ||
        JSON_GET_FIELDS(o, new_alerts, i, NULL) < 0 || JSON_GET_FIELDS(o, position, i, NULL) < 0 ||
        JSON_GET_FIELDS(o, restart, i, NULL) < 0 || JSON_GET_FIELDS(o, outcome, i, NULL) < 0 ||
        JSON_GET(o, NULL, INTO("rounds", &i->rounds), INTO_ARRAY("acks", &acks),
                 INTO(is_row ? "severity_paged" : "severity", &i->severity_paged),
                 INTO_OBJECT(is_row ? "told_known" : "known", &known)) < 0 ||
        i->at.phase > 1 || i->at.step < -1 || i->at.first_round > i->at.round)
        return false;
    stream_cursors_read(known, &i->notified_known);
    stream_cursors_read(json_view_find(o, STR("gap_rows")), &i->ends.rows);
    return read_acks(acks, i) || !is_row;
}

bool shared_incident_read_row(const struct json_view *o, struct shared_incident *i)
{
    return read_members(o, true, i) && JSON_GET_FIELDS(o, row_only, i, NULL) >= 0;
}

bool shared_incident_read_mirror(const struct json_view *o, struct shared_incident *i)
{
    const struct json_view *revoked = NULL;

    i->at.step = -1;
    if (!read_members(o, false, i) || JSON_GET(o, NULL, INTO_ARRAY("revoked", &revoked)) < 0)
        return false;
    JSON_VIEW_EACH (revoked, it) {
        struct ack *a = json_view_is(it, JSON_STRING) ? ack_list_find(&i->acks, it->text) : NULL;

        if (a != NULL)
            a->revoked = true;
    }
    return true;
}
