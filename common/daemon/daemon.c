#include "common/daemon/daemon_internal.h"

#include "common/daemon/cluster_options.h"
#include "common/daemon/reload_report.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/log_writer.h"
#include "common/io/sys/systemd.h"
#include "common/io/tls/revocations.h"

#include "common/base/rand.h"
#include "common/core/api/cors.h"
#include "common/core/integrations/message_url.h"

#include <assert.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#define LOG_COMPONENT "daemon"

/* Only a global node needs the HTTP server's default, for the batches of all edges. */
#define EDGE_REQUESTS_BYTES_MAX MIB(128)

/* ---- Engine steps ---- */

static void stop_http(struct daemon *d);

static void stop_if_done(struct daemon *d)
{
    if (!d->http_stopping && !d->stays)
        stop_http(d);
    if (d->http_stopped && d->sending == NULL && cluster_has_left(d) &&
        (d->events == NULL || recorder_stop(d->events)))
        loop_stop(d->loop);
}

void daemon_pending_free(struct pending_input *p)
{
    if (p->input.kind == ENGINE_FILES) /* `files` is NULL if the engine has taken ownership. */
        secret_files_free(p->input.files);
    free(p->body);
    free(p);
}

struct pending_input *daemon_queue_input(struct daemon *d)
{
    struct pending_input *p = xcalloc(1, sizeof(*p));

    TAILQ_INSERT_TAIL(&d->pending, p, link);
    return p;
}

/* Queues a copy of the input. A request's strings belong to its connection, except for the path
 * and the query, which the caller may have built from a page's link. */
static void queue_copy(struct daemon *d, const struct engine_input *in)
{
    struct pending_input *p = daemon_queue_input(d);

    p->input = *in;
    if (in->kind == ENGINE_REQUEST && in->request.query.n > 0) {
        p->body = xcalloc(in->request.query.n + in->request.path.n + 2, 1);
        p->input.request.query.p = memcpy(p->body, in->request.query.p, in->request.query.n);
        p->input.request.path.p =
            memcpy(p->body + in->request.query.n + 1, in->request.path.p, in->request.path.n);
    } else if (in->kind == ENGINE_HEALTH) {
        p->body = engine_logins_copy(&p->input.health.logins);
    }
}

/* Drops the queued input for a request whose client has disconnected, because the request's strings
 * are freed with the connection. The engine never sees the request. Returns false if it was not
 * queued. */
static bool drop_queued_request(struct daemon *d, uint64_t request_id)
{
    struct pending_input *p;

    TAILQ_FOREACH (p, &d->pending, link) {
        if (p->input.kind == ENGINE_REQUEST && p->input.request.id == request_id)
            break;
    }
    if (p == NULL)
        return false;
    TAILQ_REMOVE(&d->pending, p, link);
    daemon_pending_free(p);
    active_request_forget(&d->exchanges, active_request_find(&d->exchanges, request_id));
    return true;
}

/* Runs one engine step, followed by any inputs that were queued during it.
 *
 * Applying an output can immediately produce another input. For example, a reply completes a
 * request, and the connection's next request has already been read. Such inputs are queued so that
 * outputs never interleave. Otherwise an older output could overwrite the wake-up time of a newer
 * one, or send a request that the newer one had canceled. */
void daemon_step(struct daemon *d, struct engine_input *in)
{
    struct pending_input *p = NULL;

    if (d->tearing_down)
        return;
    if (d->stepping) {
        if (in->kind != ENGINE_CLIENT_GONE || !drop_queued_request(d, in->request_id))
            queue_copy(d, in);
        return;
    }
    d->stepping = true;
    do {
        struct engine_output o;

        d->steps++;
        in->now = loop_now(d->loop);
        if (in->kind == ENGINE_REQUEST) /* A reload may have happened while it was queued. */
            in->request.local = web_config_logins(d->web);
        o = engine_step(d->engine, in, d->arena);
        if (d->program->after_step != NULL) /* A reply may lead to the next login immediately. */
            d->program->after_step(d, d->engine, d->program->arg);
        daemon_apply_output(d, &o);
        arena_reset(d->arena);
        /* Forget the request only after the step, which may still reply to it. */
        if (in->kind == ENGINE_CLIENT_GONE)
            active_request_forget(&d->exchanges,
                                  active_request_find(&d->exchanges, in->request_id));
        if (p != NULL) {
            if (in->kind == ENGINE_FILES)
                in->files = NULL; /* The engine has taken ownership. */
            daemon_pending_free(p);
        }
        p = TAILQ_FIRST(&d->pending);
        if (p != NULL) {
            TAILQ_REMOVE(&d->pending, p, link);
            in = &p->input;
        }
    } while (p != NULL);
    d->stepping = false;
    if (d->stopping)
        stop_if_done(d);
}

