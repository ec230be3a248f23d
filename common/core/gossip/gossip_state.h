/* Internal state shared by gossip.c, gossip_send.c, peer_state.c, probe.c and state_exchange.c. No
 * other file should include this header. */
#pragma once

#include "common/base/heap.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/base/rand.h"
#include "common/core/gossip/broadcasts.h"
#include "common/core/gossip/gossip.h"
#include "common/core/gossip/wire/conn_message.h"
#include "common/core/gossip/wire/messages.h"

#define ACCUSERS_MAX 16
#define RELAYS_MAX 256
#define INCARNATION_JUMP_MAX (UINT32_C(1) << 20)
/* Highest incarnation accepted for a previously unknown peer. */
#define INCARNATION_FIRST_MAX (UINT32_C(1) << 31)
/* Maximum number of long broadcasts written concurrently. It is far below a peer's limit on
 * connections from one address, because connections to a paused peer pile up there, at ten per
 * second during a burst. */
#define OVERSIZE_OPEN_MAX 4
#define SEND_RETRY_MS MS_PER_S /* Delay before retrying a failed message to a peer. */
/* Limit on the bytes of incomplete messages buffered over all connections. */
#define CONN_BUFFERED_MAX MIB(64)

enum timer_kind {
    TIMER_PROBE_TICK,
    TIMER_PROBE_WAIT,
    TIMER_PROBE_END,
    TIMER_GOSSIP,
    TIMER_PUSH_PULL,
    TIMER_SUSPICION,
    TIMER_RELAY,
    TIMER_CONN
};

struct timer {
    struct heap_node node;
    enum timer_kind kind;
};

/* A peer, with the state of its suspicion while it is suspect. */
struct peer {
    struct gossip_peer m; /* Owns its strings. */
    UT_hash_handle hh;
    size_t position; /* Index in gossip.list. */
    struct timer suspicion;
    uint64_t accusers[ACCUSERS_MAX]; /* Hashes of the names of the nodes that suspect this peer. */
    unsigned accusers_n;
    /* Number of confirmations that reduces the suspicion timeout to its minimum. */
    unsigned confirmations_needed;
    int64_t suspected_ms, min_ms, max_ms;
    int64_t conflict_logged_ms;
    /* Number of consecutive probes that the peer answered late or only indirectly. */
    unsigned late_acks;
    unsigned tcp_only_probes; /* Number of consecutive probes that it answered only over TCP. */
    struct gossip_peer_stats stats;
};

/* An indirect ping that this node performs for another node. */
struct relay {
    UT_hash_handle hh;
    uint32_t seq, requester_seq;
    struct gossip_address requester;
    bool nack; /* True if the requester wants a nack and none has been sent yet. */
    struct timer timer;
};

/* The current probe. Only one runs at a time. It first waits for a direct ack, then tries indirect
 * pings and TCP until the `end` timer fires. */
struct probe {
    struct peer *target; /* NULL if no probe is in progress. */
    int64_t began_ms;
    uint32_t seq;
    unsigned expected, nacks;
    bool tcp_ok;
    /* True if the TCP connection was refused or closed, so the peer is not listening. */
    bool refused;
    bool tick_missed; /* True if the next probe is overdue and starts as soon as this one ends. */
    uint64_t conn_id; /* ID of the TCP ping's connection, or 0 if there is none. */
    struct timer wait, end;
};

struct shared_message { /* A reference-counted message that is sent over one or more connections. */
    TAILQ_ENTRY(shared_message) link;
    size_t refs;
    bool ours_only;
    /* For a long broadcast in progress, the number of connections not yet written to. */
    size_t unwritten;
    size_t n;
    char data[];
};

enum purpose { CONN_ACCEPTED, CONN_JOIN, CONN_EXCHANGE, CONN_SEND, CONN_PROBE };

struct conn {
    UT_hash_handle hh;
    uint64_t id;
    enum purpose purpose;
    struct gossip_address address;
    char *peer; /* Name of the peer that was dialed, or NULL if unknown. */
    struct conn_reader reader;
    struct { /* Used only for CONN_SEND. */
        struct shared_message *message;
        bool is_pending_write; /* True if this connection is counted in message->unwritten. */
        bool written;
        bool is_retry;     /* True if this is the retry after a failed attempt. */
        bool dial_pending; /* True if the connection will be dialed when its timer fires. */
    } send;
    struct timer timer;
};

struct gossip {
    struct gossip_options options; /* Owns its strings. */
    struct gossip_timing timing;
    struct rand rand;
    struct heap timers;
    struct timer probe_tick, gossip_tick, push_pull_tick;

    struct peer *by_name;
    struct peer **list; /* All peers, in probe order. */
    size_t n, cap, next;
    struct peer *self;
    size_t present;
    bool leaving, leave_sent;

    unsigned health;
    uint32_t seq;
    struct probe probe;
    struct relay *relays;

    struct broadcasts *membership; /* Queued membership updates. */
    struct broadcasts *user[2]; /* Queued application broadcasts, indexed by enum gossip_scope. */
    TAILQ_HEAD(, shared_message) oversize;
    size_t oversize_n, oversize_open; /* Numbers of long broadcasts queued and in progress. */

