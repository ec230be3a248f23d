/* web.config.file, as Prometheus' exporter-toolkit and thus Alertmanager read it: TLS of the web
 * listener, basic authentication, response headers. Used through struct http_guard.
 *
 *     tls_server_config: {cert_file, key_file, client_ca_file | cert, key, client_ca (PEM),
 *                         client_auth_type, client_allowed_sans, min_version, max_version,
 *                         cipher_suites, curve_preferences, prefer_server_cipher_suites}
 *     http_server_config: {http2, headers}    http2 is accepted and has no effect
 *     basic_auth_users: {user: bcrypt hash}
 *     rate_limit: {interval, burst}           of requests, all listeners together
 *     auth_proxy: {networks, user_header, logout_url}    ours: common/io/server/auth_proxy.h
 *
 * Users and headers follow the file within TLS_SERVER_POLL_MS, certificates follow theirs; whether
 * TLS is on is settled at start. While the file is bad, gone or empty, the one before stays in
 * force. Passwords are compared by bcrypt on a worker; unknown users cost the same; results are
 * kept, keyed by a SHA-256 that a random value per process starts. When too many wait: 429. */
#pragma once

#include "common/io/server/auth_proxy.h"
#include "common/io/server/http_server.h"
#include "common/io/sys/worker.h"
#include "common/io/tls/tls_server.h"

#define WEB_CONFIG_QUEUE_MAX 16 /* logins waiting for a worker */

struct web_config;

/* path NULL or "": no TLS, nobody is asked. The file must be good at start: mistakes has all that
 * is wrong with it, and err the first. */
MUST_CHECK int web_config_new(struct loop *loop, const char *path, struct web_config **ret,
                              struct mistakes *mistakes, struct err *err);
void web_config_free(struct web_config *w); /* after the http_server */

/* Both lend and live as long as the web_config. */
struct tls_server *web_config_tls(struct web_config *w); /* NULL: plain */
const struct http_guard *web_config_guard(struct web_config *w);

struct web_config_observer {
    /* Called before the guard answers req with an error. */
    void (*on_rejected)(const struct http_request *req, int status, void *arg);
    void (*on_reloaded)(void *arg); /* after every reload, whether or not it succeeded */
    void *arg;
};
void web_config_observe(struct web_config *w, struct web_config_observer observer);

/* A reload is rejected if it would admit anonymous requests that are rejected now, or if it would
 * remove the last way to log in. Set this if the application rejects anonymous requests itself, so
 * that a reload can replace passwords with a proxy or with optional client certificates. */
void web_config_set_anonymous_rejected(struct web_config *w, bool rejected);

/* Whether anybody can prove who they are: users, client certificates that are verified, or those
 * whom a proxy has logged in. */
bool web_config_authenticates(const struct web_config *w);

const struct web_proxy *
web_config_proxy(const struct web_config *w); /* lent until the next event */

/* Reads the file and the certificates again whether or not they changed (SIGHUP). */
MUST_CHECK int web_config_reload(struct web_config *w, struct err *err);

struct web_config_stats {
    uint64_t reloads, reloads_failed;
    uint64_t logins, cache_hits, refused, queue_full;
    uint64_t proxy_named, proxy_ignored, proxy_bad; /* names in the header of a proxy */
    struct load_state load;                         /* of the file and its certificates */
    bool authentication_removed; /* the file is not active because it turns off authentication */
};
void web_config_stats_get(const struct web_config *w, struct web_config_stats *ret);

bool web_config_has_file(const struct web_config *w);

/* Checks the text alone, for `check-config`; the latter as web_config_authenticates. */
MUST_CHECK int web_config_check(struct str text, bool *ret_authenticates,
                                struct mistakes *mistakes);
