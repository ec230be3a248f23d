/* Fixture for the standby tests. It runs the edges of one site against a fake global node, which a
 * test can partition from the site, and records the pages and follow-ups that the edges send. */
#pragma once

#include "tests/lib/cluster_net.h"
#include "tests/lib/fake_global.h"
#include "tests/lib/test.h"

#include "common/core/escalation/standby_id.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/uplink.h"

#include <stdio.h>

#define AM \
    "route: {receiver: team, group_wait: 1s}\n" \
    "receivers:\n" \
    "- {name: team, webhook_configs: [{url: 'http://team.example/'}]}\n" \
    "- {name: sms, webhook_configs: [{url: 'http://sms.example/'}]}\n" \
    "- {name: boss, webhook_configs: [{url: 'http://boss.example/'}]}\n"
#define FEDERATION \
    "version: 1\nsite: fra1\nuplink:\n" \
    "  trust_domain: example.org\n" \
    "  tls: {cert_file: e.pem, key_file: e.key, ca_file: ca.pem}\n" \
    "  globals: [{name: g1, url: 'https://g1:9195'}]\n"
#define STANDBY \
    "standby:\n  steps:\n" \
    "  - {notify: [{receiver: sms}], delay: 5m}\n" \
    "  - {notify: [{receiver: boss}], delay: 10m}\n"
#define EDGES_MAX 3
/* Time from the start of a partition until paging duty has lapsed. It covers one more heartbeat,
 * whose grant may have arrived, and the term of that grant. */
#define LAPSE_MS (42 * MS_PER_S)

struct world {
    struct cluster_net *net;
    struct fake_global g[EDGES_MAX]; /* Each edge has a separate fake of the global node g1. */
    bool down[EDGES_MAX];
    size_t n;
    bool sms_fails, sms_hangs;
    /* Pages since the last check, each as receiver@edge, for example "sms@0 boss@0 ". */
    char pages[400];
    /* Follow-ups since the last check as receiver@edge:event, such as "sms@0:resolved ". */
    char followups[400];
    char last_body[16000]; /* Body of the last page or follow-up. */
};

static UNUSED void answer_receivers(struct world *w, size_t i)
{
    struct driver *d = cluster_net_node(w->net, i);
    const struct driver_send *s;

    while (!w->sms_hangs && (s = driver_open_send(d, 0)) != NULL) {
        bool sms = strstr(s->url.p, "sms") != NULL, boss = strstr(s->url.p, "boss") != NULL;
        const char *event = strstr(s->body.p, "\"event\":\"");
        size_t n = strlen(w->pages), used = strlen(w->followups);

        if ((sms || boss) && event != NULL && strncmp(event + 9, "page", 4) != 0) {
            event += 9;
            (void)snprintf(w->followups + used, sizeof(w->followups) - used, "%s@%zu:%.*s ",
                           sms ? "sms" : "boss", i, (int)strcspn(event, "\""), event);
            (void)snprintf(w->last_body, sizeof(w->last_body), "%s", s->body.p);
        } else if (sms || boss) {
            (void)snprintf(w->pages + n, sizeof(w->pages) - n, "%s@%zu ", sms ? "sms" : "boss", i);
            (void)snprintf(w->last_body, sizeof(w->last_body), "%s", s->body.p);
        }
        driver_deliver(d, s->id, sms && w->sms_fails ? 400 : 200);
    }
}

static UNUSED void run(struct world *w, int64_t ms)
{
    for (; ms > 0; ms -= 100) {
        cluster_net_advance(w->net, 100);
        for (size_t i = 0; i < w->n; i++) {
            if (w->down[i])
                continue;
            fake_globals_serve(&w->g[i], 1, cluster_net_node(w->net, i));
            answer_receivers(w, i);
        }
    }
}

#define SITE_KEY(digit) \
    "[],\"site_key\":\"" digit "000000000000000000000000000000000000000000000000000000000000000\""

/* Starts n edges and runs them until g1 holds paging duty. keys[i] is the JSON with the mirror list
 * and site key that g1 sends to edge i. If keys is NULL, g1 sends no site key. */
static UNUSED void setup_keys(struct world *w, size_t n, const char *federation,
                              const char *const *keys)
{
    *w = (struct world){.net = cluster_net_new(n, AM), .n = n};
    cluster_net_federate(w->net, federation);
    for (size_t i = 0; i < n; i++) {
        fake_global_init(&w->g[i], "g1");
        if (keys != NULL) {
            w->g[i].mirrors = xstrdup(keys[i]);
            w->g[i].mirrors_upto = 1;
        }
        cluster_net_start(w->net, i);
    }
    run(w, 60 * MS_PER_S);
    assert_string_equal(w->g[0].holder, "g1");
}

static UNUSED void setup(struct world *w, size_t n, const char *federation)
{
    static const char *const keys[EDGES_MAX] = {SITE_KEY("a"), SITE_KEY("a"), SITE_KEY("a")};

    setup_keys(w, n, federation, keys);
}

static UNUSED void teardown(struct world *w)
{
    for (size_t i = 0; i < w->n; i++)
        fake_global_clear(&w->g[i]);
    cluster_net_free(w->net);
}

static UNUSED void set_partitioned(struct world *w, bool on)
{
    for (size_t i = 0; i < w->n; i++)
        w->g[i].mode = on ? FAKE_DROPS_REQUESTS : FAKE_HEALTHY;
}

