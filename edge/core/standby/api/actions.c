#include "edge/core/standby/api/actions.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/text/search.h"
#include "common/core/api/cors.h"
#include "common/core/api/response.h"
#include "common/core/engine/deferred_replies.h"
#include "common/core/escalation/snooze.h"
#include "common/core/model/ack_link_key.h"
#include "edge/core/alerts/store_backlog.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/config/config.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/answers.h"
#include "edge/core/standby/api/incidents_api.h"
#include "edge/core/standby/messages.h"
#include "edge/core/standby/pages.h"
#include "edge/core/standby/reconcile.h"
#include "edge/core/standby/standby_internal.h"

static void apply_note(struct edge *e, struct standby *s, struct standby_incident *i,
                       const struct standby_action *a, struct now now, struct out *out)
{
    if (!standby_has_record(i))
        str_copy(i->r.by, sizeof(i->r.by), edge_options(e)->node);
    standby_notes_add(&i->notes, rand_u64(&s->rand), a->user, a->comment, now);
    s->count.notes++;
    standby_incident_changed(s, i, out);
}

static void apply_ack(struct edge *e, struct standby *s, struct standby_incident *i,
                      const struct standby_action *a, struct now now, struct out *out)
{
    struct standby_ack ack = {.by_user = standby_knows_user(e, a->user),
                              .at_wall_ms = now.wall_ms,
                              .timeout_ms = a->snooze_ms > 0 ? a->snooze_ms
                                                             : standby_ack_timeout_ms(e, i->r.id),
                              .snoozed = a->snooze_ms > 0};

    (void)snprintf(ack.id, sizeof(ack.id), "%016lx%016lx", rand_u64(&s->rand), rand_u64(&s->rand));
    str_copy(ack.by, sizeof(ack.by), a->user);
    str_copy(ack.comment, sizeof(ack.comment), a->comment);
    standby_answer_accept(e, i, &ack, a->has_message ? &a->message : NULL, a->viewed, now);
    s->count.acks++;
    s->count.snoozes += a->snooze_ms > 0;
    i->seen.pageable = 0;
    standby_withdraw_pages(e, i, out);
    standby_incident_changed(s, i, out);
    OUT_LOG(out, LOG_INFO, "standby", "incident acknowledged",
            KV("incident", standby_display_id(i)), KV("user", a->user));
}

/* Returns whether the request may change an incident, and responds with 403 if not. The user must
 * be authenticated by the edge. Cross-origin requests are checked so that another website cannot
 * act on behalf of a logged-in user. */
static bool authorize_action(const struct edge *e, const struct engine_request *r, struct out *out)
{
    if (cors_rejects(r->method, r->origin, r->host, edge_options(e)->external_url,
                     edge_options(e)->cors_allow_writes || r->origin_allowed)) {
        out_reply_error(out, r->id, 403, "cross_origin");
        return false;
    }
    if (r->who.kind == PRINCIPAL_USER && r->who.user.n > 0)
        return true;
    out_reply_error(out, r->id, 403,
                    "to acknowledge an incident or add a note on this edge, you must log in; "
                    "users are defined in the file that --web.config.file names");
    return false;
}

static const struct standby_verb {
    const char *name;
    void (*apply)(struct edge *e, struct standby *s, struct standby_incident *i,
                  const struct standby_action *a, struct now now, struct out *out);
    size_t min, max; /* Allowed length of the comment, in bytes. */
    bool snoozes;
} verbs[] = {
    {"ack", apply_ack, 0, STANDBY_COMMENT_MAX},
    {"snooze", apply_ack, 0, STANDBY_COMMENT_MAX, .snoozes = true},
    {"note", apply_note, 1, sizeof(((struct standby_note *)0)->text) - 1},
};

const struct standby_verb *standby_verb_find(struct str name)
{
    return TABLE_FIND(verbs, name, name);
}

/* Returns whether the edge can accept the action now, and responds with an error if not. A link
 * also works after standby, because the journal takes its action to the global nodes. */
static bool check_state(const struct edge *e, const struct engine_request *r, struct out *out)
{
    const struct standby *s = edge_standby(e);

    if (!s->on && !s->by_link)
        out_reply_error(out, r->id, 409,
                        "this site is not on standby; use a global node to manage its incidents");
    else if (edge_store_is_failing(e))
        out_reply_not_stored(out, r->id);
    else
        return true;
    return false;
}

static bool read_scope(const struct engine_request *r, struct str body, struct standby_action *a,
                       struct out *out)
{
    const struct json_view *o = NULL;
    struct err err;

