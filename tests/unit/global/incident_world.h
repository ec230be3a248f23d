/* Test fixture with real incident handling. It provides two sites with one or two edges each,
 * configurations for one or two global nodes (g1 and g2), and a fake edge that relays mirrors
 * between the nodes. */
#pragma once

#define FIXTURE_INCIDENTS
#include "global/core/cluster/replication/mirror_codec.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "tests/unit/global/fixture.h"

#define RECEIVERS \
    "receivers:\n" \
    "- {name: sre, webhook_configs: [{url: 'http://sre/', send_resolved: false}]}\n" \
    "- {name: pager, webhook_configs: [{url: 'http://pager/', send_resolved: false}]}\n" \
    "- {name: lead, webhook_configs: [{url: 'http://lead/', send_resolved: false}]}\n" \
    "- {name: chat, webhook_configs: [{url: 'http://chat/', send_resolved: false}]}\n" \
    "- {name: pair, webhook_configs: [{url: 'http://one/', send_resolved: false}, " \
    "{url: 'http://two/', send_resolved: false}]}\n"
#define TEAMS \
    "teams:\n" \
    "- {name: root, escalation_policy: sre, roles: {primary: sre}}\n" \
    "- {name: plat, parent: root, owns: ['team=\"plat\"'], escalation_policy: default,\n" \
    "   roles: {primary: pager, secondary: lead}}\n" \
    "- {name: quiet, parent: root, owns: ['team=\"quiet\"'], escalation_policy: ends,\n" \
    "   roles: {primary: pair}}\n"
#define POLICIES \
    "escalation_policies:\n" \
    "- {name: sre, steps: [{notify: [{role: primary}], delay: 5m}]}\n" \
    "- name: default\n" \
    "  steps:\n" \
    "  - {notify: [{role: primary}], delay: 2m}\n" \
    "  - {notify: [{role: secondary}, {receiver: chat}, {team: parent}], delay: 3m}\n" \
    "  repeat: 1\n" \
    "  ack_timeout: 20m\n" \
    "- {name: ends, steps: [{notify: [{role: primary}], delay: 2m}], on_exhausted: stop}\n"
#define RULES "rules: [{name: wide, matchers: ['alertname=\"Wide\"'], on_sites: [2, 3]}]\n"
#define ONE_NODE_CONFIG RECEIVERS TEAMS POLICIES RULES
#define TWO_NODE_CONFIG \
    ONE_NODE_CONFIG \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

static inline struct global *global_of_world(struct world *w)
{
    return world_global(w);
}

static inline void tick(struct world *w)
{
    struct engine_input in = {.kind = ENGINE_TICK};

    world_step(w, &in);
}

static inline void advance(struct world *w, int64_t ms)
{
    world_run_to(w, w->now.mono_ms + ms);
}

struct test_alert {
    const char *name, *team, *severity, *state, *suppressed;
    uint64_t fp, episode, seq;
    int64_t first_seen_ms, starts_ms;
    uint64_t first_episode; /* If set, the episode follows a gap of one second. */
    bool live;              /* Send the row ahead of the backlog. */
};

/* Sends one alert row from an edge. Fields that are left unset default to a firing, critical alert
 * with alertname A, team plat and fingerprint 1. */
static inline uint64_t send_alert_row(struct world *w, struct peer peer, const char *uuid,
                                      struct test_alert s)
{
    char row[1024], chain[80] = "";
    bool firing = s.state == NULL || strcmp(s.state, "firing") == 0;

    if (s.first_episode != 0)
        (void)snprintf(chain, sizeof(chain), ",\"age_ms\":0,\"gap_ms\":1000,\"first_episode\":%lu",
                       s.first_episode);
    (void)snprintf(
        row, sizeof(row),
        "{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"%016lx\",\"episode\":%lu,"
        "\"state\":\"%s\",\"reason\":\"%s\",\"suppressed\":\"%s\",\"labels\":{"
        "\"alertname\":\"%s\",\"severity\":\"%s\",\"team\":\"%s\"},"
        "\"annotations\":{},\"starts_at_ms\":%ld,\"first_seen_ms\":%ld,\"transitions\":1%s}",
        s.seq, s.fp != 0 ? s.fp : 1, s.episode != 0 ? s.episode : 1, firing ? "firing" : "resolved",
        firing ? "open" : "explicit", s.suppressed != NULL ? s.suppressed : "",
        s.name != NULL ? s.name : "A", s.severity != NULL ? s.severity : "critical",
        s.team != NULL ? s.team : "plat", s.starts_ms != 0 ? s.starts_ms : 1,
        s.first_seen_ms != 0 ? s.first_seen_ms : 1, chain);
    return world_batch(w, peer, uuid, 1, s.live ? "live" : "backlog", s.live, s.seq, s.seq, row,
                       "");
}

