#include "edge/core/api/routes.h"

#include "common/base/text/search.h"
#include "common/base/text/time_text.h"
#include "common/core/alerts/alert_firing_period.h"
#include "common/core/alerts/alertname_limit.h"
#include "common/core/api/cors.h"
#include "common/core/api/response.h"
#include "common/core/api/silence_json.h"
#include "common/core/config/config_to_yaml.h"
#include "common/core/engine/deferred_replies.h"
#include "common/core/model/ack_link_key.h"
#include "common/core/sms/callback.h"
#include "common/core/web/assets.h"
#include "common/core/web/openapi.h"
#include "edge/core/alerts/alert_persistence.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/alerts/forward.h"
#include "edge/core/alerts/recorder_events.h"
#include "edge/core/alerts/sender_clocks.h"
#include "edge/core/alerts/store_backlog.h"
#include "edge/core/alerts/transitions.h"
#include "edge/core/api/access.h"
#include "edge/core/api/metrics.h"
#include "edge/core/api/node_info.h"
#include "edge/core/api/overview.h"
#include "edge/core/api/silences.h"
#include "edge/core/api/status_rpc.h"
#include "edge/core/cluster/alert_sharing.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/health/heartbeat_monitors.h"
#include "edge/core/health/retest.h"
#include "edge/core/node/node.h"
#include "edge/core/senders/ingest.h"
#include "edge/core/senders/opsgenie_queries.h"
#include "edge/core/senders/protocols/protocol.h"
#include "edge/core/senders/status_api.h"
#include "edge/core/standby/api/bulk_actions.h"
#include "edge/core/standby/api/incidents_api.h"
#include "edge/core/standby/api/links.h"
#include "edge/core/standby/api/steps_api.h"
#include "edge/core/standby/api/text_replies.h"
#include "edge/core/standby/drill/drill.h"
#include "edge/core/standby/reconcile.h"
#include "edge/core/standby/standby.h"
#include "edge/core/uplink/status.h"

#include <stdlib.h>

#define NOSNIFF "X-Content-Type-Options"
#define ORIGIN_SHOWN_BYTES 200

struct edge_routes {
    struct alert_post_counts count;
    struct edge_sessions sessions;
    int64_t log_cors_mono_ms; /* Rejected cross-origin writes are not logged before this time. */
};

struct edge_routes *edge_routes_new(void)
{
    return xcalloc(1, sizeof(struct edge_routes));
}

void edge_routes_free(struct edge_routes *routes)
{
    if (routes != NULL)
        logouts_clear(&routes->sessions.logouts);
    free(routes);
}

static void reply_text(struct out *out, const struct engine_request *r, int status,
                       const char *text)
{
    out_reply(out, &(struct engine_reply){.request_id = r->id,
                                          .status = status,
                                          .content_type = "text/plain; charset=utf-8",
                                          .headers = {{.name = status >= 400 ? NOSNIFF : NULL,
                                                       .value = STR("nosniff")}},
                                          .body = str_from(text)});
}

/* Responds with the plain-text 405 that is used outside API v2. */
static void reply_not_allowed(struct out *out, const struct engine_request *r, const char *allow)
{
    out_reply(out, &(struct engine_reply){.request_id = r->id,
                                          .status = 405,
                                          .content_type = "text/plain; charset=utf-8",
                                          .headers = {{.name = "Allow", .value = str_from(allow)},
                                                      {.name = NOSNIFF, .value = STR("nosniff")}},
                                          .body = STR("Method Not Allowed\n")});
}

static void reply_options(struct out *out, const struct engine_request *r, const char *allow)
{
    out_reply(out,
              &(struct engine_reply){.request_id = r->id,
                                     .status = 200,
                                     .headers = {{.name = "Allow", .value = str_from(allow)}}});
}

void edge_reply_busy(struct out *out, const struct engine_request *r, const char *json)
{
    struct engine_reply reply = api_make_reply(out_arena(out), r, 503, str_from(json));

    response_add_header(&reply, "Retry-After", STR("5"));
    out_reply(out, &reply);
}

/* ---- POST /api/v2/alerts ---- */

/* Records a rejected POST in the ledger, so that the history can explain why an alert never
 * arrived. */
static void record_rejected_post(const struct engine_request *r, struct str why, struct out *out)
{
    out_ledger(out,
               &(struct ledger_row){.verdict = LEDGER_REJECTED, .cause = why, .target = r->from});
}

static void record_rejected_alert(struct str from, const struct alert_input *in, struct str why,
                                  struct out *out)
{
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    labels_put_json(&w, "labels", in->labels);
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_REJECTED,
                                         .fp = in->fp,
                                         .cause = why,
                                         .target = from,
                                         .what = json_end(&w)});
    buf_clear(&b);
}

/* Rejects a POST with 503, so that the sender retries. `json` is the reason as a JSON string,
 * including its quotes. */
static void reject_post(const struct engine_request *r, const char *json, struct out *out)
{
    struct str text = str_from(json);

    record_rejected_post(r, str_sub(text, 1, text.n - 1), out);
    edge_reply_busy(out, r, json);
}

