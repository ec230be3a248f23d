#include "tests/bench/scale_net.h"

#include "common/base/map.h"
#include "common/base/vec.h"

#include <time.h>

#define WALL_START_MS INT64_C(1800000000000)
/* Flags the ids of requests that the benchmark sends, rather than a node. */
#define BENCH_REQUEST (UINT64_C(1) << 60)

struct net_event {
    struct heap_node at;
    TAILQ_ENTRY(net_event) link;
    size_t to;
    struct engine_input in;
    uint64_t stream;  /* Connection of a cluster event, or 0. */
    uint64_t timeout; /* If not 0, the event is the timeout of the call with this id. */
    char texts[];
};

struct net_call { /* A request from an edge that is waiting for its response or timeout. */
    uint64_t id, send_id;
    size_t from, to;
    UT_hash_handle hh;
};

struct net_stream { /* A gossip connection. */
    size_t nodes[2];
    uint64_t ids[2];
};

struct gossip_address net_address(size_t node)
{
    return (struct gossip_address){
        .n = 4, .bytes = {10, 0, (uint8_t)((node + 1) >> 8), (uint8_t)(node + 1)}, .port = 9194};
}

static size_t node_at(struct gossip_address a)
{
    return ((size_t)a.bytes[2] << 8) + a.bytes[3] - 1;
}

/* ---- events ---- */

static struct str copy_text(char **to, struct str s)
{
    char *p = *to;

    if (s.n > 0)
        memcpy(p, s.p, s.n);
    *to += s.n;
    return (struct str){p, s.n};
}

static struct net_event *event_new(struct net *net, size_t to, int64_t at_us,
                                   enum engine_input_kind kind, size_t bytes)
{
    struct net_event *e = xmalloc(sizeof(*e) + bytes);

    *e = (struct net_event){.to = to, .in = {.kind = kind}};
    heap_set(&net->events, &e->at, at_us);
    return e;
}

static void deliver(struct net *net, size_t to, int64_t at_us, uint64_t send_id, int status,
                    struct str body)
{
    struct net_event *e = event_new(net, to, at_us, ENGINE_DELIVERED, body.n);
    char *texts = e->texts;

    e->in.delivery =
        (struct engine_delivery){.send_id = send_id,
                                 .outcome = status > 0 ? SEND_ANSWERED : SEND_AMBIGUOUS,
                                 .status = status,
                                 .body = copy_text(&texts, body),
                                 .retry_after_ms = -1};
}

static struct engine_request *request(struct net *net, size_t to, int64_t at_us, const char *method,
                                      struct str target, struct str body)
{
    struct net_event *e = event_new(net, to, at_us, ENGINE_REQUEST, target.n + body.n);
    size_t mark = str_find_char(target, '?');
    char *texts = e->texts;

    target = copy_text(&texts, target);
    e->in.request = (struct engine_request){.id = BENCH_REQUEST | ++net->last_call,
                                            .method = str_from(method),
                                            .path = str_sub(target, 0, mark),
                                            .query = str_sub(target, mark + 1, target.n),
                                            .content_type = STR("application/json"),
                                            .body = copy_text(&texts, body)};
    return &e->in.request;
}

void net_post(struct net *net, size_t node, struct str path, struct str body)
{
    request(net, node, net->now_us, "POST", path, body)->who =
        (struct principal){.kind = PRINCIPAL_USER, .user = STR("alice")};
}

/* ---- federation requests ---- */

static void call_begin(struct net *net, size_t from, const struct engine_send *s)
{
    int64_t at_us = net->nodes[from].busy_us;
    struct net_call *c = xcalloc(1, sizeof(*c));
    struct str rest = str_sub(s->url, strlen("https://"), s->url.n);
    struct engine_request *r;

    *c = (struct net_call){.send_id = s->id, .from = from, .to = (size_t)(s->peer.p[1] - '1')};
    r = request(net, c->to, at_us + NET_HOP_US, s->method,
                str_sub(rest, str_find_char(rest, '/'), rest.n), s->body);
    r->id = c->id = net->last_call;
    r->listener = LISTENER_FEDERATION;
    r->who = (struct principal){.kind = PRINCIPAL_PEER, .identity = net->nodes[from].identity};
    HASH_ADD(hh, net->calls, id, sizeof(c->id), c);
    event_new(net, from, at_us + s->timeout_ms * 1000, ENGINE_TICK, 0)->timeout = c->id;
}

/* Completes a call and delivers the result to the edge. A `status` of 0 means that the call timed
 * out. */
