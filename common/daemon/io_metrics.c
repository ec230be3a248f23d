/* Writes I/O and process metrics in the Prometheus text format. They are appended to the engine's
 * metrics. */
#include "common/core/metrics/metrics_writer.h"
#include "common/daemon/daemon_internal.h"
#include "common/daemon/reload_report.h"
#include "common/io/cluster/resolver.h"
#include "common/io/cluster/transport.h"
#include "common/io/sys/files.h"
#include "common/io/sys/log_writer.h"

#include <dirent.h>
#include <sys/resource.h>
#include <unistd.h>

static void add_metric(struct metrics *m, const char *name, const char *type, const char *help,
                       double value)
{
    metrics_family(m, name, type, help);
    buf_add_fmt(m->out, "%s %.17g\n", name, value);
}

/* Reads the virtual and resident memory sizes, in pages, from /proc/self/statm. The sizes are 0 if
 * the file cannot be read. */
static void read_pages(uint64_t *ret_virtual, uint64_t *ret_resident)
{
    struct str rest, field;
    struct buf b CLEARED = BUF_UP_TO(KIB(4));

    *ret_virtual = *ret_resident = 0;
    if (file_read("/proc/self/statm", KIB(4), &b, NULL) == 0) {
        rest = buf_str(&b);
        if (!str_split(&rest, ' ', &field) || !str_to_u64(field, ret_virtual) ||
            !str_split(&rest, ' ', &field) || !str_to_u64(field, ret_resident))
            *ret_resident = 0;
    }
}

static unsigned open_descriptors(void)
{
    DIR *dir = opendir("/proc/self/fd");
    unsigned n = 0;

    if (dir == NULL)
        return 0;
    while (readdir(dir) != NULL)
        n++;
    closedir(dir);
    return n > 3 ? n - 3 : 0; /* Exclude ".", ".." and the descriptor of the directory itself. */
}

static void add_process(struct daemon *d, struct metrics *m)
{
    struct rusage u;
    struct rlimit limit = {0};
    uint64_t pages, resident;

    read_pages(&pages, &resident);
    (void)getrusage(RUSAGE_SELF, &u);
    add_metric(m, "process_cpu_seconds_total", "counter",
               "Total user and system CPU time spent in seconds.",
               (double)(u.ru_utime.tv_sec + u.ru_stime.tv_sec) +
                   1e-6 * (double)(u.ru_utime.tv_usec + u.ru_stime.tv_usec));
    add_metric(m, "process_resident_memory_bytes", "gauge", "Resident memory size in bytes.",
               (double)resident * (double)sysconf(_SC_PAGESIZE));
    add_metric(m, "process_virtual_memory_bytes", "gauge", "Virtual memory size in bytes.",
               (double)pages * (double)sysconf(_SC_PAGESIZE));
    add_metric(m, "process_open_fds", "gauge", "Number of open file descriptors.",
               open_descriptors());
    (void)getrlimit(RLIMIT_NOFILE, &limit);
    add_metric(m, "process_max_fds", "gauge", "Maximum number of open file descriptors.",
               (double)limit.rlim_cur);
    add_metric(m, "process_start_time_seconds", "gauge",
               "Start time of the process since the Unix epoch in seconds.",
               1e-3 * (double)d->start_wall_ms);
    metrics_counter(
        m, "tocsin_engine_steps_total",
        "Total number of events, such as requests and timers, that the node has processed.",
        d->steps);
}

