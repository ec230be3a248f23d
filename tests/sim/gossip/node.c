/* Runs one node, which is either the gossip layer with peer discovery or a whole edge. It passes
 * events to the node and sends the node's output to the simulated network. Both kinds of node run
 * their due timers after each input. */
#include "common/base/hash.h"
#include "common/base/json/json.h"
#include "tests/sim/gossip/world.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#define CONFIG "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"

static struct now now_of(const struct gossip_sim *m, size_t node)
{
    return (struct now){.mono_ms = m->now_ms, .wall_ms = gossip_sim_wall_ms(m, node)};
}

static size_t seed_addresses(struct gossip_address ret[SEED_NODES], const struct gossip_sim *m)
{
    size_t n = m->o.nodes < SEED_NODES ? m->o.nodes : SEED_NODES;

    for (size_t i = 0; i < n; i++)
        ret[i] = wire_address(i);
    return n;
}

static void schedule_wake_up(struct gossip_sim *m, size_t node, int64_t at_ms)
{
    struct node *v = &m->v[node];

    if (at_ms == TIME_NEVER)
        heap_remove(&m->due, &v->wake.at);
    else
        heap_set(&m->due, &v->wake.at, max_i64(at_ms, m->now_ms));
}

/* ---- Gossip-only nodes ---- */

static void gossip_start(struct gossip_sim *m, size_t node, uint64_t seed)
{
    struct node *v = &m->v[node];
    struct gossip_options o = {.name = str_from(gossip_sim_name(node)),
                               .address = wire_address(node),
                               .meta = STR(GOSSIP_TOCSIN_META),
                               .seed = seed,
                               .timing = m->o.timing,
                               .no_awareness = m->o.no_awareness};
    struct err err;

    if (gossip_options_check(&o, &err) < 0)
        abort();
    v->gossip = gossip_new(&o, now_of(m, node));
    v->discovery = discovery_new((struct discovery_options){0}, now_of(m, node));
}

static void gossip_handle_event(struct gossip_sim *m, size_t node, const struct event *e,
                                struct gossip_output *out)
{
    struct node *v = &m->v[node];
    struct now now = now_of(m, node);
    struct str bytes = {.p = e->data, .n = e->n};
    struct gossip_address from = wire_address(e->from), known[SEED_NODES];
    uint64_t id = e->what == OPENED || e->what == BYTES || e->what == CLOSED
                      ? m->conns.v[e->conn].id[e->end]
                      : 0;

    switch (e->what) {
    case WAKE:
        break;
    case PACKET:
        gossip_packet(v->gossip, now, &from, bytes, out);
        break;
    case CONNECT:
        wire_accepted(m, e->conn, gossip_accept(v->gossip, now, &from));
        break;
    case OPENED:
        gossip_conn_opened(v->gossip, now, id, out);
        break;
    case BYTES:
        gossip_conn_bytes(v->gossip, now, id, bytes, out);
        break;
    case CLOSED:
        gossip_conn_closed(v->gossip, now, id, bytes, out);
        break;
    case RESOLVED:
        discovery_resolved(v->discovery, now, v->gossip, known, seed_addresses(known, m), out);
        break;
    }
    if (gossip_next_ms(v->gossip) <= now.mono_ms)
        gossip_tick(v->gossip, now, out);
    if (discovery_next_ms(v->discovery) <= now.mono_ms &&
        discovery_tick(v->discovery, now, v->gossip, out))
        wire_resolve(m, node);
}

static void gossip_step(struct gossip_sim *m, size_t node, const struct event *e)
{
    struct node *v = &m->v[node];
    struct gossip_output out;

    gossip_output_init(&out, m->arena);
    gossip_handle_event(m, node, e, &out);
    for (size_t i = 0; i < out.packets_n; i++)
        wire_packet(m, node, &out.packets[i]);
    for (size_t i = 0; i < out.ops_n; i++)
        wire_conn(m, node, &out.ops[i]);
    for (size_t i = 0; i < out.events_n; i++) {
        discovery_event(v->discovery, now_of(m, node), &out.events[i]);
        if (m->o.on_event != NULL)
            m->o.on_event(m, node, &out.events[i], m->o.arg);
    }
    arena_reset(m->arena);
    schedule_wake_up(m, node, min_i64(gossip_next_ms(v->gossip), discovery_next_ms(v->discovery)));
}

