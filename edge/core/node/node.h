/* What the files of edge/core share. */
#pragma once

#include "common/base/vec.h"
#include "common/core/alerts/alert_limit.h"
#include "common/core/alerts/alerts.h"
#include "common/core/alerts/sender_stats.h"
#include "common/core/api/api_v2.h"
#include "common/core/api/overview/overview_alerts.h"
#include "common/core/config/config_text.h"
#include "common/core/engine/deferred_replies.h"
#include "common/core/engine/engine.h"
#include "common/core/engine/store_queue.h"
#include "common/core/group/groups.h"
#include "common/core/model/link_rate_limit.h"
#include "common/core/monitoring/heartbeat_monitors.h"
#include "common/core/notify/nflog.h"
#include "common/core/notify/notifier.h"
#include "edge/core/alerts/am_import.h"
#include "edge/core/alerts/events.h"
#include "edge/core/alerts/forward.h"
#include "edge/core/alerts/hooks.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/alerts/persist.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/config/config.h"
#include "edge/core/health/missing_peers.h"
#include "edge/core/node/options.h"
#include "edge/core/node/rows.h"

struct alert_limit;
struct alerts;
struct arena;
struct deferred;
struct edge_suppress;
struct nflog;
struct overviews;
struct secret_files;
struct standby;
struct uplink;

/* What the store is behind with, or has refused: edge_late.c's own. */
struct edge_late {
    struct store_queue queue; /* what the store has and has not reported */
    int64_t moved_mono_ms;    /* when it last reported success, or had nothing to do */
    bool rows_lost;      /* some were refused: every row is put again as soon as there is room */
    uint64_t lost_txn;   /* with rows_lost: the first transaction that may have been refused */
    bool behind, logged; /* rows wait for others to be stored; the log says so */
    int64_t log_mono_ms; /* not before */
    uint64_t times;      /* that it fell behind */
};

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
    struct alerts *alerts;
    struct edge_alert_rows alert_rows;
    struct buf turned;
    struct alert_limit *limit;
    struct senders senders;
    int64_t senders_log_mono_ms; /* limits log messages while the table of senders is full */
    int64_t clocks_mono_ms;      /* when they are to be compared again */
    int64_t receivers_mono_ms;  /* when their outages are to be looked at; TIME_NEVER: none known */
    int64_t clock_corrected_ms; /* most clocks are so far ahead of this machine's: the wall time of
                                   every step is corrected by it */
    struct groups *groups;
    struct nflog *nflog;
    struct notifier *notifier;
    struct edge_mute *mute;
    struct edge_suppress *suppress;
    struct deferred *deferred; /* replies that wait for the disk */
    struct api_v2 *api;
    struct overview_alerts shown;
    struct overviews *overviews;
    struct edge_events events;
    uint64_t configs; /* taken so far */
    struct uplink *uplink;
    struct standby *standby;
    const struct alert_hooks *hooks;
    struct edge_import import;
    struct edge_cluster cluster;
    struct edge_peers peers;
    struct monitors monitors; /* edge_monitors.h */
    struct snitch snitch;     /* edge_snitch.h */
    struct link_tries link_tries;
    bool started; /* ENGINE_START has come: requests are served, timers run */
    bool stopping;
    bool store_failing; /* the last transaction reported was not stored */
    struct edge_late late;
    struct engine_start start;   /* of ENGINE_START */
    struct engine_health health; /* the newest; zeroed before the first */
    int64_t started_wall_ms, started_mono_ms;
    int64_t wall_offset_ms;            /* this machine's wall minus mono in the last step */
    int64_t wake_mono_ms;              /* when the next step was to come */
    int64_t unrefreshed_until_mono_ms; /* TIME_NEVER: no alert is waited for */
    int64_t sweep_nflog_mono_ms, sweep_alerts_mono_ms; /* next sweeps */
    int64_t tell_cors_mono_ms; /* other sites' writes are not logged before */
    struct {
        uint64_t received_firing, received_resolved, invalid;
        uint64_t alerts_cut;          /* whose texts were too long */
        uint64_t posts_refused_full;  /* 503: alert table full */
        uint64_t posts_refused_spool; /* 503: no room in the spool */
        uint64_t posts_refused_store; /* 503: the store is failing */
        uint64_t posts_refused_queue; /* 503: no room in the store's queue */
        uint64_t alerts_timed_out, alerts_resolved;
        uint64_t forwarded_opened, forwarded_resolved;
        uint64_t forwarded_suppressed, forwarded_unsuppressed;
        size_t receivers, integrations; /* in use */
        uint64_t nflog_sweeps;
        uint64_t rows_bad; /* rows that could not be read back */
    } count;
};

static inline struct edge *edge_of(struct engine *e)
{
    return CONTAINER_OF(e, struct edge, engine);
}

static inline bool edge_is_federated(const struct edge *e)
{
    return e->config != NULL && e->config->federation != NULL;
}
