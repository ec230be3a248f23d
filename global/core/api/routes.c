#include "global/core/api/routes.h"

#include "common/core/api/http_params.h"
#include "common/core/notify/digest.h"
#include "common/core/web/assets.h"
#include "global/core/api/actions_api.h"
#include "global/core/api/alerts_v2_api.h"
#include "global/core/api/bulk_actions.h"
#include "global/core/api/calendar_feed.h"
#include "global/core/api/digests_api.h"
#include "global/core/api/incidents_api.h"
#include "global/core/api/manual_incidents_api.h"
#include "global/core/api/metrics.h"
#include "global/core/api/schedules_api.h"
#include "global/core/api/silence_impact_api.h"
#include "global/core/api/silences_api.h"
#include "global/core/api/site_delete.h"
#include "global/core/api/status_api.h"
#include "global/core/api/test_page.h"
#include "global/core/api/user_shifts_api.h"
#include "global/core/health/job_heartbeats.h"
#include "global/core/incident/digest_members.h"
#include "global/core/incident/incident_table.h"
#include "global/core/node/node.h"
#include "global/core/node/rejected_requests.h"
#include "global/core/paging/ack_links.h"
#include "global/core/preview/simulate_api.h"
#include "global/core/webhooks/pagerduty_acks.h"
#include "global/core/webhooks/twilio_acks.h"

/* Returns whether the Origin header is absent or matches one of this node's public URLs. This
 * prevents cross-site request forgery, where a browser sends the user's credentials with a request
 * from another website. */
static bool same_origin(const struct global *g, struct str origin)
{
    struct str own[] = {str_from(node_context(g)->external_url), link_base(g)};

    for (size_t n = 0; n < ARRAY_SIZE(own); n++) {
        if (str_starts(own[n], origin) &&
            (own[n].n == origin.n || origin.n == 0 || own[n].p[origin.n] == '/'))
            return true;
    }
    return false;
}

static void serve_web_asset(struct global *g UNUSED, const struct engine_request *r,
                            struct out *out)
{
    const struct web_asset *asset = web_asset_find(r->path);

    if (asset != NULL)
        web_asset_reply(asset, r, out);
    else
        out_reply_error(out, r->id, 404, "path not found: " STR_FMT, STR_ARG(r->path));
}

static void reply_unauthorized(const struct engine_request *r, struct out *out)
{
    out_reply(out,
              &(struct engine_reply){.request_id = r->id,
                                     .status = 401,
                                     .content_type = "application/json",
                                     .headers = {{.name = "WWW-Authenticate",
                                                  .value = STR_INIT("Basic realm=\"tocsin\"")}},
                                     .body = STR("{\"error\":\"authentication required; use basic "
                                                 "authentication or a client certificate\"}")});
}

/* Rejects a client that authenticated with a machine certificate. Such a certificate is valid on
 * the federation port, but only people may use this API, for example to acknowledge or resolve
 * incidents. */
static void reject_machine_cert(struct global *g, const struct engine_request *r, struct out *out)
{
    global_count_rejection(g, out, r, REJECTED_IDENTITY);
    out_reply_error(out, r->id, 403,
                    "this API requires a user certificate, with a URI SAN of the form "
                    "spiffe://TRUST-DOMAIN/user/NAME");
}

/* The route table. To add an endpoint, write its handler and add a row both here and in
 * docs/reference/global-api.md. tests/tidy/endpoints.py checks that the two tables match.
 *
 * Each row sets one of the three handlers. For `on_incident` and `on_action`, the router first
 * looks up the incident named by {id}. For a POST to `on_incident`, it also parses the body. */