/* Estimates the write queue space that a POST of forwarded alerts needs. Each such alert gets an
 * alert row and a spool row, both about as large as the posted alert. */
#define FORWARDED_BYTES(post_bytes) (3 * (post_bytes) + KIB(16))

struct post_count {
    size_t unknown;  /* alerts that are not in the alert table yet */
    size_t episodes; /* alerts that would start being forwarded */
    size_t changes;  /* other changes whose commit the response would wait for */
};

static struct post_count count_post(const struct edge *e, const struct api_post *post,
                                    struct now now)
{
    struct post_count count = {0};

    for (size_t i = 0; i < post->n; i++) {
        const struct alert_input *in = &post->v[i];
        const struct alert *a = alerts_find(edge_alerts(e), in->fp);
        int64_t left_ms = alert_read(a, in, now).left_ms;
        bool firing = left_ms > 0, forwarded = a != NULL && a->forwarded;
        bool may_resolve = left_ms <= EARLY_RESOLVE_MAX_MS;

        count.unknown += a == NULL;
        count.episodes += firing && !forwarded && edge_forwards(e, in->labels);
        count.changes += a != NULL && (may_resolve ? forwarded || a->in_doubt : a->kept_firing);
    }
    return count;
}

/* Applies --alerts.per-alertname-limit, and returns false if the alert must be dropped. As in
 * Alertmanager, the response does not mention the drop. Forwarded alerts are exempt, because a 200
 * response promises that they reach the global tier. */
static bool admit_alertname(struct edge *e, struct str from, const struct alert_input *in,
                            struct out *out)
{
    struct str name = labels_get(in->labels, STR("alertname"));
    uint64_t refused;

    if (alert_limit_admits(edge_alert_limit(e), name) ||
        alerts_find(edge_alerts(e), in->fp) != NULL || edge_forwards(e, in->labels))
        return true;
    refused = alert_limit_reject(edge_alert_limit(e), name);
    record_rejected_alert(
        from, in, STR("too many alerts with the same alertname (--alerts.per-alertname-limit)"),
        out);
    /* Log only when the count is a power of two, because this can last a long time. */
    if ((refused & (refused - 1)) == 0)
        OUT_LOG(out, LOG_WARN, "alerts",
                "dropped an alert because its alertname has reached --alerts.per-alertname-limit",
                KV("alertname", name), KV("refused", refused));
    return false;
}

/* Records in the ledger that a new alert arrived already resolved, so no notification is sent for
 * it. This also happens if the sender's clock is behind. */
static void record_already_resolved(struct str from, const struct alert_input *in, struct now now,
                                    struct out *out)
{
    int64_t ms = max_i64(now.wall_ms - in->ends_wall_ms, 0);
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_str(&b, STR("the alert was already resolved when it arrived (its end time was "));
    duration_add(&b, ms < MS_PER_S ? ms : ms / MS_PER_S * MS_PER_S);
    buf_add_str(&b, STR(" in the past)"));
    record_rejected_alert(from, in, buf_str(&b), out);
}

static void handle_posted(struct edge *e, const struct engine_request *r,
                          const struct alert_input *in, struct alert *a, enum alert_change change,
                          bool admitted, struct now now, struct out *out)
{
    bool tracked =
        a->has_reports || a->forwarded || (change != ALERT_REFRESH && edge_forwards(e, in->labels));
    enum alert_change for_paging = tracked ? doubt_on_post(e, a, change, r, in, now) : change;

    if (change == ALERT_IGNORED)
        return;
    edge_senders_report(e, r, in, a, now, out);
    forward_restarted_firing(e, a, in->starts_wall_ms, now, out);
    a->new_firing &= !a->forwarded;
    if (for_paging != ALERT_IGNORED)
        alert_sharing_on_post(e, a, for_paging, now, out);
    edge_alert_changed(e, a, change, admitted, now, out);
    a->new_firing = false;
    /* A new alert becomes an inhibition source only in edge_alert_changed. */
    if (a->is_source && !tracked && edge_is_federated(e))
        (void)doubt_on_post(e, a, change, r, in, now);
    edge_events_alert(e, a, change);
    if (a->firing)
        (void)edge_monitors_refreshed(e, in->labels, now);
}

/* M1: ends the alert's previous firing if the post shows that it has resolved. */
static bool end_previous_firing(struct edge *e, const struct engine_request *r,
                                const struct alert_input *in, struct now now, struct out *out)
{
    struct alert *a = alerts_find(edge_alerts(e), in->fp);
    enum alert_change change =
        a != NULL && a->has_reports ? doubt_before_post(e, a, r, in, now) : ALERT_IGNORED;

    if (change != ALERT_IGNORED)
        edge_paging_changed(e, a, change, now, out);
    return change != ALERT_IGNORED;
}

/* Standby finds a gap only while it lasts, so it reviews these resolves before the alerts fire. */
static void end_previous_firings(struct edge *e, const struct engine_request *r,
                                 const struct api_post *post, struct now now, struct out *out)
{
    bool any = false;

    for (size_t i = 0; i < post->n; i++)
        any |= end_previous_firing(e, r, &post->v[i], now, out);
    if (any)
        standby_update(e, edge_standby(e), now, out);
}