static void add_store(struct daemon *d, struct metrics *m)
{
    struct store_stats s;

    store_stats(d->store, &s);
    metrics_counter(
        m, "tocsin_store_commits_total",
        "Total number of successful database commits. One commit can contain several transactions.",
        s.commits);
    add_metric(m, "tocsin_store_commit_seconds_total", "counter",
               "Total time spent in successful database commits, in seconds.",
               1e-6 * (double)s.commit_us_sum);
    metrics_counter(m, "tocsin_store_transactions_total",
                    "Total number of database transactions written to disk.", s.txns);
    metrics_counter(
        m, "tocsin_store_errors_total",
        "Total number of failed attempts to open, commit to or checkpoint the database.", s.errors);
    metrics_counter(
        m, "tocsin_store_refused_total",
        "Total number of database transactions rejected because the write queue was full or "
        "a record was too large.",
        s.rejected);
    metrics_counter(
        m, "tocsin_store_mark_errors_total",
        "Total number of failed writes to the high-water mark file, which is used to detect "
        "lost commits.",
        s.hwm_errors);
    metrics_counter(m, "tocsin_store_set_aside_total",
                    "Total number of corrupt databases that were moved aside.", s.set_aside);
    add_metric(m, "tocsin_store_busy_seconds", "gauge",
               "How long the current database commit has been running, in seconds, or 0 if none is "
               "running.",
               1e-3 * (double)s.busy_ms);
    add_metric(m, "tocsin_store_queue_bytes", "gauge",
               "Number of bytes waiting to be written to the database.", (double)s.queue_bytes);
    add_metric(m, "tocsin_store_failing", "gauge", "Whether database writes are currently failing.",
               s.failing);
    add_metric(m, "tocsin_store_db_bytes", "gauge", "Size of the database in bytes.",
               (double)s.db_bytes);
    add_metric(m, "tocsin_store_free_bytes", "gauge",
               "Free space on the file system that contains the database, in bytes.",
               (double)s.free_bytes);
    add_metric(m, "tocsin_store_last_backup_timestamp_seconds", "gauge",
               "Unix timestamp of the last database backup, or 0 if there has been none.",
               1e-3 * (double)s.backup_wall_ms);
    add_metric(
        m, "tocsin_store_bad_rows", "gauge",
        "Number of database records that were skipped at startup because of a checksum mismatch.",
        (double)d->opening.bad_rows);
}

static void add_http(struct daemon *d, struct metrics *m)
{
    const struct http_server_stats *s = http_server_stats(d->http);
    const struct {
        const char *reason;
        uint64_t n;
    } refused[] = {{"total_cap", s->refused_total_cap},     {"ip_cap", s->refused_ip_cap},
                   {"body_memory", s->refused_body_memory}, {"revoked", s->refused_revoked},
                   {"handshake", s->handshake_failures},    {"bad_request", s->bad_requests},
                   {"unauthorized", s->unauthorized},       {"crowded", s->dropped_stale}},
      timeouts[] = {{"handshake", s->timeouts_handshake},
                    {"head", s->timeouts_head},
                    {"body", s->timeouts_body},
                    {"drain", s->timeouts_drain}};

    add_metric(m, "tocsin_http_connections", "gauge", "Number of open incoming HTTP connections.",
               (double)s->connections_open);
    metrics_counter(m, "tocsin_http_requests_total", "Total number of HTTP requests received.",
                    s->requests);
    metrics_counter(
        m, "tocsin_http_accept_pauses_total",
        "Total number of times the server paused accepting connections because it ran out "
        "of file descriptors or memory.",
        s->accept_pauses);
    metrics_family(m, "tocsin_http_refused_total", "counter",
                   "Total number of rejected HTTP connections and requests, by reason.");
    for (size_t i = 0; i < ARRAY_SIZE(refused); i++)
        buf_add_fmt(m->out, "tocsin_http_refused_total{reason=\"%s\"} %lu\n", refused[i].reason,
                    refused[i].n);
    metrics_family(m, "tocsin_http_timeouts_total", "counter",
                   "Total number of HTTP connections closed because of a timeout, by phase.");
    for (size_t i = 0; i < ARRAY_SIZE(timeouts); i++)
        buf_add_fmt(m->out, "tocsin_http_timeouts_total{phase=\"%s\"} %lu\n", timeouts[i].reason,
                    timeouts[i].n);
}

