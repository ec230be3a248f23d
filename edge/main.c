/* The entry point of tocsin-edge. Parses the command line, loads the configuration files, and runs
 * the edge engine in the daemon. */
#include "common/base/hash.h"
#include "common/core/config/template_check.h"
#include "common/daemon/cluster_options.h"
#include "common/daemon/daemon.h"
#include "common/daemon/event_recorder_feed.h"
#include "common/daemon/version.h"
#include "common/io/client/receiver_client_check.h"
#include "common/io/store/store.h"
#include "common/io/sys/aws_env.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/file_digests.h"
#include "common/io/sys/log_writer.h"
#include "common/io/sys/template_files.h"
#include "common/io/sys/zoneinfo.h"
#include "edge/core/api/routes.h"
#include "edge/core/edge.h"
#include "edge/core/node/migration.h"
#include "edge/io/am_snapshot_import.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#define LOG_COMPONENT "edge"

/* Settings of the federation file that cannot change without a restart: the identity of this edge
 * and the names of its TLS files. The contents of those files may change. */
static const struct {
    const char *name;
    size_t offset;
} restart_only[] = {
    {"site", offsetof(struct federation_config, site)},
    {"uplink.trust_domain", offsetof(struct federation_config, uplink.trust_domain)},
    {"uplink.tls.cert_file", offsetof(struct federation_config, uplink.cert_file)},
    {"uplink.tls.key_file", offsetof(struct federation_config, uplink.key_file)},
    {"uplink.tls.ca_file", offsetof(struct federation_config, uplink.ca_file)},
    {"uplink.tls.crl_file", offsetof(struct federation_config, uplink.crl_file)},
};

struct settings {
    struct daemon_settings daemon;
    struct cluster_settings cluster;
    struct cluster_self self;
    const char *config_file, *federation_file, *heartbeats_file, *features;
    int64_t retention_ms, maintenance_ms, gc_ms, alerts_max, alertname_limit;
    int64_t silences_max, silence_bytes_max, dispatch_maintenance_ms, start_delay_ms;
    double memory_ratio;
    int64_t ignored; /* Receives the numbers and durations of the flags that have no effect. */
    bool share_inhibitions, keep_muted_resolved, log_silences, auto_memory;
    bool record_events;
    bool alert_names, receiver_names, group_keys; /* whether metrics carry these as labels */
    enum matcher_mode matchers;
    struct zoneinfo *zones;
    struct aws_env *aws;
    char node[IDENTITY_NAME_MAX + 1], group[IDENTITY_NAME_MAX + 1];
    /* Describe the active configuration. */
    uint64_t am_hash;
    bool lacks_receivers;
    /* Values of the restart-only settings at startup. NULL until the first configuration is
     * loaded. */
    char *restart_only[ARRAY_SIZE(restart_only)];
};

static void on_tls_reload(const struct err *err, void *arg UNUSED)
{
    if (err == NULL)
        log_info("reloaded the uplink certificates");
    else
        log_error("failed to reload the uplink certificates; the previous ones remain in use",
                  KV("err", err->text));
}

/* Replaces ${POD_NAME} in a file name. If the variable is not set, the name stays as written, so
 * the error about the missing file shows it. */
static struct str expand_pod_name(struct str path, struct arena *a)
{
    const struct str placeholder = STR("${POD_NAME}");
    const char *pod = getenv("POD_NAME");
    struct buf b = BUF_EMPTY;

    while (path.n > 0) {
        bool is_placeholder = pod != NULL && str_starts(path, placeholder);

        buf_add_str(&b, is_placeholder ? str_from(pod) : str_sub(path, 0, 1));
        path = str_sub(path, is_placeholder ? placeholder.n : 1, path.n);
    }
    return buf_take(&b, a);
}

static const char *uplink_path(struct arena *a, const struct settings *s, struct str written)
{
    return daemon_path_beside(a, s->federation_file, expand_pod_name(written, a));
}

/* Sets up TLS for the uplink and reads the identity of this edge from its certificate. Fails if the
 * certificate does not belong to an edge of the site that the federation file names. */
