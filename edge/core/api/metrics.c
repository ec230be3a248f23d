/* Writes the engine's part of GET /metrics. Metrics use Alertmanager's names if they have the same
 * meaning. Counters and gauges are maintained as events happen, so a scrape never iterates over the
 * alerts. */
#include "edge/core/api/metrics.h"

#include "common/base/map.h"
#include "common/core/access/local_logins.h"
#include "common/core/alerts/alertname_limit.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/notify/notifier.h"
#include "edge/core/alerts/am_import.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/alerts/sender_clocks.h"
#include "edge/core/alerts/store_backlog.h"
#include "edge/core/alerts/suppression_changes.h"
#include "edge/core/alerts/transitions.h"
#include "edge/core/api/overview.h"
#include "edge/core/api/routes.h"
#include "edge/core/cluster/alert_sharing.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/health/clock_skew.h"
#include "edge/core/health/heartbeat_monitors.h"
#include "edge/core/health/missing_peers.h"
#include "edge/core/health/snitch.h"
#include "edge/core/node/node.h"
#include "edge/core/senders/status_api.h"
#include "edge/core/sharing/sharing.h"
#include "edge/core/standby/api/text_replies.h"
#include "edge/core/standby/drill/drill.h"
#include "edge/core/standby/relay/peer_mirrors.h"
#include "edge/core/standby/roster/stored_roster.h"
#include "edge/core/standby/standby.h"
#include "edge/core/uplink/metrics.h"

#include <stdlib.h>

/* Maximum number of group keys with separate series. All further groups share a series with an
 * empty key. */
#define GROUP_KEYS_MAX 10000

/* Only the receivers that some route uses are counted, along with their integrations. */
void edge_metrics_config(struct edge *e, struct edge_counts *counts)
{
    const struct receivers *r = &edge_config(e)->am->receivers;
    bool *used = xcalloc(r->n + 1, sizeof(*used));

    route_mark_receivers(edge_config(e)->am->root, used);
    counts->receivers = counts->integrations = 0;
    for (size_t i = 0; i < r->n; i++) {
        counts->receivers += used[i];
        counts->integrations += used[i] ? r->v[i].n : 0;
    }
    if (edge_options(e)->receiver_names_in_metrics) {
        edge_config_mark_receivers(edge_config(e), used);
        notifier_count_receivers(edge_notifier(e), r, used);
    }
    free(used);
}

static void program_metrics(const struct edge *e, struct metrics *m)
{
    struct metric_label build[] = {{"branch", STR_EMPTY},
                                   {"goarch", STR_EMPTY},
                                   {"goos", STR("linux")},
                                   {"goversion", STR_EMPTY},
                                   {"revision", STR_EMPTY},
                                   {"tags", STR_EMPTY},
                                   {"version", edge_options(e)->version}};

    metrics_family(m, "alertmanager_build_info", "gauge",
                   "A metric with a constant value of 1, labeled with the Alertmanager version "
                   "that this edge is compatible with.");
    metrics_u64(m, "alertmanager_build_info", build, ARRAY_SIZE(build), 1);
    metrics_family(m, "tocsin_build_info", "gauge",
                   "A metric with a constant value of 1, labeled with the tocsin version.");
    metrics_u64(m, "tocsin_build_info",
                &(struct metric_label){"version", edge_options(e)->program_version}, 1, 1);
    metrics_gauge(m, "alertmanager_config_hash",
                  "Hash of the currently loaded Alertmanager configuration file.",
                  (int64_t)edge_config(e)->am_md5);
    metrics_gauge(m, "alertmanager_receivers", "Number of configured receivers.",
                  (int64_t)edge_counts(e)->receivers);
    metrics_gauge(m, "alertmanager_integrations", "Number of configured integrations.",
                  (int64_t)edge_counts(e)->integrations);
}

/* The alert counts for one group key. Groups of different routes can have the same key. */
struct keyed_states {
    UT_hash_handle hh;
    struct group_alert_states states;
};

static void add_states(struct group_alert_states *sum, struct group_alert_states s)
{
    sum->active += s.active;
    sum->suppressed += s.suppressed;
    sum->unprocessed += s.unprocessed;
}

static void write_states(struct metrics *m, struct group_alert_states s, const struct str *key)
{
    struct metric_label labels[] = {{"state", STR("active")},
                                    {"group_key", key != NULL ? *key : STR_EMPTY}};
    size_t n = key != NULL ? 2 : 1;

    metrics_u64(m, "alertmanager_alerts", labels, n, s.active);
    labels[0].value = STR("suppressed");
    metrics_u64(m, "alertmanager_alerts", labels, n, s.suppressed);
    labels[0].value = STR("unprocessed");
    metrics_u64(m, "alertmanager_alerts", labels, n, s.unprocessed);
}