/* ---- Edge nodes ---- */

static void execute_output(struct gossip_sim *m, size_t node, const struct engine_cluster *out)
{
    for (size_t i = 0; i < out->packets_n; i++)
        wire_packet(m, node, &out->packets[i]);
    if (out->accepted.number != 0)
        wire_accepted(m, (size_t)out->accepted.number - 1, out->accepted.conn_id);
    for (size_t i = 0; i < out->conns_n; i++)
        wire_conn(m, node, &out->conns[i]);
    if (out->resolve)
        wire_resolve(m, node);
}

/* Runs one engine step, and commits its writes immediately. If the step responds to a request,
 * returns the HTTP status and appends the body to ret unless ret is NULL. */
static int step(struct gossip_sim *m, size_t node, struct engine_input *in, struct buf *ret)
{
    struct node *v = &m->v[node];
    struct engine_output o;
    uint64_t txn;
    bool more = false;
    int status = 0;

    in->now = now_of(m, node);
    o = engine_step(v->engine, in, m->arena);
    for (size_t i = 0; i < o.replies_n; i++) { /* At most one request is in progress. */
        status = o.replies[i].status;
        more = o.replies[i].more;
        if (ret != NULL)
            buf_add_str(ret, o.replies[i].body);
    }
    execute_output(m, node, &o.cluster);
    v->engine_wake_ms = o.wake_mono_ms;
    txn = o.rows_n > 0 ? o.txn : 0;
    arena_reset(m->arena);
    if (txn != 0) {
        struct engine_input stored = {.kind = ENGINE_STORED,
                                      .stored = {.txn = txn, .result = STORE_OK}};
        int late = step(m, node, &stored, ret);

        status = status != 0 ? status : late;
    }
    if (more) {
        struct engine_input next = {.kind = ENGINE_MORE,
                                    .request_id =
                                        in->kind == ENGINE_MORE ? in->request_id : in->request.id};

        (void)step(m, node, &next, ret);
    }
    return status;
}

static struct edge_config *config(void)
{
    struct config_report report;
    struct edge_config *c = NULL;

    config_report_init(&report, STR("alertmanager.yml"));
    if (edge_config_parse(STR(CONFIG), NULL, MATCHER_FALLBACK, &c, &report, NULL) < 0)
        abort();
    config_report_clear(&report);
    return c;
}

static void edge_start(struct gossip_sim *m, size_t node, uint64_t seed)
{
    struct gossip_address known[SEED_NODES];
    struct edge_options o = {.external_url = STR("http://edge.example:9093"),
                             .version = STR("0.34.0"),
                             .node = str_from(gossip_sim_name(node)),
                             .seed = seed,
                             .cluster = {.name = str_from(gossip_sim_name(node)),
                                         .at = wire_address(node),
                                         .peers_n = seed_addresses(known, m),
                                         .timing = m->o.timing,
                                         .settle_timeout_ms = MS_PER_MIN},
                             .peer_timeout_ms = 15 * MS_PER_S};
    struct engine_input in = {.kind = ENGINE_CONFIG, .edge_config = config()};

    m->v[node].engine = edge_new(&o);
    (void)step(m, node, &in, NULL);
    in = (struct engine_input){.kind = ENGINE_START,
                               .start = {.fresh = true,
                                         .clean = true,
                                         .uuid = "2f7c1d3e-0000-4000-8000-000000000001",
                                         .boot = "00000000000000aa"}};
    (void)step(m, node, &in, NULL);
}

