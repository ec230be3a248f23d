#include "global/core/api/incidents_api.h"

#include "common/base/json/json_fields.h"
#include "common/core/escalation/facts/attachments.h"
#include "common/core/escalation/snooze.h"
#include "common/core/model/ack_link_key.h"
#include "global/core/api/actions_api.h"
#include "global/core/api/incident_response.h"
#include "global/core/api/response.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/firings/viewed_firings.h"
#include "global/core/incidents/lifecycle/acknowledge.h"
#include "global/core/incidents/lifecycle/force_resolve.h"
#include "global/core/incidents/lifecycle/write_confirmation.h"
#include "global/core/incidents/paging/ack_links.h"
#include "global/core/incidents/paging/answers.h"
#include "global/core/incidents/paging/effects.h"
#include "global/core/incidents/paging/paging_node_selection.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/record/force_resolved_alerts.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/views/incidents/incident_list.h"

#define LIST_DEFAULT 500
/* Checking permissions scans the roles for each incident, so it has a lower limit. */
#define LIST_PERMISSIONS_MAX 100
#define LIST_PATH "/api/v1/incidents"
#define ACK_RETRY_WINDOW_MS (30 * MS_PER_S)
#define COMMENT_MAX 1024

/* ---- Listing and showing incidents ---- */

static void put_denied_actions(struct json_writer *w, struct global *g,
                               const struct engine_request *r, const struct incident *i,
                               struct arena *a)
{
    static const char *const actions[] = {"ack", "snooze", "note", "resolve", "reassign"};

    json_key_object(w, "denied");
    for (size_t n = 0; n < ARRAY_SIZE(actions); n++)
        response_put_denial(w, g, r, actions[n], "POST",
                            arena_fmt(a, LIST_PATH "/%s/%s", i->id, actions[n]), a);
    json_close_object(w);
}

static void put_incidents(struct json_writer *w, struct global *g, const struct engine_request *r,
                          const struct incident_query *q, const struct incident_listing *list,
                          struct arena *a)
{
    json_key_array(w, "incidents");
    for (uint64_t n = q->offset; n < list->n && incident_query_returns(q, n); n++) {
        json_open_object(w);
        incident_view_fields(w, g, list->v[n].incident);
        incident_list_put_fields(w, list->v[n].incident);
        if (list->v[n].folded > 0)
            json_put_u64(w, "folded", list->v[n].folded);
        if (list->v[n].attached > 0)
            json_put_u64(w, "folded_attached", list->v[n].attached);
        if (q->permissions)
            put_denied_actions(w, g, r, list->v[n].incident, a);
        json_close_object(w);
    }
    json_close_array(w);
}

void incidents_list(struct global *g, const struct engine_request *r, struct out *out)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct incident_query q;
    struct incident_listing list;
    struct err err;
    struct json_writer *w;

    if (incident_query_parse(r->query, a, &q, &err) < 0) {
        out_reply_error(out, r->id, 400, "%s", err.text);
        return;
    }
    if (q.permissions && q.limit > LIST_PERMISSIONS_MAX) {
        out_reply_error(out, r->id, 400, "\"limit\" must not exceed %d if \"permissions\" is set",
                        LIST_PERMISSIONS_MAX);
        return;
    }
    if (q.limit == 0)
        q.limit = q.permissions ? LIST_PERMISSIONS_MAX : LIST_DEFAULT;
    list = incident_list_build(g, &q, r->who.user, a);
    w = response_begin(out);
    put_incidents(w, g, r, &q, &list, a);
    json_put_u64(w, "matching", list.matching);
    json_put_u64(w, "folded", list.matching - list.n);
    if (list.attached > 0)
        json_put_u64(w, "folded_attached", list.attached);
    incident_counts_put(w, &list.counts);
    if (q.permissions) {
        json_key_object(w, "denied");
        response_put_denial(w, g, r, "create", "POST", STR(LIST_PATH), a);
        json_close_object(w);
    }
    response_put_globals(w, g);
    out_reply_json(out, r->id, 200, json_finish(w));
}

void incident_show(struct global *g, const struct engine_request *r, struct incident *i,
                   struct out *out)
{
    struct json_writer *w = response_begin(out);

    incident_view_fields(w, g, i);
    incident_view_details(w, g, i, r->who.user);
    json_put_str(w, "you", r->who.user);
    json_put_bool(w, "by_link", link_authenticated_request(g));
    json_put_bool(w, "called", requests_await_user(&i->facts, r->who.user));
    if (i->facts.resolved && incident_awaits_ack(g, i, r->who.user))
        json_put_bool(w, "may_return", true);
    if (link_authenticated_request(g))
        json_put_nonempty(w, "viewed", viewed_token(g, i, out_arena(out)));
    else
        actions_put_denied(w, g, r, i, out_arena(out));
    out_reply_json(out, r->id, 200, json_finish(w));
}

