#include "global/core/api/causes_api.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "common/core/escalation/snooze.h"
#include "global/core/api/incident_response.h"
#include "global/core/api/response.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/incidents/causes/attach.h"
#include "global/core/incidents/causes/open_outages.h"
#include "global/core/incidents/causes/related.h"
#include "global/core/incidents/causes/release.h"
#include "global/core/incidents/causes/updates.h"
#include "global/core/incidents/firings/viewed_firings.h"
#include "global/core/incidents/lifecycle/write_confirmation.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/views/incidents/incident_list.h"

#include <errno.h>

/* ---- related incidents ---- */

void incident_put_cause(struct json_writer *w, const struct global *g, const struct incident *i)
{
    const struct incident_action *d = attachment_of(&i->facts);
    int64_t release_ms = attachment_release_mono(i);

    if (d == NULL)
        return;
    JSON_PUT(w, KV("attached_to", d->name), KV("cause_title", d->text));
    if (release_ms != TIME_NEVER && !i->facts.resolved)
        json_put_time(w, "release_at", node_now(g).wall_ms + release_ms - node_now(g).mono_ms);
}

static void put_latest_update(struct json_writer *w, const struct incident *cause)
{
    const struct incident_action *latest = NULL;

    VEC_EACH (&cause->facts.actions, const struct incident_action, d) {
        if (action_is_update(d) && d->text[0] != '\0')
            latest = d;
    }
    if (latest == NULL)
        return;
    json_key(w, "update");
    JSON_OBJECT(w, KV("text", latest->text), KV("by", latest->by),
                KV_TIME("at", latest->at_wall_ms));
}

void incident_put_related_counts(struct json_writer *w, const struct global *g,
                                 const struct incident *i)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct onsets onsets = related_onsets(g, i, a);
    struct incident_set set CLEARED_SET = related_incidents(g, i, &onsets);
    uint64_t related = 0, attached = 0, causes = 0;

    VEC_EACH (&set, struct incident *const, other) {
        if (is_attached_to(&(*other)->facts, i->id))
            attached++;
        else if ((*other)->team != i->team)
            related++;
    }
    VEC_EACH (open_outages_of(g), const struct open_outage, o)
        causes += strcmp(o->cause, i->id) != 0 && !is_attached_to(&i->facts, o->cause) &&
                  open_outage_shares_site(o, i);
    if (causes > 0)
        json_put_u64(w, "open_causes", causes);
    if (related > 0)
        json_put_u64(w, "related_incidents", related);
    if (attached > 0)
        json_put_u64(w, "attached_incidents", attached);
    put_latest_update(w, i);
}

/* tocsin records the method of an answer as its comment, as in "via link". */
static bool has_written_comment(const struct ack *a)
{
    return a->comment != NULL && !ack_is_from_attaching(a) &&
           !str_starts(str_from(a->comment), STR("via "));
}

static void put_newest_comment(struct json_writer *w, const struct incident *i)
{
    struct timeline_event last = {.at_wall_ms = 0};

    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (d->text[0] != '\0' && !action_is(d, ACTION_ATTACHED))
            last = (struct timeline_event){
                .at_wall_ms = d->at_wall_ms, .who = str_from(d->by), .text = str_from(d->text)};
    }
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (has_written_comment(a) && a->at_wall_ms >= last.at_wall_ms)
            last = (struct timeline_event){.at_wall_ms = a->at_wall_ms,
                                           .who = str_from(a->user),
                                           .text = str_from(a->comment)};
    }
    if (last.text.n > 0)
        JSON_PUT(w, KV("comment", last.text), KV("comment_by", last.who));
}

static void put_related(struct json_writer *w, const struct global *g, const struct incident *i,
                        const struct id_map *causes, const struct onsets *onsets, struct arena *a)
{
    const char *obstacle = symptom_obstacle(g, i, causes);

    json_open_object(w);
    incident_view_fields(w, g, i);
    incident_list_put_fields(w, i);
    put_newest_comment(w, i);
    json_put_nonempty(w, "viewed", viewed_token(g, i, a));
    json_put_nonempty(w, "not_a_cause", str_from(cause_obstacle(g, i)));
    json_put_nonempty(w, "not_attachable", str_from(obstacle));
    json_put_bool(w, "preselected", obstacle == NULL && related_is_preselected(g, i, onsets));
    json_put_flag(w, "is_cause", id_map_find(causes, str_hash(incident_id(i))) != 0);
    json_close_object(w);
}

/* Attached incidents come last, so that a larger outage can be attached in several requests. */
static int rank_in_list(const struct incident *i, const struct incident *of)
{
    if (i == of)
        return 0;
    return attachment_snooze(&i->facts) == NULL ? 1 : 2;
}

