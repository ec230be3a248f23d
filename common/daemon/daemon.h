/* What both daemons are around their engine: loop, store, listeners, client, signals. It gathers
 * inputs, calls engine_step, carries out the output, and decides nothing.
 *
 * Start: lock and load the store -> configuration -> rows into the engine -> listeners ->
 * ENGINE_START. Stop (SIGTERM, SIGINT): ENGINE_STOP -> listeners close, requests and notifications
 * in flight finish (≤ DAEMON_STOP_MS, DAEMON_STOP_SENDS_MS) -> store closed. SIGHUP and POST
 * /-/reload: configuration and certificates again; a bad file leaves the running ones in force. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/schema/diagnostics.h"
#include "common/daemon/config_watch.h"
#include "common/daemon/options.h"
#include "common/io/client/client.h"
#include "common/io/history/history.h"
#include "common/io/sys/ip_networks.h"
#include "common/io/sys/loop.h"
#include "common/io/tls/tls_client.h"
#include "common/io/tls/tls_server.h"

#define DAEMON_STOP_MS 5000        /* for HTTP requests being answered */
#define DAEMON_STOP_SENDS_MS 10000 /* for notifications being sent */
#define DAEMON_HEALTH_MS (60 * MS_PER_S)
#define DAEMON_STORE_HANGS_MS \
    (30 * MS_PER_S) /* a commit under way for so long counts as failing \
                     */

/* What the command line settles for both daemons. */
struct daemon_settings {
    const char *storage_path;
    struct option_list web_addresses;
    const char *web_config_file;
    const char *external_url; /* "": http://<host>:<port of the first listener>/ */
    const char *route_prefix; /* "": the path of external_url */
    const char *log_level, *log_format;

    bool auto_reload; /* when a file of daemon_program.config_files has changed */

    /* Zero is a good value for what follows: not every daemon has a flag for it. */
    bool systemd_socket;     /* the listeners are those that systemd hands over */
    int64_t get_concurrency; /* GET requests at the same time; ≤ 0: processors, at least 8 */
    int64_t web_timeout_ms;  /* of a request; ≤ 0: none */
    bool cors_allow_writes;  /* as Alertmanager: other sites' scripts may change things */

    struct option_list cors_patterns;
    struct regex *cors_origins; /* cors_patterns, compiled by daemon_settings_check; or NULL */

    bool accept_web_pages;        /* as Alertmanager: a redirect to a web page is a delivery */
    int64_t history_retention_ms; /* 0: no history is kept */
    uint64_t history_bytes_max;
    const char *receivers_allow, *receivers_deny; /* networks, with commas between; "" */
    struct destinations
        destinations; /* of the two, by daemon_settings_check; the daemon clears it */
};

/* The rows of those settings for a daemon's table of options. */
#define DAEMON_OPTIONS(s, default_web_address) \
    {"config.auto-reload", OPTION_BOOL, &(s)->auto_reload, NULL, \
     "Reload when a configuration file that a flag names has changed."}, \
        {"storage.path", OPTION_TEXT, &(s)->storage_path, "data/", \
         "Directory for the durable state; made when absent."}, \
        {"web.listen-address", OPTION_LIST, &(s)->web_addresses, default_web_address, \
         "Address of the API and UI; port 0 takes any free one."}, \
        {"web.config.file", OPTION_TEXT, &(s)->web_config_file, "", \
         "TLS, users and headers of the web listener (Prometheus' web configuration)."}, \
        {"web.external-url", OPTION_TEXT, &(s)->external_url, "", \
         "URL under which people reach this daemon; used in messages."}, \
        {"web.route-prefix", OPTION_TEXT, &(s)->route_prefix, "", \
         "Prefix of all paths served; default: the path of --web.external-url."}, \
        {"web.cors.origin", OPTION_LIST, &(s)->cors_patterns, NULL, \
         "Regular expression for origins that can read and write from a browser; empty: none."}, \
        {"receivers.allow-networks", OPTION_TEXT, &(s)->receivers_allow, "", \
         "Comma-separated networks (CIDR) that receivers may be in; empty: everywhere."}, \
        {"receivers.deny-networks", OPTION_TEXT, &(s)->receivers_deny, "", \
         "Comma-separated networks (CIDR) that receivers may not be in, allowed or not."}, \
        {"receivers.accept-web-pages", OPTION_BOOL, &(s)->accept_web_pages, NULL, \
         "A receiver that redirects to a web page has accepted the message, as for " \
         "Alertmanager."}, \
        {"log.level", OPTION_TEXT, &(s)->log_level, "info", \
         "Least level to log: debug, info, warn, error."}, \
    { \
        "log.format", OPTION_TEXT, &(s)->log_format, "logfmt", \
            "Format of the log on stderr: logfmt, json." \
    }

