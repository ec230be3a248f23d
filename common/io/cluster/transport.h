/* Network transport for the cluster. It owns the sockets of one port and carries datagrams and
 * streams, whose contents the engine interprets (ENGINE_CLUSTER, struct engine_cluster). With TLS
 * (transport_tls.h) there is no UDP. As with Alertmanager's --cluster.tls-config, each datagram is
 * then a frame on a persistent connection to its destination.
 *
 * Incoming and outgoing connections, queued bytes and frame sizes are all limited. At a limit, a
 * datagram is dropped or a stream is closed. The gossip protocol tolerates both. No single address
 * can occupy all incoming connection slots. That limit includes connections that gossip does not
 * know about, because they are still in the handshake or are draining their last response. */
#pragma once

#include "common/core/engine/engine.h"

struct loop;
struct transport;
struct reload_status;
struct transport_tls;

#define TRANSPORT_INCOMING_MAX 256  /* Maximum number of incoming connections. */
#define TRANSPORT_SOURCE_MAX 128    /* Maximum number of incoming connections from one address. */
#define TRANSPORT_OUTGOING_MAX 1024 /* Maximum number of outgoing connections. */
/* Maximum bytes queued for writing on one outgoing connection, or on all incoming connections from
 * one address. */
#define TRANSPORT_CONN_BYTES_MAX MIB(64)
/* Maximum bytes queued for writing on all incoming connections. */
#define TRANSPORT_INCOMING_BYTES_MAX MIB(256)
/* Maximum bytes queued on one TLS connection for datagrams. */
#define TRANSPORT_PACKET_QUEUE_MAX KIB(256)
/* Time allowed for sending the queued data of a closing connection. */
#define TRANSPORT_CLOSE_MS (10 * MS_PER_S)
#define TRANSPORT_IDLE_S 30 /* Idle time after which TCP keepalive probes start. */
/* Time allowed from accepting a TLS connection to its first frame. */
#define TRANSPORT_FIRST_FRAME_MS (10 * MS_PER_S)

struct transport_sockets {
    int tcp, udp; /* File descriptors, or -1 if not open. */
    uint16_t port;
};

/* Binds a TCP socket and, if `udp` is set, a UDP socket to the address. With port 0, picks a port
 * that is free for both. */
MUST_CHECK int transport_bind(const char *address, bool udp, struct transport_sockets *ret,
                              struct err *err);
void transport_sockets_close(struct transport_sockets *s);

struct transport_options {
    struct transport_sockets sockets; /* The transport takes ownership, even on failure. */
    /* NULL for plaintext. The transport takes ownership, even on failure. */
    struct transport_tls *tls;
    struct gossip_address advertised; /* Sent as the sender address in TLS frames. */
    int64_t close_ms; /* Timeout for draining a closing connection. 0 selects TRANSPORT_CLOSE_MS. */
    /* Called for each network event. The input is valid only during the call. It is never called
     * from within transport_carry_out. */
    void (*on_event)(const struct engine_cluster_input *in, void *arg);
    void *arg;
};

MUST_CHECK int transport_new(struct loop *loop, const struct transport_options *options,
                             struct transport **ret, struct err *err);
void transport_free(struct transport *t); /* Frees the transport and discards any unsent data. */

/* Performs the packet and connection operations that the engine requested. The caller handles the
 * `resolve` and `left` fields. */
void transport_carry_out(struct transport *t, const struct engine_cluster *cluster);

struct transport_stats {
    /* Datagrams dropped because the queue was full or the address was unreachable. */
    uint64_t packets_dropped;
    /* Incoming connections that were accepted, and those that were rejected at a limit or by the
     * engine. A connection that the engine rejects counts in both. */
    uint64_t accepted, rejected;
    uint64_t dialed, dials_failed;
    size_t incoming, outgoing; /* Connections that are currently open. */
    /* The byte counters cover only datagrams. */
    uint64_t tls_streams_out, tls_streams_in, tls_bytes_out, tls_bytes_in;
    uint64_t tls_read_errors; /* Incoming TLS connections that failed or sent invalid data. */
    uint64_t tls_write_errors_packet, tls_write_errors_stream;
};
struct transport_stats transport_stats(const struct transport *t);
bool transport_has_tls(const struct transport *t);
/* Returns the load state of the TLS certificate. Requires TLS to be enabled. */
struct reload_status transport_tls_state(const struct transport *t);
