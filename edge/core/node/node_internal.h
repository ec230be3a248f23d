/* The members of struct edge, for edge.c and node.c only. All other files use node.h. */
#pragma once

#include "edge/core/node/node.h"

struct edge {
    struct engine engine;        /* first */
    struct edge_options options; /* texts lie in `arena` */
    struct arena *arena;         /* lives as long as the edge */
    struct edge_config *config;  /* one reference; NULL before the first */
    struct {
        struct edge_config **v;
        size_t n, cap;
    } retired;                  /* released when the next step begins */
    struct secret_files *files; /* NULL before the first */
    bool started, stopping;
    struct engine_start start;
    struct now started_at;
    struct engine_health health;
    int64_t wake_mono_ms; /* when the last step asked to be followed by the next one */
    int64_t sweep_nflog_mono_ms, sweep_alerts_mono_ms; /* next sweeps */
    struct edge_counts count;

    /* Shared objects. */
    struct alerts *alerts;
    struct alert_limit *limit;
    struct groups *groups;
    struct nflog *nflog;
    struct notifier *notifier;
    struct deferred *deferred;
    struct api_v2 *api;
    struct uplink *uplink;
    struct standby *standby;
    const struct alert_hooks *hooks;

    /* Private state of the modules. */
    struct edge_alert_rows *alert_rows;
    struct store_backlog *backlog;
    struct edge_transitions *transitions;
    struct edge_senders *senders;
    struct edge_mute *mute;
    struct edge_suppress *suppress;
    struct edge_events *events;
    struct edge_import *import;
    struct edge_cluster *cluster;
    struct edge_peers *peers;
    struct edge_clocks *clocks;
    struct edge_receivers *receivers;
    struct edge_monitors *monitors;
    struct edge_snitch *snitch;
    struct edge_routes *routes;
    struct edge_silences *silences;
    struct edge_overview *overview;
    struct edge_metrics *metrics;
};
