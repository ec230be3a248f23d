/* The runtime that both daemons share. It owns the event loop, database, listeners, HTTP client and
 * signal handlers. It collects inputs, calls engine_step and applies the output, and leaves all
 * decisions to the engine.
 *
 * At startup it reads the configuration, locks the database, opens the listeners, loads the rows
 * into the engine and sends ENGINE_START.
 *
 * On SIGTERM or SIGINT it sends ENGINE_STOP and closes the listeners as soon as the engine no
 * longer sets keep_http. It waits for requests (up to DAEMON_STOP_MS), notifications, the cluster
 * and the event recorder, for at most DAEMON_STOP_SENDS_MS in total, and then closes the database.
 * A second signal ends the wait.
 *
 * On SIGHUP or POST /-/reload it reloads the configuration and, if that succeeds, the certificates
 * and the web configuration. If a file is invalid, the previous version stays active. */
#pragma once

#include "common/base/row_migration.h"
#include "common/core/access/endpoint.h"
#include "common/core/access/local_logins.h"
#include "common/core/schema/diagnostics.h"
#include "common/daemon/config_watch.h"
#include "common/daemon/options.h"
#include "common/io/client/client.h"
#include "common/io/history/history.h"
#include "common/io/sys/ip_networks.h"
#include "common/io/sys/loop.h"
#include "common/io/tls/tls_federation_client.h"
#include "common/io/tls/tls_server.h"

#define DAEMON_STOP_MS 5000 /* Shutdown grace period for HTTP requests. */
/* Shutdown grace period for notifications and all other work. */
#define DAEMON_STOP_SENDS_MS 10000
#define DAEMON_HEALTH_MS (60 * MS_PER_S)
/* The interval while the disk or the export has a problem, so that a repair is soon noticed. */
#define DAEMON_UNHEALTHY_MS (5 * MS_PER_S)
/* The free space that a node needs in addition to the space for a copy of its database. */
#define DAEMON_FREE_BYTES_MIN MIB(256)
/* The database is reported as failing if a commit takes longer than this. */
#define DAEMON_STORE_HANGS_MS (30 * MS_PER_S)

/* Command-line settings shared by both daemons. */
struct daemon_settings {
    const char *storage_path;
    struct option_list web_addresses;
    const char *web_config_file;
    /* If empty, it is built from the host name and the port of the first listener. */
    const char *external_url;
    const char *route_prefix; /* If empty, the path of external_url is used. */
    const char *log_level, *log_format;

    bool auto_reload; /* Reload when a file in daemon_program.config_files changes. */

    /* Not every daemon has flags for the following settings, so zero is a valid value for each. */
    bool systemd_socket; /* Use the listening sockets passed by systemd. */
    /* Maximum number of concurrent GET requests. If 0 or negative, it is the number of processors,
     * but at least 8. */
    int64_t get_concurrency;
    int64_t web_timeout_ms; /* Request timeout. Disabled if 0 or negative. */
    /* Allow cross-origin requests that modify state, as Alertmanager does. */
    bool cors_allow_writes;

    struct option_list cors_patterns;
    /* cors_patterns as compiled by daemon_settings_check, or NULL if there are none. */
    struct regex *cors_origins;

    /* Count a redirect to a web page as a successful delivery, as Alertmanager does. */
    bool accept_web_pages;
    int64_t history_retention_ms; /* 0 disables the history. */
    uint64_t history_bytes_max;
    const char *receivers_allow, *receivers_deny; /* Comma-separated networks. May be empty. */
    /* Parsed from receivers_allow and receivers_deny by daemon_settings_check. The caller frees it
     * with destinations_clear. */
    struct destinations destinations;
};

