/* What mutes at this edge: silences, inhibition and time intervals, joined with the alerts, the
 * store and the flushes. The rules themselves are common/core/mute's.
 *
 * A flush passes Alertmanager's stages in its order: inhibition, active times, mute times,
 * silences; what is left is sent. Every question is asked of the newest state, with the time of the
 * question: nothing is remembered that could be stale. */
#pragma once

#include "common/core/mute/silence.h"

struct alert;
struct alert_status;
struct arena;
struct edge;
struct edge_mute;
struct edge_options;
struct flush;
struct inhibit;
struct metrics;
struct out;
struct silence_set;

struct edge_mute *edge_mute_new(const struct edge_options *o);
void edge_mute_free(struct edge_mute *m);
/* After changing a silence in this set, call edge_mute_put_silence to store it. */
struct silence_set *edge_silence_set(const struct edge *e);
/* Valid until the next configuration. NULL before the first one. */
struct inhibit *edge_inhibit(const struct edge *e);
/* Returns a number that changes whenever the inhibition sources or the muted groups change. */
uint64_t edge_mute_verdicts(const struct edge *e);
/* Counts a lookup of silences for alertmanager_silences_queries_total. */
void edge_mute_count_query(struct edge *e);

/* Another configuration is in edge_config(e): its rules, fed with every alert that fires. Before
 * any flush. */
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
/* Returns the newest transaction that contains a silence. */
uint64_t edge_mute_silences_txn(const struct edge *e);
/* The store has lost rows: notes every one. */
void edge_mute_touch_all(struct edge *e, struct now now, struct arena *scratch);
/* Writes what was noted, some bytes_max of it; false when more is left. */
bool edge_mute_write(struct edge *e, size_t bytes_max, struct out *out);
/* Returns the number of silences that edge_mute_write has yet to write. */
size_t edge_mute_unwritten(const struct edge *e);

/* Takes out of the flush what is muted. True when something is left to be sent. */
bool edge_mute_flush(struct edge *e, struct flush *f, struct now now, struct out *out);
/* An alert_status_fn; arg is the edge. */
void edge_alert_status(void *arg, const struct alert *a, struct now now, struct arena *arena,
                       struct alert_status *ret);

void edge_mute_metrics(const struct edge *e, struct metrics *m, struct now now);
uint64_t edge_mute_digest(const struct edge *e);