static void call_end(struct net *net, uint64_t id, int64_t at_us, int status, struct str body)
{
    struct net_call *c;

    HASH_FIND(hh, net->calls, &id, sizeof(id), c);
    if (c == NULL)
        return;
    deliver(net, c->from, at_us, c->send_id, status, body);
    if (status == 0) {
        net->nodes[c->to].timeouts++;
        event_new(net, c->to, at_us + NET_HOP_US, ENGINE_CLIENT_GONE, 0)->in.request_id = id;
    }
    HASH_DEL(net->calls, c);
    free(c);
}

/* ---- gossip ---- */

static struct net_event *send_cluster_event(struct net *net, size_t from, size_t to,
                                            enum cluster_event what, uint64_t stream,
                                            struct str bytes)
{
    struct net_event *e =
        event_new(net, to, net->nodes[from].busy_us + NET_HOP_US, ENGINE_CLUSTER, bytes.n);
    char *texts = e->texts;

    e->stream = stream;
    e->in.cluster = (struct engine_cluster_input){.what = what,
                                                  .address = net_address(from),
                                                  .number = what == CLUSTER_ACCEPTED ? stream : 0,
                                                  .bytes = copy_text(&texts, bytes)};
    net->nodes[from].sent_bytes += bytes.n;
    return e;
}

static void apply_conn_op(struct net *net, size_t from, const struct gossip_conn_op *op)
{
    if (op->what == GOSSIP_CONN_OPEN) {
        size_t to = node_at(op->to);

        *VEC_PUSH(&net->streams) = (struct net_stream){.nodes = {from, to}, .ids = {op->id}};
        (void)send_cluster_event(net, from, to, CLUSTER_ACCEPTED, net->streams.n, STR_EMPTY);
        return;
    }
    for (size_t i = net->streams.n; i > 0; i--) {
        const struct net_stream *s = &net->streams.v[i - 1];
        int end = s->nodes[1] == from;

        if (s->nodes[end] != from || s->ids[end] != op->id)
            continue;
        (void)send_cluster_event(net, from, s->nodes[!end],
                                 op->what == GOSSIP_CONN_WRITE ? CLUSTER_BYTES : CLUSTER_CLOSED, i,
                                 op->bytes);
        return;
    }
}

static void process_cluster_output(struct net *net, size_t from, const struct engine_cluster *c)
{
    for (size_t i = 0; i < c->packets_n; i++)
        (void)send_cluster_event(net, from, node_at(c->packets[i].to), CLUSTER_PACKET, 0,
                                 c->packets[i].bytes);
    if (c->accepted.number != 0) {
        struct net_stream *s = &net->streams.v[c->accepted.number - 1];

        s->ids[1] = c->accepted.conn_id;
        (void)send_cluster_event(net, from, s->nodes[0],
                                 s->ids[1] != 0 ? CLUSTER_OPENED : CLUSTER_CLOSED,
                                 c->accepted.number, STR_EMPTY);
    }
    for (size_t i = 0; i < c->conns_n; i++)
        apply_conn_op(net, from, &c->conns[i]);
    if (c->resolve) {
        struct net_event *e = send_cluster_event(net, from, from, CLUSTER_RESOLVED, 0, STR_EMPTY);
        bool is_edge = from >= net->globals_n;

        e->in.cluster.addresses =
            &net->addresses[is_edge ? from - (from - net->globals_n) % EDGES : 0];
        e->in.cluster.addresses_n = is_edge ? EDGES : net->globals_n;
    }
}

/* ---- steps ---- */

static void process_output(struct net *net, size_t from, const struct engine_output *o)
{
    struct net_node *n = &net->nodes[from];

    for (size_t i = 0; i < o->rows_n; i++)
        n->row_bytes += o->rows[i].key.n + o->rows[i].value.n;
    if (o->rows_n > 0) { /* Transactions that arrive during a commit share the next commit. */
        if (n->stored_us < n->busy_us + NET_COMMIT_US)
            n->stored_us = max_i64(n->stored_us, n->busy_us) + NET_COMMIT_US;
        event_new(net, from, n->stored_us, ENGINE_STORED, 0)->in.stored.txn = o->txn;
    }
    for (const struct engine_send *s = o->sends; s < o->sends + o->sends_n; s++) {
        n->sent_bytes += s->body.n;
        if (s->cancel)
            continue;
        if (s->kind == SEND_UPLINK) {
            call_begin(net, from, s);
            continue;
        }
        net->on_page(net, s->body, net->arg);
        deliver(net, from, n->busy_us + NET_RECEIVER_US, s->id, 200, STR_EMPTY);
    }
    for (const struct engine_reply *r = o->replies; r < o->replies + o->replies_n; r++) {
        n->sent_bytes += r->body.n;
        net->confirmed += (r->request_id & BENCH_REQUEST) != 0 && r->status == 200;
        call_end(net, r->request_id, n->busy_us + NET_HOP_US, r->status, r->body);
    }
    process_cluster_output(net, from, &o->cluster);
}