static void add_logins(struct daemon *d, struct metrics *m)
{
    struct web_config_stats s;

    web_config_stats_get(d->web, &s);
    metrics_family(m, "tocsin_http_proxy_users_total", "counter",
                   "Total number of requests that had the user header of the authentication "
                   "proxy, by result.");
    buf_add_fmt(m->out, "tocsin_http_proxy_users_total{result=\"taken\"} %lu\n", s.proxy_named);
    buf_add_fmt(m->out, "tocsin_http_proxy_users_total{result=\"ignored\"} %lu\n", s.proxy_ignored);
    buf_add_fmt(m->out, "tocsin_http_proxy_users_total{result=\"refused\"} %lu\n", s.proxy_bad);
    metrics_counter(
        m, "tocsin_http_logins_throttled_total",
        "Total number of password logins that were rejected because of earlier failures.",
        s.throttled);
    metrics_counter(m, "tocsin_audit_left_out_total",
                    "Total number of rejected requests that exceeded the audit log's rate limit.",
                    d->audit.left_out_total);
    metrics_counter(
        m, "tocsin_http_alert_posts_rejected_total",
        "Total number of requests to post alerts that were rejected before they reached the API.",
        d->rejected_posts.total);
}

static void add_client(struct daemon *d, struct metrics *m)
{
    struct client_stats s;

    client_stats_get(d->client, &s);
    add_metric(m, "tocsin_client_in_flight", "gauge", "Number of outgoing requests in progress.",
               (double)s.in_flight);
    add_metric(m, "tocsin_client_queued", "gauge",
               "Number of outgoing requests waiting to be sent.", (double)s.queued);
    metrics_counter(m, "tocsin_client_connections_total",
                    "Total number of outgoing connections opened.", s.connections);
    metrics_counter(m, "tocsin_client_redirects_total",
                    "Total number of redirects followed in requests to receivers.", s.redirects);
    metrics_counter(m, "tocsin_client_refused_destinations_total",
                    "Total number of requests to receivers that were blocked by "
                    "--receivers.allow-networks or --receivers.deny-networks.",
                    s.rejected_destinations);
    metrics_family(m, "tocsin_client_tokens_total", "counter",
                   "Total number of OAuth 2.0 token requests, by outcome.");
    buf_add_fmt(m->out, "tocsin_client_tokens_total{outcome=\"ok\"} %lu\n", s.tokens);
    buf_add_fmt(m->out, "tocsin_client_tokens_total{outcome=\"failed\"} %lu\n", s.tokens_failed);
    metrics_family(m, "tocsin_client_requests_total", "counter",
                   "Total number of completed outgoing requests, by outcome.");
    for (int i = 0; i < CLIENT_OUTCOMES; i++)
        buf_add_fmt(m->out, "tocsin_client_requests_total{outcome=\"%s\"} %lu\n",
                    client_outcome_name((enum client_outcome)i), s.done[i]);
}

static void add_secrets(struct daemon *d, struct metrics *m)
{
    struct secret_watch_stats s;

    secret_watch_stats_get(d->secrets, &s);
    add_metric(m, "tocsin_secret_files", "gauge",
               "Number of files, such as password and token files, that receivers refer to.",
               (double)s.files);
    add_metric(m, "tocsin_secret_files_failed", "gauge",
               "Number of files that receivers refer to but that cannot be read.",
               (double)s.failed);
}

static void add_certificate(struct metrics *m, const char *what, int64_t ends_wall_ms)
{
    if (ends_wall_ms != TIME_NEVER)
        buf_add_fmt(m->out, "tocsin_tls_expiry_timestamp_seconds{what=\"%s\"} %.3f\n", what,
                    1e-3 * (double)ends_wall_ms);
}

static void add_tls(struct daemon *d, struct metrics *m)
{
    struct tls_server_info info;

    metrics_family(
        m, "tocsin_tls_expiry_timestamp_seconds", "gauge",
        "Unix timestamp at which the federation certificate, CA certificate or CRL expires.");
    if (!daemon_certificates_get(d, &info))
        return;
    add_certificate(m, "certificate", info.cert_ends_wall_ms);
    add_certificate(m, "ca", info.ca_ends_wall_ms);
    add_certificate(m, "crl", info.crl_ends_wall_ms);
    metrics_counter(m, "tocsin_tls_reload_failures_total",
                    "Total number of failed reloads of the federation certificates.",
                    info.reloads_failed);
}

