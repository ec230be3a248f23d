/* The options of an edge. They come from the command line and do not change on a reload. */
#pragma once

#include "common/core/engine/cluster_driver.h"
#include "common/core/mute/interval.h"
#include "common/core/template/template.h"

struct aws_environment;

#define EDGE_ALERTS_MAX_DEFAULT 2000000
#define EDGE_GROUPS_MAX_DEFAULT 1000000
#define EDGE_STORE_QUEUE_BYTES_DEFAULT MIB(64)
#define EDGE_RETENTION_MS_DEFAULT (120 * MS_PER_H)
#define EDGE_MAINTENANCE_MS_DEFAULT (15 * MS_PER_MIN)
#define EDGE_ALERTS_GC_MS_DEFAULT (30 * MS_PER_MIN)
#define EDGE_GOSSIP_MS_DEFAULT 200

struct edge_options {        /* 0 and "" mean the default; texts are copied */
    struct str external_url; /* http://host:port, without a trailing slash */
    struct str version; /* of the Alertmanager that it stands for: /status, metrics, User-Agent */
    struct str program_version; /* its own, for tocsin_build_info */
    struct str node;            /* this node's name */
    struct str group;           /* of its certificate; "": the default one */
    struct str host;            /* this machine's, for Message-Id */
    int64_t retention_ms;       /* of notification log entries, at most, and of ended silences */
    int64_t maintenance_ms;     /* between two sweeps of the notification log */
    int64_t alerts_gc_ms;       /* between two sweeps of resolved alerts */
    size_t alerts_max;          /* a POST that would go beyond is answered 503 */
    size_t groups_max;
    uint64_t store_queue_bytes; /* what the store's queue holds; rows that can wait get a quarter */
    struct cluster_options cluster; /* of the datacenter's edges and Alertmanagers; name "": none.
                                 The engine sets seed, expected, local_state and arg */
    int64_t peer_timeout_ms;        /* that a notification waits for each peer before us */
    bool inhibit_alone;             /* sources of inhibition are not exchanged with peers */
    bool cors_allow_writes;         /* see common/core/api/cors.h */
    int64_t start_delay_ms;         /* before the first flush */
    int64_t alertname_limit;        /* firing alerts of one alertname; ≤ 0: no limit */
    bool alert_names_in_metrics;    /* of those refused for it */
    bool receiver_names_in_metrics; /* see notifier_count_receivers */
    bool group_keys_in_metrics;     /* alertmanager_alerts by group */
    size_t silences_max;            /* stored ones, ended ones included; 0: SILENCES_MAX */
    size_t silence_bytes_max;       /* of one; 0: SILENCE_BYTES_MAX */
    bool keep_muted_resolved;       /* an end that was muted is sent when it is so no longer */
    bool log_silences;              /* at level info instead of debug */
    bool record_events;             /* for event_recorder, if that has outputs */
    enum matcher_mode matchers;     /* the dialect of queries; classic: of names, too */
    struct interval_zones zones;    /* the tz database; no function: every location is UTC */
    struct template_zones template_zones; /* the same, for templates */
    const struct aws_environment *aws;    /* NULL: none; outlives the engine */
    uint64_t seed; /* of the backoff and of silences' ids; from entropy or the simulator */
};
