/* Cluster membership and messaging between peers. This implements memberlist's protocol, which is
 * SWIM with Lifeguard's health awareness and suspicion, so Alertmanager and tocsin nodes can form
 * one cluster. docs/formats/gossip.md describes the wire format, and docs/decisions/gossip-core.md
 * explains the differences from memberlist.
 *
 * The module is a state machine without I/O. Its inputs are packets, connection data and the time.
 * It appends packets, connection operations and events to an arena-backed gossip_output, which
 * several calls may share. All randomness comes from the seed in the options. Strings in events
 * live as long as the output's arena. Strings returned by gossip_find and gossip_peers are valid
 * until the next input.
 *
 * A peer is alive, suspect (it may still refute the suspicion), dead or left. Alive and suspect
 * peers are called present. Dead and left peers are remembered for a while so that stale messages
 * about them can be recognized. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/base/now.h"

struct gossip;

/* Metadata prefix that identifies a tocsin node. Only these nodes receive tocsin-specific
 * messages. */
#define GOSSIP_TOCSIN_META "tocsin/1"
#define GOSSIP_VERSIONS 6

struct gossip_address {
    uint8_t n; /* Address length in bytes (4 or 16), or 0 if the address is unknown. */
    uint8_t bytes[16];
    uint16_t port;
};
/* Compares two addresses. An IPv4-mapped IPv6 address equals the plain IPv4 address. */
bool gossip_address_eq(const struct gossip_address *a, const struct gossip_address *b);
/* Formats the address as host:port. */
struct str gossip_address_text(const struct gossip_address *a, struct arena *arena);

enum gossip_state { GOSSIP_ALIVE, GOSSIP_SUSPECT, GOSSIP_DEAD, GOSSIP_LEFT };
const char *gossip_state_text(enum gossip_state state);

struct gossip_peer {
    struct str name, meta;
    struct gossip_address address;
    enum gossip_state state;
    uint32_t incarnation;
    int64_t since_mono_ms; /* When the peer entered its current state. */
    uint8_t versions[GOSSIP_VERSIONS];
    bool self;
    bool is_tocsin; /* True if the peer runs tocsin. */
};

/* Protocol timing. Fields that are 0 get the defaults, which are memberlist's LAN profile and
 * Alertmanager's push/pull interval. */
struct gossip_timing {
    int64_t probe_interval_ms;     /* Time between probes. Default 1 s. */
    int64_t probe_timeout_ms;      /* Time to wait for a direct ack. Default 500 ms. */
    int64_t gossip_interval_ms;    /* Time between gossip rounds. Default 200 ms. */
    int64_t push_pull_interval_ms; /* Time between full state exchanges. Default 60 s. */
    /* How long dead peers are remembered and gossiped to. Default 30 s. */
    int64_t gossip_to_dead_ms;
    int64_t tcp_timeout_ms; /* Timeout for TCP connections. Default 10 s. */
    /* How long the application waits before it takes over a suspect peer's work. 0 means that it
     * takes over only from dead peers. */
    int64_t hold_ms;
    unsigned indirect_checks;    /* Number of peers asked to probe indirectly. Default 3. */
    unsigned suspicion_mult;     /* Multiplier for the minimum suspicion timeout. Default 4. */
    unsigned suspicion_max_mult; /* Ratio of maximum to minimum suspicion timeout. Default 6. */
    /* Maximum factor by which poor local health stretches the probe interval. Default 8. */
    unsigned awareness_max;
    unsigned retransmit_mult; /* Retransmit multiplier for membership updates. Default 4. */
    unsigned user_mult;       /* Retransmit multiplier for application broadcasts. Default 3. */
    unsigned gossip_nodes;    /* Number of peers contacted per gossip round. Default 3. */
};