static void write_states_by_group(const struct edge *e, struct metrics *m, struct arena *a)
{
    struct keyed_states *all = NULL, *k, *next;
    struct group_alert_states others = {0};
    size_t others_n = 0;

    for (const struct group *g = groups_after(edge_groups(e), NULL); g != NULL; g = group_next(g)) {
        struct str key = group_key(g);

        HASH_FIND(hh, all, key.p, key.n, k);
        if (k == NULL && HASH_COUNT(all) < GROUP_KEYS_MAX) {
            k = ARENA_NEW(a, struct keyed_states);
            HASH_ADD_KEYPTR(hh, all, key.p, key.n, k);
        }
        others_n += k == NULL;
        add_states(k != NULL ? &k->states : &others, group_alert_states(g));
    }
    HASH_ITER (hh, all, k, next) {
        struct str key = {.p = k->hh.key, .n = k->hh.keylen};

        write_states(m, k->states, &key);
        HASH_DELETE(hh, all, k);
    }
    if (others_n > 0)
        write_states(m, others, &STR_EMPTY);
}

static void alert_metrics(const struct edge *e, struct metrics *m, struct arena *a)
{
    struct alert_post_counts posts = edge_post_counts(e);
    struct metric_label firing[] = {{"status", STR("firing")}, {"version", STR("v2")}};
    struct metric_label resolved[] = {{"status", STR("resolved")}, {"version", STR("v2")}};

    metrics_family(m, "alertmanager_alerts", "gauge", "How many alerts by state.");
    if (edge_options(e)->group_keys_in_metrics)
        write_states_by_group(e, m, a);
    else
        write_states(m, groups_alert_states(edge_groups(e)), NULL);
    metrics_family(m, "alertmanager_alerts_received_total", "counter",
                   "The total number of received alerts.");
    metrics_u64(m, "alertmanager_alerts_received_total", firing, 2, posts.received_firing);
    metrics_u64(m, "alertmanager_alerts_received_total", resolved, 2, posts.received_resolved);
    metrics_family(m, "alertmanager_alerts_invalid_total", "counter",
                   "The total number of received alerts that were invalid.");
    metrics_labeled(m, "alertmanager_alerts_invalid_total", "version", "v2", posts.invalid);
    metrics_gauge(
        m, "alertmanager_alerts_per_alert_limit",
        "Maximum number of firing alerts with the same alertname, or 0 if there is no limit.",
        max_i64(edge_options(e)->alertname_limit, 0));
    alert_limit_metrics(edge_alert_limit(e), m);
    metrics_gauge(m, "alertmanager_dispatcher_aggregation_groups", "Number of active alert groups.",
                  (int64_t)groups_count(edge_groups(e)));
    metrics_counter(
        m, "alertmanager_dispatcher_aggregation_group_limit_reached_total",
        "Total number of alert groups that were not created because the group limit was reached.",
        groups_rejected(edge_groups(e)));
}