/* A new alert costs many times more than a repeat, so a large request would delay pages. */
#define POST_NEW_ALERTS_MAX 20000
#define POST_NEW_PAIRS_MAX 250000 /* labels and annotations of those alerts */
#define POST_SMALL_BYTES KIB(256) /* A body of this size cannot reach those limits. */

/* Removes the new alerts beyond the limits. The sender's next attempt adds more of them. */
static bool postpone_new_alerts(const struct edge *e, struct api_post *post)
{
    size_t n = post->n, alerts = 0, pairs = 0;

    post->n = 0;
    for (const struct alert_input *in = post->v; in < post->v + n; in++) {
        if (alerts_find(edge_alerts(e), in->fp) == NULL) {
            pairs += in->labels.n + in->annotations.n;
            if (++alerts > POST_NEW_ALERTS_MAX || pairs > POST_NEW_PAIRS_MAX)
                continue;
        }
        post->v[post->n++] = *in;
    }
    return post->n < n;
}

/* Applies the posted alerts. Returns the transaction that the response must wait for, or 0 if there
 * is none. This can be an earlier transaction, because a repeated alert must also wait until its
 * original transition is committed. */
static uint64_t apply_post(struct edge *e, const struct engine_request *r,
                           const struct api_post *post, bool admitted, struct now now,
                           struct out *out)
{
    struct str from = r->from;
    uint64_t wait = 0;

    if (edge_is_federated(e) && standby_is_on(edge_standby(e)))
        end_previous_firings(e, r, post, now, out);
    for (size_t i = 0; i < post->n; i++) {
        enum alert_change change;
        struct alert *a;

        if (!admit_alertname(e, from, &post->v[i], out))
            continue;
        (void)end_previous_firing(e, r, &post->v[i], now, out);
        if (alerts_put(edge_alerts(e), &post->v[i], now, &a, &change) < 0) {
            OUT_LOG(out, LOG_ERROR, "alerts",
                    "dropped an alert because a different alert has the same fingerprint",
                    KV("fingerprint", post->v[i].fp));
            record_rejected_alert(from, &post->v[i],
                                  STR("a different alert has the same fingerprint"), out);
            continue;
        }
        if (a->version == 1 && !a->firing)
            record_already_resolved(from, &post->v[i], now, out);
        handle_posted(e, r, &post->v[i], a, change, admitted, now, out);
        if (edge_alert_txn(e, a, out) > wait)
            wait = edge_alert_txn(e, a, out);
    }
    return wait;
}

static struct engine_reply post_reply(struct out *out, const struct engine_request *r,
                                      const struct api_post *post)
{
    struct arena *a = out_arena(out);
    struct str errors = post->errors;

    if (post->error.status != 0)
        return api_make_error(a, r, &post->error);
    return errors.n > 0 ? api_make_reply(a, r, 400, api_json_string(out, errors))
                        : api_make_reply(a, r, 200, STR_EMPTY);
}

/* Responds to a POST once transaction `wait` is committed. An error response for invalid alerts
 * waits too, because the valid alerts in the same request were accepted. */
static void answer_post(struct edge *e, const struct engine_request *r, uint64_t wait,
                        const struct api_post *post, struct out *out)
{
    struct engine_reply reply = post_reply(out, r, post);

    if (wait == EDGE_TXN_REJECTED ||
        (edge_store_is_failing(e) && wait > deferred_stored_txn(edge_deferred_replies(e)) &&
         wait != out_txn(out))) {
        /* The transaction that the response depends on has already failed. */
        edge_modules(e)->routes->count.posts_rejected_store++;
        reject_post(r,
                    "\"the alerts were processed but not saved because database writes are "
                    "failing; retry the request\"",
                    out);
        return;
    }
    deferred_reply(edge_deferred_replies(e), out, wait, &reply);
}

/* Counts alerts with truncated strings. Logs only when the total passes a power of two, because
 * this can last a long time. */
static void count_truncated(struct edge *e, size_t cut, struct out *out)
{
    struct edge_routes *routes = edge_modules(e)->routes;
    uint64_t before = routes->count.alerts_truncated;

    routes->count.alerts_truncated += cut;
    if ((before ^ routes->count.alerts_truncated) > before)
        OUT_LOG(out, LOG_WARN, "alerts", "truncated alert text that exceeded the maximum length",
                KV("alerts", routes->count.alerts_truncated));
}

static void post_alerts(struct edge *e, const struct engine_request *r, struct now now,
                        struct out *out)
{
    struct edge_routes *routes = edge_modules(e)->routes;
    struct api_post_rules rules = {.resolve_timeout_ms =
                                       edge_config(e)->am->global.resolve_timeout_ms,
                                   .classic_names = edge_options(e)->matchers == MATCHER_CLASSIC};
    struct api_post post;
    struct api_error error;
    struct post_count count;
    uint64_t wait;
    bool admitted, postponed;

