#include "tests/bench/hierarchy.h"
#include "global/core/global.h"
#include "global/core/incident/incident_table.h"

#include "common/base/json/json.h"
#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/incident/incident.h"
#include "global/core/node/node.h"
#include "global/core/node/state.h"
#include "global/core/replication/mirror_codec.h"

#include <stdio.h>
#include <time.h>

#define BOOT "b007b007b007b007"
/* The bits of a request id from this one up hold the polling edge's number plus 1. */
#define POLL_SHIFT 40
/* A site's first edge has the site's number. Add this offset to get its second edge. */
#define SECOND_EDGE 100000
#define ROWS_MAX 50    /* Maximum rows per batch. */
#define WIDE_ALERTS 20 /* Alerts per site in the "wide" workload. */
#define TERM_MS (10 * MS_PER_S)

static const char config_text[] =
    "receivers: [{name: sre, webhook_configs: [{url: 'http://sre/'}]}]\n"
    "teams: [{name: root, escalation_policy: sre, roles: {primary: sre}}]\n"
    "escalation_policies: [{name: sre, steps: [{notify: [{role: primary}], delay: 5m}]}]\n"
    "cluster: {secret_file: key}\n"
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n";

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

/* Runs and measures `part`. Callgrind can select it with --toggle-collect=meter_run. */
static void __attribute__((noinline)) meter_run(void (*part)(void *arg), void *arg)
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

struct node {
    struct engine *engine;
    struct arena *arena;
    struct now now;
    int64_t wake_mono_ms;
    struct row *disk;
    struct {
        struct event *v;
        size_t n, cap;
    } events;
    size_t events_done;
    uint64_t requests;
    size_t sites;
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
        if (!o->sends[i].cancel)
            *VEC_PUSH(&n->events) = (struct event){.kind = ENGINE_DELIVERED, .id = o->sends[i].id};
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

static void step(struct node *n, struct engine_input *in)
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
    step(n, &in);
}

#define STREAM_FMT "%08zx-1111-4111-8111-111111111111"

static void poll_again(struct node *n, size_t edge, uint64_t since)
{
    struct buf query CLEARED = BUF_EMPTY;

    buf_add_fmt(&query, "stream=" STREAM_FMT "&epoch=1&since=%lu&kinds=", edge, since);
    request(n, edge, (uint64_t)(edge + 1) << POLL_SHIFT, "GET", "/federation/v1/directives",
            buf_str(&query), STR_EMPTY);
}

/* Delivers pending events until none are left. */
static void settle(struct node *n)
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
        step(n, &in);
    }
    n->events.n = n->events_done = 0;
}

static void advance_time(struct node *n, int64_t ms)
{
    int64_t end = n->now.mono_ms + ms;

    for (int64_t at = n->wake_mono_ms; at <= end; at = n->wake_mono_ms) {
        struct engine_input in = {.kind = ENGINE_TICK};

        at = max_i64(at, n->now.mono_ms);
        n->now.wall_ms += at - n->now.mono_ms;
        n->now.mono_ms = at;
        step(n, &in);
        settle(n);
    }
    n->now.wall_ms += end - n->now.mono_ms;
    n->now.mono_ms = end;
}

static void post(struct node *n, size_t edge, const char *path, struct str body)
{
    request(n, edge, 0, "POST", path, STR_EMPTY, body);
    settle(n);
}

/* Sends a heartbeat in which the edge grants paging duty to the node. */
static void grant(struct node *n, size_t edge)
{
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_fmt(&b,
                "{\"v\":1,\"stream\":\"" STREAM_FMT "\",\"epoch\":1,\"boot\":\"9f\",\"high\":0,"
                "\"settled\":true,\"firing\":0,\"holder\":\"\",\"echo\":{\"node\":\"%s\","
                "\"boot\":\"" BOOT "\",\"mono_ms\":%ld}}",
                edge, node_name((struct global *)n->engine), n->now.mono_ms);
    post(n, edge, "/federation/v1/heartbeats", buf_str(&b));
}

