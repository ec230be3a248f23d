#include "global/core/api/federation/relay.h"

#include "common/base/hash.h"
#include "common/base/vec.h"
#include "global/core/api/federation/federation_internal.h"
#include "global/core/api/federation/relay_streams.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/config/config.h"

#define SCAN_MS 500
/* After a start, the edges first have this long to reconnect and send their own backlogs. */
#define START_MS 3000
/* A request is repeated after this time, and a message that took longer to arrive is dropped. */
#define POLL_MS 5000
#define SILENT_POLL_MS 30000 /* Applies instead while all requested streams are silent. */
/* The pause after a response. Each requested stream adds a millisecond, which limits the traffic.
 */
#define PAUSE_MS 50

struct peer {
    char name[IDENTITY_NAME_MAX + 1];
    /* This node's requests. The first three members come from the peer's last response. */
    uint64_t boot, revision, listed_hash;
    int64_t ask_mono_ms;
    /* The peer's request that waits for news. There is none if `arena` is NULL. */
    struct arena *arena;
    struct relay_request request;
    int64_t received_mono_ms;
    uint64_t checked_revision;
};

struct stream_relay {
    struct peer *v;
    size_t n, cap;
    /* The result of the last scan of the streams. */
    int64_t scan_mono_ms;
    uint64_t needed_hash;
    size_t needed_n;
    int64_t
        poll_ms; /* The interval of the requests, or TIME_NEVER if no needed stream can change. */
};

struct stream_relay *stream_relay_new(void)
{
    return xcalloc(1, sizeof(struct stream_relay));
}

void stream_relay_free(struct global *g)
{
    struct stream_relay *t = node_modules(g)->relay;

    VEC_EACH (t, struct peer, p)
        arena_free(p->arena);
    VEC_CLEAR(t);
    free(t);
}

/* The cluster and the configuration both limit the number of names. */
static struct peer *peer_get(const struct global *g, struct str name)
{
    struct stream_relay *t = node_modules(g)->relay;
    struct peer *ret;

    VEC_EACH (t, struct peer, p) {
        if (str_eq_c(name, p->name))
            return p;
    }
    ret = VEC_PUSH(t);
    *ret = (struct peer){0};
    str_copy(ret->name, sizeof(ret->name), name);
    return ret;
}

static uint64_t boot_id(const struct global *g)
{
    return xxh64(node_context(g)->boot, strlen(node_context(g)->boot), 0);
}

/* ---- requesting ---- */

static bool is_probed(const struct stream *s)
{
    return s->contact == CONTACT_PROBE_DUE || s->contact == CONTACT_PROBED;
}

/* Finds the streams that this node needs. If they have changed, each peer is asked again. */
static void scan_streams(const struct global *g, struct stream_relay *t)
{
    uint64_t hash = 0;

    t->scan_mono_ms = node_now(g).mono_ms + SCAN_MS;
    t->needed_n = 0;
    t->poll_ms = TIME_NEVER;
    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (!relay_is_needed(g, s))
            continue;
        t->needed_n++;
        if (!s->silent || !stream_is_replaced(s))
            t->poll_ms = min_i64(t->poll_ms, s->silent ? SILENT_POLL_MS : POLL_MS);
        hash += hash_mix(s->number, 2U * is_probed(s) + stream_connected(s));
    }
    VEC_EACH (t, struct peer, p) {
        if (hash != t->needed_hash || !node_status_relays(g, str_from(p->name)))
            p->revision = p->ask_mono_ms = 0;
    }
    t->needed_hash = hash;
}

static void ask(struct global *g, const struct peer *p)
{
    struct relay_request r = {.token = {boot_id(g), node_now(g).mono_ms},
                              .peer_boot = p->boot,
                              .revision = p->revision,
                              .listed_hash = p->listed_hash,
                              .streams_hash = streams_hash(g),
                              .cursors = xcalloc(stream_count(g) + 1, sizeof(*r.cursors))};
    struct buf text CLEARED = BUF_EMPTY;

    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (relay_is_needed(g, s) && r.cursors_n < RELAY_STREAMS_MAX)
            r.cursors[r.cursors_n++] = (struct relay_cursor){
                str_from(s->uuid), stream_known(s)->epoch, stream_known(s)->cursor, is_probed(s)};
    }
    relay_request_write(&text, &r);
    free(r.cursors);
    node_modules(g)->federation_counts->relay_requests +=
        global_cluster_send_relay(g, str_from(p->name), CLUSTER_MESSAGE_RELAY_ASK, buf_str(&text));
}