static void on_wake(void *arg)
{
    struct engine_input in = {.kind = ENGINE_TICK};

    log_out_flush();
    daemon_step(arg, &in);
}

bool daemon_certificates_get(const struct daemon *d, struct tls_server_info *ret)
{
    struct tls_client_info uplink;

    if (d->uplink_tls != NULL) {
        tls_client_info_get(d->uplink_tls, &uplink);
        *ret = (struct tls_server_info){.cert_ends_wall_ms = uplink.cert_ends_wall_ms,
                                        .ca_ends_wall_ms = uplink.ca_ends_wall_ms,
                                        .crl_ends_wall_ms = uplink.crl_ends_wall_ms,
                                        .reloads_failed = uplink.reloads_failed,
                                        .load = uplink.load};
    } else if (d->federation_tls != NULL) {
        tls_server_info_get(d->federation_tls, ret);
    }
    return d->uplink_tls != NULL || d->federation_tls != NULL;
}

static void on_health(void *arg)
{
    struct daemon *d = arg;
    struct engine_input in = {.kind = ENGINE_HEALTH,
                              .health = {.cert_ends_wall_ms = TIME_NEVER,
                                         .ca_ends_wall_ms = TIME_NEVER,
                                         .crl_ends_wall_ms = TIME_NEVER}};
    const char *commit = d->program->commit != NULL ? d->program->commit : "";
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct tls_server_info info;
    struct store_stats store;

    if (daemon_certificates_get(d, &info)) {
        in.health.cert_ends_wall_ms = info.cert_ends_wall_ms;
        in.health.ca_ends_wall_ms = info.ca_ends_wall_ms;
        in.health.crl_ends_wall_ms = info.crl_ends_wall_ms;
    }
    store_stats(d->store, &store);
    in.health.store_failing = store.failing || store.busy_ms > DAEMON_STORE_HANGS_MS;
    in.health.free_bytes = store.free_bytes;
    in.health.disk_is_low =
        store.db_bytes > 0 && store.free_bytes < store.db_bytes + DAEMON_FREE_BYTES_MIN;
    if (d->program->health != NULL)
        d->program->health(&in.health, d->program->arg);
    d->health_mono_ms =
        loop_now(d->loop).mono_ms +
        (in.health.disk_is_low || in.health.export_failing || in.health.export_lag_ms > 0
             ? DAEMON_UNHEALTHY_MS
             : DAEMON_HEALTH_MS);
    loop_timer_set(&d->health, d->health_mono_ms);
    web_health_get(d, &in.health);
    in.health.logins = local_logins_describe(web_config_logins(d->web), scratch);
    reload_status_error(d, in.health.load_error, sizeof(in.health.load_error));
    (void)snprintf(in.health.version, sizeof(in.health.version), "%s%s%.8s", TOCSIN_VERSION,
                   commit[0] != '\0' ? "+" : "", commit);
    daemon_step(d, &in);
}

/* Pings the systemd watchdog twice per watchdog interval. The ping comes from the event loop, so it
 * stops if the loop hangs. */
static void on_watchdog(void *arg)
{
    struct daemon *d = arg;

    if (d->watchdog_ms == 0)
        return;
    service_notify("WATCHDOG=1");
    loop_timer_set(&d->watchdog, loop_now(d->loop).mono_ms + max_i64(d->watchdog_ms / 2, 1));
}

/* ---- Configuration ---- */

