/* The members of struct edge, for edge.c and node.c only. All other files use node.h. */
#pragma once

#include "common/core/monitoring/load_alarm.h"
#include "edge/core/node/node.h"

struct edge {
    struct engine engine;        /* must be the first member */
    struct edge_options options; /* its strings are allocated in `arena` */
    struct arena *arena;         /* lives as long as the edge */
    /* The active configuration, of which the edge holds one reference. NULL until the first one is
     * loaded. */
    struct edge_config *config;
    struct {
        struct edge_config **v;
        size_t n, cap;
    } retired; /* configuration references that are released when the next step begins */
    struct secret_files *files; /* NULL before the first ENGINE_FILES */
    bool started, stopping;
    bool dry_run; /* See dry_run_mode.h. */
    struct engine_start start;
    struct now started_at;
    struct engine_health health;
    struct load_alarm load_alarm;
    int64_t wake_mono_ms; /* the wake-up time that the previous step requested */
    int64_t sweep_nflog_mono_ms, sweep_alerts_mono_ms; /* when the next sweeps are due */
    int64_t repeat_silences_mono_ms; /* when to continue the recurring silences, if disconnected */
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

    struct edge_modules modules;
};