static int open_uplink(struct daemon *d, struct settings *s, const struct federation_config *f,
                       struct err *err)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const char *trust_domain = arena_fmt(a, STR_FMT, STR_ARG(f->uplink.trust_domain)).p;
    struct tls_client_files files = {
        .trust_domain = trust_domain,
        .cert_file = uplink_path(a, s, f->uplink.cert_file),
        .key_file = uplink_path(a, s, f->uplink.key_file),
        .ca_file = uplink_path(a, s, f->uplink.ca_file),
        .crl_file = f->uplink.crl_file.n > 0 ? uplink_path(a, s, f->uplink.crl_file) : NULL};
    struct tls_client *tls = NULL;
    struct identity id;
    int r = daemon_read_identity(files.cert_file, trust_domain, &id, err);

    if (r == 0 && (id.kind != IDENTITY_EDGE || !str_eq_c(f->site, id.site)))
        r = err_set(err, -EINVAL,
                    "%s: site is \"" STR_FMT "\", but %s is not an edge certificate for that site",
                    s->federation_file, STR_ARG(f->site), files.cert_file);
    if (r == 0)
        r = tls_client_new(daemon_loop(d), &files, &tls, err, on_tls_reload, NULL);
    if (r == 0) {
        (void)snprintf(s->node, sizeof(s->node), "%s", id.node);
        (void)snprintf(s->group, sizeof(s->group), "%s", id.group);
        daemon_set_uplink_tls(d, tls, trust_domain);
        log_info("federation enabled", KV("site", (const char *)id.site),
                 KV("node", (const char *)id.node));
    }
    return r;
}

/* Saves the restart-only settings on the first call. Later calls return -EINVAL if one of these
 * settings has changed. */
static int check_restart_only(struct settings *s, const struct federation_config *f,
                              struct err *err)
{
    for (size_t i = 0; i < ARRAY_SIZE(restart_only); i++) {
        struct str value;

        memcpy(&value, (const char *)f + restart_only[i].offset, sizeof(value));
        if (s->restart_only[i] == NULL)
            s->restart_only[i] = xstrndup(value.n > 0 ? value.p : "", value.n);
        else if (!str_eq_c(value, s->restart_only[i]))
            return err_set(err, -EINVAL,
                           "%s: %s has changed from \"%s\" to \"" STR_FMT
                           "\"; restart the edge to apply this change",
                           s->federation_file, restart_only[i].name, s->restart_only[i],
                           STR_ARG(value));
    }
    return 0;
}

static int load_templates(struct edge_config *config, struct config_report *report)
{
    struct template_set *set;
    int r = template_files_load(config->am->templates, &set, &report->errors);

    if (r == 0)
        edge_config_set_templates(config, set);
    return r;
}

/* Renders the templates of the receivers in one configuration file as a test. Adds a warning for
 * each template that fails, and returns the number of failures. */
static size_t check_templates(const struct edge_config *config, const struct receivers *of,
                              const struct route *routes, struct str text, struct zoneinfo *zones,
                              struct config_report *report)
{
    struct template_check_input s = {.receivers = of,
                                     .routes = routes,
                                     .templates = config->templates,
                                     .zones = {.at = zoneinfo_at, .arg = zones},
                                     .now = clock_now(),
                                     .text = text,
                                     .texts_max = TEMPLATE_TEXTS_AT_RELOAD};

    return template_check_config(&s, &report->warnings);
}

static int read_config_file(struct daemon *d, const char *path, struct arena *a, struct str *ret,
                            struct err *err)
{
    int r = daemon_read_file(path, a, ret, err);

    file_digests_add(daemon_files_read(d), str_from(path), r == 0 ? ret : NULL)->is_main = true;
    return r;
}

/* Loads the file given by --heartbeats.config, if that option is set. */
static int load_heartbeats_file(struct daemon *d, struct edge_config *config,
                                const struct settings *s, struct arena *a, struct err *err)
{
    struct config_report report;
    struct str text;
    int r = 0;

    if (s->heartbeats_file[0] == '\0')
        return 0;
    if (read_config_file(d, s->heartbeats_file, a, &text, err) < 0)
        return err->code;
    config_report_init(&report, str_from(s->heartbeats_file));
    r = edge_config_add_watch(config, text, s->matchers, &report);
    daemon_log_report(&report);
    if (r < 0)
        daemon_first_error(s->heartbeats_file, &report.errors, r, err);
    config_report_clear(&report);
    return r;
}

/* Checks the client settings of every receiver that can be notified. `federation` is NULL if there
 * is no federation file. */
static int check_clients(const struct edge_config *config, struct config_report *am,
                         struct config_report *federation)
{
    const struct receivers *own = federation != NULL ? &config->federation->receivers : NULL;
    size_t n = config->all.n;
    bool *used = xcalloc(n + 1, sizeof(*used));
    int r;