    if (api_post_parse(r, &rules, now, out_arena(out), &post, &error) < 0) {
        record_rejected_post(r, error.message, out);
        api_reply_error(out, r, &error);
        return;
    }
    routes->count.received_firing += post.received_firing;
    routes->count.received_resolved += post.received_resolved;
    routes->count.invalid += post.invalid;
    if (post.error.status != 0 || post.errors.n > 0)
        record_rejected_post(r, post.error.status != 0 ? post.error.message : post.errors, out);
    count_truncated(e, post.cut, out);
    alerts_prefetch(edge_alerts(e), post.v, post.n);
    edge_senders_identify(r, &post);
    postponed = r->body.n > POST_SMALL_BYTES && postpone_new_alerts(e, &post);
    /* If there is no room, reject the request before applying any of it, so that the sender retries
     * all of it. */
    count = count_post(e, &post, now);
    if (!alerts_has_room(edge_alerts(e), count.unknown)) {
        routes->count.posts_rejected_full++;
        reject_post(r, "\"too many alerts; the edge has reached its --alerts.max limit\"", out);
        return;
    }
    if (count.episodes + count.changes > 0 &&
        edge_store_queue_is_full(e, FORWARDED_BYTES(r->body.n), now)) {
        routes->count.posts_rejected_queue++;
        reject_post(
            r, "\"the alerts were rejected because the database write queue is full; retry later\"",
            out);
        return;
    }
    /* A full spool must not prevent local notifications. The alerts are applied anyway, and the 503
     * makes the sender retry until they can be forwarded too. */
    admitted = count.episodes == 0 || forward_admits(e, count.episodes, out);
    wait = apply_post(e, r, &post, admitted, now, out);
    if (!admitted) {
        routes->count.posts_rejected_spool++;
        reject_post(r,
                    "\"the alerts were accepted for local notification but not forwarded to the "
                    "global tier because the spool is full; retry later\"",
                    out);
    } else if (postponed && post.error.status != 413) {
        routes->count.posts_rejected_queue++;
        reject_post(r, "\"only some of the new alerts were accepted; retry to add more of them\"",
                    out);
    } else {
        answer_post(e, r, wait, &post, out);
    }
}

/* ---- other API v2 endpoints ---- */

static void get_alerts(struct edge *e, const struct engine_request *r, struct now now,
                       struct out *out)
{
    api_v2_get_alerts(edge_api_v2(e), r, edge_options(e)->matchers, now, out);
}

static void get_groups(struct edge *e, const struct engine_request *r, struct now now,
                       struct out *out)
{
    api_v2_get_groups(edge_api_v2(e), r, edge_options(e)->matchers, now, out);
}

static void get_status(struct edge *e, const struct engine_request *r, struct now now UNUSED,
                       struct out *out)
{
    struct api_status s = {.version = edge_options(e)->version,
                           .peers_expected = edge_peers_expected(e),
                           .peers_missing = edge_peers_missing(e),
                           .config = config_text(edge_config(e)->am, out_arena(out)),
                           .started_wall_ms = edge_started_at(e).wall_ms};

    edge_cluster_status(e, out_arena(out), &s);
    uplink_status(edge_uplink(e), out_arena(out), &s);
    if (str_eq_c(r->path, CONNECT_STATUS_PATH))
        connect_status_reply(r, &s, out);
    else
        api_v2_get_status(r, &s, out);
}

static void get_receivers(struct edge *e, const struct engine_request *r, struct now now UNUSED,
                          struct out *out)
{
    api_v2_get_receivers(r, &edge_config(e)->am->receivers, edge_options(e)->matchers, out);
}

/* The paths below /api/v2, except for the silence endpoints, which are in silences.c. */
static const struct {
    const char *path, *allow;
    void (*get)(struct edge *e, const struct engine_request *r, struct now now, struct out *out);
    void (*post)(struct edge *e, const struct engine_request *r, struct now now, struct out *out);
} v2_routes[] = {
    {"/alerts", "GET,POST", get_alerts, post_alerts},
    {"/alerts/groups", "GET", get_groups, NULL},
    {"/status", "GET", get_status, NULL},
    {"/receivers", "GET", get_receivers, NULL},
};

static void request_v2(struct edge *e, const struct engine_request *r, struct now now,
                       struct out *out)
{
    struct str path = str_sub(r->path, sizeof("/api/v2") - 1, r->path.n);

    while (path.n > 1 && path.p[path.n - 1] == '/') /* ignore trailing slashes */
        path.n--;
    for (size_t i = 0; i < ARRAY_SIZE(v2_routes); i++) {
        bool get = str_eq_c(r->method, "GET");
        bool post = str_eq_c(r->method, "POST") && v2_routes[i].post != NULL;

        if (!str_eq_c(path, v2_routes[i].path))
            continue;
        if (post) /* the POST handler checks the media type itself */
            v2_routes[i].post(e, r, now, out);
        else if (!get)
            api_reply_not_allowed(out, r, v2_routes[i].allow);
        else if (api_require_json(r, out))
            v2_routes[i].get(e, r, now, out);
        return;
    }
    if (!edge_silences_request(e, r, path, edge_options(e)->matchers, now, out))
        api_reply_not_found(out, r);
}