static void on_hangup(int signo UNUSED, void *arg)
{
    daemon_reload(arg, RELOAD_BY_SIGNAL, NULL);
}

static void on_config_change(void *arg)
{
    log_info("configuration files changed; reloading");
    daemon_reload(arg, RELOAD_BY_FILE_CHANGE, NULL);
}

/* ---- Startup ---- */

/* Records the state of the configuration files before they are first read, so that later changes
 * are detected. */
static void stamp_config_files(struct daemon *d)
{
    const char *const *const *files = d->program->config_files;

    for (size_t i = 0; i < CONFIG_FILES_MAX && files[i] != NULL; i++)
        d->follow.paths[i] = *files[i];
    config_watch_snapshot(&d->follow);
}

static void restore_row(uint32_t kind, struct str key, struct str value, void *arg)
{
    struct daemon *d = arg;
    struct engine_input in = {.kind = ENGINE_RESTORE,
                              .row = {.kind = kind, .key = key, .value = value}};

    daemon_step(d, &in);
}

static void wake_store(void *arg)
{
    struct daemon *d = arg;

    /* The store is NULL if loop_free runs this callback after the store was closed. */
    if (d->store != NULL)
        store_dispatch(d->store);
}

static void post_wake_store(void *arg) /* Runs on the store's writer thread. */
{
    struct daemon *d = arg;

    loop_post(d->loop, wake_store, d);
}

static void on_store_locked(void *arg UNUSED)
{
    log_warn("waiting for another process to release the database");
    log_out_flush();
}

/* A program that cannot rewrite rejected rows has to exit if the queue overflows. One of its steps
 * can change every incident, for example by sending or acknowledging a digest, so the queue must
 * have room for several steps of any size. */
#define QUEUE_TXNS_MIN 16

static int open_store(struct daemon *d, struct err *err)
{
    struct store_options options = {.path = d->settings->storage_path,
                                    .queue_txns_min =
                                        d->program->rewrites_rejected_rows ? 0 : QUEUE_TXNS_MIN,
                                    .convert = d->program->convert_row,
                                    .on_stored = daemon_on_stored,
                                    .wake = post_wake_store,
                                    .on_busy_wait = on_store_locked,
                                    .arg = d};

    if (store_open(&d->store, &options, &d->opening, err) < 0)
        return err_wrap(err, "cannot open the database in %s", d->settings->storage_path);
    return 0;
}

static void migrate_database(struct daemon *d)
{
    struct store_migration m;
    struct err err;

    if (store_migrate(d->store, &m, &err) < 0)
        log_error("cannot write the converted database; starting with the data in memory and "
                  "retrying",
                  KV("err", (const char *)err.text));
    else if (m.copy_error.code < 0)
        log_warn("database converted without keeping a copy; a rollback needs a backup",
                 KV("from_format", m.format), KV("err", (const char *)m.copy_error.text));
    else if (m.format != 0)
        log_info("database converted; delete the copy when you no longer need a rollback",
                 KV("from_format", m.format), KV("copy", (const char *)m.copy));
}

static int load_rows(struct daemon *d, struct err *err)
{
    if (store_load(d->store, &d->opening, d->engine->any_order_kinds, restore_row, d, err) < 0)
        return err_wrap(err, "cannot load the database in %s", d->settings->storage_path);
    if (d->opening.damaged)
        log_error("the database was corrupt and has been moved aside; its readable records were "
                  "copied to a new database",
                  KV("file", (const char *)d->opening.set_aside),
                  KV("reason", (const char *)d->opening.reason),
                  KV("salvaged", d->opening.salvaged));
    if (d->opening.regressed)
        log_error("the database may have lost committed changes; resynchronizing");
    log_info("database loaded", KV("path", d->settings->storage_path), KV("rows", d->opening.rows),
             KV("bad_rows", d->opening.bad_rows), KV("clean", d->opening.clean));
    migrate_database(d);
    return 0;
}