    if (body.n == 0)
        return true;
    if (json_view_parse_object(body, out_arena(out), &o, &err) == 0 &&
        JSON_GET(o, &err, INTO("viewed", &a->viewed),
                 INTO("skip_suppressed", &a->skips_suppressed)) == 0)
        return true;
    out_reply_error(out, r->id, 400, "invalid request body: %s", err.text);
    return false;
}

bool standby_action_read(struct edge *e, const struct standby_verb *verb,
                         const struct engine_request *r, struct str body, struct now now,
                         struct standby_action *ret, struct out *out)
{
    struct standby *s = edge_standby(e);
    struct str annotated;
    struct err err;

    *ret = (struct standby_action){.verb = verb, .user = r->who.user};
    if (!authorize_action(e, r, out) ||
        !request_read_comment(r->id, body, verb->min, verb->max, &ret->comment, out))
        return false;
    if (verb->apply == apply_ack && !read_scope(r, body, ret, out))
        return false;
    if (verb->snoozes && snooze_parse_request(body, now.wall_ms, &ret->snooze_ms, &err) < 0) {
        out_reply_error(out, r->id, 400, "%s", err.text);
        return false;
    }
    annotated = ack_link_comment(out_arena(out), ret->comment);
    if (s->by_link && annotated.n <= verb->max)
        ret->comment = annotated;
    ret->has_message = s->by_link && verb->apply == apply_ack;
    if (ret->has_message)
        ret->message = (struct standby_message_ref){ret->user, s->link_digest,
                                                    ack_link_message(r->query, now)};
    if (!check_state(e, r, out))
        return false;
    standby_update(e, s, now, out);
    return true;
}

enum standby_answer_status standby_action_check(const struct edge *e,
                                                const struct standby_incident *i,
                                                const struct standby_action *a, struct now now)
{
    const struct message_fact *m = a->has_message ? standby_message_find(i, a->message) : NULL;

    if (a->skips_suppressed && i->firing.n == 0 && standby_is_shown_as_open(i))
        return STANDBY_ANSWER_SUPPRESSED;
    /* M9: the message is about the incident that has resolved, and not about its bystanders. */
    if (a->has_message && i->shows_bystanders && i->has_fired)
        return STANDBY_ANSWER_ENDED;
    if (!standby_is_answerable(i, now) || (m != NULL && standby_message_has_ended(e, i, m)))
        return STANDBY_ANSWER_ENDED;
    return m == NULL && a->message.sent_wall_ms != 0 ? STANDBY_ANSWER_UNKNOWN : STANDBY_ANSWER_OK;
}

/* M3: an answer counts even if its unanswered firings are in a gap or have been suppressed. */
bool standby_action_is_redundant(const struct edge *e, const struct standby_incident *i,
                                 const struct standby_action *action)
{
    const struct message_fact *m = standby_message_find(i, action->message);

    return strcmp(standby_incident_state(i), "acknowledged") == 0 &&
           (m == NULL || standby_message_is_answered(e, i, m));
}

void standby_action_apply(struct edge *e, struct standby_incident *i,
                          const struct standby_action *a, struct now now, struct out *out)
{
    a->verb->apply(e, edge_standby(e), i, a, now, out);
}

bool standby_actions_are_effective(const struct edge *e)
{
    const struct standby *s = edge_standby(e);

    return s->on && (s->key[0] != '\0' || edge_cluster_edge_count(e) <= 1);
}

struct str standby_action_result(const struct edge *e)
{
    return standby_actions_are_effective(e) ? STR("{\"v\":1,\"effective\":true}")
                                            : STR("{\"v\":1,\"effective\":false}");
}

struct str standby_action_result_for(const struct edge *e, const struct standby_incident *i,
                                     const struct standby_action *a, struct out *out)
{
    struct json_writer *w = response_begin(out);

    json_put_bool(w, "effective", standby_actions_are_effective(e));
    if (a->has_message)
        json_put_nonempty(w, "warning",
                          unanswered_text(standby_unanswered_alerts(i), out_arena(out)));
    return json_finish(w);
}

void standby_action_reply(const struct edge *e, const struct engine_request *r, uint64_t txn,
                          struct str body, struct out *out)
{
    struct engine_reply reply =
        response_json(r->id, standby_actions_are_effective(e) ? 200 : 202, body);

    deferred_reply(edge_deferred_replies(e), out, txn, &reply);
}
