/* Test fixture that runs a global engine with a fake database, in virtual time.
 *
 * By default, incident mirrors and the events about reports, sites and paging duty (node/events.h)
 * are only recorded, so a test sees exactly what sites/ and replication/ report. If
 * FIXTURE_INCIDENTS is defined, all of them have their real handlers and world.config_text is the
 * configuration. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/vec.h"
#include "common/core/model/protocol.h"
#include "global/core/api/metrics.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/node/state.h"
#include "global/core/cluster/replication/mirror_body.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/config/config.h"
#include "global/core/global.h"
#include "global/core/mirror_kinds.h"
#include "tests/lib/test.h"

#include <stdio.h>

#define UUID_A "11111111-1111-4111-8111-111111111111"
#define UUID_B "22222222-2222-4222-8222-222222222222"
#define UUID_C "33333333-3333-4333-8333-333333333333"
#define BOOT "b007b007b007b007"

#define QUOTE_TOKEN(token) #token
#define QUOTE(macro) QUOTE_TOKEN(macro)
/* A node that leaves this member out of its heartbeats or its status counts as outdated. */
#define PROTOCOL_MEMBER "\"protocol\":" QUOTE(PROTOCOL)

struct row_copy {
    uint32_t kind;
    char *key, *value; /* `value` is NULL if the row is being deleted. */
    size_t key_n, value_n;
    uint64_t txn;
};

struct rows {
    struct row_copy *v;
    size_t n, cap;
};

struct answer {
    uint64_t id;
    int status;
    char *body; /* All slices of the response received so far. */
    bool more;
    char allow[32]; /* The Allow header of a 405 response. */
    bool uncached;
};

struct answers {
    struct answer *v;
    size_t n, cap;
};

struct page_sent {
    uint64_t id;
    char *url, *body;
    int64_t at_mono_ms, timeout_ms;
    bool cancelled, done;
};

struct world {
    struct engine *engine;
    struct global_options options;
    const char *secret, *config_text;
    struct {
        struct page_sent *v;
        size_t n, cap;
    } sent;
    struct arena *arena;
    struct now now;
    struct rows disk, queued;
    struct answers answers;
    uint64_t next_request, newest_txn;
    int64_t wake;
    /* If true, rows stay queued until the test calls world_commit() or world_fail(). */
    bool manual_commit;
    size_t ledger[LEDGER_VERDICTS];
    int64_t last_duty_until;
    /* Receives the cluster output of each step. May be NULL. */
    void (*on_cluster)(struct world *w, const struct engine_cluster *cluster);
};

static inline struct global_config *world_config(const struct world *w)
{
    struct global_config *c = NULL;
    struct config_report report;
    struct err err;

    config_report_init(&report, STR("global.yml"));
    if (global_config_parse(str_from(w->config_text), MATCHER_FALLBACK, &c, &report) < 0)
        fail_msg("the configuration of the test has mistakes");
    /* Only the tests that set group_wait are about it. */
    if (!c->has_group_wait)
        c->group_wait_ms = 0;
    config_report_clear(&report);
    assert_int_equal(global_config_set_secret(c, str_from(w->secret), &err), 0);
    return c;
}

#ifndef FIXTURE_INCIDENTS

#define MINIMAL_CONFIG \
    "receivers: [{name: r, webhook_configs: [{url: 'http://r/'}]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{receiver: r}]}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n"

/* ---- Recorded events ---- */

static struct {
    size_t changes[REPORT_HELD + 1];
    size_t site_silent, site_heard, duty, mirrors;
    char last_mirror[64];
} heard;

static void record_report(struct global *g UNUSED, struct report *report UNUSED,
                          enum report_change change, struct out *out UNUSED)
{
    heard.changes[change]++;
}

static void record_contact(struct global *g)
{
    size_t silent = site_silent_count(g), before = heard.site_silent - heard.site_heard;

    heard.site_silent += silent > before;
    heard.site_heard += silent < before;
}

static void record_duty_change(struct global *g UNUSED, struct site *site UNUSED,
                               struct out *out UNUSED)
{
    heard.duty++;
}

