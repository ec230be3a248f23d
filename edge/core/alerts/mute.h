/* What mutes at this edge: silences, inhibition and time intervals, joined with the alerts, the
 * store and the flushes. The rules themselves are common/core/mute's.
 *
 * A flush passes Alertmanager's stages in its order: inhibition, active times, mute times,
 * silences; what is left is sent. Every question is asked of the newest state, with the time of the
 * question: nothing is remembered that could be stale. */
#pragma once

#include "common/core/api/alert_status.h"
#include "common/core/engine/engine.h"
#include "common/core/group/groups.h"
#include "common/core/mute/inhibit.h"
#include "common/core/mute/silence.h"

struct arena;
struct edge;
struct inhibit;
struct metrics;
struct out;
struct silence_listing;
struct silence_set;

enum mute_stage { MUTE_INHIBITION, MUTE_ACTIVE_TIME, MUTE_MUTE_TIME, MUTE_SILENCE, MUTE_STAGES };

struct edge_mute {
    struct silence_set *silences;
    struct inhibit *inhibit;          /* of the configuration in force */
    struct rand rand;                 /* of silences' ids */
    uint64_t silences_txn;            /* the newest transaction with a silence in it */
    struct silence_listing *listings; /* edge_silences.c's: lists that are not yet at their end */
    struct {
        char **v; /* keys of rows that are to be deleted at the start */
        size_t n, cap;
    } stale;
    struct {
        struct arena *arena;
        struct str *ids; /* those that are gone meanwhile are passed over */
        size_t n, next;
    } late; /* rows to be put again */
    struct {
        struct unanswered_silence {
            uint64_t txn;
            char *id;
        } * v;
        size_t n, cap;
    } unanswered; /* edge_silences.c's: made by requests that wait for the disk */
    uint64_t suppressed[MUTE_STAGES]; /* alerts, per flush */
    uint64_t verdicts; /* another number when sources of inhibition or muted groups are others */
    uint64_t queries;  /* of silences: by an alert's labels, by id, lists */
};

void edge_mute_init(struct edge *e); /* e->options are complete */
void edge_mute_free(struct edge *e);

/* Another configuration is in e->config: its rules, fed with every alert that fires. Before any
 * flush. */
void edge_mute_config(struct edge *e);
MUST_CHECK int edge_mute_restore(struct edge *e, struct str key, struct str value, struct now now,
                                 struct err *err);
void edge_mute_start(struct edge *e, struct out *out);
/* The alert has begun or ceased to fire. */
void edge_mute_alert(struct edge *e, const struct alert *a, struct arena *scratch);
/* An alert that another origin tells of, INHIBIT_OWN excepted, is a source, or so no longer. It is
 * known to inhibition only. */
void edge_mute_put_other(struct edge *e, uint64_t origin, uint64_t fp, struct labels l);
void edge_mute_drop_other(struct edge *e, uint64_t origin, uint64_t fp, struct labels l);
/* Follows the time: at the beginning of every step, before anything is asked. */
void edge_mute_tick(struct edge *e, struct now now, struct out *out);
int64_t edge_mute_next_ms(const struct edge *e, struct now now); /* mono */
/* The silence has changed. */
void edge_mute_put_silence(struct edge *e, const struct silence *s, struct out *out);
/* The same for the ledger. change: made, changed, expired; by "": not known here. */
void edge_mute_tell_silence(const struct silence *s, const char *change, struct str by,
                            struct out *out);
/* silence_set_merge of what somebody else has. What is merged is put and told. */
MUST_CHECK enum silence_merge edge_mute_merge_silence(struct edge *e, const struct silence *s,
                                                      struct now now, struct out *out,
                                                      struct err *err);
/* The store has lost rows: notes every one. */
void edge_mute_touch_all(struct edge *e, struct now now, struct arena *scratch);
/* Writes what was noted, some bytes_max of it; false when more is left. */
bool edge_mute_write(struct edge *e, size_t bytes_max, struct out *out);

/* Takes out of the flush what is muted. True when something is left to be sent. */
bool edge_mute_flush(struct edge *e, struct flush *f, struct now now, struct out *out);
/* An alert_status_fn; arg is the edge. */
void edge_alert_status(void *arg, const struct alert *a, struct now now, struct arena *arena,
                       struct alert_status *ret);

void edge_mute_metrics(const struct edge *e, struct metrics *m, struct now now);
uint64_t edge_mute_digest(const struct edge *e);