#define SEND_ALERT(w, peer, uuid, ...) \
    (void)send_alert_row((w), (peer), (uuid), (struct test_alert){__VA_ARGS__})

/* Sends a heartbeat in which the edge grants paging duty to this node and reports `high` as its
 * last row. */
static inline void grant_with_high(struct world *w, struct peer peer, const char *uuid,
                                   uint64_t high)
{
    char more[160];

    (void)snprintf(more, sizeof(more),
                   ",\"echo\":{\"node\":\"%s\",\"boot\":\"%s\",\"mono_ms\":%ld}", w->options.node,
                   node_context(global_of_world(w))->boot, w->now.mono_ms);
    (void)world_heartbeat(w, peer, uuid, high, more);
}

/* Sends a heartbeat in which the edge grants paging duty to this node. */
static inline void grant(struct world *w, struct peer peer, const char *uuid)
{
    grant_with_high(w, peer, uuid, 0);
}

static inline void heartbeat_with_holder(struct world *w, struct peer peer, const char *uuid,
                                         const char *holder, const char *granter)
{
    char body[512];

    (void)snprintf(
        body, sizeof(body),
        "{\"v\":1,\"stream\":\"%s\",\"epoch\":1,\"boot\":\"9f\",\"high\":0,"
        "\"settled\":true,\"firing\":0,\"holder\":\"%s\",\"granter\":\"%s\"," PROTOCOL_MEMBER "}",
        uuid, holder, granter);
    (void)world_post(w, peer, "heartbeats", body);
}

/* Sends a heartbeat in which the edge reports that `holder` has paging duty and that g2 last
 * responded `heard_ms` ago. */
static inline void heartbeat_with_last_contact(struct world *w, struct peer peer, const char *uuid,
                                               const char *holder, int heard_ms)
{
    char body[512];

    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"stream\":\"%s\",\"epoch\":1,\"boot\":\"9f\",\"high\":0,"
                   "\"settled\":true,\"firing\":0,\"holder\":\"%s\","
                   "\"globals\":[{\"name\":\"g2\",\"heard_ms\":%d}]," PROTOCOL_MEMBER "}",
                   uuid, holder, heard_ms);
    (void)world_post(w, peer, "heartbeats", body);
}

/* Advances the time by `ms` while the edge renews this node's paging duty every 10 seconds. */
static inline void advance_with_duty(struct world *w, struct peer peer, const char *uuid,
                                     int64_t ms)
{
    for (; ms > 0; ms -= 10000) {
        grant(w, peer, uuid);
        advance(w, min_i64(ms, 10000));
    }
}

/* Makes every live edge confirm that it has stored this node's mirrors. Does nothing if more than
 * one global node is configured. */
static inline void edges_confirm_mirrors(struct world *w)
{
    const struct global *g = global_of_world(w);
    char query[128];

    for (const struct stream *s = stream_first(g); s != NULL && node_config(g)->nodes_n <= 1;
         s = stream_next(s)) {
        if (!stream_live(s))
            continue;
        (void)snprintf(query, sizeof(query), "stream=%s&epoch=%lu&since=%lu", s->uuid,
                       mirrors_epoch(g), mirrors_sent_ver(g));
        (void)world_request(w, (struct peer){s->site->name, s->node, s->group}, "GET",
                            "/federation/v1/directives", query, "");
    }
}

static inline uint64_t web(struct world *w, const char *method, const char *path, const char *query,
                           const char *body)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};

    in.request = (struct engine_request){.id = w->next_request++,
                                         .listener = LISTENER_WEB,
                                         .who = {.kind = PRINCIPAL_USER, .user = STR("alice")},
                                         .method = str_from(method),
                                         .path = str_from(path),
                                         .query = str_from(query),
                                         .content_type = STR("application/json"),
                                         .body = str_from(body)};
    world_step(w, &in);
    edges_confirm_mirrors(w);
    return in.request.id;
}

static inline struct incident *newest(struct world *w)
{
    return incident_last(global_of_world(w));
}

static inline size_t count(struct world *w)
{
    return incident_count(global_of_world(w));
}

static inline uint64_t incident_request(struct world *w, const struct incident *i, const char *verb,
                                        const char *body)
{
    char path[128];

    (void)snprintf(path, sizeof(path), "/api/v1/incidents/%s%s%s", i->id, verb[0] ? "/" : "", verb);
    return web(w, verb[0] ? "POST" : "GET", path, "", body);
}

static inline uint64_t incident_action_as(struct world *w, const char *user, const char *verb)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};
    char path[128];

    (void)snprintf(path, sizeof(path), "/api/v1/incidents/%s/%s", newest(w)->id, verb);
    in.request = (struct engine_request){.id = w->next_request++,
                                         .listener = LISTENER_WEB,
                                         .who = {.kind = PRINCIPAL_USER, .user = str_from(user)},
                                         .method = STR("POST"),
                                         .path = str_from(path)};
    world_step(w, &in);
    return in.request.id;
}