static UNUSED void fire(struct world *w, const char *alertname, bool firing)
{
    char body[400];

    (void)snprintf(body, sizeof(body),
                   "[{\"labels\":{\"alertname\":\"%s\",\"severity\":\"critical\"},"
                   "\"startsAt\":\"2025-12-31T00:00:00Z\",\"endsAt\":\"%s\"}]",
                   alertname, firing ? "2027-01-01T00:00:00Z" : "2025-12-31T01:00:00Z");
    for (size_t i = 0; i < w->n; i++) {
        if (!w->down[i])
            (void)driver_request(cluster_net_node(w->net, i), "POST", "/api/v2/alerts", "", body);
    }
}

static UNUSED void assert_paged(struct world *w, int64_t within_ms, const char *want)
{
    run(w, within_ms);
    assert_string_equal(w->pages, want);
    w->pages[0] = '\0';
}

#define INCIDENT "00112233445566778899aabb"

/* Makes g1 send edge i a mirror of the DiskFull incident, triggered and at its first step. `more`
 * contains additional JSON members for the mirror's body. */
static UNUSED void send_mirror_to(struct world *w, size_t i, const char *more)
{
    char body[900], text[600], *to = body;
    uint64_t ver = ++w->g[i].mirrors_upto;

    (void)snprintf(text, sizeof(text),
                   "{\"state\":\"triggered\",\"lap\":0,\"phase\":0,\"round\":0,\"step\":0,"
                   "\"step_at_ms\":%lld%s}",
                   (long long)cluster_net_node(w->net, 0)->now.wall_ms, more);
    for (const char *p = text; *p != '\0'; p++) {
        /* Escape the quotes, because the body is embedded in a JSON string. */
        if (*p == '"')
            *to++ = '\\';
        *to++ = *p;
    }
    *to = '\0';
    free(w->g[i].mirrors);
    w->g[i].mirrors = xmalloc(2000);
    (void)snprintf(w->g[i].mirrors, 2000,
                   "[{\"incident\":\"" INCIDENT "\",\"origin\":\"g1\",\"epoch\":1,\"ver\":%llu,"
                   "\"body\":\"%s\",\"mac\":\"%064d\"}]",
                   (unsigned long long)ver, body, 0);
}

static UNUSED void send_mirror(struct world *w, const char *more)
{
    send_mirror_to(w, 0, more);
}

/* Returns the "standby" member of a mirror body, which lists the standby ID of DiskFull at fra1. */
static UNUSED const char *standby_member(void)
{
    static char text[60];
    char id[STANDBY_ID_N + 1];

    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(text, sizeof(text), ",\"standby\":[\"%s\"]", id);
    return text;
}

static UNUSED void fire_and_partition(struct world *w, const char *more)
{
    char text[400];

    setup(w, 1, FEDERATION STANDBY);
    fire(w, "DiskFull", true);
    run(w, 2 * MS_PER_S);
    (void)snprintf(text, sizeof(text), "%s%s", more, standby_member());
    send_mirror(w, text);
    run(w, 3 * MS_PER_S);
    set_partitioned(w, true);
}

static UNUSED const struct driver_reply *request_as(struct world *w, size_t i, const char *user,
                                                    const char *method, const char *path,
                                                    const char *body)
{
    struct driver *d = cluster_net_node(w->net, i);
    struct engine_input in = {
        .kind = ENGINE_REQUEST,
        .request = {
            .id = ++d->next_request + 100000,
            .listener = LISTENER_WEB,
            .who = {.kind = user != NULL ? PRINCIPAL_USER : PRINCIPAL_NONE, .user = str_from(user)},
            .method = str_from(method),
            .path = str_from(path),
            .content_type = STR("application/json"),
            .body = str_from(body)}};

    driver_step(d, &in);
    run(w, 100);
    return driver_reply(d, in.request.id);
}

#define INCIDENTS "/api/v1/incidents"

#define LINKED \
    "web_url: https://fra1.example/\n" \
    "standby:\n  steps:\n" \
    "  - {notify: [{receiver: sms, user: ann_b}], delay: 5m}\n" \
    "  - {notify: [{receiver: boss}], delay: 10m}\n"

static UNUSED const struct driver_reply *send_with_key(struct world *w, size_t i, const char *key,
                                                       const char *method, const char *id,
                                                       const char *verb, const char *body)
{
    struct driver *d = cluster_net_node(w->net, i);
    char path[120], query[512];
    struct engine_input in = {.kind = ENGINE_REQUEST};

    (void)snprintf(path, sizeof(path), "/act" INCIDENTS "/%s%s", id, verb);
    (void)snprintf(query, sizeof(query), "key=%s", key);
    in.request = (struct engine_request){.id = ++d->next_request + 100000,
                                         .listener = LISTENER_WEB,
                                         .method = str_from(method),
                                         .path = str_from(path),
                                         .query = str_from(query),
                                         .content_type = STR("application/json"),
                                         .body = str_from(body)};
    driver_step(d, &in);
    run(w, 100);
    return driver_reply(d, in.request.id);
}

static UNUSED const struct driver_reply *request_with_key(struct world *w, size_t i,
                                                          const char *key, const char *method,
                                                          const char *id, const char *verb)
{
    return send_with_key(w, i, key, method, id, verb, "");
}