static void add_ledger(struct daemon *d, struct metrics *m)
{
    metrics_family(
        m, "tocsin_ledger_rows_total", "counter",
        "Total number of decisions made about alerts, notifications and pages, by verdict.");
    for (int i = 0; i < LEDGER_VERDICTS; i++)
        buf_add_fmt(m->out, "tocsin_ledger_rows_total{verdict=\"%s\"} %lu\n",
                    ledger_verdict_name((enum ledger_verdict)i), d->ledger[i]);
}

static void add_cluster_tls(const struct transport_stats *s, struct metrics *m)
{
#define TLS "alertmanager_tls_transport_"
    metrics_counter(m, TLS "packet_bytes_sent_total",
                    "Total number of packet bytes sent to peers over TLS.", s->tls_bytes_out);
    metrics_counter(m, TLS "packet_bytes_received_total",
                    "Total number of packet bytes received from peers over TLS.", s->tls_bytes_in);
    metrics_counter(m, TLS "stream_connections_sent_total",
                    "Total number of TLS stream connections opened to peers.", s->tls_streams_out);
    metrics_counter(m, TLS "stream_connections_received_total",
                    "Total number of TLS stream connections accepted from peers.",
                    s->tls_streams_in);
    metrics_counter(
        m, TLS "read_errors_total",
        "Total number of incoming TLS connections from peers that failed or sent invalid data.",
        s->tls_read_errors);
    metrics_family(
        m, TLS "write_errors_total", "counter",
        "Total number of errors on outgoing TLS connections to peers, by connection type.");
    buf_add_fmt(m->out, TLS "write_errors_total{connection_type=\"packet\"} %lu\n",
                s->tls_write_errors_packet);
    buf_add_fmt(m->out, TLS "write_errors_total{connection_type=\"stream\"} %lu\n",
                s->tls_write_errors_stream);
#undef TLS
}

static void add_cluster(struct daemon *d, struct metrics *m)
{
    struct transport_stats s;

    if (d->transport == NULL)
        return;
    s = transport_stats(d->transport);
    metrics_counter(
        m, "tocsin_gossip_packets_dropped_total",
        "Total number of outgoing gossip packets dropped because the queue was full or the "
        "peer was unreachable.",
        s.packets_dropped);
    metrics_counter(m, "tocsin_gossip_connections_refused_total",
                    "Total number of incoming gossip connections that were rejected, for example "
                    "because of a connection limit.",
                    s.rejected);
    metrics_counter(m, "tocsin_gossip_dials_failed_total",
                    "Total number of failed attempts to connect to a peer.", s.dials_failed);
    metrics_counter(m, "tocsin_gossip_lookup_failures_total",
                    "Total number of failed DNS lookups of configured peers.",
                    resolver_stats(d->resolver).failures);
    if (transport_has_tls(d->transport))
        add_cluster_tls(&s, m);
}

void daemon_set_template_faults(struct daemon *d, size_t n)
{
    d->template_faults = n;
}

void io_metrics_add(struct daemon *d, struct buf *b)
{
    struct metrics *m = &(struct metrics){b};
    struct log_out_stats logs;

    add_metric(m, "alertmanager_config_last_reload_successful", "gauge",
               "Whether the last configuration reload attempt was successful.",
               reload_status_ok(d));
    add_metric(m, "alertmanager_config_last_reload_success_timestamp_seconds", "gauge",
               "Timestamp of the last successful configuration reload.",
               1e-3 * (double)d->config_taken_wall_ms);
    reload_status_metrics(d, b);
    add_metric(m, "tocsin_config_template_faults", "gauge",
               "Number of templates in the configuration that fail to render, plus warnings about "
               "template files.",
               (double)d->template_faults);
    active_requests_metrics(&d->exchanges, b);
    if (d->history != NULL)
        history_feed_metrics(d->history, b);
    if (d->program->metrics != NULL)
        d->program->metrics(b, d->program->arg);
    add_process(d, m);
    add_store(d, m);
    add_http(d, m);
    add_logins(d, m);
    add_client(d, m);
    add_secrets(d, m);
    add_tls(d, m);
    add_cluster(d, m);
    add_ledger(d, m);
    log_out_stats(&logs);
    metrics_counter(
        m, "tocsin_log_dropped_total",
        "Total number of log messages dropped because standard error was not being read "
        "fast enough.",
        logs.dropped);
}