static inline const char *last_to(const struct world *w, const char *url)
{
    size_t n = w->sent.n;

    while (n > 0 && strcmp(w->sent.v[n - 1].url, url) != 0)
        n--;
    assert_true(n > 0);
    return w->sent.v[n - 1].body;
}

static inline size_t pages_to(const struct world *w, const char *url)
{
    size_t n = 0;

    for (size_t i = 0; i < w->sent.n; i++)
        n += strcmp(w->sent.v[i].url, url) == 0;
    return n;
}

static inline const struct page_sent *last_page(const struct world *w)
{
    assert_true(w->sent.n > 0);
    return &w->sent.v[w->sent.n - 1];
}

static inline void deliver_after(struct world *w, size_t n, enum send_outcome outcome, int status,
                                 int64_t retry_after_ms)
{
    struct engine_input in = {.kind = ENGINE_DELIVERED};

    assert_true(n < w->sent.n && !w->sent.v[n].done);
    w->sent.v[n].done = true;
    in.delivery = (struct engine_delivery){.send_id = w->sent.v[n].id,
                                           .outcome = outcome,
                                           .status = status,
                                           .retry_after_ms = retry_after_ms};
    world_step(w, &in);
}

static inline void deliver(struct world *w, size_t n, enum send_outcome outcome, int status)
{
    deliver_after(w, n, outcome, status, -1);
}

/* Responds with 200 to every notification that is in flight. */
static inline void deliver_all(struct world *w)
{
    for (size_t n = 0; n < w->sent.n; n++) {
        if (!w->sent.v[n].done && !w->sent.v[n].cancelled)
            deliver(w, n, SEND_ANSWERED, 200);
    }
}

/* Relays another node's mirror to this node through the edge of fra1. */
static inline void relay_mirror(struct world *w, const struct mirror *m)
{
    struct json_writer j;
    struct buf b;

    buf_init(&b, 0);
    json_writer_init(&j, &b);
    json_open_object(&j);
    json_put_i64(&j, "v", 1);
    json_put_str(&j, "stream", STR(UUID_A));
    json_key(&j, "mirrors");
    json_open_array(&j);
    json_open_object(&j);
    mirror_write(&j, m);
    json_close_object(&j);
    json_close_array(&j);
    json_close_object(&j);
    assert_answer(w, world_post(w, fra_e1, "journal", b.p), 200, "true");
    buf_clear(&b);
}

/* Builds and signs a mirror with the given body, and relays it to this node through an edge. */
static inline void relay_mirror_body(struct world *w, const char *origin, uint64_t ver,
                                     const char *incident, const char *body)
{
    struct mirror m = {.origin = str_from(origin),
                       .incident = str_from(incident),
                       .epoch = 1,
                       .ver = ver,
                       .body = str_from(body)};

    mirror_sign(global_of_world(w), &m);
    relay_mirror(w, &m);
}

/* ---- Fake edge that fetches mirrors from one node, confirms them and relays them to another
 * ---- */

struct relay {
    uint64_t since;
    uint64_t request; /* ID of the pending poll request, or 0 if there is none. */
};

static inline void relay_poll(struct relay *r, struct world *from, struct peer peer,
                              const char *uuid)
{
    char query[128];

    (void)snprintf(query, sizeof(query), "stream=%s&epoch=%lu&since=%lu", uuid,
                   mirrors_epoch(global_of_world(from)), r->since);
    r->request = world_request(from, peer, "GET", "/federation/v1/directives", query, "");
}

/* Fetches and confirms all new mirrors of node `from`. Also relays them to node `to`, unless `to`
 * is NULL. */
static inline void relay(struct relay *r, struct world *from, struct world *to, struct peer peer,
                         const char *uuid)
{
    const struct answer *a;
    const char *mirrors, *upto;
    struct buf b;

    if (r->request == 0)
        relay_poll(r, from, peer, uuid);
    while ((a = world_answer(from, r->request)) != NULL) {
        assert_int_equal(a->status, 200);
        mirrors = strstr(a->body, "\"mirrors\":");
        upto = strstr(a->body, "\"upto\":");
        assert_non_null(mirrors);
        assert_non_null(upto);
        r->since = strtoul(upto + 7, NULL, 10);
        if (to != NULL && strstr(mirrors, "\"incident\"") != NULL) {
            buf_init(&b, 0);
            buf_add_fmt(&b, "{\"v\":1,\"stream\":\"%s\",%s", uuid, mirrors);
            assert_answer(to, world_post(to, peer, "journal", b.p), 200, "true");
            buf_clear(&b);
        }
        relay_poll(r, from, peer, uuid);
    }
}