/* ---- top-level routing ---- */

static void deprecated_v1(struct out *out, const struct engine_request *r)
{
    out_reply_json(out, r->id, 410,
                   STR("{\"status\":\"deprecated\",\"error\":\"The Alertmanager v1 API was "
                       "deprecated in version 0.16.0 and is removed as of version 0.27.0 - please "
                       "use the equivalent route in the v2 API\"}\n"));
}

static bool is_v1(struct str path)
{
    return STR_IS_ONE_OF(path, "/api/v1/status", "/api/v1/receivers", "/api/v1/alerts",
                         "/api/v1/silences") ||
           str_starts(path, STR("/api/v1/silence/"));
}

/* Serves /-/ready. Missing peers do not make a settled edge unready, because one failure must not
 * take this edge out of service too. An edge that has found no peers yet is also ready. In
 * Kubernetes only ready pods appear in DNS, so edges that start together would otherwise never find
 * each other. */
static void reply_ready(const struct edge *e, const struct engine_request *r, struct out *out)
{
    size_t missing = edge_peers_missing(e), expected = edge_peers_expected(e);
    struct str here = STR_EMPTY;

    if (missing > 0)
        here = arena_fmt(out_arena(out), "%zu of %zu expected edges are in the cluster",
                         expected - missing, expected);
    if (edge_is_stopping(e))
        reply_text(out, r, 503, "stopping\n");
    else if (!edge_cluster_ready(e) && edge_cluster_found_no_peers(e))
        reply_text(out, r, 200, "OK, still looking for peers (notifications are delayed)\n");
    else if (!edge_cluster_ready(e))
        reply_text(out, r, 503,
                   arena_fmt(out_arena(out), "waiting for the cluster to settle%s" STR_FMT "\n",
                             missing > 0 ? ": " : "", STR_ARG(here))
                       .p);
    else if (missing > 0)
        reply_text(out, r, 200,
                   arena_fmt(out_arena(out), "OK, degraded: " STR_FMT "\n", STR_ARG(here)).p);
    else
        reply_text(out, r, 200, "OK");
}

static void request_other_path(struct edge *e, const struct engine_request *r, struct now now,
                               struct out *out)
{
    bool health = str_eq_c(r->path, "/-/healthy") || str_eq_c(r->path, "/-/ready");
    const struct web_asset *page = web_asset_find_edge(r->path);

    if (!health && page == NULL && !str_eq_c(r->path, "/metrics"))
        reply_text(out, r, 404, "404 page not found\n");
    else if (str_eq_c(r->method, "OPTIONS"))
        reply_options(out, r, "GET, HEAD, OPTIONS");
    else if (!str_eq_c(r->method, "GET"))
        reply_not_allowed(out, r, "GET, HEAD, OPTIONS");
    else if (page != NULL)
        web_asset_reply(page, r, out);
    else if (str_eq_c(r->path, "/-/ready"))
        reply_ready(e, r, out);
    else if (health)
        reply_text(out, r, 200, "OK");
    else
        edge_get_metrics(e, r, now, out);
}

/* Responds to a CORS preflight request. A rejection is logged, at most once an hour, because the
 * browser only tells its user that the request failed. */
static void reply_preflight(struct edge *e, const struct engine_request *r, struct now now,
                            struct out *out)
{
    struct edge_routes *routes = edge_modules(e)->routes;
    bool writes = edge_options(e)->cors_allow_writes || r->origin_allowed;

    if (cors_rejects(r->cors_method, r->origin, r->host, edge_options(e)->external_url, writes) &&
        now.mono_ms >= routes->log_cors_mono_ms) {
        routes->log_cors_mono_ms = now.mono_ms + MS_PER_H;
        OUT_LOG(out, LOG_WARN, "web",
                "rejected a cross-origin write request; use --web.cors.origin or "
                "--web.cors.allow-writes to allow it",
                KV("origin", str_sub(r->origin, 0, ORIGIN_SHOWN_BYTES)));
    }
    cors_reply_preflight(r, edge_options(e)->external_url, writes, out);
}

static void serve_v2(struct edge *e, const struct engine_request *r, struct now now,
                     struct out *out)
{
    if (cors_is_preflight(r))
        reply_preflight(e, r, now, out);
    else
        request_v2(e, r, now, out);
}

static void serve_own_api(struct edge *e, const struct engine_request *r, struct now now,
                          struct out *out)
{
    if (!edge_overview_request(e, r, now, out) && !edge_monitors_request(e, r, out))
        out_reply_error(out, r->id, 404, "not_found");
}

static void serve_standby(struct edge *e, const struct engine_request *r, struct now now,
                          struct out *out)
{
    if (!edge_is_federated(e) ||
        !(standby_link_request(e, r, now, out) || standby_request(e, edge_standby(e), r, now, out)))
        out_reply_error(out, r->id, 404, "not_found");
}