static int listen_all(struct daemon *d, uint16_t *ret_port, struct err *err)
{
    const struct option_list *addresses = &d->settings->web_addresses;
    struct http_listener_options o = {.on_request = daemon_on_web_request,
                                      .on_close = daemon_on_gone,
                                      .on_drain = daemon_on_drain,
                                      .arg = d,
                                      .paces_large_requests = true,
                                      .body_limit = daemon_body_limit,
                                      .tls = web_config_tls(d->web),
                                      .guard = &d->guard};
    int n = (int)addresses->n;

    if (d->settings->systemd_socket && service_listen_fds(&n, err) < 0)
        return err->code;
    for (int i = 0; i < n; i++) {
        uint16_t port = 0;
        int listener;

        o.address = d->settings->systemd_socket ? NULL : addresses->v[i];
        o.fd = d->settings->systemd_socket ? 3 + i : 0;
        listener = http_server_listen(d->http, &o, &port, err);
        if (listener < 0 && o.fd > 0)
            return err_wrap(err, "--web.systemd-socket");
        if (listener < 0)
            return err_wrap(err, "--web.listen-address=%s", o.address);
        log_info("Listening on", KV("address", http_listener_address(d->http, listener)),
                 KV("tls", (bool)(o.tls != NULL)));
        if (i == 0)
            *ret_port = port;
    }
    return 0;
}

static int set_external_url(struct daemon *d, uint16_t port, struct err *err)
{
    const char *given = d->settings->external_url;
    char host[256] = "localhost";

    (void)gethostname(host, sizeof(host) - 1);
    if (given[0] != '\0')
        (void)snprintf(d->external_url, sizeof(d->external_url), "%s", given);
    else
        (void)snprintf(d->external_url, sizeof(d->external_url), "http%s://%s:%u",
                       web_config_tls(d->web) != NULL ? "s" : "", host, port);
    if (!str_starts(str_from(d->external_url), STR("http://")) &&
        !str_starts(str_from(d->external_url), STR("https://")))
        return err_set(err, -EINVAL,
                       "--web.external-url: \"%s\": only 'http' and 'https' are supported", given);
    for (size_t n = strlen(d->external_url); n > 0 && d->external_url[n - 1] == '/'; n--)
        d->external_url[n - 1] = '\0';
    return 0;
}

/* Sets the route prefix from --web.route-prefix, or else from the path of the external URL. The
 * prefix for the root is "". */
static void set_route_prefix(struct daemon *d)
{
    struct str p = str_from(d->settings->route_prefix);

    if (p.n == 0)
        p = url_path(str_from(d->external_url));
    while (p.n > 0 && p.p[0] == '/')
        p = str_sub(p, 1, p.n);
    while (p.n > 0 && p.p[p.n - 1] == '/')
        p = str_sub(p, 0, p.n - 1);
    (void)snprintf(d->prefix, sizeof(d->prefix), "%s" STR_FMT, p.n > 0 ? "/" : "", STR_ARG(p));
}

static int listen_web(struct daemon *d, struct err *err)
{
    uint16_t port = 0;

    if (listen_all(d, &port, err) < 0 || set_external_url(d, port, err) < 0)
        return err->code;
    set_route_prefix(d);
    if (d->cluster_self != NULL)
        (void)snprintf(d->cluster_self->web, sizeof(d->cluster_self->web), "http%s:%u%s",
                       web_config_tls(d->web) != NULL ? "s" : "", port, d->prefix);
    if (d->program->requires_login && !d->has_own_logins && !web_config_authenticates(d->web))
        log_warn("no users are configured in --web.config.file, so no one can log in to the web "
                 "interface or the API");
    return 0;
}

static int listen_federation(struct daemon *d, struct err *err)
{
    struct http_listener_options o = {.address = d->program->federation_address,
                                      .on_request = daemon_on_federation_request,
                                      .on_close = daemon_on_gone,
                                      .on_drain = daemon_on_drain,
                                      .arg = d,
                                      .body_bytes_max = MIB(4),
                                      .drop_stale_handshakes = true};
    int listener;

    if (o.address == NULL || o.address[0] == '\0')
        return 0;
    if (tls_server_new(d->loop, &d->program->federation_tls, &d->federation_tls, err) < 0)
        return err_wrap(err, "cannot set up TLS for the federation listener");
    o.tls = d->federation_tls;
    listener = http_server_listen(d->http, &o, NULL, err);
    if (listener < 0)
        return err_wrap(err, "--federation.listen-address=%s", o.address);
    log_info("Listening for edges on", KV("address", http_listener_address(d->http, listener)));
    return 0;
}

