/* Exports the notifier's counters as Prometheus metrics. */
#include "common/core/metrics/metrics_writer.h"
#include "common/core/notify/notifier_internal.h"

const char *const failure_reasons[FAILURE_REASONS] = {
    "other",     "clientError", "serverError", "contextCanceled", "contextDeadlineExceeded",
    "authError", "rateLimited"};
const int64_t latency_bounds_s[LATENCY_BOUNDS] = {1, 5, 10, 15, 20};

/* One integration's counters, and the labels that all of their series share. */
struct row {
    const struct integration_counters *counters;
    struct metric_label labels[3]; /* includes room for an extra label, `reason` or `le` */
    size_t labels_n;
};

struct rows {
    struct row *v;
    size_t n;
};

static void add_row(const struct notifier *n, struct rows *rows, size_t integration,
                    struct str receiver, const struct integration_counters *counters)
{
    rows->v[rows->n++] =
        (struct row){.counters = counters,
                     .labels = {{"integration", str_from(n->integrations[integration]->name)},
                                {"receiver_name", receiver}},
                     .labels_n = n->names_receivers ? 2 : 1};
}

static struct rows rows_of(const struct notifier *n)
{
    static const struct integration_counters none;
    struct rows rows = {.v = xcalloc(n->integrations_n + HASH_COUNT(n->named), sizeof(struct row))};

    for (size_t i = 0; i < n->integrations_n; i++) {
        if (!n->names_receivers || memcmp(&n->counters[i], &none, sizeof(none)) != 0)
            add_row(n, &rows, i, STR_EMPTY, &n->counters[i]);
    }
    for (const struct named_counters *c = n->named; c != NULL; c = c->hh.next)
        add_row(n, &rows, c->id.integration, (struct str){.p = c->name, .n = c->name_n},
                &c->counters);
    return rows;
}

static void write_counter_family(struct rows rows, struct metrics *m, const char *name,
                                 const char *help, size_t offset)
{
    metrics_family(m, name, "counter", help);
    for (size_t i = 0; i < rows.n; i++) {
        uint64_t v;

        memcpy(&v, (const char *)rows.v[i].counters + offset, sizeof(v));
        metrics_u64(m, name, rows.v[i].labels, rows.v[i].labels_n, v);
    }
}

static void write_failures(struct rows rows, struct metrics *m)
{
    metrics_family(m, "alertmanager_notifications_failed_total", "counter",
                   "The total number of failed notifications.");
    for (size_t i = 0; i < rows.n; i++) {
        struct row *r = &rows.v[i];

        for (size_t k = 0; k < ARRAY_SIZE(failure_reasons); k++) {
            r->labels[r->labels_n] = (struct metric_label){"reason", str_from(failure_reasons[k])};
            metrics_u64(m, "alertmanager_notifications_failed_total", r->labels, r->labels_n + 1,
                        r->counters->failed[k]);
        }
    }
}

static void write_latencies(struct rows rows, struct metrics *m)
{
    static const char name[] = "alertmanager_notification_latency_seconds";

    metrics_family(m, name, "histogram", "The latency of notifications in seconds.");
    for (size_t i = 0; i < rows.n; i++) {
        struct row *r = &rows.v[i];
        struct metric_label *le = &r->labels[r->labels_n];
        uint64_t sum = 0;
        char text[24];

        for (size_t k = 0; k < ARRAY_SIZE(r->counters->latency); k++) {
            sum += r->counters->latency[k];
            *le = (struct metric_label){"le", STR("+Inf")};
            if (k < ARRAY_SIZE(latency_bounds_s)) {
                (void)snprintf(text, sizeof(text), "%ld", (long)latency_bounds_s[k]);
                le->value = str_from(text);
            }
            metrics_u64(m, "alertmanager_notification_latency_seconds_bucket", r->labels,
                        r->labels_n + 1, sum);
        }
        metrics_milli(m, "alertmanager_notification_latency_seconds_sum", r->labels, r->labels_n,
                      r->counters->latency_sum_ms);
        metrics_u64(m, "alertmanager_notification_latency_seconds_count", r->labels, r->labels_n,
                    sum);
    }
}

void notifier_metrics(const struct notifier *n, struct metrics *m)
{
    struct rows rows = rows_of(n);

    write_counter_family(rows, m, "alertmanager_notifications_total",
                         "The total number of attempted notifications.",
                         offsetof(struct integration_counters, notifications));
    write_counter_family(rows, m, "alertmanager_notification_requests_total",
                         "The total number of attempted notification requests.",
                         offsetof(struct integration_counters, requests));
    write_counter_family(rows, m, "alertmanager_notification_requests_failed_total",
                         "The total number of failed notification requests.",
                         offsetof(struct integration_counters, requests_failed));
    write_counter_family(rows, m, "tocsin_notifications_fallback_total",
                         "Total number of times a fallback receiver was notified because this "
                         "integration failed permanently or for too long.",
                         offsetof(struct integration_counters, fallbacks));
    write_failures(rows, m);
    write_latencies(rows, m);
    metrics_gauge(m, "tocsin_notifications_waiting",
                  "Number of alert group notifications that are waiting for another cluster peer "
                  "to send them first.",
                  (int64_t)n->waits.n);
    metrics_counter(m, "tocsin_notifications_taken_over_total",
                    "Total number of alert group notifications that this edge took over because "
                    "the cluster peer ahead of it was unavailable or failed to send them.",
                    n->taken_over);
    metrics_counter(m, "tocsin_notifications_told_by_others_total",
                    "Total number of notifications that this edge skipped because a cluster peer "
                    "had already sent them.",
                    n->sent_by_others);
    metrics_family(m, "tocsin_notifications_possible_duplicates_total", "counter",
                   "Total number of notifications that may be duplicates because a cluster peer, "
                   "or this edge before a crash, may already have sent them, by cause.");
    for (unsigned i = TURN_OURS + 1; i < TURN_CAUSES; i++)
        metrics_labeled(m, "tocsin_notifications_possible_duplicates_total", "cause",
                        turn_cause_text(i), n->possible_duplicates[i]);
    write_counter_family(rows, m, "tocsin_notifications_cut_total",
                         "Total number of notifications that had text truncated or alerts omitted "
                         "to fit a size limit.",
                         offsetof(struct integration_counters, cut));
    free(rows.v);
    attempts_metrics(&n->attempts, m);
    metrics_counter(m, "alertmanager_nflog_queries_total",
                    "Total number of notification log queries.", n->log_queries);
    metrics_counter(m, "alertmanager_nflog_query_errors_total",
                    "Total number of notification log queries that found no entry.", n->log_misses);
}
