/* The cluster's bytes: datagrams and streams of one port, for an engine that decides what they mean
 * (ENGINE_CLUSTER, struct engine_cluster). With TLS both travel over connections, as Alertmanager's
 * --cluster.tls-config has it (transport_tls.h): a datagram is a frame on a connection that is kept
 * for its address, and there is no UDP.
 *
 * Bounded: connections that others open and that we do, bytes that wait on them, frames. What finds
 * no room is dropped (a datagram) or closed (a stream), and counted; gossip lives with that. Of the
 * places for others no address can take all, whether gossip knows of its connections or not: those
 * that are still shaking hands count, and those that read their last answer. */
#pragma once

#include "common/core/engine/engine.h"

struct loop;
struct transport;
struct load_state;
struct transport_tls;

#define TRANSPORT_INCOMING_MAX 256  /* connections that others opened */
#define TRANSPORT_SOURCE_MAX 128    /* of them, from one address */
#define TRANSPORT_OUTGOING_MAX 1024 /* and we */
#define TRANSPORT_CONN_BYTES_MAX \
    MIB(64)                                  /* that wait to be written on one of ours, or on all \
                                                from one address */
#define TRANSPORT_ANSWERS_BYTES_MAX MIB(256) /* that wait on all that others opened */
#define TRANSPORT_PACKET_QUEUE_MAX KIB(256)  /* TLS: that wait on a connection for datagrams */
#define TRANSPORT_CLOSE_MS (10 * MS_PER_S)   /* for what was written to go out */
#define TRANSPORT_IDLE_S 30                  /* then it is seen whether a peer is there yet */
#define TRANSPORT_FIRST_FRAME_MS (10 * MS_PER_S) /* TLS: from being accepted on */

struct transport_sockets {
    int tcp, udp; /* -1: none */
    uint16_t port;
};

/* Binds both to that address; with port 0 to one that both can have. udp false: TCP only. */
MUST_CHECK int transport_bind(const char *address, bool udp, struct transport_sockets *ret,
                              struct err *err);
void transport_sockets_close(struct transport_sockets *s);

struct transport_options {
    struct transport_sockets sockets; /* taken over, on failure too */
    struct transport_tls *tls;        /* the same; NULL: plain */
    struct gossip_address advertised; /* said in frames */
    int64_t close_ms;                 /* 0: TRANSPORT_CLOSE_MS */
    /* What has come, lent. Never called from within transport_carry_out. */
    void (*on_event)(const struct engine_cluster_input *in, void *arg);
    void *arg;
};

MUST_CHECK int transport_new(struct loop *loop, const struct transport_options *options,
                             struct transport **ret, struct err *err);
void transport_free(struct transport *t); /* what was not written is lost */

/* All but resolve and left. */
void transport_carry_out(struct transport *t, const struct engine_cluster *cluster);

struct transport_stats {
    uint64_t packets_dropped;   /* no room, or no way to that address */
    uint64_t accepted, refused; /* connections that others opened; refused: too many */
    uint64_t dialled, dials_failed;
    size_t incoming, outgoing;                                             /* open */
    uint64_t tls_streams_out, tls_streams_in, tls_bytes_out, tls_bytes_in; /* bytes of datagrams */
    uint64_t tls_read_errors; /* connections of others that were no good */
    uint64_t tls_write_errors_packet, tls_write_errors_stream;
};
struct transport_stats transport_stats(const struct transport *t);
bool transport_has_tls(const struct transport *t);
struct load_state transport_tls_state(const struct transport *t); /* only if it has */