static double cpu_s(void)
{
    struct timespec t;

    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void schedule(struct net *net, struct net_node *n)
{
    int64_t at_us = TAILQ_EMPTY(&n->inbox) ? n->wake_us : net->now_us;

    heap_set(&net->ready, &n->next, max_i64(at_us, n->busy_us));
}

void net_step(struct net *net, size_t node, struct engine_input *in)
{
    struct net_node *n = &net->nodes[node];
    double took_s = -cpu_s();
    struct engine_output o;

    in->now = (struct now){.mono_ms = MS_PER_DAY + net->now_us / 1000,
                           .wall_ms = WALL_START_MS + net->wall_offset_ms + net->now_us / 1000};
    o = engine_step(n->engine, in, net->arena);
    took_s = net->ignores_cpu ? 0 : took_s + cpu_s();
    n->cpu_s += took_s;
    n->step_s = took_s > n->step_s ? took_s : n->step_s;
    n->busy_us = net->now_us + 1 + (int64_t)(took_s * 1e6);
    n->wake_us = o.wake_mono_ms == TIME_NEVER ? TIME_NEVER : (o.wake_mono_ms - MS_PER_DAY) * 1000;
    process_output(net, node, &o);
    arena_reset(net->arena);
    schedule(net, n);
}

static void serve(struct net *net, struct net_node *n)
{
    struct net_event *e = TAILQ_FIRST(&n->inbox);
    size_t node = (size_t)(n - net->nodes);

    if (n->is_down) {
        heap_remove(&net->ready, &n->next);
        return;
    }
    if (e == NULL) {
        net_step(net, node, &(struct engine_input){.kind = ENGINE_TICK});
        return;
    }
    TAILQ_REMOVE(&n->inbox, e, link);
    if (e->stream != 0) {
        const struct net_stream *s = &net->streams.v[e->stream - 1];

        e->in.cluster.conn_id = s->ids[s->nodes[1] == node];
    }
    net_step(net, node, &e->in);
    free(e);
}

static void arrive(struct net *net, struct net_event *e)
{
    heap_remove(&net->events, &e->at);
    if (e->timeout != 0) {
        call_end(net, e->timeout, net->now_us, 0, STR_EMPTY);
        free(e);
        return;
    }
    TAILQ_INSERT_TAIL(&net->nodes[e->to].inbox, e, link);
    schedule(net, &net->nodes[e->to]);
}

void net_run(struct net *net, int64_t us)
{
    int64_t until_us = net->now_us + us;

    for (;;) {
        int64_t event_us = heap_next_ms(&net->events), ready_us = heap_next_ms(&net->ready);

        if (min_i64(event_us, ready_us) > until_us)
            break;
        net->now_us = max_i64(net->now_us, min_i64(event_us, ready_us));
        if (event_us <= ready_us)
            arrive(net, CONTAINER_OF(heap_first(&net->events), struct net_event, at));
        else
            serve(net, CONTAINER_OF(heap_first(&net->ready), struct net_node, next));
    }
    net->now_us = until_us;
}

/* ---- setup and teardown ---- */

void net_init(struct net *net, size_t globals_n, size_t n)
{
    *net = (struct net){.nodes = xcalloc(n, sizeof(*net->nodes)),
                        .globals_n = globals_n,
                        .n = n,
                        .arena = arena_new(KIB(256))};
    net->addresses = xcalloc(n, sizeof(*net->addresses));
    heap_init(&net->events);
    heap_init(&net->ready);
    for (size_t i = 0; i < n; i++) {
        TAILQ_INIT(&net->nodes[i].inbox);
        net->addresses[i] = net_address(i);
    }
}

void net_clear(struct net *net)
{
    struct net_call *c, *next_call;
    struct net_event *e, *next;
    struct heap_node *first;

    while ((first = heap_first(&net->events)) != NULL) {
        heap_remove(&net->events, first);
        free(CONTAINER_OF(first, struct net_event, at));
    }
    heap_clear(&net->events);
    heap_clear(&net->ready);
    for (size_t i = 0; i < net->n; i++) {
        TAILQ_FOREACH_SAFE (e, &net->nodes[i].inbox, link, next)
            free(e);
        engine_free(net->nodes[i].engine);
    }
    HASH_ITER (hh, net->calls, c, next_call) {
        HASH_DEL(net->calls, c);
        free(c);
    }
    VEC_CLEAR(&net->streams);
    arena_free(net->arena);
    free(net->addresses);
    free(net->nodes);
}