    edge_config_mark_receivers(config, used);
    r = receivers_check_clients(&config->am->receivers, used, am);
    memset(used, true, n * sizeof(*used));
    if (r == 0 && own != NULL)
        r = receivers_check_clients(own, used, federation);
    free(used);
    return r;
}

static void config_unref(void *config)
{
    edge_config_unref(config);
}

static void configure_events(struct daemon *d, const struct settings *s, struct edge_config *config)
{
    const struct event_recorder_config *c = config->am->event_recorder;

    if (s->record_events)
        daemon_set_events(d, c, edge_config_ref(config), config_unref);
    else if (event_recorder_has_outputs(c))
        log_warn("event_recorder has no effect without --enable-feature=event-recorder");
}

/* A reload that changes only the federation file must not introduce a missing receiver. That is an
 * error in the edit, and rejecting it blocks no change to the Alertmanager file. */
static bool tolerates_missing_receivers(const struct settings *s, bool first, struct str am_text)
{
    return first || s->lacks_receivers || str_hash(am_text) != s->am_hash;
}

static int configure(struct daemon *d, bool first, struct engine_input *ret, struct err *err,
                     void *arg)
{
    struct settings *s = arg;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct config_report am, federation;
    struct str text, federation_text;
    bool federated = s->federation_file[0] != '\0';
    struct edge_config *config = NULL;
    /* A separate copy, so that the active time zones are kept if the new configuration is
     * rejected. */
    struct zoneinfo *zones = zoneinfo_new(NULL);
    size_t template_faults = 0;
    int r = read_config_file(d, s->config_file, a, &text, err);

    if (r == 0 && federated)
        r = read_config_file(d, s->federation_file, a, &federation_text, err);
    if (r == 0) {
        config_report_init(&am, str_from(s->config_file));
        config_report_init(&federation, str_from(s->federation_file));
        r = (tolerates_missing_receivers(s, first, text)
                 ? edge_config_parse_tolerant
                 : edge_config_parse)(text, federated ? &federation_text : NULL, s->matchers,
                                      &config, &am, federated ? &federation : NULL);
        if (r == 0)
            r = am_config_check_locations(config->am, &am, zoneinfo_known, zones);
        if (r == 0)
            r = load_templates(config, &am);
        if (r == 0)
            r = check_clients(config, &am, federated ? &federation : NULL);
        if (r == 0)
            template_faults =
                check_templates(config, &config->am->receivers, config->am->root, text, zones, &am);
        if (r == 0 && federated && config->federation->receivers.n > 0)
            template_faults += check_templates(config, &config->federation->receivers, NULL,
                                               federation_text, zones, &federation);
        daemon_log_report(&am);
        daemon_log_report(&federation);
        if (r < 0)
            daemon_first_error(am.errors.n > 0 ? s->config_file : s->federation_file,
                               am.errors.n > 0 ? &am.errors : &federation.errors, r, err);
        config_report_clear(&am);
        config_report_clear(&federation);
    }
    if (r == 0 && s->record_events)
        r = event_recorder_check(config->am->event_recorder, err);
    if (r == 0)
        r = load_heartbeats_file(d, config, s, a, err);
    if (r == 0 && first)
        r = daemon_open_cluster(d, &s->cluster, &s->self, err);
    if (r == 0 && first && config->federation != NULL)
        r = open_uplink(d, s, config->federation, err);
    if (r == 0 && config->federation != NULL)
        r = check_restart_only(s, config->federation, err);
    if (r == 0) {
        ret->edge_config = config;
        s->am_hash = str_hash(text);
        s->lacks_receivers = config->federation != NULL && config->federation->missing.n > 0;
        configure_events(d, s, config);
        aws_env_read(s->aws, &config->all);
        daemon_set_template_faults(d, template_faults);
        zoneinfo_replace(s->zones, zones);
    } else {
        edge_config_unref(config);
        zoneinfo_free(zones);
    }
    return r;
}

