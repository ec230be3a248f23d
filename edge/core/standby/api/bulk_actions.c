#include "edge/core/standby/api/bulk_actions.h"

#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/api/bulk_params.h"
#include "common/core/api/response.h"
#include "common/core/notify/digest.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/answers.h"
#include "edge/core/standby/api/actions.h"
#include "edge/core/standby/api/incidents_api.h"
#include "edge/core/standby/standby_internal.h"

struct selection {
    struct standby_incident **v;
    size_t n;
};

static struct selection empty_selection(const struct standby *s, struct out *out)
{
    return (struct selection){
        .v = ARENA_ARRAY(out_arena(out), struct standby_incident *, HASH_COUNT(s->by_id) + 1)};
}

static void write_incidents(struct edge *e, const struct selection *found, struct now now,
                            struct json_writer *w)
{
    json_key_array(w, "incidents");
    for (size_t n = 0; n < found->n; n++)
        standby_incident_view(e, found->v[n], now, w);
    json_close_array(w);
}

/* ---- actions on matching incidents ---- */

static bool has_matching_alert(const struct edge *e, const struct standby_fingerprints *alerts,
                               const struct matchers *matchers, struct arena *scratch)
{
    VEC_EACH (alerts, uint64_t, fp) {
        const struct alert *a = alerts_find(edge_alerts(e), *fp);

        arena_reset(scratch);
        if (a != NULL && matchers_match(matchers, alert_labels(a, scratch)))
            return true;
    }
    return false;
}

/* M9: an answer would not cover a suppressed alert, so such an alert selects no incident for it. */
static struct selection find_matching(const struct edge *e, const struct bulk_params *p,
                                      struct out *out)
{
    struct selection ret = empty_selection(edge_standby(e), out);
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct standby_incident *i;

    TAILQ_FOREACH (i, &edge_standby(e)->incidents, link) {
        if (!standby_is_shown_as_open(i) ||
            (p->site.n > 0 && !standby_incident_has_site(e, i, p->site)) ||
            (p->team.n > 0 && !str_eq(p->team, standby_incident_team(e, i))))
            continue;
        if (!bulk_params_allow(p, str_from(standby_display_id(i)), standby_incident_state(i)))
            continue;
        if (has_matching_alert(e, &i->firing, &p->matchers, scratch) ||
            (!p->skips_suppressed && has_matching_alert(e, &i->suppressed, &p->matchers, scratch)))
            ret.v[ret.n++] = i;
    }
    return ret;
}

static void apply_to_all(struct edge *e, const struct engine_request *r,
                         const struct selection *found, const struct standby_action *action,
                         struct now now, struct out *out)
{
    struct json_writer *w = response_begin(out);

    json_key_array(w, "incidents");
    for (size_t n = 0; n < found->n; n++) {
        standby_action_apply(e, found->v[n], action, now, out);
        json_open_object(w);
        JSON_PUT(w, KV("id", standby_display_id(found->v[n])),
                 KV("status", standby_actions_are_effective(e) ? 200 : 202));
        json_put_raw(w, "answer", standby_action_result(e));
        json_close_object(w);
    }
    json_close_array(w);
    standby_action_reply(e, r, out_txn(out), json_finish(w), out);
}

static void run_bulk_action(struct edge *e, const struct engine_request *r,
                            const struct bulk_params *p, struct now now, struct out *out)
{
    const struct standby_verb *verb = standby_verb_find(p->act);
    struct standby_action action;
    struct selection found;
    struct json_writer *w;

    if (verb == NULL) {
        out_reply_error(out, r->id, 405,
                        "an edge can only acknowledge, snooze and add notes to incidents; use a "
                        "global node for other actions");
        return;
    }
    if (!standby_action_read(e, verb, r, p->with, now, &action, out))
        return;
    found = find_matching(e, p, out);
    if (found.n > p->most) {
        out_reply_error(out, r->id, 409, BULK_ERROR_TOO_MANY, found.n, p->most);
    } else if (p->dry_run || found.n == 0) {
        w = response_begin(out);
        json_put_u64(w, "matching", found.n);
        write_incidents(e, &found, now, w);
        out_reply_json(out, r->id, 200, json_finish(w));
    } else {
        apply_to_all(e, r, &found, &action, now, out);
    }
}

static void post_bulk_action(struct edge *e, const struct engine_request *r, struct now now,
                             struct out *out)
{
    struct bulk_params p;
    struct err err = {0};

    if (bulk_params_parse(r->query, r->body, &p, out_arena(out), &err) < 0)
        out_reply_error(out, r->id, 400, "%s", err.text);
    else
        run_bulk_action(e, r, &p, now, out);
    bulk_params_clear(&p);
}