static void start(struct node *n)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};
    struct config_report report;
    struct err err;

    config_report_init(&report, STR("global.yml"));
    if (global_config_parse(str_from(config_text), MATCHER_FALLBACK, &in.global_config, &report) <
            0 ||
        global_config_set_secret(in.global_config, STR("0123456789abcdef0123456789abcdef"), &err) <
            0)
        abort();
    config_report_clear(&report);
    step(n, &in);
    for (const struct row *r = n->disk; r != NULL; r = r->hh.next) {
        in = (struct engine_input){.kind = ENGINE_RESTORE};
        in.row.kind = (uint32_t)r->key[0];
        in.row.key = (struct str){r->key + 1, r->key_n - 1};
        in.row.value = (struct str){r->value, r->value_n};
        step(n, &in);
    }
    in = (struct engine_input){.kind = ENGINE_START, .start = {.fresh = n->disk == NULL}};
    memcpy(in.start.uuid, "99999999-9999-4999-8999-999999999999", 37);
    memcpy(in.start.boot, BOOT, 17);
    step(n, &in);
    settle(n);
}

static void make(struct node *n, const char *name)
{
    n->engine = global_new(&(struct global_options){.node = name,
                                                    .external_url = "https://g:9193",
                                                    .version = "1",
                                                    .limits = global_limits_for(1000000)});
}

static struct node *node_new(const char *name, size_t sites)
{
    struct node *n = xcalloc(1, sizeof(*n));

    n->arena = arena_new(0);
    n->now = (struct now){.mono_ms = MS_PER_DAY, .wall_ms = INT64_C(1800000000000)};
    n->sites = sites;
    make(n, name);
    start(n);
    for (size_t i = 0; i < sites; i++) {
        grant(n, i);
        poll_again(n, i, 0);
        settle(n);
    }
    return n;
}

/* Frees the node. Exits with an error unless the node has the expected number of incidents, because
 * the workload would then be invalid. */
static void node_free(struct node *n, size_t incidents)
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

/* Simulates the exit of the process. Call start() to restart the node. */
static void stop(struct node *n)
{
    char name[IDENTITY_NAME_MAX + 1];

    memcpy(name, node_name((struct global *)n->engine), sizeof(name));
    engine_free(n->engine);
    make(n, name);
    HASH_SORT(n->disk, by_key);
}

/* ---- alerts ---- */

struct alerts {
    size_t n, edge, batch; /* `batch` is the number of rows per batch. */
    bool one_incident;     /* All alerts belong to one incident. */
    bool resolved;         /* Resolve the alerts, which must have been sent as firing before. */
};

/* Sends the alerts in batches, and renews the paging duty when necessary. */
static void send_alerts(struct node *n, const struct alerts *a)
{
    int64_t granted_mono_ms = 0;
    size_t before = a->resolved ? a->n : 0; /* Rows already sent in the stream. */

    for (size_t from = 0; from < a->n; from += a->batch) {
        size_t to = from + a->batch < a->n ? from + a->batch : a->n;
        struct buf b CLEARED = BUF_EMPTY;

        if (n->now.mono_ms - granted_mono_ms >= TERM_MS) {
            grant(n, a->edge);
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
                        i > from ? "," : "", before + i + 1, i + 1, i + 1,
                        a->resolved ? "resolved" : "firing", a->resolved ? "explicit" : "open",
                        a->one_incident ? 0 : i, i, n->now.wall_ms,
                        a->resolved ? n->now.wall_ms : 0, n->now.wall_ms);
        buf_add_fmt(&b, "],\"voids\":[]}");
        post(n, a->edge, "/federation/v1/batches", buf_str(&b));
        advance_time(n, 1);
    }
}

/* ---- workloads ---- */

struct part {
    struct node *node, *other;
    struct alerts alerts;
};

static void part_alerts(void *arg)
{
    const struct part *p = arg;

    send_alerts(p->node, &p->alerts);
}

static void run_sites(size_t size, size_t sites)
{
    struct part p = {.node = node_new("g1", sites), .alerts = {.n = size, .batch = 1}};

    meter_run(part_alerts, &p);
    node_free(p.node, size);
}

static void run_storm(size_t size, size_t sites)
{
    struct part p = {.node = node_new("g1", sites), .alerts = {.n = size, .batch = ROWS_MAX}};

    meter_run(part_alerts, &p);
    node_free(p.node, size);
}