static int load_web_config(struct daemon *d, struct err *err)
{
    struct error_list errors = {0};
    int r = web_config_new(d->loop, d->settings->web_config_file, &d->web, &errors, err);

    daemon_log_errors(d->settings->web_config_file, &errors);
    error_list_clear(&errors);
    if (r < 0)
        return err_wrap(err, "--web.config.file");
    if (d->program->requires_login && web_config_logins(d->web)->access != NULL)
        return err_set(err, -EINVAL, "--web.config.file: " WEB_CONFIG_ACCESS_MISPLACED);
    web_config_set_anonymous_rejected(d->web, d->program->requires_login);
    if (web_config_tls(d->web) != NULL)
        tls_server_set_revocations(web_config_tls(d->web), d->revocations);
    return 0;
}

void daemon_set_has_own_logins(struct daemon *d)
{
    d->has_own_logins = true;
}

static int load_revocations(struct daemon *d, struct err *err)
{
    const char *file = d->uplink_tls != NULL ? tls_client_crl_file(d->uplink_tls)
                                             : d->program->federation_tls.crl_file;

    if (file != NULL && revocations_watch(d->revocations, file, err) < 0)
        return err_wrap(err, "cannot load the revocation list");
    return 0;
}

static void start_engine(struct daemon *d)
{
    struct engine_input in = {.kind = ENGINE_START};
    struct rand r;

    in.start.fresh = d->opening.fresh;
    in.start.clean = d->opening.clean;
    in.start.regressed = d->opening.regressed;
    in.start.lost_data =
        d->opening.restored ? d->opening.damaged || d->opening.bad_rows > 0 : d->opening.regressed;
    rand_seed(&r, entropy_seed());
    rand_uuid(&r, in.start.uuid);
    (void)snprintf(in.start.boot, sizeof(in.start.boot), "%016lx", rand_u64(&r));
    daemon_step(d, &in);
}

/* Opens the database, the HTTP client and the listeners. */
static int open_io(struct daemon *d, struct err *err)
{
    struct client_options client_options = {.user_agent = d->program->user_agent,
                                            .unacknowledged_ms = d->program->unacknowledged_ms,
                                            .destinations = &d->settings->destinations};
    struct http_server_options server_options = {
        .body_total_bytes_max =
            d->program->federation_address != NULL ? 0 : EDGE_REQUESTS_BYTES_MAX};

    if (open_store(d, err) < 0 || load_revocations(d, err) < 0 || load_web_config(d, err) < 0 ||
        client_new(d->loop, &client_options, &d->client, err, daemon_on_delivered, d) < 0)
        return err->code;
    d->http = http_server_new(d->loop, &server_options);
    daemon_guard_init(d);
    web_health_init(d);
    return listen_web(d, err) < 0 || listen_federation(d, err) < 0 ? err->code : 0;
}

static void open_history(struct daemon *d)
{
    const struct history_options options = {.directory = d->settings->storage_path,
                                            .retention_ms = d->settings->history_retention_ms,
                                            .bytes_max = d->settings->history_bytes_max};

    d->history = history_feed_new(d->loop, &options);
}

static int start(struct daemon *d, struct err *err)
{
    struct engine_input config = {.kind = ENGINE_CONFIG};

    stamp_config_files(d);
    if (d->program->read_config != NULL)
        d->program->read_config(d->program->arg);
    if (d->program->configure(d, true, &config, err, d->program->arg) < 0)
        return err->code;
    d->config_taken_wall_ms = d->start_wall_ms;
    if (open_io(d, err) < 0) {
        d->program->discard(&config);
        return err->code;
    }
    d->engine = d->program->make_engine(d, d->program->arg);
    d->secrets = secret_watch_new(d->loop, daemon_pass_files, d);
    daemon_pass_config(d, &config);
    if (load_rows(d, err) < 0)
        return err->code;
    /* Opened after loading, because the restored rows are already in the history. */
    open_history(d);
    audit_loads_start(d, &(struct err){0});
    if (d->program->before_start != NULL)
        d->program->before_start(d, d->engine, d->program->arg);
    start_engine(d);
    on_health(d);
    return 0;
}