/* ---- digests ---- */

struct found_digest {
    struct selection members;
    struct digest_record record; /* Only the numbers are valid. */
    uint64_t missing;
};

static struct found_digest find_digest(const struct standby *s, struct str id_text, struct out *out)
{
    struct found_digest ret = {.members = empty_selection(s, out)};
    struct standby_incident *i;
    uint64_t id;

    if (!digest_id_parse(id_text, &id))
        return ret;
    TAILQ_FOREACH (i, &s->incidents, link) {
        const struct digest_record *record = digest_records_find(&i->digests, id);

        if (record == NULL)
            continue;
        ret.members.v[ret.members.n++] = i;
        ret.record = *record;
    }
    ret.missing = ret.record.count > ret.members.n ? ret.record.count - ret.members.n : 0;
    return ret;
}

static void show_digest(struct edge *e, const struct engine_request *r,
                        const struct found_digest *d, struct now now, struct out *out)
{
    struct json_writer *w = response_begin(out);

    JSON_PUT(w, KV_HEX("id", d->record.id), KV("code", digest_code(d->record.id)),
             KV_TIME("sent_at", d->record.at_wall_ms), KV("missing", d->missing),
             KV("you", r->who.user), kv_bool("by_link", edge_standby(e)->by_link));
    write_incidents(e, &d->members, now, w);
    out_reply_json(out, r->id, 200, json_finish(w));
}

static void acknowledge_digest(struct edge *e, const struct engine_request *r,
                               const struct found_digest *d, struct now now, struct out *out)
{
    uint64_t acknowledged = 0, resolved = 0, unknown = 0, txn = 0;
    struct unanswered_alerts unanswered = {0};
    struct standby_action action;
    struct json_writer *w;

    if (!standby_action_read(e, standby_verb_find(STR("ack")), r, r->body, now, &action, out))
        return;
    action.has_message = true;
    action.message.digest = digest_id_text(d->record.id, out_arena(out));
    for (size_t n = 0; n < d->members.n; n++) {
        struct standby_incident *i = d->members.v[n];
        enum standby_answer_status status = standby_action_check(e, i, &action, now);

        resolved += status == STANDBY_ANSWER_ENDED;
        unknown += status == STANDBY_ANSWER_UNKNOWN;
        if (status == STANDBY_ANSWER_OK && !standby_action_is_redundant(e, i, &action)) {
            standby_action_apply(e, i, &action, now, out);
            acknowledged++;
        }
        unanswered.n += standby_unanswered_alerts(i).n;
        txn = i->txn > txn ? i->txn : txn;
    }
    w = response_begin(out);
    JSON_PUT(w, kv_bool("effective", standby_actions_are_effective(e) && d->missing + unknown == 0),
             KV("acknowledged", acknowledged),
             KV("already_acknowledged", d->members.n - acknowledged - resolved - unknown),
             KV("resolved", resolved), KV("missing", d->missing + unknown));
    json_put_nonempty(w, "warning", unanswered_text(unanswered, out_arena(out)));
    standby_action_reply(e, r, txn, json_finish(w), out);
}

static void handle_digest(struct edge *e, const struct engine_request *r, struct now now,
                          struct out *out)
{
    struct str rest = str_sub(r->path, strlen(STANDBY_DIGESTS_PATH), r->path.n);
    size_t slash = str_find_char(rest, '/');
    bool shows = str_eq_c(r->method, "GET") && slash == rest.n;
    struct found_digest d = find_digest(edge_standby(e), str_sub(rest, 0, slash), out);

    if (!shows && !(str_eq_c(r->method, "POST") && str_eq_c(str_sub(rest, slash, rest.n), "/ack")))
        out_reply_error(out, r->id, 405, "a digest can only be shown or acknowledged");
    else if (!edge_standby(e)->on && !edge_standby(e)->by_link)
        out_reply_error(out, r->id, 409,
                        "this site is not on standby; use a global node to manage its incidents");
    else if (d.members.n == 0)
        out_reply_error(
            out, r->id, 404,
            "digest not found on this edge; if it was just sent, try again in a few seconds");
    else if (shows)
        show_digest(e, r, &d, now, out);
    else
        acknowledge_digest(e, r, &d, now, out);
}

bool standby_bulk_request(struct edge *e, const struct engine_request *r, struct now now,
                          struct out *out)
{
    if (str_starts(r->path, STR(STANDBY_DIGESTS_PATH)))
        handle_digest(e, r, now, out);
    else if (str_eq_c(r->path, "/api/v1/incidents/acts") && str_eq_c(r->method, "POST"))
        post_bulk_action(e, r, now, out);
    else
        return false;
    return true;
}
