/* The options of an edge. They come from the command line and do not change on a reload. */
#pragma once

#include "common/core/engine/cluster_driver.h"
#include "common/core/mute/time_interval.h"
#include "common/core/template/template.h"

struct aws_environment;

#define EDGE_ALERTS_MAX_DEFAULT 2000000
#define EDGE_GROUPS_MAX_DEFAULT 1000000
#define EDGE_STORE_QUEUE_BYTES_DEFAULT MIB(64)
#define EDGE_RETENTION_MS_DEFAULT (120 * MS_PER_H)
#define EDGE_MAINTENANCE_MS_DEFAULT (15 * MS_PER_MIN)
#define EDGE_ALERTS_GC_MS_DEFAULT (30 * MS_PER_MIN)
#define EDGE_GOSSIP_MS_DEFAULT 200

struct edge_options { /* A value of 0 or "" selects the default. edge_new copies the strings. */
    struct str external_url; /* http://host:port, without a trailing slash */
    /* The Alertmanager version that the edge reports in /status, metrics and the User-Agent
     * header. */
    struct str version;
    struct str program_version; /* the version of tocsin, for tocsin_build_info */
    struct str node;            /* this node's name */
    struct str group; /* The edge group named in the certificate. Empty for the default group. */
    struct str host;  /* host name, used in the Message-Id of emails and in recorded events */
    /* How long expired silences are kept, and the maximum lifetime of a notification log entry. */
    int64_t retention_ms;
    int64_t maintenance_ms; /* interval between sweeps of the notification log */
    int64_t alerts_gc_ms;   /* interval between sweeps of resolved alerts */
    /* Maximum number of alerts. A POST that would exceed it is rejected with 503. */
    size_t alerts_max;
    size_t groups_max;
    /* Capacity of the database's write queue. Rows that can be postponed use at most a quarter of
     * it. */
    uint64_t store_queue_bytes;
    /* The cluster of this datacenter's edges and Alertmanagers. An empty name disables clustering.
     * The engine sets `seed`, `expected`, `had_peers`, `timing.hold_ms`, `local_state` and `arg`
     * itself. */
    struct cluster_options cluster;
    /* How long a notification waits for each peer that is ahead of this edge in the sending
     * order. */
    int64_t peer_timeout_ms;
    bool no_shared_inhibition; /* if true, inhibition sources are not shared with peers */
    bool cors_allow_writes;    /* see common/core/api/cors.h */
    int64_t start_delay_ms;    /* delay between startup and the first flush */
    /* Maximum number of firing alerts per alertname. Zero or less means no limit. */
    int64_t alertname_limit;
    /* Adds the alertname label to the metric for alerts rejected by `alertname_limit`. */
    bool alert_names_in_metrics;
    /* Adds the receiver name to notification metrics (see notifier_count_receivers). */
    bool receiver_names_in_metrics;
    bool group_keys_in_metrics; /* splits alertmanager_alerts by group key */
    /* Maximum number of stored silences, including expired ones. 0 means SILENCES_MAX. */
    size_t silences_max;
    size_t silence_bytes_max; /* Maximum size of one silence. 0 means SILENCE_BYTES_MAX. */
    /* If an alert resolves while it is muted, send the resolved notification when the mute ends. */
    bool keep_muted_resolved;
    bool log_silences;  /* log silence changes at info level instead of debug level */
    bool record_events; /* produce events for the outputs of event_recorder, if it has any */
    /* The matcher syntax in queries. Classic mode also restricts label names. */
    enum matcher_mode matchers;
    /* Time zone lookup for time intervals. If its function is NULL, every location is treated as
     * UTC. */
    struct interval_zones zones;
    struct template_zones template_zones; /* time zone lookup for templates */
    /* AWS settings from the environment, or NULL. Must outlive the engine. */
    const struct aws_environment *aws;
    /* Random seed, for example for retry backoff, gossip and silence IDs. It comes from system
     * entropy or from the simulator. */
    uint64_t seed;
};