    struct conn *conns;
    uint64_t next_conn;
    size_t accepted;
    int64_t refusal_logged_ms;
    /* Earliest time for the next extra state exchange caused by an indirectly reachable peer. */
    int64_t extra_exchange_ms;
    int64_t join_pinger_ms; /* Earliest time for the next join triggered by an incoming ping. */
    bool has_synced;        /* True once this node has received another node's full state. */
    struct gossip_stats stats;
};

static inline void count(struct gossip_count *c, size_t bytes)
{
    c->n++;
    c->bytes += bytes;
}

/* Filter for peers_pick that accepts every alive peer other than this node and `except`. */
static inline bool is_alive_other(const struct peer *m, const void *except)
{
    return m->m.state == GOSSIP_ALIVE && !m->m.self && m != except;
}

static inline struct peer *peer_find(const struct gossip *g, struct str name)
{
    struct peer *m = NULL;

    if (name.n > 0)
        HASH_FIND(hh, g->by_name, name.p, name.n, m);
    return m;
}

static inline bool is_present(const struct peer *m)
{
    return m->m.state == GOSSIP_ALIVE || m->m.state == GOSSIP_SUSPECT;
}

/* Defined in gossip.c. */
bool address_read(struct gossip_address *ret, struct str bytes, uint16_t port);
struct str address_bytes(const struct gossip_address *a); /* The result points into `a`. */
void timer_set(struct gossip *g, struct timer *t, int64_t at_ms);
void timer_stop(struct gossip *g, struct timer *t);
struct peer *peer_add(struct gossip *g, struct str name, const struct gossip_address *address);
void peer_set_meta(struct peer *m, struct str meta);
void peer_enter(struct gossip *g, struct peer *m, enum gossip_state state, struct now now);
void peers_reap(struct gossip *g, struct now now);
/* Stores up to n random peers for which `want` returns true in `ret`, and returns their number. */
size_t peers_pick(struct gossip *g, size_t n, struct peer **ret,
                  bool (*want)(const struct peer *m, const void *arg), const void *arg);
void health_change(struct gossip *g, int by);
void reject_input(struct gossip *g, struct now now, enum gossip_reject_reason why,
                  const struct gossip_address *from, const char *text, struct gossip_output *out);

/* Defined in gossip_send.c. */
struct gossip_event *out_event(struct gossip_output *out, enum gossip_event_kind kind,
                               const struct peer *m);
struct gossip_conn_op *out_op(struct gossip_output *out, enum gossip_conn_action what, uint64_t id);
struct str wire_text(struct arena *a, const struct wire_message *m);
void broadcast_state(struct gossip *g, const struct wire_message *m, struct str about);
void broadcast_self(struct gossip *g);
void send_single(struct gossip *g, const struct gossip_address *to, const struct peer *m,
                 const struct wire_message *first, bool piggyback, struct gossip_output *out);
void send_pair(struct gossip *g, const struct peer *to, const struct wire_message *first,
               const struct wire_message *second, struct gossip_output *out);
void send_gossip(struct gossip *g, struct peer *const *to, size_t n, struct gossip_output *out);

/* Defined in peer_state.c. */
void peer_alive(struct gossip *g, struct now now, const struct wire_alive *a,
                struct gossip_output *out);
void peer_suspect(struct gossip *g, struct now now, const struct wire_accusation *s,
                  struct gossip_output *out);
void peer_dead(struct gossip *g, struct now now, const struct wire_accusation *d,
               struct gossip_output *out);
void suspicion_due(struct gossip *g, struct now now, struct peer *m, struct gossip_output *out);
const char *merge_error(const struct gossip *g, const struct wire_record *records, size_t n);
void merge_records(struct gossip *g, struct now now, const struct wire_record *records, size_t n,
                   struct gossip_output *out);

/* Defined in probe.c. */
void probe_tick(struct gossip *g, struct now now, struct gossip_output *out);
void probe_wait_due(struct gossip *g, struct now now, struct gossip_output *out);
void probe_end_due(struct gossip *g, struct now now, struct gossip_output *out);
void probe_ping(struct gossip *g, struct now now, const struct gossip_address *from,
                const struct wire_ping *p, struct gossip_output *out);
void probe_indirect(struct gossip *g, struct now now, const struct gossip_address *from,
                    const struct wire_indirect_ping *p, struct gossip_output *out);
void probe_ack(struct gossip *g, struct now now, uint32_t seq, struct gossip_output *out);
void probe_nack(struct gossip *g, uint32_t seq);
void probe_tcp_ack(struct gossip *g, uint32_t seq);
void probe_refused(struct gossip *g, struct now now, uint64_t conn_id);
struct wire_ping probe_ping_of(const struct gossip *g, struct str node, uint32_t seq);
void relay_due(struct gossip *g, struct relay *r, struct gossip_output *out);
void relays_clear(struct gossip *g);

/* Defined in state_exchange.c. */
/* Starts a state exchange with a random alive peer other than `except`, which may be NULL. */
void exchange_with_another(struct gossip *g, struct now now, const struct peer *except,
                           struct gossip_output *out);
uint64_t conn_dial(struct gossip *g, struct now now, enum purpose purpose,
                   const struct gossip_address *to, struct str peer, int64_t deadline_ms,
                   struct gossip_output *out);
void conn_drop(struct gossip *g, uint64_t id, struct gossip_output *out);
void conn_due(struct gossip *g, struct now now, struct conn *s, struct gossip_output *out);
void oversize_next(struct gossip *g, struct now now, struct gossip_output *out);
void gossip_conns_clear(struct gossip *g);