struct gossip_options {
    /* Node name, unique in the cluster. Must be 1 to 255 bytes of UTF-8 without control
     * characters. */
    struct str name;
    struct gossip_address address; /* Address advertised to peers. */
    struct str meta;  /* Node metadata, at most 512 bytes. A tocsin node uses GOSSIP_TOCSIN_META. */
    struct str label; /* Cluster label, at most 255 bytes. May be empty. */
    uint64_t seed;    /* Random seed. Must be unpredictable except in tests. */
    struct gossip_timing timing;
    size_t peers_max;      /* Maximum number of peers, including dead ones. Default 1024. */
    size_t broadcasts_max; /* Maximum number of queued broadcasts per scope. Default 4096. */
    /* Maximum number of queued broadcasts that are too long for a packet. Default 200. */
    size_t oversize_max;
    size_t conns_max; /* Maximum number of incoming connections. Default 256. */
    /* Maximum number of incoming connections from one address. Default 64. See
     * OVERSIZE_OPEN_MAX. */
    size_t per_source_max;
    /* Disables Lifeguard's health awareness and the detection of process pauses, to measure their
     * effect. */
    bool no_awareness;
    /* Appends the application's state for a full state exchange. `peer` is the recipient, or NULL
     * if it is unknown. */
    void (*local_state)(struct buf *b, const struct gossip_peer *peer, void *arg);
    void *arg;
};

/* Validates the options. Returns -EINVAL if the name, address, metadata, label or a multiplier is
 * invalid. */
MUST_CHECK int gossip_options_check(const struct gossip_options *o, struct err *err);
/* Creates a gossip instance. The options must have passed gossip_options_check. */
struct gossip *gossip_new(const struct gossip_options *o, struct now now);
void gossip_free(struct gossip *g);

/* ---- output ---- */

struct gossip_packet {
    struct gossip_address to;
    struct str bytes;
};

/* Operations that the caller must perform on a connection. The gossip module assigns each
 * connection an ID when it requests or accepts the connection. */
enum gossip_conn_action {
    GOSSIP_CONN_OPEN,  /* Connect to `to`, then call gossip_conn_opened or gossip_conn_closed. */
    GOSSIP_CONN_WRITE, /* Write `bytes`. */
    GOSSIP_CONN_CLOSE, /* Flush pending writes and close. The ID becomes invalid. */
    /* Abort the connection so that the other side sees an error. The ID becomes invalid. */
    GOSSIP_CONN_DROP
};

struct gossip_conn_op {
    enum gossip_conn_action what;
    uint64_t id;
    struct gossip_address to;
    struct str bytes;
};

enum gossip_event_kind {
    GOSSIP_JOINED, /* A peer that was unknown, dead or left is alive. */
    GOSSIP_GONE,   /* A peer, which may be this node, died or left. peer.state says which. */
    GOSSIP_SUSPECTED,
    GOSSIP_REFUTED,  /* A suspect peer turned out to be alive. */
    GOSSIP_UPDATED,  /* The metadata of a present peer changed. */
    GOSSIP_CONFLICT, /* A node at `address` uses the same name as `peer`, which may be this node. */
    /* This node refuted a claim that it is suspect or dead. `text` describes the claim. */
    GOSSIP_ACCUSED,
    GOSSIP_MESSAGE, /* An application message arrived by packet or connection. It is in `bytes`. */
    GOSSIP_STATE,   /* A peer's full application state arrived. It is in `bytes`. */
    GOSSIP_JOIN_OK, /* gossip_join exchanged state with `address`. */
    /* gossip_join exchanged state with `address`, but that peer has this node's name at another
     * address, so it has not accepted this node. */
    GOSSIP_JOIN_NAME_CONFLICT,
    GOSSIP_JOIN_FAILED, /* gossip_join to `address` failed. `text` gives the reason. */
    /* The message in `bytes` could not be delivered to `peer` over a connection. `text` gives the
     * reason. */
    GOSSIP_UNDELIVERED,
    GOSSIP_LEFT_DONE, /* This node has finished announcing that it is leaving. */
    GOSSIP_ONLY_TCP,  /* A peer answers probes over TCP but not over UDP. */
    /* This process was paused for so long that peers may have declared it dead. */
    GOSSIP_PROCESS_PAUSED,
    /* Input from `address` was rejected for the reason in `text`. This event is rate-limited. */
    GOSSIP_REJECTED
};