static enum merge_result record_mirror(struct global *g UNUSED, const struct mirror_update *u,
                                       struct out *out UNUSED)
{
    heard.mirrors++;
    (void)snprintf(heard.last_mirror, sizeof(heard.last_mirror), STR_FMT, STR_ARG(u->name));
    return MERGE_IGNORED;
}

/* Replaces the merge rule of incident mirrors, which are the last kind in the table. */
static inline void record_incident_mirrors(struct global *g)
{
    static const struct mirror_kind *table[32];
    static struct mirror_kind recorded;
    size_t n = 0;

    for (; mirror_kinds[n] != NULL; n++) {
        assert_true(n + 1 < ARRAY_SIZE(table));
        table[n] = mirror_kinds[n];
    }
    recorded = *table[n - 1];
    recorded.merge = record_mirror;
    table[n - 1] = &recorded;
    g->context.mirror_kinds = table;
}

static struct global_events test_events; /* A test may replace more of these callbacks. */

/* If a test sets this, it is called once, at the start of the next step. */
static void (*inside_step)(struct global *g, struct out *out);
static const struct engine_ops *real_ops;

static int64_t step_with_hook(struct engine *e, const struct engine_input *in, struct out *out)
{
    if (inside_step != NULL)
        inside_step((struct global *)e, out);
    inside_step = NULL;
    return real_ops->step(e, in, out);
}

static inline void record_events(struct global *g)
{
    static struct engine_ops ops;

    test_events = *g->context.events;
    test_events.on_report = record_report;
    test_events.on_contact_change = record_contact;
    test_events.on_duty_change = record_duty_change;
    g->context.events = &test_events;
    record_incident_mirrors(g);

    real_ops = g->engine.ops;
    ops = *real_ops;
    ops.step = step_with_hook;
    g->engine.ops = &ops;
}

#endif

/* ---- Running the engine ---- */

static inline struct global *world_global(struct world *w)
{
    return (struct global *)w->engine;
}

/* Returns the value of a series, given its name and labels as /metrics prints them. */
static inline uint64_t world_metric(struct world *w, const char *series)
{
    struct buf all CLEARED = BUF_EMPTY, prefix CLEARED = BUF_EMPTY;
    const char *line;

    global_metrics(world_global(w), &all);
    buf_add_fmt(&prefix, "\n%s ", series);
    line = strstr(all.p, prefix.p);
    assert_non_null(line);
    return strtoull(line + prefix.n, NULL, 10);
}

static inline void world_step(struct world *w, struct engine_input *in);

static inline void rows_apply(struct rows *disk, const struct row_copy *op)
{
    for (size_t i = 0; i < disk->n; i++) {
        struct row_copy *r = &disk->v[i];

        if (r->kind != op->kind || r->key_n != op->key_n || memcmp(r->key, op->key, op->key_n) != 0)
            continue;
        free(r->key);
        free(r->value);
        VEC_REMOVE(disk, i);
        break;
    }
    if (op->value != NULL) {
        struct row_copy copy = *op;

        copy.key = xstrndup(op->key, op->key_n);
        copy.value = xstrndup(op->value, op->value_n);
        *VEC_PUSH(disk) = copy;
    }
}

static inline void rows_drop(struct rows *r)
{
    for (size_t i = 0; i < r->n; i++) {
        free(r->v[i].key);
        free(r->v[i].value);
    }
    VEC_CLEAR(r);
}

/* Writes all queued rows to the fake disk and reports the commit to the engine. */
static inline void world_commit(struct world *w)
{
    struct engine_input in = {.kind = ENGINE_STORED,
                              .stored = {.txn = w->newest_txn, .result = STORE_OK}};

    for (size_t i = 0; i < w->queued.n; i++)
        rows_apply(&w->disk, &w->queued.v[i]);
    rows_drop(&w->queued);
    world_step(w, &in);
}

static inline void world_fail(struct world *w, enum store_result result)
{
    struct engine_input in = {.kind = ENGINE_STORED,
                              .stored = {.txn = w->newest_txn, .result = result}};

    world_step(w, &in); /* The rows stay queued because the store retries. */
}

