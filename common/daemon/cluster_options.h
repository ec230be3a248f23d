/* Defines and validates Alertmanager's --cluster.* flags. From them it determines this node's
 * cluster name and advertised address, and binds the gossip sockets. */
#pragma once

#include "common/base/err.h"
#include "common/core/engine/cluster_driver.h"
#include "common/daemon/options.h"
#include "common/io/cluster/transport.h"

struct cluster_settings {
    const char *listen_address; /* Empty to disable clustering. */
    const char *advertise_address, *peer_name, *tls_config, *label;
    struct option_list peers;
    int64_t peer_timeout_ms, peers_resolve_timeout_ms, gossip_interval_ms, pushpull_interval_ms;
    int64_t tcp_timeout_ms, probe_timeout_ms, probe_interval_ms, settle_timeout_ms;
    int64_t reconnect_interval_ms, reconnect_timeout_ms;
    bool allow_public_address;
};

/* Option table rows for the --cluster.* flags. The last two arguments are the help texts for
 * --cluster.peer-timeout and --cluster.settle-timeout. */
#define CLUSTER_OPTIONS(c, default_listen_address, default_name, peer_timeout, settle_timeout) \
    {"cluster.listen-address", OPTION_TEXT, &(c)->listen_address, default_listen_address, \
     "Address to listen on for cluster traffic. Set it to an empty string to disable " \
     "clustering."}, \
        {"cluster.advertise-address", OPTION_TEXT, &(c)->advertise_address, "", \
         "Address (ip:port) that other peers use to reach this node."}, \
        {"cluster.peer-name", OPTION_TEXT, &(c)->peer_name, "", \
         "Name of this node in the cluster. Defaults to " default_name "."}, \
        {"cluster.peer", OPTION_LIST, &(c)->peers, NULL, \
         "Address (host:port) of a peer to join at startup."}, \
        {"cluster.peer-timeout", OPTION_DURATION, &(c)->peer_timeout_ms, "15s", peer_timeout}, \
        {"cluster.peers-resolve-timeout", OPTION_DURATION, &(c)->peers_resolve_timeout_ms, "15s", \
         "Timeout for resolving the host names of peers."}, \
        {"cluster.gossip-interval", OPTION_DURATION, &(c)->gossip_interval_ms, "200ms", \
         "Interval between gossip messages."}, \
        {"cluster.pushpull-interval", OPTION_DURATION, &(c)->pushpull_interval_ms, "1m", \
         "Interval between full state synchronizations with a peer."}, \
        {"cluster.tcp-timeout", OPTION_DURATION, &(c)->tcp_timeout_ms, "10s", \
         "Timeout for a TCP exchange with a peer, such as a full state synchronization."}, \
        {"cluster.probe-timeout", OPTION_DURATION, &(c)->probe_timeout_ms, "500ms", \
         "Time to wait for a peer to respond to a probe."}, \
        {"cluster.probe-interval", OPTION_DURATION, &(c)->probe_interval_ms, "1s", \
         "Interval between probes that check whether peers are reachable."}, \
        {"cluster.settle-timeout", OPTION_DURATION, &(c)->settle_timeout_ms, "1m", \
         settle_timeout}, \
        {"cluster.reconnect-interval", OPTION_DURATION, &(c)->reconnect_interval_ms, "10s", \
         "Interval between attempts to reconnect to lost peers."}, \
        {"cluster.reconnect-timeout", OPTION_DURATION, &(c)->reconnect_timeout_ms, "6h", \
         "How long to keep trying to reconnect to a lost peer."}, \
        {"cluster.tls-config", OPTION_TEXT, &(c)->tls_config, "", \
         "Path to the configuration file that enables mutual TLS for cluster traffic."}, \
        {"cluster.allow-insecure-public-advertise-address-discovery", OPTION_BOOL, \
         &(c)->allow_public_address, NULL, \
         "Allow advertising a public IP address if --cluster.advertise-address is not set and no " \
         "private address is found."}, \
    { \
        "cluster.label", OPTION_TEXT, &(c)->label, "", \
            "Label that identifies the cluster. It is included in every gossip message and must " \
            "be the same on all peers." \
    }

#define CLUSTER_NAME_MAX 255
#define CLUSTER_ADDRESS_MAX 80

/* This node's identity in the cluster. `name` is empty if clustering is disabled. */
struct cluster_self {
    char name[CLUSTER_NAME_MAX + 1];
    char address[CLUSTER_ADDRESS_MAX]; /* Advertised address as ip:port. */
    struct gossip_address at;          /* Advertised address in binary form. */
    char web[300];                     /* Value for cluster_options.web, set by the daemon. */
    /* Owned by the caller. The descriptors are -1 if clustering is disabled. */
    struct transport_sockets sockets;
};

/* Converts the flags to the engine's cluster options. The result borrows strings from both
 * arguments. */
struct cluster_options cluster_settings_options(const struct cluster_settings *c,
                                                const struct cluster_self *self);

/* Converts the flags to transport options. The caller must add the TLS settings and the event
 * callback. */
struct transport_options cluster_transport_options(const struct cluster_settings *c,
                                                   const struct cluster_self *self);

/* Validates the flag values without doing any I/O, so that problems can be reported as usage
 * errors. */
MUST_CHECK int cluster_settings_check(const struct cluster_settings *c, struct err *err);

/* Determines this node's name and address and binds the sockets. Port 0 selects a free port. On
 * failure, no sockets are left open. */
MUST_CHECK int cluster_self_init(const struct cluster_settings *c, struct cluster_self *ret,
                                 struct err *err);