struct gossip_event {
    enum gossip_event_kind kind;
    struct gossip_peer peer;
    struct gossip_address address;
    struct str bytes;
    struct str text; /* Human-readable detail. */
};

struct gossip_output {
    struct arena *arena;
    struct gossip_packet *packets;
    size_t packets_n, packets_cap;
    struct gossip_conn_op *ops; /* Must be performed in order. */
    size_t ops_n, ops_cap;
    struct gossip_event *events;
    size_t events_n, events_cap;
};
void gossip_output_init(struct gossip_output *out, struct arena *arena);

/* ---- inputs ---- */

/* Runs the timers that are due. Call it at the monotonic time returned by gossip_next_ms. Extra
 * calls are harmless. */
void gossip_tick(struct gossip *g, struct now now, struct gossip_output *out);
int64_t gossip_next_ms(const struct gossip *g);

void gossip_packet(struct gossip *g, struct now now, const struct gossip_address *from,
                   struct str bytes, struct gossip_output *out);

/* Registers an incoming connection and returns its ID. Returns 0 if the connection is rejected, in
 * which case the caller must abort it. */
uint64_t gossip_accept(struct gossip *g, struct now now, const struct gossip_address *from);
void gossip_conn_opened(struct gossip *g, struct now now, uint64_t id, struct gossip_output *out);
void gossip_conn_bytes(struct gossip *g, struct now now, uint64_t id, struct str bytes,
                       struct gossip_output *out);
/* Reports that a connection has closed or could not be opened. `why` is the error, or empty if the
 * other side closed it cleanly. All three gossip_conn functions ignore unknown IDs. */
void gossip_conn_closed(struct gossip *g, struct now now, uint64_t id, struct str why,
                        struct gossip_output *out);

/* Starts a state exchange with the node at `to`. The result is reported as GOSSIP_JOIN_OK,
 * GOSSIP_JOIN_NAME_CONFLICT or GOSSIP_JOIN_FAILED. */
void gossip_join(struct gossip *g, struct now now, const struct gossip_address *to,
                 struct gossip_output *out);
/* Starts a state exchange with a peer without waiting for the periodic one. Returns false if the
 * peer is not present or an exchange with it is already in progress. */
bool gossip_exchange(struct gossip *g, struct now now, struct str peer, struct gossip_output *out);
void gossip_leave(struct gossip *g, struct now now, struct gossip_output *out);

enum gossip_scope { GOSSIP_TO_ALL, GOSSIP_TO_TOCSIN };

/* Broadcasts a message to all peers or only to tocsin peers. It replaces a message with the same
 * name in the same scope's packet queue (see broadcasts.h). A message longer than GOSSIP_PACKED_MAX
 * is sent to each peer over a connection and is never replaced. Returns false if the message is
 * empty or exceeds GOSSIP_MESSAGE_MAX, or if too many long messages are queued. */
bool gossip_broadcast(struct gossip *g, struct now now, enum gossip_scope scope, struct str name,
                      struct str bytes, struct gossip_output *out);
/* Immediately sends one packet with the message to each present tocsin peer. Delivery is not
 * guaranteed. The message must not exceed GOSSIP_SINGLE_PACKET_MAX bytes. If there are more than
 * GOSSIP_SEND_ALL_MAX such peers, sends to that many and returns false. */
bool gossip_send_all(struct gossip *g, struct str bytes, struct gossip_output *out);
#define GOSSIP_SEND_ALL_MAX 64
/* Sends a message to one peer over a connection. Returns false if the peer is this node or is not
 * present, the message is empty or exceeds GOSSIP_MESSAGE_MAX, or too many connections are open. */
bool gossip_send(struct gossip *g, struct now now, struct str peer, struct str bytes,
                 struct gossip_output *out);