static inline void answer_append(struct world *w, const struct engine_reply *r)
{
    for (size_t i = 0; i < w->answers.n; i++) {
        struct answer *a = &w->answers.v[i];
        size_t n;

        if (a->id != r->request_id)
            continue;
        n = strlen(a->body);
        a->body = xrealloc(a->body, n + r->body.n + 1, 1);
        memcpy(a->body + n, r->body.p, r->body.n);
        a->body[n + r->body.n] = '\0';
        a->more = r->more;
    }
}

static inline void world_record_output(struct world *w, const struct engine_output *o)
{
    if (w->on_cluster != NULL)
        w->on_cluster(w, &o->cluster);
    for (size_t i = 0; i < o->replies_n; i++) {
        const struct engine_reply *r = &o->replies[i];

        if (r->status == 0)
            answer_append(w, r);
        else
            *VEC_PUSH(&w->answers) = (struct answer){.id = r->request_id,
                                                     .status = r->status,
                                                     .body = xstrndup(r->body.p, r->body.n),
                                                     .more = r->more};
        if (str_eq_c(str_from(r->headers[0].name), "Allow"))
            (void)snprintf(w->answers.v[w->answers.n - 1].allow, 32, STR_FMT,
                           STR_ARG(r->headers[0].value));
        if (str_eq_c(str_from(r->headers[0].name), "Cache-Control"))
            w->answers.v[w->answers.n - 1].uncached = str_eq_c(r->headers[0].value, "no-store");
    }
    for (size_t i = 0; i < o->sends_n; i++) {
        const struct engine_send *s = &o->sends[i];

        if (s->cancel) {
            for (size_t k = 0; k < w->sent.n; k++)
                w->sent.v[k].cancelled |= w->sent.v[k].id == s->id;
            continue;
        }
        *VEC_PUSH(&w->sent) = (struct page_sent){.id = s->id,
                                                 .url = xstrndup(s->url.p, s->url.n),
                                                 .body = xstrndup(s->body.p, s->body.n),
                                                 .at_mono_ms = w->now.mono_ms,
                                                 .timeout_ms = s->timeout_ms};
    }
    for (size_t i = 0; i < o->ledger_n; i++) {
        w->ledger[o->ledger[i].verdict]++;
        if (o->ledger[i].verdict == LEDGER_DUTY)
            w->last_duty_until = o->ledger[i].until_mono_ms;
    }
    for (size_t i = 0; i < o->rows_n; i++) {
        const struct row_op *op = &o->rows[i];

        *VEC_PUSH(&w->queued) =
            (struct row_copy){.kind = op->kind,
                              .key = xstrndup(op->key.p, op->key.n),
                              .key_n = op->key.n,
                              .value = op->remove ? NULL : xstrndup(op->value.p, op->value.n),
                              .value_n = op->value.n,
                              .txn = o->txn};
        w->newest_txn = o->txn;
    }
}

static inline void world_step(struct world *w, struct engine_input *in)
{
    struct engine_output o;
    size_t rows_n;

    in->now = w->now;
    o = engine_step(w->engine, in, w->arena);
    world_record_output(w, &o);
    w->wake = o.wake_mono_ms;
    rows_n = o.rows_n;
    arena_reset(w->arena);
    if (rows_n > 0 && !w->manual_commit)
        world_commit(w);
}

/* Advances the clocks to `mono_ms`, running every timer that the engine sets on the way. */
static inline void world_run_to(struct world *w, int64_t mono_ms)
{
    struct engine_input tick = {.kind = ENGINE_TICK};

    while (w->wake <= mono_ms) {
        w->now.wall_ms += max_i64(0, w->wake - w->now.mono_ms);
        w->now.mono_ms = max_i64(w->now.mono_ms, w->wake);
        world_step(w, &tick);
    }
    w->now.wall_ms += mono_ms - w->now.mono_ms;
    w->now.mono_ms = mono_ms;
    world_step(w, &tick);
}