static void serve_login(struct edge *e, const struct engine_request *r, struct now now,
                        struct out *out)
{
    edge_login_request(&edge_modules(e)->routes->sessions, edge_start_info(e)->boot, r, now, out);
}

static void serve_openapi(struct edge *e UNUSED, const struct engine_request *r,
                          struct now now UNUSED, struct out *out)
{
    if (str_eq_c(r->method, "GET"))
        openapi_reply_edge(r, out);
    else
        reply_not_allowed(out, r, "GET, HEAD");
}

static void by_daemon(struct edge *e UNUSED, const struct engine_request *r, struct now now UNUSED,
                      struct out *out)
{
    endpoint_pass_to_daemon(r, out);
}

static void reply_unknown_path(struct edge *e, const struct engine_request *r, struct now now,
                               struct out *out)
{
    bool is_v2 = str_starts(r->path, STR("/api/v2/")) || str_eq_c(r->path, "/api/v2");

    if (is_v2 && cors_is_preflight(r))
        reply_preflight(e, r, now, out);
    else if (is_v2)
        api_reply_not_found(out, r);
    else if (edge_is_federated(e) && str_starts(r->path, STR("/api/v1/incidents/")))
        out_reply_error(out, r->id, 405, STANDBY_ACTION_UNSUPPORTED);
    else if (str_starts(r->path, STR("/api/tocsin/v1/")) ||
             str_starts(r->path, STR("/api/v1/incidents")) ||
             str_starts(r->path, STR(STANDBY_DIGESTS_PATH)) ||
             str_starts(r->path, STR(ACK_LINK_PATH_PREFIX "/")))
        out_reply_error(out, r->id, 404, "not_found");
    else if (is_v1(r->path))
        deprecated_v1(out, r);
    else
        reply_text(out, r, 404, "404 page not found\n");
}

#define ROUTE(method, path, permission, action, flags, body, handler) \
    { \
        ENDPOINT(method, path, permission, action, flags, body), handler \
    }

#define BY_SENDER \
    (ENDPOINT_SENDER_KEY | ENDPOINT_SLASHES | ENDPOINT_UNAUDITED | ENDPOINT_SECRET_BODY)

/* The route table. A request reaches a handler only through a row. The handler also answers the
 * methods that its path does not support, because Alertmanager's responses differ by path.
 * tests/tidy/endpoints.py compares the rows with common/openapi. */