/* Returns when the next request to the peer is due. */
static int64_t poll_peer(struct global *g, const struct stream_relay *t, struct peer *p)
{
    uint64_t hash = node_status_streams_hash(g, str_from(p->name));

    if (t->poll_ms == TIME_NEVER && (t->needed_n == 0 || p->revision != 0) &&
        (hash == streams_hash(g) || hash == p->listed_hash))
        return TIME_NEVER;
    if (node_now(g).mono_ms >= p->ask_mono_ms) {
        p->ask_mono_ms =
            node_now(g).mono_ms +
            (p->revision != 0 && t->poll_ms == SILENT_POLL_MS ? SILENT_POLL_MS : POLL_MS);
        ask(g, p);
    }
    return p->ask_mono_ms;
}

bool stream_relay_on_response(struct global *g, struct str node, struct str text, struct out *out)
{
    struct peer *p = peer_get(g, node);
    struct relay_response r;
    bool has_room = true;

    if (relay_response_read(arena_str(out_arena(out), text), out_arena(out), &r) < 0)
        return false;
    /* The ages in a delayed or replayed response are wrong. */
    if (r.token.boot != boot_id(g) || r.token.mono_ms < node_now(g).mono_ms - POLL_MS)
        return true;
    for (size_t n = 0; n < r.streams_n; n++)
        has_room &= relay_apply(g, &r.streams[n], out);
    p->boot = r.boot;
    p->revision = r.revision;
    p->listed_hash = r.streams_hash;
    if (has_room)
        p->ask_mono_ms = node_now(g).mono_ms + PAUSE_MS + (int64_t)node_modules(g)->relay->needed_n;
    return true;
}

/* ---- responding ---- */

static void forget_request(struct peer *p)
{
    arena_free(p->arena);
    p->arena = NULL;
}

bool stream_relay_on_request(struct global *g, struct str node, struct str text,
                             struct out *out UNUSED)
{
    struct peer *p = peer_get(g, node);

    forget_request(p);
    p->arena = arena_new(0);
    if (relay_request_read(arena_str(p->arena, text), p->arena, &p->request) < 0) {
        forget_request(p);
        return false;
    }
    p->received_mono_ms = node_now(g).mono_ms;
    p->checked_revision = 0;
    if (p->request.peer_boot != boot_id(g))
        p->request.revision = 0;
    for (size_t n = 0; n < p->request.cursors_n; n++) {
        const struct relay_cursor *c = &p->request.cursors[n];
        struct stream *s = c->probe ? stream_find(g, c->uuid) : NULL;

        if (s != NULL && stream_is_direct(s))
            stream_probe(g, s);
    }
    return true;
}

static void respond(struct global *g, struct peer *p)
{
    struct relay_response r = {.token = p->request.token,
                               .boot = boot_id(g),
                               .revision = streams_revision(g),
                               .streams_hash = streams_hash(g)};
    struct buf text CLEARED = BUF_EMPTY;

    r.token.mono_ms += node_now(g).mono_ms - p->received_mono_ms;
    relay_collect(g, &p->request, p->arena, &r);
    relay_response_write(&text, &r);
    (void)global_cluster_send_relay(g, str_from(p->name), CLUSTER_MESSAGE_RELAY, buf_str(&text));
    forget_request(p);
}

int64_t stream_relay_run(struct global *g)
{
    struct stream_relay *t = node_modules(g)->relay;
    int64_t now_ms = node_now(g).mono_ms, wake = node_context(g)->started_mono_ms + START_MS;

    VEC_EACH (t, struct peer, p) {
        if (now_ms - p->received_mono_ms > SILENT_POLL_MS + POLL_MS)
            forget_request(p);
        if (p->arena != NULL && p->checked_revision != streams_revision(g) &&
            relay_has_news(g, &p->request))
            respond(g, p);
        p->checked_revision = streams_revision(g);
    }
    if (global_cluster_node_count(g) == 0)
        return TIME_NEVER;
    if (now_ms < wake)
        return wake;
    if (now_ms >= t->scan_mono_ms)
        scan_streams(g, t);
    wake = TIME_NEVER; /* The cluster's own timers cause the steps for further scans. */
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (node_status_relays(g, name))
            wake = min_i64(wake, poll_peer(g, t, peer_get(g, name)));
    }
    return wake;
}