static struct engine *make_engine(struct daemon *d, void *arg)
{
    struct settings *s = arg;
    char host[64] = "edge";
    struct edge_options o = {.external_url = str_from(daemon_external_url(d)),
                             .version = STR(ALERTMANAGER_VERSION),
                             .program_version = STR(TOCSIN_VERSION),
                             .retention_ms = s->retention_ms,
                             .maintenance_ms = s->maintenance_ms,
                             .alerts_gc_ms = s->gc_ms,
                             .alerts_max = (size_t)s->alerts_max,
                             .store_queue_bytes = STORE_QUEUE_BYTES_DEFAULT,
                             .cluster = cluster_settings_options(&s->cluster, &s->self),
                             .peer_timeout_ms = max_i64(s->cluster.peer_timeout_ms, 0),
                             .no_shared_inhibition = !s->share_inhibitions,
                             .cors_allow_writes = s->daemon.cors_allow_writes,
                             .start_delay_ms = max_i64(s->start_delay_ms, 0),
                             .alertname_limit = s->alertname_limit,
                             .alert_names_in_metrics = s->alert_names,
                             .receiver_names_in_metrics = s->receiver_names,
                             .group_keys_in_metrics = s->group_keys,
                             .keep_muted_resolved = s->keep_muted_resolved,
                             .log_silences = s->log_silences,
                             .record_events = s->record_events,
                             .silences_max = (size_t)max_i64(s->silences_max, 0),
                             .silence_bytes_max = (size_t)max_i64(s->silence_bytes_max, 0),
                             .matchers = s->matchers,
                             .zones = {.offset_s = zoneinfo_offset_s, .arg = s->zones},
                             .template_zones = {.at = zoneinfo_at, .arg = s->zones},
                             .aws = aws_env_get(s->aws),
                             .seed = entropy_seed()};

    (void)gethostname(host, sizeof(host) - 1);
    o.host = str_from(host);
    o.node = str_from(s->node[0] != '\0' ? s->node : host);
    o.group = str_from(s->group);
    return edge_new(&o);
}

static void discard(struct engine_input *config)
{
    edge_config_unref(config->edge_config);
}

static const struct receivers *receivers(const struct engine_input *config)
{
    return &config->edge_config->all;
}

static void before_start(struct daemon *d, struct engine *e, void *arg)
{
    const struct settings *s = arg;

    import_files(d, e, s->daemon.storage_path);
}

/* ---- command line ---- */

static int usage_error(const char *fmt, ...) PRINTF_LIKE(1, 2);
static int usage_error(const char *fmt, ...)
{
    va_list ap;

    fprintf(stderr, "tocsin-edge: error: ");
    va_start(ap, fmt);
    vfprintf(stderr, fmt, ap);
    va_end(ap);
    fprintf(stderr, ", try --help\n");
    return -EINVAL;
}

/* The features are the same as in Alertmanager. */
static int read_feature(struct settings *s, struct str word)
{
    const struct {
        const char *name;
        bool *enabled;
    } features[] = {
        {"auto-gomemlimit", &s->auto_memory},
        {"alert-names-in-metrics", &s->alert_names},
        {"receiver-name-in-metrics", &s->receiver_names},
        {"group-key-in-metrics", &s->group_keys},
        {"event-recorder", &s->record_events},
    };
    enum matcher_mode mode = str_eq_c(word, "classic-mode") ? MATCHER_CLASSIC : MATCHER_UTF8;

    for (size_t i = 0; i < ARRAY_SIZE(features); i++) {
        if (str_eq_c(word, features[i].name)) {
            *features[i].enabled = true;
            return 0;
        }
    }
    /* This feature only changes what Alertmanager records in its own notification log. */
    if (str_eq_c(word, "muted-alerts-in-nflog"))
        return 0;
    if (mode != MATCHER_CLASSIC && !str_eq_c(word, "utf8-strict-mode"))
        return usage_error("unknown option '" STR_FMT "' for --enable-feature", STR_ARG(word));
    if (s->matchers != MATCHER_FALLBACK && s->matchers != mode)
        return usage_error(
            "--enable-feature: classic-mode and utf8-strict-mode are mutually exclusive");
    s->matchers = mode;
    return 0;
}

static int read_features(struct settings *s)
{
    struct str rest = str_from(s->features), word;

    while (rest.n > 0 && str_split(&rest, ',', &word)) {
        if (read_feature(s, word) < 0)
            return -EINVAL;
    }
    if (s->auto_memory && !(s->memory_ratio > 0 && s->memory_ratio <= 1))
        return usage_error("--auto-gomemlimit.ratio must be greater than 0 and less than or equal "
                           "to 1");
    return 0;
}