static const struct route_row {
    struct endpoint endpoint;
    void (*handle)(struct edge *e, const struct engine_request *r, struct now now, struct out *out);
    const struct sender_protocol *protocol; /* Set instead of `handle` for events from senders. */
} routes[] = {
    /* clang-format off */
    ROUTE("POST", "/api/v2/alerts", SEND_ALERTS, "alerts.send", ENDPOINT_UNAUDITED, BODY_LARGE, serve_v2),
    ROUTE("GET", "/api/v2/alerts", VIEW, "alerts.list", 0, BODY_NONE, serve_v2),
    ROUTE("GET", "/api/v2/alerts/groups", VIEW, "alerts.list", 0, BODY_NONE, serve_v2),
    ROUTE("GET", "/api/v2/receivers", VIEW, "receivers.list", 0, BODY_NONE, serve_v2),
    ROUTE("GET", "/api/v2/silences", VIEW, "silence.list", 0, BODY_NONE, serve_v2),
    ROUTE("POST", "/api/v2/silences", OWN_TEAM, "silence.save", 0, SILENCE_BODY_BYTES_MAX, serve_v2),
    ROUTE("GET", "/api/v2/silence/{id}", VIEW, "silence.show", 0, BODY_NONE, serve_v2),
    ROUTE("DELETE", "/api/v2/silence/{id}", RESPOND, "silence.expire", 0, BODY_SMALL, serve_v2),
    ROUTE("GET", "/api/v2/status", VIEW, "status.show", 0, BODY_NONE, serve_v2),
    ROUTE("GET", "/api/status.v3.StatusService/GetStatus", VIEW, "status.show", 0, BODY_NONE, get_status),
    ROUTE("POST", "/api/status.v3.StatusService/GetStatus", VIEW, "status.show", ENDPOINT_UNAUDITED, BODY_SMALL, get_status),

    ROUTE("GET", "/api/v1/standby", VIEW, "standby.show", 0, BODY_NONE, standby_steps_get),
    ROUTE("POST", "/api/v1/standby/drill", RESPOND, "drill.send", 0, BODY_SMALL, drill_post),
    ROUTE("POST", "/api/v1/standby/drill/confirm", RESPOND, "drill.confirm", 0, BODY_SMALL, drill_confirm_post),
    ROUTE("GET", "/api/v1/incidents", VIEW, "incident.list", 0, BODY_NONE, serve_standby),
    ROUTE("POST", "/api/v1/incidents/acts", RESPOND, "incident.bulk", 0, BODY_MEDIUM, serve_standby),
    ROUTE("GET", "/api/v1/incidents/{id}", VIEW, "incident.show", 0, BODY_NONE, serve_standby),
    ROUTE("POST", "/api/v1/incidents/{id}/ack", RESPOND, "incident.ack", 0, BODY_SMALL, serve_standby),
    ROUTE("POST", "/api/v1/incidents/{id}/snooze", RESPOND, "incident.snooze", 0, BODY_SMALL, serve_standby),
    ROUTE("POST", "/api/v1/incidents/{id}/note", RESPOND, "incident.note", 0, BODY_SMALL, serve_standby),
    ROUTE("GET", "/api/v1/digests/{id}", VIEW, "digest.show", 0, BODY_NONE, serve_standby),
    ROUTE("POST", "/api/v1/digests/{id}/ack", RESPOND, "digest.ack", 0, BODY_SMALL, serve_standby),

    ROUTE("GET", "/act", PUBLIC, "web.show", 0, BODY_NONE, serve_standby),
    ROUTE("GET", "/act/web/{file}", PUBLIC, "web.show", 0, BODY_NONE, serve_standby),
    ROUTE("GET", "/act/robots.txt", PUBLIC, "web.show", 0, BODY_NONE, serve_standby),
    ROUTE("GET", "/act/api/v1/incidents/{id}", PUBLIC, "incident.show", ENDPOINT_LINK, BODY_NONE, serve_standby),
    ROUTE("POST", "/act/api/v1/incidents/{id}/ack", PUBLIC, "incident.ack", ENDPOINT_LINK, BODY_SMALL, serve_standby),
    ROUTE("POST", "/act/api/v1/incidents/{id}/snooze", PUBLIC, "incident.snooze", ENDPOINT_LINK, BODY_SMALL, serve_standby),
    ROUTE("POST", "/act/api/v1/incidents/{id}/note", PUBLIC, "incident.note", ENDPOINT_LINK, BODY_SMALL, serve_standby),
    ROUTE("POST", "/act/api/v1/incidents/{id}/escalate", PUBLIC, "incident.escalate", ENDPOINT_LINK, BODY_SMALL, serve_standby),
    ROUTE("GET", "/act/api/v1/digests/{id}", PUBLIC, "digest.show", ENDPOINT_LINK, BODY_NONE, serve_standby),
    ROUTE("POST", "/act/api/v1/digests/{id}/ack", PUBLIC, "digest.ack", ENDPOINT_LINK, BODY_SMALL, serve_standby),

    ROUTE("GET", "/api/tocsin/v1/alerts", VIEW, "alerts.list", 0, BODY_NONE, serve_own_api),
    ROUTE("GET", "/api/tocsin/v1/labels", VIEW, "alerts.list", 0, BODY_NONE, serve_own_api),
    ROUTE("GET", "/api/tocsin/v1/node", VIEW, "status.show", 0, BODY_NONE, edge_node_info_request),
    ROUTE("GET", "/api/tocsin/v1/heartbeats", VIEW, "heartbeat.list", 0, BODY_NONE, serve_own_api),
    ROUTE("POST", "/api/tocsin/v1/receivers/retest", RELOAD, "receiver.retest", 0, BODY_SMALL, edge_retest_post),
    ROUTE("GET", "/api/tocsin/v1/senders/alerts", VIEW, "alerts.list", 0, BODY_NONE, sender_serve_list),
    ROUTE("POST", "/api/tocsin/v1/senders/resolve", OWN_TEAM, "sender.resolve", 0, BODY_SMALL, sender_serve_resolve),
    ROUTE("GET", "/api/tocsin/v1/openapi.json", VIEW, "openapi.show", 0, BODY_NONE, serve_openapi),
    ROUTE("GET", "/api/tocsin/v1/files", VIEW, "config.show", 0, BODY_NONE, by_daemon),
    ROUTE("GET", "/api/tocsin/v1/history", VIEW, "history.query", 0, BODY_NONE, by_daemon),
    ROUTE("GET", "/api/tocsin/v1/audit", ADMIN, "audit.query", 0, BODY_NONE, by_daemon),
    ROUTE("GET", "/api/tocsin/v1/login", LOGIN, "login.show", 0, BODY_NONE, serve_login),
    ROUTE("POST", "/api/tocsin/v1/logout", PUBLIC, "logout", ENDPOINT_UNAUDITED, BODY_SMALL, by_daemon),
    ROUTE("GET", "/api/tocsin/v1/session", PUBLIC, "login.methods", 0, BODY_NONE, serve_login),
    ROUTE("POST", "/api/tocsin/v1/session", LOGIN, "login", ENDPOINT_SECRET_BODY, BODY_SMALL, serve_login),
    ROUTE("DELETE", "/api/tocsin/v1/session", LOGIN, "logout", 0, BODY_SMALL, serve_login),

    ROUTE("POST", "/-/reload", RELOAD, "config.reload", 0, BODY_SMALL, by_daemon),
    ROUTE("GET", "/-/healthy", PUBLIC, "health.show", 0, BODY_NONE, request_other_path),
    ROUTE("GET", "/-/ready", PUBLIC, "health.show", 0, BODY_NONE, request_other_path),
    ROUTE("GET", "/metrics", METRICS, "metrics.show", 0, BODY_NONE, request_other_path),
    ROUTE("GET", "/", PUBLIC, "web.show", 0, BODY_NONE, request_other_path),
    ROUTE("GET", "/web/{file}", PUBLIC, "web.show", 0, BODY_NONE, request_other_path),
    ROUTE("GET", "/robots.txt", PUBLIC, "web.show", 0, BODY_NONE, request_other_path),

    ROUTE("POST", "/v2/enqueue", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_pagerduty_v2),
    ROUTE("POST", "/v2/change/enqueue", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_pagerduty_change),
    ROUTE("POST", "/generic/2010-04-15/create_event.json", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_pagerduty_v1),
    ROUTE("POST", "/integration/{key}/enqueue", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_pagerduty_url),
    ROUTE("GET", "/v2/alerts", PUBLIC, "events.show", BY_SENDER, BODY_NONE, sender_serve_opsgenie_list),
    ROUTE("POST", "/v2/alerts", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_opsgenie),
    ROUTE("GET", "/v2/alerts/requests/{id}", PUBLIC, "events.show", BY_SENDER, BODY_NONE, sender_serve_opsgenie_request),
    ROUTE("POST", "/v2/alerts/{id}/close", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_opsgenie),
    ROUTE("POST", "/v2/alerts/{id}/acknowledge", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_opsgenie),
    ROUTE("POST", "/v2/alerts/{id}/unacknowledge", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_opsgenie),
    ROUTE("POST", "/v2/alerts/{id}/snooze", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_opsgenie),
    ROUTE("POST", "/v2/alerts/{id}/notes", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_opsgenie),
    ROUTE("POST", "/v2/alerts/{id}/tags", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_opsgenie),
    ROUTE("POST", "/v2/alerts/{id}/details", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_opsgenie),
    ROUTE("PUT", "/v2/alerts/{id}/message", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_opsgenie),
    ROUTE("PUT", "/v2/alerts/{id}/description", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_opsgenie),
    ROUTE("PUT", "/v2/alerts/{id}/priority", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_opsgenie),
    ROUTE("GET", "/v2/alerts/{id}", PUBLIC, "events.show", BY_SENDER, BODY_NONE, sender_serve_opsgenie_alert),
    ROUTE("DELETE", "/v2/alerts/{id}", PUBLIC, "events.send", BY_SENDER, BODY_SMALL, .protocol = &protocol_opsgenie),
    ROUTE("GET", "/v2/heartbeats", PUBLIC, "events.show", BY_SENDER, BODY_NONE, sender_serve_opsgenie_heartbeats),
    ROUTE("GET", "/v2/heartbeats/{name}/ping", PUBLIC, "events.send", BY_SENDER, BODY_NONE, .protocol = &protocol_opsgenie_ping),
    ROUTE("POST", "/v2/heartbeats/{name}/ping", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_opsgenie_ping),
    ROUTE("PUT", "/v2/heartbeats/{name}/ping", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_opsgenie_ping),
    ROUTE("PATCH", "/v2/heartbeats/{name}/ping", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_opsgenie_ping),
    ROUTE("POST", "/webhooks/grafana", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_grafana),
    ROUTE("POST", "/webhooks/json", PUBLIC, "events.send", BY_SENDER, BODY_LARGE, .protocol = &protocol_json),
    ROUTE("GET", "/api/v1/sms", PUBLIC, "webhook.sms", BY_SENDER, BODY_NONE, text_replies_callback),
    ROUTE("POST", "/api/v1/sms", PUBLIC, "webhook.sms", BY_SENDER, SMS_CALLBACK_BYTES_MAX, text_replies_callback),
    /* clang-format on */
};