static const struct endpoint {
    const char *method, *path;
    /* Who may use the endpoint. PERSON requires a login. LINK also accepts the link key from a
     * page, and ack_link_allows_path must allow the same path. ANYBODY needs no credentials and
     * matches every HTTP method, because some load balancers use OPTIONS for health checks. */
    enum { PERSON, LINK, ANYBODY } who;
    void (*handle)(struct global *g, const struct engine_request *r, struct out *out);
    void (*on_incident)(struct global *g, const struct engine_request *r, struct incident *i,
                        const struct incident_request *a, struct out *out);
    void (*on_action)(struct global *g, const struct engine_request *r, struct incident *i,
                      struct out *out); /* This handler parses the request body itself. */
} endpoints[] = {
    {"GET", "/api/v1/incidents", PERSON, incidents_list},
    {"POST", "/api/v1/incidents", PERSON, manual_incident_post},
    {"GET", "/api/v1/incidents/{id}", LINK, .on_incident = incident_show},
    {"POST", "/api/v1/incidents/acts", PERSON, bulk_actions_post},
    {"POST", "/api/v1/incidents/{id}/ack", LINK, .on_incident = incident_post_ack},
    {"POST", "/api/v1/incidents/{id}/snooze", LINK, .on_incident = incident_post_snooze},
    {"POST", "/api/v1/incidents/{id}/unack", PERSON, .on_incident = incident_post_unack},
    {"POST", "/api/v1/incidents/{id}/resolve", PERSON, .on_incident = incident_post_resolve},
    {"POST", "/api/v1/incidents/{id}/note", LINK, .on_action = action_post_note},
    {"POST", "/api/v1/incidents/{id}/escalate", LINK, .on_action = action_post_escalate},
    {"POST", "/api/v1/incidents/{id}/reassign", PERSON, .on_action = action_post_reassign},
    {"POST", "/api/v1/incidents/{id}/responders", PERSON, .on_action = action_post_responder},
    {"GET", "/api/v1/digests/{id}", LINK, digest_show},
    {"POST", "/api/v1/digests/{id}/ack", LINK, digest_post_ack},
    {"GET", "/api/v1/heartbeats", PERSON, job_heartbeats_list},
    {"POST", "/api/v1/heartbeats/{name}", PERSON, job_heartbeats_post},
    {"POST", "/api/v1/heartbeats/{name}/fail", PERSON, job_heartbeats_post_failure},
    {"POST", "/api/v1/pagerduty", ANYBODY,
     pagerduty_webhook_post}, /* Authenticated by its signature. */
    {"GET", "/api/v1/oncall", PERSON, on_call_list},
    {"DELETE", "/api/v1/overrides/{id}", PERSON, override_delete},
    {"GET", "/api/v1/schedules", PERSON, schedules_list},
    {"GET", "/api/v1/schedules/{name}", PERSON, schedule_show},
    {"GET", "/api/v1/schedules/{name}/calendar", PERSON, calendar_schedule_url},
    {"POST", "/api/v1/schedules/{name}/overrides", PERSON, override_post},
    {"GET", "/api/v1/shifts", PERSON, user_shifts_list},
    {"GET", "/api/v1/silences", PERSON, global_silences_overview},
    {"POST", "/api/v1/silences/preview", PERSON, global_silences_preview},
    {"POST", "/api/v1/simulate", PERSON, simulate_post},
    {"GET", "/api/v1/sites", PERSON, sites_list},
    {"DELETE", "/api/v1/sites/{site}", PERSON, site_delete},
    {"GET", "/api/v1/team-files", PERSON, team_files_list},
    {"GET", "/api/v1/teams", PERSON, teams_list},
    {"POST", "/api/v1/test-page", PERSON, test_page_post},
    {"GET", "/api/v1/users/{name}/calendar", PERSON, calendar_user_url},
    {"GET", "/api/v2/alerts", PERSON, alerts_list},
    {"GET", "/api/v2/silence/{id}", PERSON, global_silence_show},
    {"DELETE", "/api/v2/silence/{id}", PERSON, global_silence_delete},
    {"GET", "/api/v2/silences", PERSON, global_silences_list},
    {"POST", "/api/v2/silences", PERSON, global_silences_post},
    {"GET", "/api/v2/status", PERSON, status_show},
    {"GET", "/metrics", PERSON, metrics_show},
    {"POST", "/api/v1/twilio", ANYBODY, twilio_webhook_post},
    {"GET", "/calendar.ics", ANYBODY, calendar_get}, /* Authenticated by the key in the URL. */
    {"GET", "/", ANYBODY, serve_web_asset},
    {"GET", "/web/{file}", ANYBODY, serve_web_asset},
    {"GET", "/robots.txt", ANYBODY, serve_web_asset},
    {"GET", "/-/healthy", ANYBODY, health_show},
    {"GET", "/-/ready", ANYBODY, health_show},
};

