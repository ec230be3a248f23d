/* Reports problems with the web listener to the engine, which raises alarms for them. */
#include "common/daemon/daemon_internal.h"

#include "common/core/monitoring/expiry_bands.h"
#include "common/io/sys/log_writer.h"

#define LOG_COMPONENT "web"

#define ALERTS_PATH "/api/v2/alerts"

static void check_health_in(struct daemon *d, int64_t delay_ms)
{
    int64_t at_ms = loop_now(d->loop).mono_ms + delay_ms;

    if (at_ms < d->health_mono_ms) {
        d->health_mono_ms = at_ms;
        loop_timer_set(&d->health, at_ms);
    }
}

static bool posts_alerts(const struct http_request *req)
{
    return str_eq_c(req->method, "POST") && str_ends(req->path, STR(ALERTS_PATH));
}

static void note_rejected(struct daemon *d, const struct http_request *req, int status)
{
    int64_t mono_ms = loop_now(d->loop).mono_ms;
    struct str agent;
    uint64_t suppressed;

    if (!posts_alerts(req))
        return;
    agent = http_request_header(req, "user-agent");
    rejected_posts_add(&d->rejected_posts, req->peer.address, agent, status, mono_ms);
    check_health_in(d, REJECTED_POSTS_GRACE_MS);
    if (log_every(&d->log_rejected_posts, mono_ms, 10 * MS_PER_S, &suppressed))
        log_warn("rejected a request to post alerts", KV("remote", req->peer.address),
                 KV("user_agent", str_sub(agent, 0, 100)), KV("status", status),
                 KV("reason", rejected_posts_advice(status)), KV("suppressed", suppressed));
}

static void on_rejected(const struct http_request *req, int status, struct str user, void *arg)
{
    audit_log_guard_rejection(arg, req, status, user);
    note_rejected(arg, req, status);
}

static void on_reloaded(void *arg)
{
    struct daemon *d = arg;

    if (!d->reload.is_reloading_web)
        audit_loads_web_config(d);
    check_health_in(d, 0);
}

void web_health_init(struct daemon *d)
{
    web_config_observe(d->web, (struct web_config_observer){.on_rejected = on_rejected,
                                                            .on_reloaded = on_reloaded,
                                                            .arg = d});
}

void web_health_answered(struct daemon *d, const struct http_request *req, int status)
{
    if (!posts_alerts(req))
        return;
    if (status == 401 || status == 403 || status == 404 || status == 413)
        note_rejected(d, req, status);
    else if (rejected_posts_accept(&d->rejected_posts, req->peer.address,
                                   http_request_header(req, "user-agent"),
                                   loop_now(d->loop).mono_ms))
        check_health_in(d, REJECTED_POSTS_GRACE_MS);
}

void web_health_get(struct daemon *d, struct engine_health *ret)
{
    const struct rejected_sender *sender =
        rejected_posts_failing(&d->rejected_posts, loop_now(d->loop).mono_ms);
    struct tls_server_info tls = {.cert_ends_wall_ms = TIME_NEVER};
    struct web_config_stats web;

    if (web_config_tls(d->web) != NULL)
        tls_server_info_get(web_config_tls(d->web), &tls);
    ret->web_cert_ends_wall_ms =
        expiry_to_report(tls.cert_starts_wall_ms, tls.cert_ends_wall_ms, loop_now(d->loop).wall_ms);
    web_config_stats_get(d->web, &web);
    ret->authentication_removed = web.authentication_removed;
    if (sender != NULL)
        (void)snprintf(ret->alerts_rejected, sizeof(ret->alerts_rejected),
                       "Alerts from %s are being lost because they are rejected with HTTP %d. %s",
                       sender->address, sender->status, rejected_posts_advice(sender->status));
    /* Check again soon, because a sender's grace period or quiet period may end. */
    if (d->rejected_posts.n > 0)
        check_health_in(d, REJECTED_POSTS_GRACE_MS);
}