/* Option table rows for struct daemon_settings. */
#define DAEMON_OPTIONS(s, default_web_address) \
    {"config.auto-reload", OPTION_BOOL, &(s)->auto_reload, NULL, \
     "Reload automatically when a configuration file given on the command line, or a team file, " \
     "changes."}, \
        {"storage.path", OPTION_TEXT, &(s)->storage_path, "data/", \
         "Path to the data directory. It is created if it does not exist."}, \
        {"web.listen-address", OPTION_LIST, &(s)->web_addresses, default_web_address, \
         "Address to listen on for the web interface and API. Port 0 selects a free port."}, \
        {"web.config.file", OPTION_TEXT, &(s)->web_config_file, "", \
         "Path to the web configuration file, which sets up TLS, authentication and HTTP " \
         "headers. It uses the Prometheus format."}, \
        {"web.external-url", OPTION_TEXT, &(s)->external_url, "", \
         "URL at which users can reach this node. It is used for links in notifications."}, \
        {"web.route-prefix", OPTION_TEXT, &(s)->route_prefix, "", \
         "Path prefix for all HTTP endpoints. Defaults to the path of --web.external-url."}, \
        {"web.cors.origin", OPTION_LIST, &(s)->cors_patterns, NULL, \
         "Regular expression for the origins that are allowed to make cross-origin requests, " \
         "including writes. An empty value matches no origin."}, \
        {"receivers.allow-networks", OPTION_TEXT, &(s)->receivers_allow, "", \
         "Comma-separated list of networks (CIDR) that notifications may be sent to. If empty, " \
         "all networks are allowed."}, \
        {"receivers.deny-networks", OPTION_TEXT, &(s)->receivers_deny, "", \
         "Comma-separated list of networks (CIDR) that notifications must not be sent to. Takes " \
         "precedence over --receivers.allow-networks."}, \
        {"receivers.accept-web-pages", OPTION_BOOL, &(s)->accept_web_pages, NULL, \
         "Treat a notification as delivered if the receiver redirects to a web page, as " \
         "Alertmanager does."}, \
        {"log.level", OPTION_TEXT, &(s)->log_level, "info", \
         "Only log messages with the given severity or above. One of: debug, info, warn, error."}, \
    { \
        "log.format", OPTION_TEXT, &(s)->log_format, "logfmt", \
            "Format of the log messages on standard error. One of: logfmt, json." \
    }

struct cluster_self;
struct cluster_settings;
struct daemon;
struct file_digests;

#define DAEMON_OTHER_SECRET_FILES_MAX 2

/* The callbacks and settings that differ between the edge and global daemons. */
struct daemon_program {
    const char *name;          /* Binary name, such as "tocsin-edge". */
    const char *commit;        /* The commit ID of the binary. May be NULL. */
    const char *user_agent;    /* User-Agent for requests to receivers. */
    int64_t unacknowledged_ms; /* As in struct client_options. */
    void *arg;

    /* Optional. Does the slow part of `configure` just before it. While the program has files in
     * daemon_watch_files, it runs on another thread. */
    void (*read_config)(void *arg);

    /* Reads and validates the configuration, logs all errors in it, and builds the ENGINE_CONFIG
     * input. The first call may also set the uplink's TLS client with daemon_set_uplink_tls. Later
     * calls must not change it. */
    int (*configure)(struct daemon *d, bool first, struct engine_input *ret, struct err *err,
                     void *arg);

    /* Pointers to the option values that hold the configuration file names. NULL ends the list. */
    const char *const *config_files[CONFIG_FILES_MAX];

    /* Frees the configuration in an ENGINE_CONFIG input that was never passed to an engine. */
    void (*discard)(struct engine_input *config);

    /* Creates the engine. Called once, after the first `configure` and after the listeners are
     * bound. */
    struct engine *(*make_engine)(struct daemon *d, void *arg);

    /* Returns the receivers of the configuration in an ENGINE_CONFIG input. The result is
     * borrowed. */
    const struct receivers *(*receivers)(const struct engine_input *config);
    /* Optional. Lists the secret files of that configuration that belong to no receiver, and
     * returns their number. */
    size_t (*other_secret_files)(const struct engine_input *config,
                                 struct str ret[DAEMON_OTHER_SECRET_FILES_MAX]);

    /* Optional. Called after the database rows are loaded and before ENGINE_START. It can pass
     * further inputs to the engine with daemon_step_and_wait. */
    void (*before_start)(struct daemon *d, struct engine *e, void *arg);

    /* Optional. Called after each engine step, before its output is applied. */
    void (*after_step)(struct daemon *d, const struct engine *e, void *arg);

    /* Optional. Appends metrics to /metrics in addition to the engine's. */
    void (*metrics)(struct buf *b, void *arg);

    /* Optional. Fills in the members of the health report that only the program knows. */
    void (*health)(struct engine_health *h, void *arg);

