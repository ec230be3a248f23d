/* Alertmanager's --cluster.* flags: the table's rows, what is checked of them, and who we are in
 * the cluster: name, advertised address and the sockets of both. */
#pragma once

#include "common/base/err.h"
#include "common/core/engine/cluster_driver.h"
#include "common/daemon/options.h"
#include "common/io/cluster/transport.h"

struct cluster_settings {
    const char *listen_address; /* "": no clustering */
    const char *advertise_address, *peer_name, *tls_config, *label;
    struct option_list peers;
    int64_t peer_timeout_ms, peers_resolve_timeout_ms, gossip_interval_ms, pushpull_interval_ms;
    int64_t tcp_timeout_ms, probe_timeout_ms, probe_interval_ms, settle_timeout_ms;
    int64_t reconnect_interval_ms, reconnect_timeout_ms;
    bool allow_public_address;
};

/* The last two say what the waits are for. */
#define CLUSTER_OPTIONS(c, default_listen_address, default_name, peer_timeout, settle_timeout) \
    {"cluster.listen-address", OPTION_TEXT, &(c)->listen_address, default_listen_address, \
     "Address of the cluster's gossip; empty: no cluster."}, \
        {"cluster.advertise-address", OPTION_TEXT, &(c)->advertise_address, "", \
         "Address (ip:port) under which the other members reach this one."}, \
        {"cluster.peer-name", OPTION_TEXT, &(c)->peer_name, "", \
         "This member's name in the cluster; default: " default_name "."}, \
        {"cluster.peer", OPTION_LIST, &(c)->peers, NULL, "Member to join at the start."}, \
        {"cluster.peer-timeout", OPTION_DURATION, &(c)->peer_timeout_ms, "15s", peer_timeout}, \
        {"cluster.peers-resolve-timeout", OPTION_DURATION, &(c)->peers_resolve_timeout_ms, "15s", \
         "Time to resolve the names of the members to join."}, \
        {"cluster.gossip-interval", OPTION_DURATION, &(c)->gossip_interval_ms, "200ms", \
         "Interval between gossip messages."}, \
        {"cluster.pushpull-interval", OPTION_DURATION, &(c)->pushpull_interval_ms, "1m", \
         "Interval between exchanges of the whole state."}, \
        {"cluster.tcp-timeout", OPTION_DURATION, &(c)->tcp_timeout_ms, "10s", \
         "Time for a stream to another member."}, \
        {"cluster.probe-timeout", OPTION_DURATION, &(c)->probe_timeout_ms, "500ms", \
         "Time for the answer to a probe."}, \
        {"cluster.probe-interval", OPTION_DURATION, &(c)->probe_interval_ms, "1s", \
         "Interval between probes of other members."}, \
        {"cluster.settle-timeout", OPTION_DURATION, &(c)->settle_timeout_ms, "1m", \
         settle_timeout}, \
        {"cluster.reconnect-interval", OPTION_DURATION, &(c)->reconnect_interval_ms, "10s", \
         "Interval between attempts to reach lost members."}, \
        {"cluster.reconnect-timeout", OPTION_DURATION, &(c)->reconnect_timeout_ms, "6h", \
         "Time after which a lost member is given up."}, \
        {"cluster.tls-config", OPTION_TEXT, &(c)->tls_config, "", \
         "File with the TLS settings of gossip."}, \
        {"cluster.allow-insecure-public-advertise-address-discovery", OPTION_BOOL, \
         &(c)->allow_public_address, NULL, \
         "Let a public address be advertised when none is set."}, \
    { \
        "cluster.label", OPTION_TEXT, &(c)->label, "", "Label of the cluster's messages." \
    }

#define CLUSTER_NAME_MAX 255
#define CLUSTER_ADDRESS_MAX 80

/* Who we are. name is empty without clustering. */
struct cluster_self {
    char name[CLUSTER_NAME_MAX + 1];
    char address[CLUSTER_ADDRESS_MAX]; /* ip:port */
    struct gossip_address at;          /* the same */
    char web[300];                     /* as struct cluster_options has it; by the daemon */
    struct transport_sockets sockets;  /* the caller's; -1 without clustering */
};

/* How the engine takes part: what the flags say, for struct cluster. Lends. */
struct cluster_options cluster_settings_options(const struct cluster_settings *c,
                                                const struct cluster_self *self);

/* How its bytes travel: all but TLS and who is told. */
struct transport_options cluster_transport_options(const struct cluster_settings *c,
                                                   const struct cluster_self *self);

/* What the values alone allow to say, for usage errors. */
MUST_CHECK int cluster_settings_check(const struct cluster_settings *c, struct err *err);

/* Settles name and address, and binds the sockets; with port 0 to a free one. On failure there is
 * nothing to close. */
MUST_CHECK int cluster_self_settle(const struct cluster_settings *c, struct cluster_self *ret,
                                   struct err *err);