void incident_list_related(struct global *g, const struct engine_request *r, struct incident *i,
                           struct out *out)
{
    const struct onsets onsets = related_onsets(g, i, out_arena(out));
    struct incident_set set CLEARED_SET = related_incidents(g, i, &onsets);
    struct id_map causes = current_causes(g);
    struct json_writer *w = response_begin(out);
    size_t listed = 0;

    related_add_causes(g, i, &set);
    json_key_array(w, "incidents");
    for (int rank = 0; rank <= 2; rank++) {
        VEC_EACH (&set, struct incident *const, other) {
            if (listed == ATTACH_INCIDENTS_MAX || rank_in_list(*other, i) != rank)
                continue;
            put_related(w, g, *other, &causes, &onsets, out_arena(out));
            listed++;
        }
    }
    json_close_array(w);
    json_put_u64(w, "matching", set.n);
    id_map_clear(&causes);
    out_reply_json(out, r->id, 200, json_finish(w));
}

/* ---- open outages ---- */

void open_outages_put(struct json_writer *w, const struct global *g)
{
    struct arena *a CLEARED_ARENA = arena_new(0);

    json_key_array(w, "outages");
    VEC_EACH (open_outages_of(g), const struct open_outage, o) {
        const struct incident *cause = open_outage_cause(g, o);

        if (cause == NULL)
            continue;
        json_open_object(w);
        JSON_PUT(w, KV("id", cause->id), KV("title", incident_full_title(cause, a)),
                 KV("team", cause->facts.shared.team_name),
                 KV_TIME("opened_at", cause->opened_wall_ms),
                 KV("attached_incidents", o->incidents));
        json_put_nonempty(w, "acked_by", ack_last_user(cause));
        json_key_array(w, "sites");
        VEC_EACH (&o->sites, const struct str, site)
            json_add_str(w, *site);
        json_close_array(w);
        put_latest_update(w, cause);
        json_close_object(w);
    }
    json_close_array(w);
}

/* ---- attaching ---- */

struct attach_body {
    const struct json_view *incidents, *viewed;
    int64_t duration_ms;
};

static int parse_attach_body(const struct global *g, struct str body, struct arena *a,
                             struct attach_body *ret, struct err *err)
{
    const struct json_view *o = NULL;

    if (json_view_parse_object(body, a, &o, err) < 0 ||
        JSON_GET(o, err, INTO_ARRAY("incidents", &ret->incidents),
                 INTO_OBJECT("viewed", &ret->viewed)) < 0)
        return -EINVAL;
    size_t n = json_view_count(ret->incidents);

    if (n == 0 || n > ATTACH_INCIDENTS_MAX || json_view_count(ret->viewed) > ATTACH_INCIDENTS_MAX)
        return err_set(err, -EINVAL, "\"incidents\" must list 1 to %d incident IDs",
                       ATTACH_INCIDENTS_MAX);
    JSON_VIEW_EACH (ret->incidents, id) {
        if (id->kind != JSON_STRING || id->text.n > INCIDENT_ID_N)
            return err_set(err, -EINVAL, "each element of \"incidents\" must be an incident ID");
    }
    if (json_view_find(o, STR("duration")) == NULL && json_view_find(o, STR("until")) == NULL)
        return 0;
    return snooze_parse_request(body, node_now(g).wall_ms, &ret->duration_ms, err);
}

/* Responds with an error and returns false if nothing can be attached to the incident. */
static bool check_cause(const struct global *g, const struct engine_request *r,
                        const struct incident *cause, struct out *out)
{
    const char *obstacle = cause_obstacle(g, cause);

    if (obstacle != NULL)
        out_reply_error(out, r->id, 409,
                        "incident %.8s cannot be a cause because it %s; choose another incident, "
                        "or create a manual incident",
                        cause->id, obstacle);
    return obstacle == NULL;
}

static bool set_has(const struct incident_set *set, const struct incident *i)
{
    VEC_EACH (set, struct incident *const, member) {
        if (*member == i)
            return true;
    }
    return false;
}

/* Adds the attached incidents to `answered`, which already has the cause. Returns a JSON array that
 * describes the skipped incidents. `err` has the reason for the last of them. */
static struct str attach_all(struct global *g, const struct attach_request *request,
                             const struct attach_body *body, struct incident_set *answered,
                             struct err *err, struct out *out)
{
    struct buf skipped = BUF_EMPTY;
    struct json_writer w = {.out = &skipped};

