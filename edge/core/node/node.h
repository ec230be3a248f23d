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
#include "edge/core/alerts/mute.h"
#include "edge/core/alerts/persist.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/cluster/missing_peers.h"
#include "edge/core/edge.h"
#include "edge/core/node/rows.h"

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

/* alert->forward_txn while the row that it stands for has been refused and not put again. */
#define EDGE_TXN_LATE UINT64_MAX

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
    struct buf turned; /* edge_alerts.c: scratch */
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
    struct edge_suppress *suppress; /* edge_suppress.c's own */
    struct deferred *deferred;      /* replies that wait for the disk */
    struct api_v2 *api;
    struct overview_alerts shown; /* edge_overview.c: what the web page asks for */
    struct overviews *overviews;
    struct edge_events events;
    uint64_t configs;      /* taken so far */
    struct uplink *uplink; /* forward.h's own; NULL without a federation */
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

/* edge_alerts.c: what an alert's transition means for groups, store and uplink. */

/* admitted: a new episode may be opened at the uplink. */
void edge_alert_changed(struct edge *e, struct alert *a, enum alert_change change, bool admitted,
                        struct now now, struct out *out);
bool edge_forwards(const struct edge *e, struct labels labels); /* matches the forward matchers */
/* Ends that have come without a word, and the wait for those who could not be heard. */
void edge_expire_alerts(struct edge *e, struct now now, struct out *out);
void edge_sweep_alerts(struct edge *e, struct now now, struct out *out);
void edge_regroup(struct edge *e, struct now now, struct out *out); /* after a new configuration */
/* Whether somebody on that route was notified that the alert of these labels fires, by the log. */
bool edge_is_owed(const struct edge *e, const struct route *r, struct labels labels,
                  struct arena *scratch);

/* What one integration of the group's receiver was sent last; NULL: nothing that is known. */
const struct nflog_entry *edge_last_sent(const struct edge *e, const struct group *group,
                                         size_t integration);

/* Alerts get so long to be repeated by their sources after the edge was away. */
#define EDGE_UNREFRESHED_MS ALERTS_GRACE_MS
/* A step that comes so late after the time asked for: the machine was suspended. */
#define EDGE_AWAY_MS MS_PER_MIN
/* The edge is back, and its alerts are in their groups. */
void edge_unrefreshed_begin(struct edge *e, struct now now);
void edge_unrefreshed_look(struct edge *e, struct now now, struct out *out); /* first in a step */
/* Takes out of a new flush what is to wait. Before muting. */
void edge_unrefreshed_flush(struct edge *e, struct flush *f);

/* edge_late.c: a store that is behind.
 *
 * Most rows need not be written at once: nobody waits for those of alerts that are not forwarded,
 * of groups' timers and of the notification log. While more than a quarter of the store's queue is
 * taken, or the store fails, they are only noted, and written in slices as there is room again:
 * what is left of the queue belongs to forwarded transitions, silences and whatever else an answer
 * waits for. A crash in between loses what a crash a moment earlier would have lost. */

/* Whether rows that can wait have to. */
bool edge_spares_store(const struct edge *e, const struct out *out);
/* Whether a request that promises durability is to be answered 503 before anything is done: the
 * queue has no room for some `bytes` more. Not when the store fails or is stuck: then alerts are
 * processed without a promise. */
bool edge_store_refuses(const struct edge *e, size_t bytes, struct now now);
void edge_late_stored(struct edge *e, uint64_t txn, enum store_result result, struct now now);
/* At the beginning of a step, and at its end: that writes what waits, as far as there is room.
 * False when it is to be called again at once. */
void edge_late_begin(struct edge *e, const struct out *out);
bool edge_late_write(struct edge *e, struct now now, struct out *out);
void edge_late_count(struct edge *e, struct now now, struct out *out); /* last: the step's rows */
void edge_late_metrics(const struct edge *e, struct metrics *m);
void edge_late_free(struct edge *e);

/* edge_suppress.c: muting as the uplink hears of it, and groups when it is over. */

void edge_suppress_init(struct edge *e); /* after edge_mute_init */
void edge_suppress_free(struct edge *e);
void edge_suppress_config(struct edge *e);
/* a->forwarded has changed. */
void edge_suppress_watch(struct edge *e, const struct alert *a, struct arena *scratch);
/* An alert has become a source of inhibition, or is about to be one no longer. */
void edge_suppress_source(struct edge *e, uint64_t origin, uint64_t fp, struct labels l,
                          struct arena *scratch);
/* A flush has left out the firing alert for a silence or a time interval. When that is over, and
 * nobody was notified that the alert fires, its group is notified soon. */
void edge_suppress_muted(struct edge *e, const struct alert *a, struct arena *scratch);
void edge_suppress_ended(struct edge *e, uint64_t fp); /* it fires no more */
/* Why the alert is suppressed, "" when it is not: what was sent, as long as that holds. */
struct str edge_suppress_cause(struct edge *e, const struct alert *a, struct str logged,
                               struct now now, struct arena *arena);
/* Sends what has changed. Returns the next wake-up (mono). */
int64_t edge_suppress_run(struct edge *e, struct now now, struct out *out);

/* edge_senders.c: senders whose clock may be wrong. */

/* Fills in what alert_read needs to know about the sender of a post. */
void edge_senders_identify(const struct engine_request *r, struct api_post *post);
/* Counts and logs the post `in` if its timestamps look wrong. It has just been applied to `a`. */
void edge_senders_report(struct edge *e, const struct engine_request *r,
                         const struct alert_input *in, const struct alert *a, struct now now,
                         struct out *out);
void edge_senders_metrics(const struct edge *e, struct metrics *m, struct now now);

/* edge_clocks.c: compares this machine's clock with those of the global nodes. */

/* Returns the time for this step: the machine's time plus the correction. If the machine's clock
 * was stepped, the correction is updated first. */
struct now edge_clock_now(struct edge *e, struct now machine);
/* Compares them now and then; the next time (mono). */
int64_t edge_clocks_run(struct edge *e, struct now now, struct out *out);
void edge_clocks_metrics(const struct edge *e, struct metrics *m);

/* edge_receivers.c: raises alarms of receivers that accept nothing; the next look (mono). */
int64_t edge_receivers_run(struct edge *e, struct now now, struct out *out);

/* edge_metrics.c */
void edge_metrics_config(struct edge *e); /* another configuration is in e->config */
void edge_get_metrics(const struct edge *e, const struct engine_request *r, struct now now,
                      struct out *out);

/* edge_overview.c */
void edge_overview_init(struct edge *e);
/* False when the path is another's. */
bool edge_overview_request(struct edge *e, const struct engine_request *r, struct now now,
                           struct out *out);
int64_t edge_overview_run(struct edge *e, struct now now, struct out *out); /* next time, mono */

/* edge_api.c */
void edge_request(struct edge *e, const struct engine_request *r, struct now now, struct out *out);
/* 503 with Retry-After; json is the body. */
void edge_reply_busy(struct out *out, const struct engine_request *r, const char *json);
