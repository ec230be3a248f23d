/* What gossip.c, news.c, probe.c, exchange.c and gossip_send.c share. Nobody else includes this. */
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
#define INCARNATION_FIRST_MAX (UINT32_C(1) << 31) /* of a peer that was not known */
/* Far below what a peer takes from one address at once: what was written to one that stands still
 * waits there, ten a second in a burst. */
#define OVERSIZE_OPEN_MAX 4
#define SEND_AGAIN_MS MS_PER_S /* to a peer that refused a message */
#define CONN_HELD_MAX MIB(64)  /* bytes of all connections that wait for the rest */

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

/* A peer and, while it is suspect, the case against it. */
struct peer {
    struct gossip_peer m; /* its texts are owned */
    UT_hash_handle hh;
    size_t place; /* in the list */
    struct timer suspicion;
    uint64_t accusers[ACCUSERS_MAX]; /* hashes of their names */
    unsigned accusers_n;
    unsigned wanted; /* confirmations that shorten the time to its least */
    int64_t suspected_ms, min_ms, max_ms;
    int64_t conflict_logged_ms;
    unsigned roundabout; /* probes in a row that it answered late, or by way of others */
    struct gossip_peer_stats stats;
};

/* A ping on behalf of somebody else. */
struct relay {
    UT_hash_handle hh;
    uint32_t seq, asker_seq;
    struct gossip_address asker;
    bool nack; /* is wanted, and has not been sent */
    struct timer timer;
};

/* One probe at a time: wait for the ack, then ask others and try TCP until the end. */
struct probe {
    struct peer *target; /* NULL: none is under way */
    int64_t began_ms;
    uint32_t seq;
    unsigned expected, nacks;
    bool tcp_ok;
    bool refused;     /* nobody listens there any more */
    bool tick_missed; /* the next one starts as soon as this one is over */
    uint64_t conn_id; /* 0: none */
    struct timer wait, end;
};

struct shared { /* a message on its way over several connections */
    TAILQ_ENTRY(shared) link;
    size_t refs;
    bool ours_only;
    size_t unwritten; /* of an oversize broadcast under way: connections still to be written */
    size_t n;
    char data[];
};

enum purpose { CONN_ACCEPTED, CONN_JOIN, CONN_EXCHANGE, CONN_SEND, CONN_PROBE };

struct conn {
    UT_hash_handle hh;
    uint64_t id;
    enum purpose purpose;
    struct gossip_address address;
    char *peer; /* whom we dialled, by name; NULL when it is not known */
    struct conn_reader reader;
    struct { /* CONN_SEND */
        struct shared *message;
        bool holds_up; /* it is one of the message's unwritten ones */
        bool written;
        bool again; /* after it was refused once */
        bool waits; /* it is dialled when its time comes */
    } send;
    struct timer timer;
};

struct gossip {
    struct gossip_options options; /* its texts are owned */
    struct gossip_timing timing;
    struct rand rand;
    struct heap timers;
    struct timer probe_tick, gossip_tick, push_pull_tick;

    struct peer *by_name;
    struct peer **list; /* in the order in which they are probed */
    size_t n, cap, next;
    struct peer *self;
    size_t present;
    bool leaving, leave_sent;

    unsigned health;
    uint32_t seq;
    struct probe probe;
    struct relay *relays;

    struct broadcasts *news;    /* about peers */
    struct broadcasts *user[2]; /* by gossip_scope */
    TAILQ_HEAD(, shared) oversize;
    size_t oversize_n, oversize_open; /* waiting; under way */

    struct conn *conns;
    uint64_t next_conn;
    size_t accepted;
    int64_t refusal_logged_ms;
    int64_t detour_ms; /* the next exchange because of peers that we hear by way of others only */
    int64_t ask_pinger_ms; /* the next join because of a ping */
    bool informed;         /* another has told us all that it knows */
    struct gossip_stats stats;
};

static inline void count(struct gossip_count *c, size_t bytes)
{
    c->n++;
    c->bytes += bytes;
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

/* gossip.c */
bool address_read(struct gossip_address *ret, struct str bytes, uint16_t port);
struct str address_bytes(const struct gossip_address *a); /* lends */
void timer_set(struct gossip *g, struct timer *t, int64_t at_ms);
void timer_stop(struct gossip *g, struct timer *t);
struct peer *peer_add(struct gossip *g, struct str name, const struct gossip_address *address);
void peer_set_meta(struct peer *m, struct str meta);
void peer_enter(struct gossip *g, struct peer *m, enum gossip_state state, struct now now);
void peers_reap(struct gossip *g, struct now now);
/* Up to n random ones for which want says yes; writes them to ret. */
size_t peers_pick(struct gossip *g, size_t n, struct peer **ret,
                  bool (*want)(const struct peer *m, const void *arg), const void *arg);
void health_change(struct gossip *g, int by);
void refuse(struct gossip *g, struct now now, enum gossip_refusal why,
            const struct gossip_address *from, const char *text, struct gossip_output *out);

/* gossip_send.c */
struct gossip_event *out_event(struct gossip_output *out, enum gossip_event_kind kind,
                               const struct peer *m);
struct gossip_conn_op *out_op(struct gossip_output *out, enum gossip_conn_do what, uint64_t id);
struct str wire_text(struct arena *a, const struct wire_message *m);
void broadcast_state(struct gossip *g, const struct wire_message *m, struct str about);
void broadcast_self(struct gossip *g);
void send_first(struct gossip *g, const struct gossip_address *to, const struct peer *m,
                const struct wire_message *first, bool piggyback, struct gossip_output *out);
void send_both(struct gossip *g, const struct peer *to, const struct wire_message *first,
               const struct wire_message *second, struct gossip_output *out);
void send_gossip(struct gossip *g, struct peer *const *to, size_t n, struct gossip_output *out);

/* news.c */
void peer_alive(struct gossip *g, struct now now, const struct wire_alive *a,
                struct gossip_output *out);
void peer_suspect(struct gossip *g, struct now now, const struct wire_accusation *s,
                  struct gossip_output *out);
void peer_dead(struct gossip *g, struct now now, const struct wire_accusation *d,
               struct gossip_output *out);
void suspicion_due(struct gossip *g, struct now now, struct peer *m, struct gossip_output *out);
const char *merge_refused(const struct gossip *g, const struct wire_record *records, size_t n);
void merge_records(struct gossip *g, struct now now, const struct wire_record *records, size_t n,
                   struct gossip_output *out);

/* probe.c */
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

/* exchange.c */
/* With a random live peer, but not with that one (NULL: any). */
void exchange_with_another(struct gossip *g, struct now now, const struct peer *except,
                           struct gossip_output *out);
uint64_t conn_dial(struct gossip *g, struct now now, enum purpose purpose,
                   const struct gossip_address *to, struct str peer, int64_t deadline_ms,
                   struct gossip_output *out);
void conn_drop(struct gossip *g, uint64_t id, struct gossip_output *out);
void conn_due(struct gossip *g, struct now now, struct conn *s, struct gossip_output *out);
void oversize_next(struct gossip *g, struct now now, struct gossip_output *out);
void gossip_conns_clear(struct gossip *g);
