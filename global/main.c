/* Entry point of tocsin-global. Parses the options, loads the configuration files and runs the
 * global engine in the daemon. */
#include "common/daemon/cluster_options.h"
#include "common/daemon/daemon.h"
#include "common/daemon/version.h"
#include "common/io/sys/aws_env.h"
#include "common/io/sys/log_writer.h"
#include "common/io/sys/zoneinfo.h"
#include "global/config_reload.h"
#include "global/core/api/routes.h"
#include "global/core/cluster/node/migration.h"
#include "global/core/config/delegation/config_tree.h"
#include "global/core/global.h"
#include "global/history_lines.h"
#include "global/io/postgres_export.h"
#include "global/recorded_names.h"
#include "global/reports.h"

#include <unistd.h>

/* If this node loses its network, another node sends its pages. The kernel must have stopped
 * retransmitting them by then, or they would arrive a second time when the network returns. */
#define UNACKNOWLEDGED_MS (5 * MS_PER_S)

#define LOG_COMPONENT "global"

struct settings {
    struct daemon_settings daemon;
    struct cluster_settings cluster;
    struct cluster_self self;
    const char *config_file;
    struct config_reload reload;
    struct global_config *active; /* A reference to the configuration that the engine uses. */
    const char *federation_address, *trust_domain;
    const char *cert_file, *key_file, *ca_file, *crl_file;
    int64_t alerts_max, incidents_max;
    char node[IDENTITY_NAME_MAX + 1];
    char host[256];
    struct zoneinfo *zones;
    struct aws_env *aws;
    struct history_copy *copy;
    struct history_repeats *repeats;
    struct reports *reports;
    uint64_t logins_revision, names_hash; /* At the last call of after_step. */
};

/* Opens the gossip cluster of the global nodes, which is separate from the clusters of the
 * edges. */
static int open_cluster(struct daemon *d, struct settings *s, struct err *err)
{
    if (s->cluster.peer_name[0] == '\0')
        s->cluster.peer_name = s->node;
    return daemon_open_cluster(d, &s->cluster, &s->self, err);
}

static void read_config(void *arg)
{
    config_reload_run(&((struct settings *)arg)->reload);
}

static int configure(struct daemon *d, bool first, struct engine_input *ret, struct err *err,
                     void *arg)
{
    struct settings *s = arg;
    struct config_reload *r = &s->reload;

    *daemon_files_read(d) = r->digests;
    r->digests = (struct file_digests){.n = 0};
    /* A rejected global.yml may not have got as far as its team files, so keep watching those. */
    if (r->config != NULL || r->watched.n > 0)
        daemon_watch_files(d, &r->watched);
    if (r->config == NULL) {
        size_t locked =
            s->active != NULL ? config_lock_out_removed(s->active, buf_str(&r->text)) : 0;

        if (locked > 0)
            log_warn("the users whom the rejected file removes have lost their access",
                     KV("users", locked));
        *err = r->err;
        return err->code;
    }
    if (first && open_cluster(d, s, err) < 0)
        return err->code;
    if (r->config->access != NULL)
        daemon_set_has_own_logins(d);
    aws_env_read(s->aws, &r->config->receivers);
    history_copy_configure(s->copy, &r->config->history.postgres);
    daemon_set_template_faults(d, r->template_faults);
    zoneinfo_replace(s->zones, r->zones);
    global_config_unref(s->active);
    s->active = global_config_ref(r->config);
    ret->global_config = r->config;
    r->config = NULL;
    r->zones = NULL;
    return 0;
}

static void discard(struct engine_input *config)
{
    global_config_unref(config->global_config);
}

static const struct receivers *receivers(const struct engine_input *config)
{
    return &config->global_config->receivers;
}

static size_t client_secret_files(const struct engine_input *config,
                                  struct str ret[DAEMON_OTHER_SECRET_FILES_MAX])
{
    const struct access_config *access = config->global_config->access;

    if (access == NULL || access->oidc == NULL)
        return 0;
    ret[0] = access->oidc->client.secret_file;
    ret[1] = access->oidc->device_client.secret_file;
    return 2;
}

static void metrics(struct buf *b, void *arg)
{
    struct settings *s = arg;

    history_copy_metrics(s->copy, b);
}

static void health(struct engine_health *h, void *arg)
{
    h->export_lag_ms = history_copy_lag_ms(((struct settings *)arg)->copy, &h->export_failing);
}

