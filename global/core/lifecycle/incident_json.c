#include "global/core/lifecycle/incident_json.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/escalation/snooze.h"
#include "common/core/model/labels_json.h"
#include "global/core/config/config.h"
#include "global/core/incident/ack_coverage.h"
#include "global/core/incident/ack_list.h"
#include "global/core/incident/force_resolved_alerts.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/system_alert.h"
#include "global/core/incident/timeline_mirror.h"
#include "global/core/paging/deliveries.h"
#include "global/core/paging/followups.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/targets.h"
#include "global/core/sites/stream_cursor_snapshot.h"

/* These tables list groups of fields that the row and the mirror share, in output order. */
#define FIELD(name, member, ...) JSON_FIELD(struct incident, name, member, __VA_ARGS__)

static const struct json_field identity_fields[] = {
    FIELD("dedup_key", dedup_key),
    FIELD("generation", generation),
    FIELD("team", team_name),
    FIELD("owner", owner.n, .optional = true),
    FIELD("owner_by", owner.by, .optional = true),
    FIELD("owner_lap", owner.lap, .optional = true),
    FIELD("owner_user", owner.user, .optional = true),
};
static const struct json_field forced[] = {
    FIELD("forced", forced),
    FIELD("forced_by", forced_by, .optional = true, .max = MIRROR_COMMENT_MAX),
    FIELD("forced_comment", forced_comment, .optional = true, .max = MIRROR_COMMENT_MAX),
};
static const struct json_field lap[] = {
    FIELD("lap", at.lap),
    FIELD("first_round", at.first_round),
};
static const struct json_field new_alerts[] = {
    FIELD("news", new_alerts.rounds),
    FIELD("news_at_ms", new_alerts.wall_ms),
};
static const struct json_field restart[] = {
    FIELD("restart_lap", restart.lap, .optional = true),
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
};

/* Fields that appear only in the row. */
static const struct json_field row_only_fields[] = {
    JSON_FIELD_HEX(struct incident, "owners", owner.config_hash),
    FIELD("linked", owner.linked),
    FIELD("past", history_only, .optional = true),
    FIELD("rule", rule_name),
    FIELD("title", title),
};
static const struct json_field paged[] = {
    FIELD("severity_paged", severity_paged),
    FIELD("sites_paged", sites_paged),
    FIELD("told", page_accepted),
    FIELD("terminal", terminal, .optional = true),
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
};
static const struct json_field mark_fields[] = {
    JSON_FIELD(struct mark, "target", target),
    JSON_FIELD(struct mark, "reason", reason),
    JSON_FIELD(struct mark, "done", done),
    JSON_FIELD(struct mark, "due_at_ms", due_wall_ms, .optional = true),
};
/* Fields of a mark that appear only in the mirror. A rejected page is also sent as `done`, so older
 * nodes that ignore `refused` do not retry it. */
static const struct json_field mirror_mark_fields[] = {
    JSON_FIELD(struct mark, "refused", failed, .optional = true),
    JSON_FIELD(struct mark, "unsure", maybe_sent, .optional = true),
};

/* ---- writing ---- */

static void put_sites(struct json_writer *w, const struct incident *i, bool all)
{
    json_key_array(w, "sites");
    for (size_t n = 0; all && n < i->sites.n; n++)
        json_add_str(w, str_from(i->sites.v[n]));
    json_close_array(w);
}

void incident_write_aliases(struct json_writer *w, const struct incident *i)
{
    if (i->known_as.n == 0)
        return;
    json_key_array(w, "known_as");
    VEC_EACH (&i->known_as, char *const, name)
        json_add_str(w, str_from(*name));
    json_close_array(w);
}

/* Returns whether another active ack covers everything that `a` covers. The coverage of `a` is then
 * treated as redundant, because acks are normally revoked together. */
static bool is_covered_by_other_ack(const struct incident *i, const struct ack *a)
{
    VEC_EACH (&i->acks, const struct ack, b) {
        if (b != a && !b->revoked && b->bounded && stream_cursors_has_all(&b->known, &a->known) &&
            (b > a || !stream_cursors_has_all(&a->known, &b->known)))
            return true;
    }
    return false;
}

/* Writes the ack's coverage and lap. To save space, the coverage is empty if the ack is revoked or
 * another ack includes it. */