#define GOSSIP_PACKED_MAX 700         /* Longest broadcast that is sent in packets. */
#define GOSSIP_SINGLE_PACKET_MAX 1300 /* Longest message that fits in a dedicated packet. */
/* Longest message that can be sent over a connection. */
#define GOSSIP_MESSAGE_MAX (MIB(4) + KIB(1))

/* ---- queries ---- */

/* Returns the peer with this name, or NULL if it is unknown. */
const struct gossip_peer *gossip_find(const struct gossip *g, struct str name);
const struct gossip_peer *gossip_self(const struct gossip *g);
/* Sets *ret to an arena-allocated array of peers sorted by name, and returns its length. Dead and
 * left peers are included only if `all` is set. */
size_t gossip_peers(const struct gossip *g, bool all, struct arena *a,
                    const struct gossip_peer ***ret);
/* Returns the number of alive or suspect nodes, including this one. */
size_t gossip_present(const struct gossip *g);
/* Returns the number of alive or suspect nodes that run tocsin. */
size_t gossip_present_tocsin(const struct gossip *g);
/* Returns the number of present peers whose names sort before this node's. */
size_t gossip_position(const struct gossip *g);
/* Returns Lifeguard's local health score. 0 is healthy, and higher is worse. */
unsigned gossip_health(const struct gossip *g);
/* Returns whether a broadcast to all peers has not been transmitted yet, or a long broadcast has
 * not yet been written to every peer's connection. Always returns false if this node is alone. */
bool gossip_is_sending(const struct gossip *g);

enum gossip_reject_reason { /* Reasons for rejecting input. */
                            GOSSIP_MALFORMED,
                            GOSSIP_BAD_VERSIONS,
                            GOSSIP_BAD_NODE, /* Invalid node name, address or port. */
                            GOSSIP_FOREIGN_LABEL,
                            GOSSIP_FAR_INCARNATION,
                            GOSSIP_TOO_MANY_PEERS,
                            GOSSIP_TOO_MANY_CONNS,
                            /* Asked to probe an unknown node or address, or too many nodes at
                             * once. */
                            GOSSIP_NOT_A_PEER,
                            GOSSIP_TIMED_OUT,
                            GOSSIP_REJECT_REASONS
};
const char *gossip_reject_reason_text(enum gossip_reject_reason r);

struct gossip_count {
    uint64_t n, bytes;
};

struct gossip_stats {
    struct gossip_count packets_in, packets_out;
    struct gossip_count conns_in, conns_out;
    struct gossip_count states_in, states_out; /* Full application states. */
    /* Application messages. Every retransmission is counted. */
    struct gossip_count updates_in, updates_out;
    uint64_t rejected[GOSSIP_REJECT_REASONS];
    uint64_t probes, probes_failed, indirect_probes, tcp_probes_ok;
    /* `refutations` counts only refutations by this node. */
    uint64_t suspicions, deaths, refutations;
    uint64_t conflicts; /* Node name conflicts. */
    uint64_t broadcasts_dropped, oversize, oversize_dropped;
    uint64_t
        undelivered; /* Messages that could not be delivered over a connection, counted per peer. */
    size_t broadcasts_waiting, oversize_waiting; /* Application broadcasts currently queued. */
    size_t by_state[4];
};
struct gossip_stats gossip_stats(const struct gossip *g);

/* Per-peer statistics, which cover the round-trip times of successful probes and the number of
 * alive messages received about the peer. */
#define GOSSIP_PING_BUCKETS 8
/* Upper bounds of the round-trip histogram buckets. The last bucket is unbounded. */
extern const int gossip_ping_bounds_ms[GOSSIP_PING_BUCKETS - 1];

struct gossip_peer_stats {
    /* Histogram of round-trip times. The counts are not cumulative. */
    uint64_t pings[GOSSIP_PING_BUCKETS];
    uint64_t pings_ms, alive_messages;
};
struct gossip_peer_stats gossip_peer_stats(const struct gossip *g, struct str name);