static inline int rows_cmp(const void *a, const void *b)
{
    const struct row_copy *x = a, *y = b;

    if (x->kind != y->kind)
        return x->kind < y->kind ? -1 : 1;
    return str_cmp((struct str){.p = x->key, .n = x->key_n},
                   (struct str){.p = y->key, .n = y->key_n});
}

static inline void world_start(struct world *w, const char *boot, bool regressed)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};

    w->engine = global_new(&w->options);
#ifndef FIXTURE_INCIDENTS
    record_events(world_global(w));
#endif
    w->newest_txn = 0;
    in.global_config = world_config(w);
    world_step(w, &in);
    if (w->disk.n > 1)
        qsort(w->disk.v, w->disk.n, sizeof(*w->disk.v), rows_cmp);
    for (size_t i = 0; i < w->disk.n; i++) {
        const struct row_copy *r = &w->disk.v[i];

        in = (struct engine_input){.kind = ENGINE_RESTORE,
                                   .row = {.kind = r->kind,
                                           .key = {.p = r->key, .n = r->key_n},
                                           .value = {.p = r->value, .n = r->value_n}}};
        world_step(w, &in);
    }
    in = (struct engine_input){.kind = ENGINE_START,
                               .start = {.fresh = w->disk.n == 0, .regressed = regressed}};
    memcpy(in.start.uuid, "99999999-9999-4999-8999-999999999999", 37);
    memcpy(in.start.boot, boot, 17);
    world_step(w, &in);
}

static inline void world_init_config(struct world *w, const char *node, const char *config_text)
{
    *w = (struct world){.config_text = config_text,
                        .options = {.node = node, .external_url = "https://g1:9193"},
                        .secret = "0123456789abcdef0123456789abcdef",
                        .now = {.mono_ms = 1000000, .wall_ms = 1700000000000},
                        .next_request = 1};
    w->arena = arena_new(0);
    world_start(w, BOOT, false);
}

#ifndef FIXTURE_INCIDENTS
static inline void world_init_as(struct world *w, const char *node)
{
    memset(&heard, 0, sizeof(heard));
    world_init_config(w, node, MINIMAL_CONFIG);
}

static inline void world_init(struct world *w)
{
    world_init_as(w, "g1");
}
#endif

/* Simulates a crash and a restart. Uncommitted rows are lost. */
static inline void world_restart(struct world *w)
{
    rows_drop(&w->queued);
    engine_free(w->engine);
    world_start(w, "b007b007b007b008", false);
}

static inline void world_clear(struct world *w)
{
    engine_free(w->engine);
    arena_free(w->arena);
    rows_drop(&w->queued);
    rows_drop(&w->disk);
    for (size_t i = 0; i < w->answers.n; i++)
        free(w->answers.v[i].body);
    VEC_CLEAR(&w->answers);
    for (size_t i = 0; i < w->sent.n; i++) {
        free(w->sent.v[i].url);
        free(w->sent.v[i].body);
    }
    VEC_CLEAR(&w->sent);
}

/* ---- Requests ---- */

struct peer {
    const char *site, *node;
    const char *group; /* NULL for the default group. */
};

static const struct peer fra_e1 UNUSED = {"fra1", "e1"};
static const struct peer fra_e2 UNUSED = {"fra1", "e2"};
static const struct peer ams_e1 UNUSED = {"ams1", "e1"};

static inline uint64_t world_request(struct world *w, struct peer peer, const char *method,
                                     const char *path, const char *query, const char *body)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};
    struct engine_request *r = &in.request;

    r->id = w->next_request++;
    r->listener = LISTENER_FEDERATION;
    r->who.kind = PRINCIPAL_PEER;
    r->who.identity.kind = IDENTITY_EDGE;
    memcpy(r->who.identity.site, peer.site, strlen(peer.site));
    (void)snprintf(r->who.identity.group, sizeof(r->who.identity.group), "%s",
                   peer.group != NULL ? peer.group : IDENTITY_GROUP_DEFAULT);
    memcpy(r->who.identity.node, peer.node, strlen(peer.node));
    r->method = str_from(method);
    r->path = str_from(path);
    r->query = str_from(query);
    r->body = str_from(body);
    world_step(w, &in);
    return r->id;
}