/* ---- Acknowledging and resolving incidents ---- */

static struct str node_url(const struct global *g, struct str name)
{
    const struct config_node *n = global_config_find_node(node_config(g), name);

    return n != NULL ? n->url : STR_EMPTY;
}

/* Responds with an error that gives the name and URL of the paging node, so that the client can
 * retry there. */
static void reply_misdirected(struct global *g, const struct engine_request *r, int status,
                              struct str paging_node, struct out *out)
{
    struct json_writer *w = response_begin(out);

    json_put_str(w, "error",
                 STR("another global node has paging duty for this incident; send the request to "
                     "that node"));
    json_put_str(w, "node", paging_node);
    json_put_str(w, "url", node_url(g, paging_node));
    out_reply_json(out, r->id, status, json_finish(w));
}

bool incident_request_parse(const struct engine_request *r, struct incident_request *ret,
                            struct out *out)
{
    const struct json_view *o = NULL;
    struct err err = {0};

    *ret = (struct incident_request){.comment = STR_EMPTY};
    if (r->body.n == 0)
        return true;
    if (json_view_parse(r->body, out_arena(out), &o, &err) < 0 ||
        (o != NULL && o->kind != JSON_NULL && o->kind != JSON_OBJECT) ||
        JSON_GET(o, &err, INTO("comment", &ret->comment), INTO("force", &ret->force),
                 INTO("viewed", &ret->viewed), INTO("skip_suppressed", &ret->skip_suppressed)) < 0)
        out_reply_error(out, r->id, 400, "invalid request body: %s",
                        err.text[0] != '\0' ? err.text : "it must be a JSON object");
    else if (ret->comment.n > COMMENT_MAX)
        out_reply_error(out, r->id, 400, "the comment is too long (maximum %d bytes)", COMMENT_MAX);
    else
        return true;
    return false;
}

/* Returns whether the request only retries the user's recent acknowledgement, for example after a
 * 202 or a lost response. A retry is not recorded again.
 *
 * After ACK_RETRY_WINDOW_MS, a request counts as a new acknowledgement, because another node may
 * have revoked the first one without this node knowing yet. It also counts as new if the incident
 * has alerts that are not covered, has resolved and reopened, or has since requested the user as a
 * responder, or if someone else has acknowledged in between. */
static bool is_ack_retry(const struct global *g, const struct incident *i, struct str user)
{
    const struct ack *last = ack_list_last(&i->facts.shared.acks);

    if (last == NULL || !ack_coverage_is_complete(i) || requests_await_user(&i->facts, user))
        return false;
    if (ack_is_from_attaching(last))
        return false;
    return !last->revoked && !last->outlived &&
           last->at_mono_ms > node_now(g).mono_ms - ACK_RETRY_WINDOW_MS &&
           str_eq_c(str_sub(user, 0, ACK_USER_MAX), last->user);
}

/* A request through a link answers its page and the firings that its view listed. `force` ignores
 * an outdated page, and stands for the current state if there is no usable view. */
static struct answer_scope scope_of(const struct global *g, const struct engine_request *r,
                                    const struct incident *i, const struct incident_request *body)
{
    const struct message_ref ref = {.user = r->who.user,
                                    .sent_wall_ms = ack_link_message(link_key(r), node_now(g))};
    struct answer_scope scope = {.outdated = NULL};

    if (!link_authenticated_request(g) || (body->force && body->viewed.n == 0))
        return scope;
    scope = answer_scope(g, i, ref);
    scope.viewed = body->viewed;
    if (scope.outdated == NULL || !body->force)
        return scope;
    return (struct answer_scope){.viewed =
                                     viewed_has_any(g, i, body->viewed) ? body->viewed : STR_EMPTY};
}

/* M9: only a deliberate answer to one incident applies while it is suppressed. Responds with an
 * error and returns false for any other. */
static bool check_suppression(const struct global *g, const struct engine_request *r,
                              const struct incident *i, const struct incident_request *body,
                              struct out *out)
{
    if (!body->skip_suppressed || i->facts.resolved || !incident_suppressed(g, i))
        return true;
    out_reply_error(out, r->id, 409,
                    "skipped because the incident is suppressed; open it to respond anyway");
    return false;
}

/* Returns whether this node may acknowledge the incident, and responds with an error if not. */
static bool check_may_acknowledge(struct global *g, const struct engine_request *r,
                                  const struct incident *i, const struct incident_request *body,
                                  struct out *out)
{
    struct str paging_node = STR_EMPTY;
    enum pager who = escalate_pager(g, i, &paging_node);
    const char *outdated = scope_of(g, r, i, body).outdated;