const struct endpoint_table edge_endpoints = ENDPOINT_TABLE(routes);

void edge_request(struct edge *e, const struct engine_request *r, struct now now, struct out *out)
{
    struct endpoint_match m = endpoint_find(&edge_endpoints, r->method, r->path);
    const struct route_row *row = (const void *)(m.exact != NULL ? m.exact : m.same_path);
    struct engine_request authorized = *r;

    if (!edge_is_started(e)) {
        if (str_eq_c(r->path, "/-/healthy"))
            reply_text(out, r, 200, "OK");
        else
            reply_text(out, r, 503, "starting\n");
        return;
    }
    if (!edge_authorize(&edge_modules(e)->routes->sessions, &m, &authorized, now, out))
        return;
    if (row != NULL && m.exact == NULL && (row->endpoint.flags & ENDPOINT_SENDER_KEY) != 0)
        sender_reply_not_allowed(r, endpoint_methods(&edge_endpoints, r->path, out_arena(out)),
                                 out);
    else if (row != NULL && row->protocol != NULL)
        sender_serve_events(e, row->protocol, &authorized, now, out);
    else if (row != NULL)
        row->handle(e, &authorized, now, out);
    else
        reply_unknown_path(e, &authorized, now, out);
}

struct alert_post_counts edge_post_counts(const struct edge *e)
{
    return edge_modules(e)->routes->count;
}