static int check_flags(struct settings *s)
{
    const struct {
        const char *flag;
        int64_t value;
    } positive[] = {
        {"data.retention", s->retention_ms},
        {"data.maintenance-interval", s->maintenance_ms},
        {"alerts.gc-interval", s->gc_ms},
        {"alerts.max", s->alerts_max},
        {"dispatch.maintenance-interval", s->dispatch_maintenance_ms},
    };
    struct err err;

    for (size_t i = 0; i < ARRAY_SIZE(positive); i++) {
        if (positive[i].value <= 0)
            return usage_error("--%s must be positive", positive[i].flag);
    }
    if (s->federation_file[0] != '\0' && s->heartbeats_file[0] != '\0')
        return usage_error("--heartbeats.config cannot be used with --federation.config (set "
                           "\"heartbeats\" and \"snitch\" in the federation file instead)");
    if (cluster_settings_check(&s->cluster, &err) < 0 ||
        daemon_settings_check(&s->daemon, &err) < 0)
        return usage_error("%s", err.text);
    return 0;
}

/* Static, because the option table below points into it. */
static struct settings settings;

#define NO_EFFECT "Accepted for compatibility with Alertmanager. Has no effect."

static const struct option_row rows[] = {
    {"config.file", OPTION_TEXT, &settings.config_file, "alertmanager.yml",
     "Path to the Alertmanager configuration file."},
    {"federation.config", OPTION_TEXT, &settings.federation_file, "",
     "Path to the federation file, which connects this edge to the global nodes. Without it, the "
     "edge runs as a standalone Alertmanager."},
    {"heartbeats.config", OPTION_TEXT, &settings.heartbeats_file, "",
     "Path to a file that configures heartbeat monitors (heartbeats), a dead man's switch "
     "(snitch) and keys for other monitoring tools (senders). Cannot be used with "
     "--federation.config."},
    DAEMON_OPTIONS(&settings.daemon, ":9093"),
    {"web.systemd-socket", OPTION_BOOL, &settings.daemon.systemd_socket, NULL,
     "Use systemd socket activation instead of --web.listen-address."},
    {"web.get-concurrency", OPTION_NUMBER, &settings.daemon.get_concurrency, "0",
     "Maximum number of GET requests processed concurrently. If zero or negative, the limit is the "
     "number of CPUs or 8, whichever is larger."},
    {"web.timeout", OPTION_SECONDS, &settings.daemon.web_timeout_ms, "0",
     "Timeout for HTTP requests. If zero or negative, there is no timeout."},
    {"web.cors.allow-writes", OPTION_BOOL, &settings.daemon.cors_allow_writes, NULL,
     "Allow cross-origin write requests from any website, as Alertmanager does."},
    {"data.retention", OPTION_DURATION, &settings.retention_ms, "120h",
     "How long to keep notification log entries and expired silences."},
    {"data.maintenance-interval", OPTION_DURATION, &settings.maintenance_ms, "15m",
     "Interval between cleanups of expired data."},
    {"silences.max-silences", OPTION_NUMBER, &settings.silences_max, "0",
     "Maximum number of silences, including expired ones. If zero or negative, only the built-in "
     "limit of 200,000 applies."},
    {"silences.max-silence-size-bytes", OPTION_NUMBER, &settings.silence_bytes_max, "0",
     "Maximum size of a silence in bytes. If zero or negative, only the built-in limit of 1 MiB "
     "applies."},
    {"silences.max-per-silence-bytes", OPTION_NUMBER, &settings.silence_bytes_max, NULL,
     "Alias for --silences.max-silence-size-bytes, used by Prometheus Operator."},
    {"log.silences", OPTION_BOOL, &settings.log_silences, NULL,
     "Log a message whenever a silence is created, updated or expired."},
    {"history.retention", OPTION_DURATION, &settings.daemon.history_retention_ms, "720h",
     "How long to keep the alert history. Set to 0 to disable the history."},
    {"history.max-bytes", OPTION_SIZE, &settings.daemon.history_bytes_max, "1GiB",
     "Maximum size of the alert history. When the limit is reached, the oldest entries are "
     "deleted."},
    {"alerts.gc-interval", OPTION_DURATION, &settings.gc_ms, "30m",
     "Interval between cleanups of resolved alerts."},
    {"alerts.keep-muted-resolved", OPTION_BOOL, &settings.keep_muted_resolved, NULL,
     "If an alert resolves while it is suppressed, send the resolved notification when the "
     "suppression ends. By default it is not sent, as in Alertmanager."},
    {"alerts.per-alertname-limit", OPTION_NUMBER, &settings.alertname_limit, "0",
     "Maximum number of firing alerts with the same alertname. If zero or negative, there is no "
     "limit."},
    {"alerts.max", OPTION_NUMBER, &settings.alerts_max, "2000000",
     "Maximum number of alerts to store. Requests that would exceed the limit are rejected with "
     "HTTP 503."},
    {"dispatch.maintenance-interval", OPTION_DURATION, &settings.dispatch_maintenance_ms, "30s",
     "Accepted for compatibility with Alertmanager. Has no effect, because empty groups are "
     "removed immediately."},
    {"dispatch.start-delay", OPTION_DURATION, &settings.start_delay_ms, "0s",
     "Time to wait after startup before sending the first notification."},
    {"auto-gomemlimit", OPTION_BOOL, &settings.auto_memory, NULL, NO_EFFECT},
    {"auto-gomemlimit.refresh-interval", OPTION_DURATION, &settings.ignored, "0s", NO_EFFECT},
    {"auto-gomemlimit.ratio", OPTION_FLOAT, &settings.memory_ratio, "0.9", NO_EFFECT},
    {"api.connect.unary-concurrency", OPTION_NUMBER, &settings.ignored, "0", NO_EFFECT},
    {"api.connect.stream-concurrency", OPTION_NUMBER, &settings.ignored, "0", NO_EFFECT},
    {"api.connect.unary-timeout", OPTION_DURATION, &settings.ignored, "0s", NO_EFFECT},
    {"api.connect.stream-idle-timeout", OPTION_DURATION, &settings.ignored, "0s", NO_EFFECT},
    {"api.connect.stream-lifetime", OPTION_DURATION, &settings.ignored, "0s", NO_EFFECT},
    {"api.connect.read-max-bytes", OPTION_NUMBER, &settings.ignored, "0", NO_EFFECT},
    {"api.connect.send-max-bytes", OPTION_NUMBER, &settings.ignored, "0", NO_EFFECT},
    {"api.connect.max-request-body-bytes", OPTION_NUMBER, &settings.ignored, "0", NO_EFFECT},
    CLUSTER_OPTIONS(
        &settings.cluster, "0.0.0.0:9094", "a random name generated at startup",
        "Time to wait for each preceding peer to send a notification before this edge sends it.",
        "Maximum time to wait for the cluster to settle before sending notifications. An edge "
        "without peers does not wait."),
    {"cluster.share-inhibitions", OPTION_BOOL, &settings.share_inhibitions, "true",
     "Share inhibiting alerts with peers, so that an alert received by one edge inhibits alerts on "
     "every edge in the cluster."},
    {"enable-feature", OPTION_TEXT, &settings.features, "",
     "Comma-separated list of features to enable. Valid options: alert-names-in-metrics, "
     "receiver-name-in-metrics, group-key-in-metrics, classic-mode, utf8-strict-mode, "
     "auto-gomemlimit, event-recorder, muted-alerts-in-nflog."},
};