static void run_full(size_t size, size_t sites)
{
    struct part p = {.node = node_new("g1", sites), .alerts = {.n = size, .batch = 1}};

    ((struct global *)p.node->engine)->context.limits.incidents_max = size / 2;
    meter_run(part_alerts, &p);
    node_free(p.node, size);
}

/* Makes the first edge deliver the other node's mirrors, and then all alerts. */
static void part_join(void *arg)
{
    const struct part *p = arg;
    const struct global *other = (const struct global *)p->other->engine;
    const struct mirror *m = mirror_own_first(other);

    while (m != NULL) {
        struct buf b CLEARED = BUF_EMPTY;
        struct json_writer w;

        buf_add_fmt(&b, "{\"v\":1,\"stream\":\"" STREAM_FMT "\",\"mirrors\":", (size_t)0);
        json_writer_init(&w, &b);
        json_open_array(&w);
        for (size_t i = 0; i < ROWS_MAX && m != NULL; i++, m = TAILQ_NEXT(m, link)) {
            json_open_object(&w);
            mirror_write(&w, m);
            json_close_object(&w);
        }
        json_close_array(&w);
        buf_add_char(&b, '}');
        post(p->node, 0, "/federation/v1/journal", buf_str(&b));
    }
    send_alerts(p->node, &p->alerts);
}

static void run_join(size_t size, size_t sites)
{
    struct part p = {.node = node_new("g1", sites),
                     .other = node_new("g2", sites),
                     .alerts = {.n = size, .batch = ROWS_MAX}};

    send_alerts(p.other, &p.alerts);
    meter_run(part_join, &p);
    node_free(p.node, size);
    node_free(p.other, size);
}

/* Makes both edges of the site report all alerts. */
static void part_both(void *arg)
{
    struct part *p = arg;

    p->alerts.edge = SECOND_EDGE;
    send_alerts(p->node, &p->alerts);
    p->alerts.edge = 0;
    send_alerts(p->node, &p->alerts);
}

static void run_end(size_t size, size_t sites)
{
    struct part p = {.node = node_new("g1", sites),
                     .alerts = {.n = size, .batch = ROWS_MAX, .one_incident = true}};

    part_both(&p);
    p.alerts.resolved = true;
    meter_run(part_both, &p);
    node_free(p.node, 1);
}

/* Makes each site in turn report its alerts. */
static void part_wide(void *arg)
{
    struct part *p = arg;

    for (p->alerts.edge = 0; p->alerts.edge < p->node->sites; p->alerts.edge++)
        send_alerts(p->node, &p->alerts);
    advance_time(p->node, THROTTLE_PUBLISH_MAX_MS);
}

static void run_wide(size_t size, size_t sites)
{
    struct part p = {.node = node_new("g1", size / WIDE_ALERTS + 1),
                     .alerts = {.n = WIDE_ALERTS, .batch = WIDE_ALERTS / 4, .one_incident = true}};

    (void)sites;
    meter_run(part_wide, &p);
    node_free(p.node, 1);
}

static void part_start(void *arg)
{
    const struct part *p = arg;

    start(p->node);
}

static void run_start(size_t size, size_t sites)
{
    struct part p = {.node = node_new("g1", sites), .alerts = {.n = size, .batch = ROWS_MAX}};

    send_alerts(p.node, &p.alerts);
    stop(p.node);
    meter_run(part_start, &p);
    node_free(p.node, size);
}

const struct hierarchy_load hierarchy_loads[] = {
    {"sites", "incidents at one site, one after the other, while the others' edges poll", run_sites,
     200, 2, 10},
    {"storm", "incidents at one site, many at once", run_storm, 300, 1, 0},
    {"full", "incidents open beyond the bound of those that are kept", run_full, 300, 1, 0},
    {"join", "another node's mirrors and all alerts come to a node with an empty store", run_join,
     300, 1, 0},
    {"end", "the alerts of one incident end", run_end, 300, 1, 0},
    {"wide", "the alerts of one incident come from more and more sites", run_wide, 640, 1, 0},
    {"start", "a start with incidents in the store", run_start, 300, 1, 0},
    {.name = NULL},
};