    /* Optional. Writes the history entries for an output. If NULL, the edge's ledger verdicts are
     * written. */
    void (*history_lines)(struct history *h, const struct engine_output *o, struct now now,
                          void *arg);

    /* Optional. Called during shutdown, just before the history is closed. */
    void (*before_history_closes)(void *arg);

    /* Optional. Serves an endpoint that the engine has passed back and that the daemon does not
     * know. Returns false if the program does not know it either, and otherwise calls
     * daemon_reply, immediately or later. */
    bool (*serve)(uint64_t request_id, struct str path, struct str query, void *arg);

    /* True if the engine rewrites rows that the database has rejected. */
    bool rewrites_rejected_rows;

    row_converter convert_row; /* The migration of the database. */

    const struct endpoint_table *endpoints; /* The engine's route table. */
    /* If true, the engine rejects anonymous requests even if the web configuration has no logins.
     */
    bool requires_login;
    const char *federation_address; /* Empty to disable the federation listener. */
    struct tls_server_options federation_tls;
};

/* Parses and validates the settings that the option parser cannot check. Returns -EINVAL with a
 * message that names the flag. */
MUST_CHECK int daemon_settings_check(struct daemon_settings *s, struct err *err);

/* Runs the daemon until it is stopped, and returns the process exit status. */
int daemon_run(const struct daemon_settings *settings, const struct daemon_program *program);

/* The following functions are for use in the daemon_program callbacks. */
struct loop *daemon_loop(struct daemon *d);
struct history *daemon_history(struct daemon *d); /* Returns NULL if the history is disabled. */
/* Responds to a request, unless its client has disconnected. */
void daemon_reply(struct daemon *d, const struct engine_reply *reply);
/* See web_config_set_passwords. */
void daemon_set_passwords(struct daemon *d, struct recorded_passwords passwords, struct arena *a);
const char *daemon_external_url(struct daemon *d);
/* Returns true if the database is known to have lost rows, in which case the engine must recover
 * from the loss first. */
bool daemon_store_regressed(const struct daemon *d);
/* Determines the name and address of this node in *self, and opens the cluster transport if
 * clustering is enabled. Cluster events go to the engine once it has started. */
MUST_CHECK int daemon_open_cluster(struct daemon *d, const struct cluster_settings *c,
                                   struct cluster_self *self, struct err *err);
/* Passes an input to the engine, and waits up to DAEMON_STOP_MS for the resulting rows to reach the
 * disk. Does not wait if the store is failing. */
void daemon_step_and_wait(struct daemon *d, struct engine_input *in);
/* Sets the TLS client for the uplink and takes ownership of it. */
void daemon_set_uplink_tls(struct daemon *d, struct tls_client *tls, const char *trust_domain);
void daemon_log_errors(const char *file, const struct error_list *m);
/* Reads a configuration file into the arena. Returns a negative errno on failure. */
MUST_CHECK int daemon_read_file(const char *path, struct arena *a, struct str *ret,
                                struct err *err);
/* Resolves a file name relative to the directory of the configuration file. Returns a
 * NUL-terminated path in the arena. */
const char *daemon_path_beside(struct arena *a, const char *config_file, struct str name);
/* Replaces the further files that --config.auto-reload watches, and takes ownership of the list. */
void daemon_watch_files(struct daemon *d, struct stamped_files *files);
/* Returns the list to which `configure` adds the files that it has read, for the audit log. */
struct file_digests *daemon_files_read(struct daemon *d);
/* Sets the number of failing templates in the active configuration, which is reported in
 * /metrics. */
void daemon_set_template_faults(struct daemon *d, size_t n);
/* Declares that the configuration has its own logins, such as single sign-on. */
void daemon_set_has_own_logins(struct daemon *d);
/* Logs the errors and warnings in a configuration report. */
void daemon_log_report(const struct config_report *r);
/* Sets *err to the first error in m and the number of further errors, for the response to a reload
 * request. */
void daemon_first_error(const char *file, const struct error_list *m, int r, struct err *err);
/* Reads the single identity in a certificate file. The daemon uses it at startup to determine which
 * node it is. */
MUST_CHECK int daemon_read_identity(const char *cert_file, const char *trust_domain,
                                    struct identity *ret, struct err *err);