int main(int argc, char **argv)
{
    const struct option_program options = {
        .name = "tocsin-edge",
        .commit = tocsin_commit,
        .summary = "Alertmanager replacement that runs in each datacenter and forwards critical "
                   "alerts to the global nodes.",
        .rows = rows,
        .rows_n = ARRAY_SIZE(rows)};
    const struct daemon_program program = {.name = "tocsin-edge",
                                           .commit = tocsin_commit,
                                           .user_agent = "Alertmanager/" ALERTMANAGER_VERSION,
                                           .arg = &settings,
                                           .configure = configure,
                                           .config_files = {&settings.config_file,
                                                            &settings.federation_file,
                                                            &settings.heartbeats_file},
                                           .discard = discard,
                                           .make_engine = make_engine,
                                           .receivers = receivers,
                                           .before_start = before_start,
                                           .endpoints = &edge_endpoints,
                                           .rewrites_rejected_rows = true,
                                           .convert_row = edge_migrate_row};
    enum options_result parsed = options_parse(&options, argc, argv);
    int status;

    if (parsed != OPTIONS_RUN)
        return parsed == OPTIONS_DONE ? 0 : 1;
    if (read_features(&settings) < 0 || check_flags(&settings) < 0)
        return 1;
    settings.zones = zoneinfo_new(NULL);
    settings.aws = aws_env_new();
    status = daemon_run(&settings.daemon, &program);
    zoneinfo_free(settings.zones);
    destinations_clear(&settings.daemon.destinations);
    regex_free(settings.daemon.cors_origins);
    aws_env_free(settings.aws);
    for (size_t i = 0; i < ARRAY_SIZE(restart_only); i++)
        free(settings.restart_only[i]);
    return status;
}