/* ---- Shutdown ---- */

static void on_stop_deadline(void *arg)
{
    struct daemon *d = arg;

    loop_stop(d->loop);
}

static void on_http_stopped(void *arg)
{
    struct daemon *d = arg;

    d->http_stopped = true;
    stop_if_done(d);
}

static void stop_http(struct daemon *d)
{
    d->http_stopping = true;
    http_server_stop(d->http, loop_now(d->loop).mono_ms + DAEMON_STOP_MS, on_http_stopped, d);
}

/* Starts a graceful shutdown. Notifications in progress may finish, but no new ones start after
 * ENGINE_STOP. A notification that does not finish in time gets no entry in the notification log,
 * so this node sends it again after a restart, or a peer does. */
static void on_terminate(int signo, void *arg)
{
    struct daemon *d = arg;
    struct engine_input in = {.kind = ENGINE_STOP};

    if (d->stopping) {
        loop_stop(d->loop);
        return;
    }
    if (d->tearing_down)
        return; /* The daemon is already exiting because of an error, and must not set a timer. */
    d->stopping = true;
    service_notify("STOPPING=1");
    log_info("stopping", KV("signal", signo),
             KV("notifications_under_way", HASH_COUNT(d->sending)));
    loop_timer_set(&d->stop_deadline, loop_now(d->loop).mono_ms + DAEMON_STOP_SENDS_MS);
    daemon_step(d, &in);
}

static void tear_down(struct daemon *d)
{
    struct history_feed *history;

    if (d->store != NULL && d->engine != NULL && store_wait(d->store, DAEMON_STOP_MS) < 0)
        log_error("timed out waiting for the last database writes during shutdown");
    /* Set this before canceling the timers, because a result from the store would otherwise run a
     * step that sets the wake-up timer again. */
    d->tearing_down = true;
    config_watch_stop(&d->follow);
    loop_timer_cancel(&d->wake);
    loop_timer_cancel(&d->health);
    loop_timer_cancel(&d->stop_deadline);
    loop_timer_cancel(&d->watchdog);
    loop_timer_cancel(&d->web_timeout);
    secret_watch_free(d->secrets);
    daemon_reload_clear(d);
    if (d->password_worker != NULL)
        worker_pool_free(d->password_worker);
    audit_loads_clear(&d->loads);
    cluster_close(d);
    if (d->program->before_history_closes != NULL)
        d->program->before_history_closes(d->program->arg);
    history = d->history;
    /* Clear the pointer first, because the event loop may still deliver history requests. */
    d->history = NULL;
    /* Pending history queries must complete before the HTTP server is freed. */
    history_feed_free(history);
    http_server_free(d->http);
    client_free(d->client);
    recorder_free(d->events);
    if (d->store != NULL && store_close(d->store) < 0) {
        log_error("failed to close the database cleanly; the most recent changes were lost");
        d->exit_status = 1;
    }
    d->store = NULL;
    engine_free(d->engine);
    for (struct pending_input *p; (p = TAILQ_FIRST(&d->pending)) != NULL;) {
        TAILQ_REMOVE(&d->pending, p, link);
        daemon_pending_free(p);
    }
    web_config_free(d->web);
    tls_server_free(d->federation_tls);
    tls_client_free(d->uplink_tls);
    revocations_free(d->revocations);
    active_requests_clear(&d->exchanges);
    sending_clear(d);
    arena_free(d->arena);
    loop_free(d->loop);
    log_out_flush();
}

static int set_up_log(const struct daemon_settings *s, const char *name)
{
    enum log_level level;
    enum log_out_format format;

    if (!log_level_parse(str_from(s->log_level), &level) ||
        !log_out_format_parse(str_from(s->log_format), &format)) {
        fprintf(stderr,
                "%s: error: --log.level must be debug, info, warn or error, and --log.format must "
                "be logfmt or json, try --help\n",
                name);
        return -EINVAL;
    }
    log_out_setup(level, format);
    return 0;
}