static inline uint64_t world_post(struct world *w, struct peer peer, const char *what,
                                  const char *body)
{
    char path[64];

    (void)snprintf(path, sizeof(path), "/federation/v1/%s", what);
    return world_request(w, peer, "POST", path, "", body);
}

static inline const struct answer *world_answer(const struct world *w, uint64_t id)
{
    for (size_t i = 0; i < w->answers.n; i++) {
        if (w->answers.v[i].id == id)
            return &w->answers.v[i];
    }
    return NULL;
}

/* Returns the HTTP status of the response to a request, or 0 if there is no response yet. */
static inline int world_status(const struct world *w, uint64_t id)
{
    const struct answer *a = world_answer(w, id);

    return a != NULL ? a->status : 0;
}

#define assert_answer(w, request, want_status, want_text) \
    do { \
        const struct answer *answer_ = world_answer((w), (request)); \
        assert_non_null(answer_); \
        if (answer_->status != (want_status) || strstr(answer_->body, (want_text)) == NULL) \
            fail_msg("answer %d %s, want %d with %s", answer_->status, answer_->body, \
                     (want_status), (want_text)); \
    } while (0)

/* Appends one row to the JSON list of rows for a batch. */
static inline void row_text(struct buf *b, uint64_t seq, uint64_t fp, uint64_t episode,
                            const char *state)
{
    buf_add_fmt(b,
                "%s{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"%016lx\",\"episode\":%lu,"
                "\"state\":\"%s\",\"reason\":\"%s\",\"suppressed\":\"\",\"labels\":{\"alertname\":"
                "\"A%lu\",\"severity\":\"critical\"},\"annotations\":{\"summary\":\"s\"},"
                "\"starts_at_ms\":1,\"first_seen_ms\":1,\"transitions\":1}",
                b->n > 0 ? "," : "", seq, fp, episode, state,
                strcmp(state, "firing") == 0 ? "open" : "explicit", fp);
}

static inline uint64_t world_batch(struct world *w, struct peer peer, const char *uuid,
                                   uint64_t epoch, const char *lane, bool start, uint64_t from,
                                   uint64_t to, const char *rows, const char *voids)
{
    struct buf b;
    uint64_t id;

    buf_init(&b, 0);
    buf_add_fmt(&b,
                "{\"v\":1,\"stream\":\"%s\",\"epoch\":%lu,\"settled\":true,\"lane\":\"%s\","
                "\"start\":%s,\"from\":%lu,\"to\":%lu,\"rows\":[%s],\"voids\":[%s]}",
                uuid, epoch, lane, start ? "true" : "false", from, to, rows, voids);
    id = world_post(w, peer, "batches", b.p);
    buf_clear(&b);
    return id;
}

/* Sends a batch with a single row, number `seq`, that puts alert `fp` in the given state. Returns
 * the request ID. */
static inline uint64_t world_send_row(struct world *w, struct peer peer, const char *uuid,
                                      uint64_t seq, uint64_t fp, const char *state)
{
    struct buf rows;
    uint64_t id;

    buf_init(&rows, 0);
    row_text(&rows, seq, fp, seq, state);
    id = world_batch(w, peer, uuid, 1, "backlog", false, seq, seq, rows.p, "");
    buf_clear(&rows);
    return id;
}

static inline uint64_t world_heartbeat(struct world *w, struct peer peer, const char *uuid,
                                       uint64_t high, const char *more)
{
    char body[1024];

    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"stream\":\"%s\",\"epoch\":1,\"boot\":\"9f\",\"high\":%lu,"
                   "\"settled\":true,\"firing\":0,\"holder\":\"\"," PROTOCOL_MEMBER "%s}",
                   uuid, high, more);
    return world_post(w, peer, "heartbeats", body);
}

static inline struct report *world_report(struct world *w, const char *uuid, uint64_t fp)
{
    struct stream *s = stream_find(world_global(w), str_from(uuid));

    return s != NULL ? report_find(s, fp) : NULL;
}