static void edge_handle_event(struct gossip_sim *m, size_t node, const struct event *e)
{
    static const enum cluster_event events[] = {
        [PACKET] = CLUSTER_PACKET, [CONNECT] = CLUSTER_ACCEPTED, [OPENED] = CLUSTER_OPENED,
        [BYTES] = CLUSTER_BYTES,   [CLOSED] = CLUSTER_CLOSED,    [RESOLVED] = CLUSTER_RESOLVED};
    struct engine_input in = {.kind = ENGINE_TICK};
    struct gossip_address known[SEED_NODES];

    if (e->what != WAKE) {
        in.kind = ENGINE_CLUSTER;
        in.cluster = (struct engine_cluster_input){.what = events[e->what],
                                                   .address = wire_address(e->from),
                                                   .bytes = {.p = e->data, .n = e->n},
                                                   .addresses = known,
                                                   .addresses_n = seed_addresses(known, m)};
        if (e->what == CONNECT)
            in.cluster.number = e->conn + 1;
        else if (e->what != PACKET && e->what != RESOLVED)
            in.cluster.conn_id = m->conns.v[e->conn].id[e->end];
    }
    (void)step(m, node, &in, NULL);
    schedule_wake_up(m, node, m->v[node].engine_wake_ms);
}

int gossip_sim_request(struct gossip_sim *m, size_t node, const char *method, const char *path,
                       const char *body, struct buf *ret)
{
    struct engine_input in = {.kind = ENGINE_REQUEST,
                              .request = {.id = ++m->v[node].next_request,
                                          .listener = LISTENER_WEB,
                                          .method = str_from(method),
                                          .path = str_from(path),
                                          .content_type = STR("application/json"),
                                          .body = str_from(body)}};
    int status;

    assert(m->v[node].up && m->o.edges);
    status = step(m, node, &in, ret);
    schedule_wake_up(m, node, m->v[node].engine_wake_ms);
    return status;
}

static size_t peers_in_status(struct gossip_sim *m, size_t node)
{
    struct json_object *o = NULL, *gossip_sim = NULL, *peers = NULL;
    size_t n = 0;
    struct buf b;
    struct err err;

    buf_init(&b, 0);
    if (gossip_sim_request(m, node, "GET", "/api/v2/status", "", &b) == 200 &&
        json_parse(buf_str(&b), (struct json_opt){0}, &o, &err) == 0 &&
        json_get_object(o, "cluster", &gossip_sim, &err) == 0 && gossip_sim != NULL &&
        json_get_array(gossip_sim, "peers", &peers, &err) == 0 && peers != NULL)
        n = json_object_array_length(peers);
    json_object_put(o);
    buf_clear(&b);
    return n;
}

/* ---- Both kinds of node ---- */

void node_start(struct gossip_sim *m, size_t node)
{
    struct node *v = &m->v[node];
    uint64_t seed = hash_mix(m->o.seed, 1000 * ++v->lives + node);

    v->up = true;
    if (m->o.edges)
        edge_start(m, node, seed);
    else
        gossip_start(m, node, seed);
    schedule_wake_up(m, node, m->now_ms);
}

void node_stop(struct gossip_sim *m, size_t node)
{
    struct node *v = &m->v[node];

    gossip_free(v->gossip);
    discovery_free(v->discovery);
    if (v->engine != NULL)
        engine_free(v->engine);
    v->gossip = NULL;
    v->discovery = NULL;
    v->engine = NULL;
}

void node_handle_event(struct gossip_sim *m, size_t node, const struct event *e)
{
    if (m->o.edges)
        edge_handle_event(m, node, e);
    else
        gossip_step(m, node, e);
    if (m->o.on_step != NULL)
        m->o.on_step(m, node, m->o.arg);
}

struct gossip *gossip_sim_gossip(const struct gossip_sim *m, size_t node)
{
    return m->v[node].gossip;
}

size_t gossip_sim_present(struct gossip_sim *m, size_t node)
{
    return m->o.edges ? peers_in_status(m, node) : gossip_present(m->v[node].gossip);
}