static void history_lines(struct history *h, const struct engine_output *o, struct now now,
                          void *arg)
{
    const struct settings *s = arg;

    history_facts_record(h, s->repeats, s->node, o, now);
    reports_record(s->reports, o, now);
}

static void before_start(struct daemon *d, struct engine *e, void *arg)
{
    ((struct settings *)arg)->reports = reports_new(d, e);
}

static void after_step(struct daemon *d, const struct engine *e, void *arg)
{
    struct settings *s = arg;
    struct recorded_logins logins;
    struct arena *a;

    if (s->logins_revision == global_logins_revision(e))
        return;
    s->logins_revision = global_logins_revision(e);
    a = arena_new(0);
    logins = global_recorded_logins(e, a);
    if (s->names_hash != str_hash(logins.names) &&
        recorded_names_save(s->daemon.storage_path, logins.names))
        s->names_hash = str_hash(logins.names);
    daemon_set_passwords(d, logins.passwords, a);
}

static void before_history_closes(void *arg)
{
    reports_stop(((struct settings *)arg)->reports);
}

static bool serve(uint64_t request_id, struct str path, struct str query, void *arg)
{
    const struct settings *s = arg;

    if (s->reports == NULL || !(str_eq_c(path, REPORT_PATH) || str_eq_c(path, POSTMORTEM_PATH)))
        return false;
    reports_serve(s->reports, request_id, path, query);
    return true;
}

static struct engine *make_engine(struct daemon *d, void *arg)
{
    struct settings *s = arg;
    struct global_options o = {.node = s->node,
                               .external_url = daemon_external_url(d),
                               .version = TOCSIN_VERSION,
                               .host = s->host,
                               .storage_path = s->daemon.storage_path,
                               .zones = {.at = zoneinfo_at, .arg = s->zones},
                               .limits = global_limits_for((size_t)s->alerts_max),
                               .cluster = cluster_settings_options(&s->cluster, &s->self),
                               .aws = aws_env_get(s->aws)};

    o.limits.incidents_max = (size_t)s->incidents_max;
    (void)gethostname(s->host, sizeof(s->host) - 1);

    return global_new(&o);
}

static int read_node_name(struct settings *s)
{
    struct identity id;
    struct err err;

    if (s->cert_file[0] == '\0' || s->key_file[0] == '\0' || s->ca_file[0] == '\0' ||
        s->trust_domain[0] == '\0') {
        fprintf(stderr, "tocsin-global: error: --federation.trust-domain, --federation.cert-file, "
                        "--federation.key-file and --federation.ca-file are required (create the "
                        "files with \"tocsinctl pki\"), try --help\n");
        return -EINVAL;
    }
    if (daemon_read_identity(s->cert_file, s->trust_domain, &id, &err) < 0) {
        fprintf(stderr, "tocsin-global: error: --federation.cert-file: %s\n", err.text);
        return -EINVAL;
    }
    if (id.kind != IDENTITY_GLOBAL) {
        fprintf(stderr,
                "tocsin-global: error: the certificate %s was not issued for a global node\n",
                s->cert_file);
        return -EINVAL;
    }
    (void)snprintf(s->node, sizeof(s->node), "%s", id.node);
    return 0;
}