    if (!incident_accepts_answers(g, i)) {
        out_reply_error(out, r->id, 409, "the incident is already resolved");
        return false;
    }
    if (!check_suppression(g, r, i, body, out))
        return false;
    if (outdated != NULL) {
        out_reply_error(out, r->id, 409,
                        "the incident %s after your page; use the force option to respond anyway",
                        outdated);
        return false;
    }
    /* In a cluster, any node accepts the acknowledgement and forwards it to the paging node.
     * Without a cluster, the client must send it to the paging node, if that node's URL is
     * known. */
    if (!global_cluster_enabled(g) && who != PAGER_SELF && node_url(g, paging_node).n > 0 &&
        !str_eq_c(paging_node, node_name(g))) {
        reply_misdirected(g, r, 421, paging_node, out);
        return false;
    }
    return true;
}

void incident_post_ack(struct global *g, const struct engine_request *r, struct incident *i,
                       struct out *out)
{
    struct incident_request body;
    struct answer_scope scope;

    if (!incident_request_parse(r, &body, out))
        return;
    if (!check_may_acknowledge(g, r, i, &body, out))
        return;
    scope = scope_of(g, r, i, &body);
    if (!is_ack_retry(g, i, r->who.user) || body.comment.n > 0 || answer_covers_more(g, i, scope)) {
        if (!pending_write_may_begin(g, r, out))
            return;
        incident_answer(g, i, r->who.user, link_comment(g, body.comment, out), 0, scope, out);
    }
    ack_answer_later(g, r->id, i, r->who.user, NULL);
}

void incident_post_snooze(struct global *g, const struct engine_request *r, struct incident *i,
                          struct out *out)
{
    struct incident_request body;
    int64_t duration_ms;
    struct err err;

    if (!incident_request_parse(r, &body, out))
        return;
    if (snooze_parse_request(r->body, node_now(g).wall_ms, &duration_ms, &err) < 0) {
        out_reply_error(out, r->id, 400, "%s", err.text);
        return;
    }
    if (!check_may_acknowledge(g, r, i, &body, out))
        return;
    if (!pending_write_may_begin(g, r, out))
        return;
    incident_answer(g, i, r->who.user, link_comment(g, body.comment, out), duration_ms,
                    scope_of(g, r, i, &body), out);
    ack_answer_later(g, r->id, i, r->who.user, NULL);
}

/* Returns whether this node may unacknowledge or resolve the incident. The paging node must learn
 * of such a change immediately, so if it is another node that the cluster does not report as alive,
 * responds with 503 and returns false. */
static bool check_paging_node_reachable(struct global *g, const struct engine_request *r,
                                        const struct incident *i, struct out *out)
{
    struct str paging_node = STR_EMPTY;

    if (escalate_pager(g, i, &paging_node) == PAGER_SELF || paging_node.n == 0 ||
        str_eq_c(paging_node, node_name(g)) ||
        global_cluster_liveness(g, paging_node) == CLUSTER_NODE_ALIVE)
        return true;
    reply_misdirected(g, r, 503, paging_node, out);
    return false;
}

void incident_post_unack(struct global *g, const struct engine_request *r, struct incident *i,
                         struct out *out)
{
    struct incident_request body;

    if (!incident_request_parse(r, &body, out))
        return;
    if (!check_paging_node_reachable(g, r, i, out))
        return;
    if (!incident_acked(i) || i->facts.resolved) {
        out_reply_error(out, r->id, 409,
                        "cannot unacknowledge the incident because its state is %s",
                        incident_state(i));
        return;
    }
    if (!pending_write_may_begin(g, r, out))
        return;
    incident_revoke_acks(g, i, r->who.user, body.comment.p, out);
    incident_restart_run(g, i, r->who.user);
    confirmation_note_unack(g, i, r->id, out);
}

void incident_post_resolve(struct global *g, const struct engine_request *r, struct incident *i,
                           struct out *out)
{
    struct incident_request body;
    struct report *report;

    if (!incident_request_parse(r, &body, out))
        return;
    if (!check_paging_node_reachable(g, r, i, out))
        return;
    if (!check_suppression(g, r, i, &body, out))
        return;
    if (i->facts.resolved) {
        out_reply_error(out, r->id, 409, "the incident is already resolved");
        return;
    }
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (report->holds_open && !report_stale(report) && !report_is_from_sender(report) &&
            !body.force) {
            out_reply_error(out, r->id, 409,
                            "an alert is still firing at site " STR_FMT
                            "; use the force option to resolve the incident anyway",
                            STR_ARG(report_site(report)));
            return;
        }
    }
    if (!pending_write_may_begin(g, r, out))
        return;
    /* Record which alerts this node knows, because the manual resolve applies to those alerts. */
    incident_record_known_rows(i);
    forced_alerts_record(g, i);
    incident_force_resolve(g, i, r->who.user, body.comment, out);
    confirmation_note_resolve(g, i, r->id, out);
}