static bool path_matches(struct str path, struct str pattern, struct str *ret_id)
{
    size_t at = str_find_char(pattern, '{');
    struct str rest = str_sub(path, at, path.n);

    if (at == pattern.n)
        return str_eq(path, pattern);
    *ret_id = str_sub(rest, 0, str_find_char(rest, '/'));
    return str_starts(path, str_sub(pattern, 0, at)) &&
           str_eq(str_sub(rest, ret_id->n, rest.n),
                  str_sub(pattern, str_find_char(pattern, '}') + 1, pattern.n));
}

/* Returns the endpoint for the request's method and path, or NULL. After a NULL result, *ret_allow
 * lists the methods that the path supports, and is empty if the path is unknown. */
static const struct endpoint *find_endpoint(const struct engine_request *r, struct arena *a,
                                            struct str *ret_id, struct str *ret_allow)
{
    struct str path = r->path;

    while (path.n > 1 && path.p[path.n - 1] == '/') /* Ignore trailing slashes. */
        path.n--;
    *ret_id = *ret_allow = STR_EMPTY;
    for (size_t n = 0; n < ARRAY_SIZE(endpoints); n++) {
        const struct endpoint *e = &endpoints[n];

        if (!path_matches(path, str_from(e->path), ret_id))
            continue;
        if (e->who == ANYBODY || str_eq_c(r->method, e->method))
            return e;
        *ret_allow = arena_fmt(a, STR_FMT "%s%s", STR_ARG(*ret_allow), ret_allow->n > 0 ? ", " : "",
                               e->method);
    }
    return NULL;
}

static void reject_method(const struct engine_request *r, struct str allow, struct out *out)
{
    struct engine_reply reply = {.request_id = r->id,
                                 .status = 405,
                                 .content_type = "application/json",
                                 .headers = {{.name = "Allow", .value = allow}}};

    reply.body =
        arena_fmt(out_arena(out), "{\"error\":\"method " STR_FMT " is not allowed for this path\"}",
                  STR_ARG(r->method));
    out_reply(out, &reply);
}

static void dispatch_incident_request(struct global *g, const struct engine_request *r,
                                      const struct endpoint *e, struct str id, struct out *out)
{
    struct incident *i = incident_find(g, id);
    bool post = strcmp(e->method, "POST") == 0;
    struct incident_request a = {.comment = STR_EMPTY};
    uint64_t digest;

    if (i == NULL && digest_id_parse(id, &digest) &&
        digest_members_find(g, digest, out_arena(out)).n > 0)
        out_reply_error(out, r->id, 404,
                        STR_FMT " is a digest, not an incident; use \"tocsinctl digest\"",
                        STR_ARG(id));
    else if (i == NULL)
        out_reply_error(out, r->id, 404, "incident " STR_FMT " not found", STR_ARG(id));
    else if (e->on_action != NULL)
        e->on_action(g, r, i, out);
    else if (!post || incident_request_parse(r, &a, out))
        e->on_incident(g, r, i, &a, out);
}

void global_api_request(struct global *g, const struct engine_request *r, struct out *out)
{
    struct str id, allow;
    const struct endpoint *e = find_endpoint(r, out_arena(out), &id, &allow);
    bool is_public = e != NULL && e->who == ANYBODY;
    struct engine_request by_link;

    link_reset(g);
    if (e != NULL && e->who == LINK && r->who.kind == PRINCIPAL_NONE && link_key(r).n > 0) {
        if (!link_authenticate(g, r, id, &by_link, out))
            return;
        r = &by_link;
    }
    if (!is_public && r->who.kind == PRINCIPAL_PEER)
        reject_machine_cert(g, r, out);
    else if (!is_public && r->who.kind != PRINCIPAL_USER)
        reply_unauthorized(r, out);
    else if (e == NULL && allow.n > 0)
        reject_method(r, allow, out);
    else if (e == NULL)
        out_reply_error(out, r->id, 404, "path not found: " STR_FMT, STR_ARG(r->path));
    else if (!is_public && !str_eq_c(r->method, "GET") && !r->origin_allowed &&
             !same_origin(g, r->origin))
        out_reply_error(
            out, r->id, 403,
            "cross-origin request from " STR_FMT
            " rejected; if that is this node's public URL, set --web.external-url to it",
            STR_ARG(r->origin));
    else if (e->on_incident != NULL || e->on_action != NULL)
        dispatch_incident_request(g, r, e, id, out);
    else
        e->handle(g, r, out);
}