int main(int argc, char **argv)
{
    /* Static, because the options point into it until the process exits. */
    static struct settings s;
    const struct option_row rows[] = {
        {"config.file", OPTION_TEXT, &s.config_file, "global.yml",
         "Path to the configuration file, which defines teams, escalation policies, rules and "
         "receivers."},
        DAEMON_OPTIONS(&s.daemon, ":9193"),
        {"federation.listen-address", OPTION_TEXT, &s.federation_address, ":9195",
         "Address to listen on for mutual TLS connections from edges."},
        {"federation.trust-domain", OPTION_TEXT, &s.trust_domain, "",
         "Trust domain that all federation certificates must belong to, for example example.org. "
         "Required."},
        {"federation.cert-file", OPTION_TEXT, &s.cert_file, "",
         "Path to this node's certificate (PEM). The node takes its name from the certificate. "
         "Required."},
        {"federation.key-file", OPTION_TEXT, &s.key_file, "",
         "Path to the private key (PEM) for this node's certificate. Required."},
        {"federation.ca-file", OPTION_TEXT, &s.ca_file, "",
         "Path to the certificate (PEM) of the private CA that issues the certificates of all "
         "nodes. Required."},
        {"federation.crl-file", OPTION_TEXT, &s.crl_file, "",
         "Path to the CA's certificate revocation list (PEM). If empty, revocation is not "
         "checked."},
        {"alerts.max", OPTION_NUMBER, &s.alerts_max, "200000",
         "Maximum number of alerts to keep. An alert counts once for each edge that reports it. "
         "Alerts over the limit stay queued at the edges."},
        {"incidents.max", OPTION_NUMBER, &s.incidents_max, "100000",
         "Maximum number of incidents to keep, at least 1000. Above it, the oldest resolved "
         "incidents are deleted before their retention ends. Open incidents are never deleted. "
         "Use the same value on all global nodes."},
        {"history.retention", OPTION_DURATION, &s.daemon.history_retention_ms, "720h",
         "How long to keep the history of alerts and incidents. Set it to 0 to disable the "
         "history."},
        {"history.max-bytes", OPTION_SIZE, &s.daemon.history_bytes_max, "1GiB",
         "Maximum size of the history. The oldest entries are deleted when the limit is reached."},
        CLUSTER_OPTIONS(&s.cluster, "0.0.0.0:9194", "the name in its certificate",
                        "Accepted for consistency with tocsin-edge. It does not delay pages.",
                        "Accepted for consistency with tocsin-edge. It does not delay pages."),
    };
    const struct option_program options = {
        .name = "tocsin-global",
        .commit = tocsin_commit,
        .summary =
            "Merges critical alerts from all sites into incidents and pages the on-call engineers.",
        .rows = rows,
        .rows_n = ARRAY_SIZE(rows)};
    struct daemon_program program = {.name = "tocsin-global",
                                     .commit = tocsin_commit,
                                     .user_agent = "tocsin-global/" TOCSIN_VERSION,
                                     .unacknowledged_ms = UNACKNOWLEDGED_MS,
                                     .arg = &s,
                                     .read_config = read_config,
                                     .configure = configure,
                                     .config_files = {&s.config_file},
                                     .discard = discard,
                                     .make_engine = make_engine,
                                     .convert_row = global_migrate_row,
                                     .receivers = receivers,
                                     .other_secret_files = client_secret_files,
                                     .metrics = metrics,
                                     .health = health,
                                     .history_lines = history_lines,
                                     .before_start = before_start,
                                     .after_step = after_step,
                                     .before_history_closes = before_history_closes,
                                     .serve = serve,
                                     .endpoints = &global_endpoints,
                                     .requires_login = true};
    int r;
    enum options_result parsed = options_parse(&options, argc, argv);
    struct err err;

    if (parsed != OPTIONS_RUN)
        return parsed == OPTIONS_DONE ? 0 : 1;
    if (s.alerts_max <= 0) {
        fprintf(stderr, "tocsin-global: error: --alerts.max must be positive, try --help\n");
        return 1;
    }
    if (s.incidents_max < GLOBAL_INCIDENTS_MIN) {
        fprintf(stderr, "tocsin-global: error: --incidents.max must be at least %d, try --help\n",
                GLOBAL_INCIDENTS_MIN);
        return 1;
    }
    if (read_node_name(&s) < 0)
        return 1;
    if (cluster_settings_check(&s.cluster, &err) < 0 ||
        daemon_settings_check(&s.daemon, &err) < 0) {
        fprintf(stderr, "tocsin-global: error: %s, try --help\n", err.text);
        return 1;
    }
    program.federation_address = s.federation_address;
    program.federation_tls =
        (struct tls_server_options){.trust_domain = s.trust_domain,
                                    .cert_file = s.cert_file,
                                    .key_file = s.key_file,
                                    .ca_file = s.ca_file,
                                    .crl_file = s.crl_file[0] != '\0' ? s.crl_file : NULL};
    s.zones = zoneinfo_new(NULL);
    s.aws = aws_env_new();
    s.copy = history_copy_new(&(struct history_copy_options){
        .directory = s.daemon.storage_path, .node = s.node, .config_file = s.config_file});
    s.repeats = history_repeats_new();
    s.reload = (struct config_reload){.config_file = s.config_file,
                                      .storage_path = s.daemon.storage_path,
                                      .node = s.node,
                                      .has_cluster = s.cluster.listen_address[0] != '\0'};
    r = daemon_run(&s.daemon, &program);
    reports_free(s.reports);
    global_config_unref(s.active);
    config_reload_clear(&s.reload);
    zoneinfo_free(s.zones);
    destinations_clear(&s.daemon.destinations);
    regex_free(s.daemon.cors_origins);
    aws_env_free(s.aws);
    history_copy_free(s.copy);
    history_repeats_free(s.repeats);
    return r;
}