int daemon_settings_check(struct daemon_settings *s, struct err *err)
{
    if (networks_parse(&s->destinations.allow, str_from(s->receivers_allow), err) < 0)
        return err_wrap(err, "--receivers.allow-networks");
    if (networks_parse(&s->destinations.deny, str_from(s->receivers_deny), err) < 0)
        return err_wrap(err, "--receivers.deny-networks");
    if (cors_origins_new(s->cors_patterns.v, s->cors_patterns.n, &s->cors_origins, err) < 0)
        return err_wrap(err, "--web.cors.origin");
    return 0;
}

/* Raises the file descriptor limit to the hard limit, as Go programs do. The usual 1024 is only
 * enough for the connections of 250 edges. */
static void raise_descriptor_limit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) < 0)
        return;
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit);
}

int daemon_run(const struct daemon_settings *settings, const struct daemon_program *program)
{
    struct daemon d = {.settings = settings, .program = program};
    struct err err = {0};

    if (set_up_log(settings, program->name) < 0)
        return 1;
    raise_descriptor_limit();
    if (loop_new(&d.loop) < 0) {
        log_error("failed to create the event loop");
        return 1;
    }
    /* Large enough for a typical POST, so that most steps need no further allocation. */
    d.arena = arena_new(KIB(256));
    TAILQ_INIT(&d.pending);
    d.revocations = revocations_new(d.loop);
    d.start_wall_ms = clock_wall_ms();
    loop_timer_init(&d.wake, d.loop, on_wake, &d);
    loop_timer_init(&d.health, d.loop, on_health, &d);
    loop_timer_init(&d.stop_deadline, d.loop, on_stop_deadline, &d);
    d.watchdog_ms = service_watchdog_ms();
    loop_timer_init(&d.watchdog, d.loop, on_watchdog, &d);
    loop_timer_init(&d.web_timeout, d.loop, daemon_on_web_timeout, &d);
    active_requests_init(&d.exchanges, settings->get_concurrency);
    log_info("starting", KV("program", program->name), KV("version", TOCSIN_VERSION));
    (void)loop_enter(d.loop);
    /* Install the signal handlers first, so that a signal during startup is handled by the event
     * loop instead of killing the process. */
    if (loop_signal(d.loop, SIGTERM, on_terminate, &d) < 0 ||
        loop_signal(d.loop, SIGINT, on_terminate, &d) < 0 ||
        loop_signal(d.loop, SIGHUP, on_hangup, &d) < 0 || start(&d, &err) < 0) {
        audit_loads_start(&d, &err);
        log_error("failed to start", KV("err", (const char *)err.text));
        d.exit_status = 1;
    } else {
        log_info("ready");
        service_notify("READY=1");
        on_watchdog(&d);
        if (settings->auto_reload)
            config_watch_start(&d.follow, d.loop, on_config_change, &d);
        (void)loop_run(d.loop);
    }
    tear_down(&d);
    log_info("stopped");
    log_out_flush();
    return d.exit_status;
}

struct loop *daemon_loop(struct daemon *d)
{
    return d->loop;
}

bool daemon_store_regressed(const struct daemon *d)
{
    return d->opening.regressed;
}

void daemon_step_and_wait(struct daemon *d, struct engine_input *in)
{
    struct store_stats stats;

    daemon_step(d, in);
    store_stats(d->store, &stats);
    if (!stats.failing && store_wait(d->store, DAEMON_STOP_MS) < 0)
        log_warn("database writes are slow; continuing without waiting for them to finish");
}

const char *daemon_external_url(struct daemon *d)
{
    return d->external_url;
}

void daemon_set_uplink_tls(struct daemon *d, struct tls_client *tls, const char *trust_domain)
{
    assert(d->uplink_tls == NULL);
    d->uplink_tls = tls;
    (void)snprintf(d->trust_domain, sizeof(d->trust_domain), "%s", trust_domain);
}