static void put_coverage(struct json_writer *w, const struct incident *i, const struct ack *a)
{
    static const struct stream_cursors nothing;

    if (a->bounded)
        stream_cursors_write(w, "known",
                             a->revoked || is_covered_by_other_ack(i, a) ? &nothing : &a->known);
    if (a->lap > 0)
        JSON_PUT(w, KV("lap", a->lap));
}

static void put_ack_alerts(struct json_writer *w, const struct ack *a)
{
    if (a->revoked || a->alerts.n == 0)
        return;
    json_key_array(w, "alerts");
    VEC_EACH (&a->alerts, const uint64_t, hash)
        json_add_hex(w, *hash);
    json_close_array(w);
}

void incident_write_row(struct json_writer *w, const struct incident *i)
{
    JSON_PUT(w, KV("v", 1));
    JSON_PUT_FIELDS(w, identity_fields, i);
    JSON_PUT_FIELDS(w, row_only_fields, i);
    if (i->system != NULL) {
        labels_put_json(w, "system", i->system->labels);
        JSON_PUT(w, KV("system_summary", i->system->summary),
                 KV("system_over", i->system->resolved));
    }
    put_sites(w, i, true);
    incident_write_aliases(w, i);
    JSON_PUT(w, KV("resolved", i->resolved));
    JSON_PUT_FIELDS(w, forced, i);
    forced_alerts_write(w, &i->forced_alerts);
    JSON_PUT(w, KV("opened_ms", i->opened_wall_ms), KV("resolved_ms", i->resolved_wall_ms));
    json_key_array(w, "acks");
    VEC_EACH (&i->acks, const struct ack, a) {
        json_open_object(w);
        JSON_PUT_FIELDS(w, ack_fields, a);
        put_coverage(w, i, a);
        put_ack_alerts(w, a);
        json_close_object(w);
    }
    json_close_array(w);
    JSON_PUT_FIELDS(w, lap, i);
    JSON_PUT(w, KV("rounds", i->rounds));
    JSON_PUT_FIELDS(w, position, i);
    JSON_PUT_FIELDS(w, restart, i);
    JSON_PUT(w, kv_bool("claimed_here", i->claim != CLAIM_OTHER));
    json_key_array(w, "pages");
    VEC_EACH (&i->marks, const struct mark, m) {
        json_open_object(w);
        JSON_PUT_FIELDS(w, mark_fields, m);
        JSON_PUT(w, KV("failed", m->failed));
        if (!m->done && !m->failed && page_is_sent_from_here(i, m))
            JSON_PUT(w, kv_bool("sending", true));
        json_close_object(w);
    }
    json_close_array(w);
    notified_write(w, "told_to", &i->notified);
    sent_pages_write(w, &i->paged, false);
    stream_cursors_write(w, "told_known", &i->notified_known);
    JSON_PUT_FIELDS(w, new_alerts, i);
    JSON_PUT_FIELDS(w, paged, i);
    deliveries_write(w, i, true);
    digest_records_write(w, &i->digests);
}

static void put_mirror_pages(struct json_writer *w, const struct incident *i)
{
    json_key_array(w, "pages");
    VEC_EACH (&i->marks, const struct mark, m) {
        struct mark sent = *m;

        sent.done = m->done || m->failed;
        sent.maybe_sent = m->maybe_sent && !m->done;
        json_open_object(w);
        JSON_PUT_FIELDS(w, mark_fields, &sent);
        JSON_PUT_FIELDS(w, mirror_mark_fields, &sent);
        json_close_object(w);
    }
    json_close_array(w);
}