static void own_metrics(const struct edge *e, struct metrics *m)
{
    struct alerts_stats s = alerts_stats(edge_alerts(e));
    struct alert_post_counts posts = edge_post_counts(e);
    struct transition_counts transitions = edge_transition_counts(e);
    struct suppression_counts suppression = edge_suppress_counts(e);

    metrics_gauge(m, "tocsin_alerts_stored", "Number of stored alerts, including resolved alerts.",
                  (int64_t)s.count);
    metrics_gauge(m, "tocsin_alerts_max",
                  "Maximum number of alerts that can be stored (--alerts.max).", (int64_t)s.max);
    metrics_gauge(m, "tocsin_alerts_text_bytes",
                  "Memory used by alert labels, annotations and other text, in bytes.",
                  (int64_t)s.text_bytes);
    metrics_gauge(m, "tocsin_alerts_index_bytes",
                  "Memory used by the label index of alerts, in bytes.", (int64_t)s.index_bytes);
    metrics_counter(
        m, "tocsin_alerts_collisions_total",
        "Total number of alerts rejected because a different alert has the same fingerprint.",
        s.collisions);
    metrics_counter(
        m, "tocsin_alerts_timed_out_total",
        "Total number of alerts that resolved because their sender stopped resending them.",
        transitions.alerts_timed_out);
    metrics_counter(m, "tocsin_alerts_resolved_total",
                    "Total number of alerts that were explicitly resolved by their sender.",
                    transitions.alerts_resolved);
    metrics_counter(
        m, "tocsin_alerts_cut_total",
        "Total number of received alerts in which text was truncated because it was too long.",
        posts.alerts_truncated);
    metrics_family(
        m, "tocsin_posts_refused_total", "counter",
        "Total number of requests to post alerts that were rejected with HTTP 503, by reason.");
    metrics_labeled(m, "tocsin_posts_refused_total", "reason", "alerts_max",
                    posts.posts_rejected_full);
    metrics_labeled(m, "tocsin_posts_refused_total", "reason", "spool_full",
                    posts.posts_rejected_spool);
    metrics_labeled(m, "tocsin_posts_refused_total", "reason", "store", posts.posts_rejected_store);
    metrics_labeled(m, "tocsin_posts_refused_total", "reason", "store_queue",
                    posts.posts_rejected_queue);
    store_backlog_metrics(e, m);
    edge_overview_metrics(e, m);
    edge_sharing_metrics(e, m);
    edge_clocks_metrics(e, m);
    metrics_counter(m, "alertmanager_nflog_maintenance_total",
                    "How many maintenances were executed for the notification log.",
                    edge_counts(e)->nflog_sweeps);
    metrics_gauge(m, "tocsin_notification_log_entries",
                  "Number of entries in the notification log.",
                  (int64_t)nflog_count(edge_nflog(e)));
    metrics_counter(m, "tocsin_notification_log_left_out_dropped_total",
                    "Total number of alerts that were dropped from a full notification log entry "
                    "while still awaiting a resolved notification.",
                    nflog_left_out_dropped(edge_nflog(e)));
    metrics_counter(m, "tocsin_notification_log_too_large_total",
                    "Total number of notification log entries that were too large to store.",
                    nflog_too_large(edge_nflog(e)));
    metrics_counter(m, "tocsin_bad_rows_total",
                    "Total number of database records that could not be loaded.",
                    edge_counts(e)->rows_bad);
    if (edge_config(e)->federation != NULL) {
        metrics_counter(
            m, "tocsin_episodes_opened_total",
            "Total number of firing alerts that this edge started forwarding to the global tier.",
            transitions.forwarded_opened);
        metrics_counter(m, "tocsin_episodes_resolved_total",
                        "Total number of forwarded alerts that resolved.",
                        transitions.forwarded_resolved);
        metrics_counter(m, "tocsin_episodes_suppressed_total",
                        "Total number of times a forwarded alert was reported to the global tier "
                        "as suppressed.",
                        suppression.suppressed);
        metrics_counter(m, "tocsin_episodes_unsuppressed_total",
                        "Total number of times a forwarded alert was reported to the global tier "
                        "as no longer suppressed.",
                        suppression.unsuppressed);
    }
}

static void write_metrics(const struct edge *e, struct metrics *m, struct now now, struct arena *a)
{
    program_metrics(e, m);
    alert_metrics(e, m, a);
    edge_cluster_metrics(e, m, a);
    edge_peers_metrics(e, m);
    notifier_metrics(edge_notifier(e), m);
    edge_mute_metrics(e, m, now);
    edge_import_metrics(e, m);
    edge_monitors_metrics(e, m);
    sender_alerts_metrics(e, m);
    alert_sharing_metrics(e, m);
    peer_mirrors_metrics(e, m);
    edge_snitch_metrics(e, m);
    own_metrics(e, m);
    edge_senders_metrics(e, m, now);
    if (edge_is_federated(e))
        doubt_metrics(e, m);
    if (edge_is_federated(e))
        uplink_metrics(edge_uplink(e), m, now);
    if (edge_is_federated(e) && edge_config(e)->federation->standby.steps_n > 0) {
        standby_metrics(edge_standby(e), m);
        text_replies_metrics(e, m);
    }
    stored_roster_metrics(e, m);
    drill_metrics(e, m);
}

void edge_get_metrics(const struct edge *e, const struct engine_request *r, struct now now,
                      struct out *out)
{
    struct metrics m;
    struct buf b = BUF_EMPTY;

    metrics_init(&m, &b);
    write_metrics(e, &m, now, out_arena(out));
    api_tokens_metrics(r->local != NULL && r->local->access != NULL ? &r->local->access->tokens
                                                                    : &(struct api_tokens){.n = 0},
                       &m);
    out_reply(out, &(struct engine_reply){.request_id = r->id,
                                          .status = 200,
                                          .content_type = METRICS_CONTENT_TYPE,
                                          .body = buf_take(&b, out_arena(out)),
                                          .io_metrics = true});
}
