#include "tests/bench/virtual_node.h"

#include "common/base/vec.h"
#include "common/core/model/protocol.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/global.h"
#include "global/core/incidents/record/incident_table.h"

#include <stdio.h>
#include <time.h>

#define BOOT "b007b007b007b007"
/* The bits of a request id from this one up hold the polling edge's number plus 1. */
#define POLL_SHIFT 40

/* ---- measurement ---- */

static struct {
    struct hierarchy_cost cost;
    uint64_t blocks_before;
    double cpu_before;
    bool on;
} meter;

static uint64_t blocks;

/* Counts basic blocks. Code built with -fsanitize-coverage=trace-pc calls it in every block. */
/* NOLINTBEGIN(*-reserved-identifier,cert-dcl*,*-identifier-naming): named by the compiler */
void __sanitizer_cov_trace_pc(void);
/* NOLINTEND(*-reserved-identifier,cert-dcl*,*-identifier-naming) */
void __sanitizer_cov_trace_pc(void)
{
    blocks++;
}

static double cpu_s(void)
{
    struct timespec t;

    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

void meter_run(void (*part)(void *arg), void *arg)
{
    double cpu = cpu_s();
    uint64_t before = blocks;

    meter.cost = (struct hierarchy_cost){.blocks = 0};
    meter.on = true;
    part(arg);
    meter.on = false;
    meter.cost.cpu_s = cpu_s() - cpu;
    meter.cost.blocks = blocks - before;
}

struct hierarchy_cost hierarchy_cost(void)
{
    return meter.cost;
}

/* ---- the global node ---- */

struct row {
    char *key; /* The row's kind as one byte, followed by its key. */
    size_t key_n;
    char *value;
    size_t value_n;
    UT_hash_handle hh;
};

/* A pending engine input that results from an earlier output. */
struct event {
    enum engine_input_kind kind; /* ENGINE_REQUEST means that the edge polls again. */
    uint64_t id;                 /* Transaction id, send id or edge number, depending on `kind`. */
    uint64_t since;
};

static void disk_write(struct node *n, const struct row_op *op)
{
    struct buf key CLEARED = BUF_EMPTY;
    struct row *r;

    buf_add_char(&key, (char)op->kind);
    buf_add_str(&key, op->key);
    HASH_FIND(hh, n->disk, key.p, key.n, r);
    if (r != NULL) {
        HASH_DEL(n->disk, r);
        free(r->key);
        free(r->value);
        free(r);
    }
    if (op->remove)
        return;
    r = xcalloc(1, sizeof(*r));
    r->key = xstrndup(key.p, key.n);
    r->key_n = key.n;
    r->value = xstrndup(op->value.p, op->value.n);
    r->value_n = op->value.n;
    HASH_ADD_KEYPTR(hh, n->disk, r->key, r->key_n, r);
}

static uint64_t upto_of(struct str body)
{
    static const char name[] = "\"upto\":";
    const char *at = memmem(body.p, body.n, name, sizeof(name) - 1);

    return at != NULL ? strtoull(at + sizeof(name) - 1, NULL, 10) : 0;
}

static void process_output(struct node *n, const struct engine_output *o)
{
    for (size_t i = 0; i < o->rows_n; i++)
        disk_write(n, &o->rows[i]);
    if (o->rows_n > 0)
        *VEC_PUSH(&n->events) = (struct event){.kind = ENGINE_STORED, .id = o->txn};
    for (size_t i = 0; i < o->sends_n; i++) {
        if (o->sends[i].cancel)
            continue;
        *VEC_PUSH(&n->events) = (struct event){.kind = ENGINE_DELIVERED, .id = o->sends[i].id};
        if (n->on_send != NULL)
            n->on_send(&o->sends[i]);
    }
    for (size_t i = 0; i < o->replies_n; i++) {
        const struct engine_reply *r = &o->replies[i];

        if (r->status != 200) {
            (void)fprintf(stderr, "answer %d: " STR_FMT "\n", r->status, STR_ARG(r->body));
            exit(1);
        }
        if (r->request_id >> POLL_SHIFT != 0)
            *VEC_PUSH(&n->events) = (struct event){.kind = ENGINE_REQUEST,
                                                   .id = (r->request_id >> POLL_SHIFT) - 1,
                                                   .since = upto_of(r->body)};
    }
}

void node_step(struct node *n, struct engine_input *in)
{
    double before = meter.on ? cpu_s() : 0;
    struct engine_output o;

    in->now = n->now;
    o = engine_step(n->engine, in, n->arena);
    if (meter.on && cpu_s() - before > meter.cost.step_s)
        meter.cost.step_s = cpu_s() - before;
    n->wake_mono_ms = o.wake_mono_ms;
    process_output(n, &o);
    arena_reset(n->arena);
}

static void request(struct node *n, size_t edge, uint64_t id, const char *method, const char *path,
                    struct str query, struct str body)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};
    struct engine_request *r = &in.request;

    r->id = id | ++n->requests;
    r->listener = LISTENER_FEDERATION;
    r->who.kind = PRINCIPAL_PEER;
    r->who.identity.kind = IDENTITY_EDGE;
    (void)snprintf(r->who.identity.site, sizeof(r->who.identity.site), "site%zu",
                   edge % SECOND_EDGE);
    (void)snprintf(r->who.identity.group, sizeof(r->who.identity.group), "main");
    (void)snprintf(r->who.identity.node, sizeof(r->who.identity.node), "e%zu", edge);
    r->method = str_from(method);
    r->path = str_from(path);
    r->query = query;
    r->body = body;
    node_step(n, &in);
}