struct cluster_self;
struct cluster_settings;
struct daemon;

/* What differs between the daemons. */
struct daemon_program {
    const char *name;       /* tocsin-edge */
    const char *user_agent; /* of requests to receivers */
    void *arg;

    /* Reads and checks the configuration and makes the ENGINE_CONFIG input. Logs every mistake
     * itself. At the first call *ret_tls may be set to the uplink's TLS (owned by the daemon from
     * then on); later calls leave it. */
    int (*configure)(struct daemon *d, bool first, struct engine_input *ret, struct err *err,
                     void *arg);

    /* Where the options put the names of the files that it reads; NULL: no more. */
    const char *const *config_files[CONFIG_FILES_MAX];

    /* Frees the configuration of an input that no engine was given. */
    void (*discard)(struct engine_input *config);

    /* Makes the engine; called once, after the first configure and after the listeners know their
     * addresses. */
    struct engine *(*make_engine)(struct daemon *d, void *arg);

    /* The receivers of the configuration in that input, lent. */
    const struct receivers *(*receivers)(const struct engine_input *config);

    /* The rows of the store are in the engine, ENGINE_START comes next: what else it is to know
     * before is given by daemon_give. May be NULL. */
    void (*before_start)(struct daemon *d, struct engine *e, void *arg);

    /* What it has to say at /metrics besides the engine. May be NULL. */
    void (*metrics)(struct buf *b, void *arg);

    /* What goes into the history, if not an edge's verdicts. May be NULL. */
    void (*history_lines)(struct history *h, const struct engine_output *o, struct now now,
                          void *arg);

    /* The engine puts rows that the store has refused again by itself. */
    bool puts_refused_again;

    /* Of a person, for all but /-/healthy and /-/ready, which are open then. The engine refuses; it
     * is asked about /-/reload, too, when nobody known wants it. */
    bool wants_credentials;
    const char *federation_address; /* "": no federation listener */
    struct tls_server_options federation_tls;
};

/* What the options can't check by themselves; -EINVAL with the option's name in the words. */
MUST_CHECK int daemon_settings_check(struct daemon_settings *s, struct err *err);

/* Runs until stopped; the process's exit status. */
int daemon_run(const struct daemon_settings *settings, const struct daemon_program *program);

/* For the program's callbacks. */
struct loop *daemon_loop(struct daemon *d);
const char *daemon_external_url(struct daemon *d);
/* Whether rows are known to be lost: what the engine owes for that comes first. */
bool daemon_store_regressed(const struct daemon *d);
/* Opens the cluster, if there is to be one: what comes over it is the engine's from the start on.
 * Takes over the sockets, on failure too. */
MUST_CHECK int daemon_open_cluster(struct daemon *d, const struct cluster_settings *c,
                                   struct cluster_self *self, struct err *err);
/* Gives the engine an input, and waits (not for long) until its rows are on disk. */
void daemon_give(struct daemon *d, struct engine_input *in);
void daemon_set_uplink_tls(struct daemon *d, struct tls_client *tls,
                           const char *trust_domain); /* takes */
void daemon_log_mistakes(const char *file, const struct mistakes *m);
/* Reads a configuration file into the arena; logs and returns a negative errno on failure. */
MUST_CHECK int daemon_read_file(const char *path, struct arena *a, struct str *ret,
                                struct err *err);
/* A file named in a configuration file: relative names are relative to that file's folder.
 * NUL-terminated, in the arena. */
const char *daemon_path_beside(struct arena *a, const char *config_file, struct str name);
/* How many templates of the configuration in force fail: for /metrics. */
void daemon_set_template_faults(struct daemon *d, size_t n);
/* Logs mistakes as errors and warnings as warnings. */
void daemon_log_report(const struct config_report *r);
/* What a reload answers: the first of the mistakes, and how many more the log names. */
void daemon_first_mistake(const char *file, const struct mistakes *m, int r, struct err *err);
/* The one identity of a certificate file, for settling who we are at start. */
MUST_CHECK int daemon_read_identity(const char *cert_file, const char *trust_domain,
                                    struct identity *ret, struct err *err);