static void put_mirror_acks(struct json_writer *w, const struct incident *i, enum brevity brevity)
{
    json_key_array(w, "acks");
    VEC_EACH (&i->acks, const struct ack, a) {
        json_open_object(w);
        JSON_PUT(w, KV("id", a->id), KV("user", a->user), KV("at_ms", a->at_wall_ms));
        if (a->snooze_ms > 0 && !a->revoked)
            JSON_PUT(w, KV("snooze_ms", a->snooze_ms));
        if (brevity < NO_SITES && a->comment != NULL)
            JSON_PUT(w, KV("comment", a->comment));
        if (brevity < NO_KNOWN)
            put_coverage(w, i, a);
        if (brevity < NO_SITES)
            put_ack_alerts(w, a);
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

void incident_write_mirrored(struct json_writer *w, const struct incident *i, enum brevity brevity)
{
    struct incident brief = *i;

    if (brevity >= NO_SITES)
        brief.forced_comment = NULL;
    JSON_PUT_FIELDS(w, identity_fields, i);
    JSON_PUT(w, KV("opened_at_ms", i->opened_wall_ms), KV("state", incident_state(i)),
             KV("resolved_at_ms", i->resolved ? i->resolved_wall_ms : 0));
    if (i->resolved && (i->ended_site != NULL || (i->recovered && i->ended_wall_ms > 0)))
        JSON_PUT(w, KV("ended_at_ms", i->ended_wall_ms));
    put_sites(w, i, brevity < NO_SITES);
    if (i->at.lap > 0) {
        JSON_PUT_FIELDS(w, lap, i);
        JSON_PUT_FIELDS(w, new_alerts, i);
    }
    if (i->rounds > i->at.round)
        JSON_PUT(w, KV("rounds", i->rounds));
    JSON_PUT_FIELDS(w, position, i);
    JSON_PUT_FIELDS(w, restart, i);
    if (brevity < NO_PAGES)
        put_mirror_pages(w, i);
    if (brevity < NO_PAGED && (i->paged.n > 0 || i->forced_alerts.n > 0)) {
        sent_pages_write(w, &i->paged, true);
        /* A node that has only this mirror needs the title for the resolved notification. */
        JSON_PUT(w, KV("title", i->title));
    }
    JSON_PUT(w, KV("severity", i->severity_paged), KV("sites_paged", i->sites_paged));
    if (brevity < NO_NOTIFIED) {
        notified_write(w, "told_to", &i->notified);
        stream_cursors_write(w, "known", &i->notified_known);
    }
    put_mirror_acks(w, i, brevity);
    if (!i->resolved && i->mirrored_ack_timeout_ms > 0)
        JSON_PUT(w, KV("ack_timeout_ms", i->mirrored_ack_timeout_ms));
    JSON_PUT_FIELDS(w, forced, &brief);
    if (brevity < NO_PAGES)
        forced_alerts_write(w, &i->forced_alerts);
    JSON_PUT(w, KV("told", i->page_accepted));
    deliveries_write(w, i, brevity < NO_PAGES);
    if (brevity < NO_PAGES)
        digest_records_write(w, &i->digests);
    if (brevity < NO_TIMELINE)
        timeline_write_mirrored(w, i);
}

/* ---- reading ---- */

static bool read_system(const struct json_view *o, struct incident *i)
{
    struct system_alert s = {.summary = STR_EMPTY};
    const struct json_view *labels = NULL;
    struct arena *a;
    bool ok;

    if (JSON_GET(o, NULL, INTO_OBJECT("system", &labels), INTO("system_summary", &s.summary),
                 INTO("system_over", &s.resolved)) < 0)
        return false;
    if (labels == NULL)
        return true;
    a = arena_new(0);
    ok = labels_read_view(labels, a, &s.labels);
    if (ok) {
        i->system = system_alert_new(s.labels, s.summary);
        i->system->resolved = s.resolved;
    }
    arena_free(a);
    return ok;
}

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
static bool read_acks(const struct json_view *list, struct incident *i)
{
    bool all = true;

    JSON_VIEW_EACH (list, it) {
        const struct json_view *known = NULL;
        struct ack a = {.known = {0}};

        if (JSON_GET_FIELDS(it, ack_fields, &a, NULL) < 0 ||
            JSON_GET(it, NULL, INTO("lap", &a.lap), INTO_OBJECT("known", &known)) < 0) {
            ack_clear(&a);
            all = false;
            continue;
        }
        a.snooze_ms = clamp_i64(a.snooze_ms, 0, SNOOZE_MAX_MS);
        a.bounded = known != NULL;
        stream_cursors_read(known, &a.known);
        read_ack_alerts(it, &a);
        *VEC_PUSH(&i->acks) = a;
    }
    return all;
}

static bool read_marks(const struct json_view *list, struct incident *i)
{
    bool all = true;

    JSON_VIEW_EACH (list, it) {
        struct mark m = {.target = NULL};

        if (JSON_GET_FIELDS(it, mark_fields, &m, NULL) == 0 &&
            JSON_GET_FIELDS(it, mirror_mark_fields, &m, NULL) == 0 &&
            JSON_GET(it, NULL, INTO("failed", &m.failed), INTO("sending", &m.interrupted)) == 0) {
            *VEC_PUSH(&i->marks) = m;
            continue;
        }
        free(m.target);
        free(m.reason);
        all = false;
    }
    return all;
}

/* Parses the fields that the row and the mirror share. Invalid acks and marks are skipped
 * individually, and *ret_all is set to false if there were any. */
static bool read_common(const struct json_view *o, const char *known_name, struct incident *i,
                        bool *ret_all)
{
    const struct json_view *sites = NULL, *acks = NULL, *marks = NULL, *notified = NULL,
                           *known = NULL, *sent_pages = NULL;

    if (JSON_GET_FIELDS(o, identity_fields, i, NULL) < 0 ||
        JSON_GET_FIELDS(o, forced, i, NULL) < 0 || JSON_GET_FIELDS(o, lap, i, NULL) < 0 ||
        JSON_GET_FIELDS(o, new_alerts, i, NULL) < 0 || JSON_GET_FIELDS(o, position, i, NULL) < 0 ||
        JSON_GET_FIELDS(o, restart, i, NULL) < 0 ||
        JSON_GET(o, NULL, INTO("rounds", &i->rounds), INTO_ARRAY("sites", &sites),
                 INTO_ARRAY("acks", &acks), INTO_ARRAY("pages", &marks),
                 INTO_ARRAY("paged", &sent_pages), INTO_OBJECT("told_to", &notified),
                 INTO_OBJECT(known_name, &known)) < 0 ||
        i->at.phase > 1 || i->at.step < -1 || i->at.step >= POLICY_STEPS_MAX ||
        i->at.first_round > i->at.round)
        return false;
    JSON_VIEW_EACH (sites, it) {
        if (json_view_is(it, JSON_STRING))
            (void)incident_add_site(i, it->text);
    }
    notified_read(notified, &i->notified);
    sent_pages_read(sent_pages, &i->paged);
    stream_cursors_read(known, &i->notified_known);
    forced_alerts_read(o, &i->forced_alerts);
    digest_records_read(o, &i->digests);
    *ret_all = read_acks(acks, i);
    *ret_all = read_marks(marks, i) && *ret_all;
    return true;
}

bool incident_read_row(const struct json_view *o, struct incident *i)
{
    const struct json_view *names = NULL;
    bool claimed_here = false, all;

    if (!read_common(o, "told_known", i, &all) || !all || !read_system(o, i) ||
        JSON_GET_FIELDS(o, row_only_fields, i, NULL) < 0 ||
        JSON_GET_FIELDS(o, paged, i, NULL) < 0 ||
        JSON_GET(o, NULL, INTO("resolved", &i->resolved), INTO("opened_ms", &i->opened_wall_ms),
                 INTO("resolved_ms", &i->resolved_wall_ms), INTO("claimed_here", &claimed_here),
                 INTO_ARRAY("known_as", &names)) < 0)
        return false;
    JSON_VIEW_EACH (names, it) {
        if (json_view_is(it, JSON_STRING))
            *VEC_PUSH(&i->known_as) = xstrdup(it->text.p);
    }
    deliveries_read(o, i);
    i->claim = claimed_here ? CLAIM_RESTORED : CLAIM_OTHER;
    /* Rows from older versions have no `sending` field. */
    VEC_EACH (&i->marks, struct mark, m)
        m->interrupted |= claimed_here && !i->resolved && i->acks.n == 0;
    return true;
}

bool incident_read_mirrored(const struct json_view *o, struct incident *remote)
{
    const struct json_view *revoked = NULL;
    struct str state = STR_EMPTY;
    bool all;

    remote->at.step = -1;
    if (!read_common(o, "known", remote, &all) ||
        JSON_GET(o, NULL, INTO("opened_at_ms", &remote->opened_wall_ms), INTO("state", &state),
                 INTO("resolved_at_ms", &remote->resolved_wall_ms),
                 INTO("ended_at_ms", &remote->ended_wall_ms),
                 INTO("severity", &remote->severity_paged),
                 INTO("sites_paged", &remote->sites_paged), INTO("told", &remote->page_accepted),
                 INTO("title", &remote->title), INTO_ARRAY("revoked", &revoked)) < 0)
        return false;
    timeline_read_mirrored(o, remote);
    deliveries_read(o, remote);
    remote->resolved = str_eq_c(state, "resolved");
    JSON_VIEW_EACH (revoked, it) {
        struct ack *a = json_view_is(it, JSON_STRING) ? ack_find(remote, it->text) : NULL;

        if (a != NULL)
            a->revoked = true;
    }
    return remote->generation > 0 && strlen(remote->dedup_key) == DEDUP_KEY_N;
}