static void poll_again(struct node *n, size_t edge, uint64_t since)
{
    struct buf query CLEARED = BUF_EMPTY;

    buf_add_fmt(&query, "stream=" STREAM_FMT "&epoch=1&since=%lu", edge, since);
    request(n, edge, (uint64_t)(edge + 1) << POLL_SHIFT, "GET", "/federation/v1/directives",
            buf_str(&query), STR_EMPTY);
}

void node_settle(struct node *n)
{
    while (n->events_done < n->events.n) {
        struct event e = n->events.v[n->events_done++];
        struct engine_input in = {.kind = e.kind};

        if (e.kind == ENGINE_REQUEST) {
            poll_again(n, e.id, e.since);
            continue;
        }
        if (e.kind == ENGINE_STORED)
            in.stored.txn = e.id;
        else
            in.delivery = (struct engine_delivery){
                .send_id = e.id, .outcome = SEND_ANSWERED, .status = 200, .retry_after_ms = -1};
        node_step(n, &in);
    }
    n->events.n = n->events_done = 0;
}

void node_advance(struct node *n, int64_t ms)
{
    int64_t end = n->now.mono_ms + ms;

    for (int64_t at = n->wake_mono_ms; at <= end; at = n->wake_mono_ms) {
        struct engine_input in = {.kind = ENGINE_TICK};

        at = max_i64(at, n->now.mono_ms);
        n->now.wall_ms += at - n->now.mono_ms;
        n->now.mono_ms = at;
        node_step(n, &in);
        node_settle(n);
    }
    n->now.wall_ms += end - n->now.mono_ms;
    n->now.mono_ms = end;
}

void node_post(struct node *n, size_t edge, const char *path, struct str body)
{
    request(n, edge, 0, "POST", path, STR_EMPTY, body);
    node_settle(n);
}

void node_grant(struct node *n, size_t edge)
{
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_fmt(&b,
                "{\"v\":1,\"stream\":\"" STREAM_FMT "\",\"epoch\":1,\"boot\":\"9f\",\"high\":0,"
                "\"settled\":true,\"firing\":0,\"holder\":\"\",\"echo\":{\"node\":\"%s\","
                "\"boot\":\"" BOOT "\",\"mono_ms\":%ld},\"protocol\":%d}",
                edge, node_name((struct global *)n->engine), n->now.mono_ms, PROTOCOL);
    node_post(n, edge, "/federation/v1/heartbeats", buf_str(&b));
}

void node_start(struct node *n)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};
    struct config_report report;
    struct err err;

    config_report_init(&report, STR("global.yml"));
    if (global_config_parse(str_from(n->config), MATCHER_FALLBACK, &in.global_config, &report) <
            0 ||
        global_config_set_secret(in.global_config, STR("0123456789abcdef0123456789abcdef"), &err) <
            0)
        abort();
    config_report_clear(&report);
    node_step(n, &in);
    for (const struct row *r = n->disk; r != NULL; r = r->hh.next) {
        in = (struct engine_input){.kind = ENGINE_RESTORE};
        in.row.kind = (uint32_t)r->key[0];
        in.row.key = (struct str){r->key + 1, r->key_n - 1};
        in.row.value = (struct str){r->value, r->value_n};
        node_step(n, &in);
    }
    in = (struct engine_input){.kind = ENGINE_START, .start = {.fresh = n->disk == NULL}};
    memcpy(in.start.uuid, "99999999-9999-4999-8999-999999999999", 37);
    memcpy(in.start.boot, BOOT, 17);
    node_step(n, &in);
    node_settle(n);
}