    (void)err_set(err, -EINVAL, "an incident cannot be attached to itself");
    json_open_array(&w);
    JSON_VIEW_EACH (body->incidents, id) {
        struct incident *i = incident_find(g, id->text);

        if (set_has(answered, i))
            continue;
        if (i == NULL) {
            (void)err_set(err, -ENOENT, "the incident was not found");
            JSON_OBJECT(&w, KV("id", id->text), KV("reason", err->text));
        } else if (attach_symptom(g, request, i, json_view_text(body->viewed, id->text.p), err,
                                  out) < 0) {
            JSON_OBJECT(&w, KV("id", i->id), KV("title", incident_full_title(i, out_arena(out))),
                        KV("reason", err->text));
        } else {
            *VEC_PUSH(answered) = i;
        }
    }
    json_close_array(&w);
    return buf_take(&skipped, out_arena(out));
}

static void answer_attach(struct global *g UNUSED, uint64_t request_id,
                          const struct ack_counts *counts, enum write_outcome outcome,
                          struct out *out)
{
    struct json_writer *w;

    if (outcome == WRITE_NOT_STORED) {
        out_reply_not_stored(out, request_id);
        return;
    }
    w = response_begin(out);
    JSON_PUT(w, kv_bool("effective", outcome == WRITE_CONFIRMED),
             KV("attached", counts->acknowledged),
             KV("unanswered_alerts", counts->unanswered_alerts));
    json_put_raw(w, "skipped", counts->details);
    out_reply_json(out, request_id, outcome == WRITE_CONFIRMED ? 200 : 202, json_finish(w));
}

static void reject_all_skipped(uint64_t request_id, const char *reason, struct str skipped,
                               struct out *out)
{
    struct json_writer *w = response_begin(out);

    json_put_str(w, "error", arena_fmt(out_arena(out), "nothing was attached: %s", reason));
    json_put_raw(w, "skipped", skipped);
    out_reply_json(out, request_id, 409, json_finish(w));
}

void incident_post_attach(struct global *g, const struct engine_request *r, struct incident *i,
                          struct out *out)
{
    struct attach_request request = {.cause = i, .user = r->who.user};
    struct attach_body body = {.duration_ms = ATTACH_DEFAULT_MS};
    struct incident_set answered CLEARED_SET = {.n = 0};
    struct ack_counts counts = {.acknowledged = 0};
    struct err err = {0};

    if (parse_attach_body(g, r->body, out_arena(out), &body, &err) < 0) {
        out_reply_error(out, r->id, 400, "invalid request body: %s", err.text);
        return;
    }
    if (!request_read_comment(r->id, r->body, 0, ACTION_TEXT_MAX, &request.comment, out) ||
        !check_cause(g, r, i, out) || !pending_write_may_begin(g, r, out))
        return;
    request.duration_ms = body.duration_ms;
    request.causes = current_causes(g);
    *VEC_PUSH(&answered) = i;
    counts.details = attach_all(g, &request, &body, &answered, &err, out);
    counts.acknowledged = answered.n - 1;
    id_map_clear(&request.causes);
    if (counts.acknowledged == 0) {
        reject_all_skipped(r->id, err.text, counts.details, out);
        return;
    }
    attach_finish(g, &request, out);
    acks_answer_later(g, r->id, answered.v, answered.n, r->who.user, &counts, answer_attach);
}

void incident_post_takeback(struct global *g, const struct engine_request *r, struct incident *i,
                            struct out *out)
{
    struct str comment;

    if (!request_read_comment(r->id, r->body, 0, ACTION_TEXT_MAX, &comment, out))
        return;
    if (i->facts.resolved || attachment_snooze(&i->facts) == NULL) {
        out_reply_error(out, r->id, 409, "cannot take the incident back because it is %s",
                        i->facts.resolved ? "resolved" : "not attached to a cause");
    } else if (pending_write_may_begin(g, r, out)) {
        attachment_take_back(g, i, r->who.user, comment, out);
        ack_answer_later(g, r->id, i, r->who.user, NULL);
    }
}

/* ---- updates ---- */

void incident_post_update(struct global *g, const struct engine_request *r, struct incident *i,
                          struct out *out)
{
    int64_t wait_s = (update_wait_ms(g, i) + MS_PER_S - 1) / MS_PER_S;
    struct str text, warning = STR_EMPTY;
    struct incident_action d;

    if (!request_read_comment(r->id, r->body, 1, ACTION_TEXT_MAX, &text, out) ||
        !pending_write_may_begin(g, r, out))
        return;
    d = update_record(g, i, ACTION_UPDATE, r->who.user, text, out);
    if (wait_s > 0 && !d.announced)
        warning = arena_fmt(out_arena(out),
                            "updates are a minute apart, so this one will be sent in %lds", wait_s);
    action_answer_later(g, r->id, i, &d, warning);
}