static void make(struct node *n, const char *name)
{
    n->engine = global_new(&(struct global_options){.node = name,
                                                    .external_url = "https://g:9193",
                                                    .version = "1",
                                                    .limits = global_limits_for(1000000)});
}

struct node *node_create(const char *name, const char *config, size_t sites)
{
    struct node *n = xcalloc(1, sizeof(*n));

    n->arena = arena_new(0);
    n->now = (struct now){.mono_ms = MS_PER_DAY, .wall_ms = INT64_C(1800000000000)};
    n->config = config;
    n->sites = sites;
    make(n, name);
    node_start(n);
    for (size_t i = 0; i < sites; i++) {
        node_grant(n, i);
        poll_again(n, i, 0);
        node_settle(n);
    }
    return n;
}

void node_free(struct node *n, size_t incidents)
{
    const struct global *g = (const struct global *)n->engine;
    struct row *r, *next;

    if (incident_count(g) != incidents || node_context(g)->rows_damaged > 0) {
        (void)fprintf(stderr, "%s has %zu incidents, not %zu\n", node_name(g), incident_count(g),
                      incidents);
        exit(1);
    }

    engine_free(n->engine);
    arena_free(n->arena);
    HASH_ITER (hh, n->disk, r, next) {
        HASH_DEL(n->disk, r);
        free(r->key);
        free(r->value);
        free(r);
    }
    VEC_CLEAR(&n->events);
    free(n);
}

/* Orders rows by kind and key, which is the order in which they are restored. */
static int by_key(const struct row *a, const struct row *b)
{
    return str_cmp((struct str){a->key, a->key_n}, (struct str){b->key, b->key_n});
}

void node_stop(struct node *n)
{
    char name[IDENTITY_NAME_MAX + 1];

    memcpy(name, node_name((struct global *)n->engine), sizeof(name));
    engine_free(n->engine);
    make(n, name);
    HASH_SORT(n->disk, by_key);
}

/* ---- alerts ---- */

void send_alerts(struct node *n, const struct alerts *a)
{
    int64_t granted_mono_ms = 0;
    size_t before = 2 * a->first + (a->resolved ? a->n : 0); /* Rows already sent in the stream. */

    for (size_t from = 0; from < a->n; from += a->batch) {
        size_t to = from + a->batch < a->n ? from + a->batch : a->n;
        struct buf b CLEARED = BUF_EMPTY;

        if (n->now.mono_ms - granted_mono_ms >= TERM_MS) {
            node_grant(n, a->edge);
            granted_mono_ms = n->now.mono_ms;
        }
        buf_add_fmt(&b,
                    "{\"v\":1,\"stream\":\"" STREAM_FMT "\",\"epoch\":1,\"settled\":true,"
                    "\"lane\":\"backlog\",\"start\":false,\"from\":%zu,\"to\":%zu,\"rows\":[",
                    a->edge, before + from + 1, before + to);
        for (size_t i = from; i < to; i++)
            buf_add_fmt(&b,
                        "%s{\"seq\":%zu,\"kind\":\"episode\",\"fp\":\"%016zx\",\"episode\":%zu,"
                        "\"state\":\"%s\",\"reason\":\"%s\",\"suppressed\":\"\",\"labels\":{"
                        "\"alertname\":\"Alert%zu\",\"instance\":\"host%zu\",\"severity\":"
                        "\"critical\"},\"annotations\":{\"summary\":\"it is down\"},"
                        "\"starts_at_ms\":%ld,\"ends_at_ms\":%ld,\"first_seen_ms\":%ld,"
                        "\"transitions\":1}",
                        i > from ? "," : "", before + i + 1, a->first + i + 1, 2 * a->first + i + 1,
                        a->resolved ? "resolved" : "firing", a->resolved ? "explicit" : "open",
                        a->one_incident ? 0 : a->first + i, a->first + i, n->now.wall_ms,
                        a->resolved ? n->now.wall_ms : 0, n->now.wall_ms);
        buf_add_fmt(&b, "],\"voids\":[]}");
        node_post(n, a->edge, "/federation/v1/batches", buf_str(&b));
        node_advance(n, 1);
    }
}
