/* Applies silences, inhibition and time intervals to the alerts of this edge. This module owns the
 * silence set and the inhibition state, and stores silences in the database. The matching rules are
 * in common/core/mute.
 *
 * A flush passes through the same stages as in Alertmanager, in the same order: inhibition, active
 * time intervals, mute time intervals and silences. The alerts that remain are sent. Results are
 * never cached, so each decision uses the current state and time. */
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
/* Returns the edge's silences. After changing one, call edge_mute_put_silence to store it. */
struct silence_set *edge_silence_set(const struct edge *e);
/* Returns the inhibition state, which is valid until the next configuration is applied. Returns
 * NULL before the first configuration. */
struct inhibit *edge_inhibit(const struct edge *e);
/* Returns a number that changes whenever the inhibition sources or the muted groups change. */
uint64_t edge_mute_version(const struct edge *e);
/* Counts a lookup of silences for alertmanager_silences_queries_total. */
void edge_mute_count_query(struct edge *e);

/* Rebuilds the inhibition state from the rules in edge_config(e) and all firing alerts. Call it
 * after a configuration change, before the next flush. */
void edge_mute_config(struct edge *e, struct now now);
MUST_CHECK int edge_mute_restore(struct edge *e, struct str key, struct str value, struct now now,
                                 struct err *err);
void edge_mute_start(struct edge *e, struct out *out);
/* Updates inhibition after the alert has started or stopped firing. */
void edge_mute_alert(struct edge *e, struct alert *a, struct now now, struct arena *scratch);
/* These functions add and remove an inhibition source that a peer has reported. `origin` identifies
 * the peer and must not be INHIBIT_ORIGIN_LOCAL. Such a source only inhibits, and is not added to
 * the alert table. */
void edge_mute_put_remote_source(struct edge *e, uint64_t origin, uint64_t fp, struct labels l);
void edge_mute_drop_remote_source(struct edge *e, uint64_t origin, uint64_t fp, struct labels l);
/* Advances the silences to the current time, and deletes those past their retention. Call it at the
 * start of every step, before any query. */
void edge_mute_tick(struct edge *e, struct now now, struct out *out);
/* Returns when edge_mute_tick is next due (monotonic), or TIME_NEVER. */
int64_t edge_mute_next_ms(const struct edge *e, struct now now);
/* Writes a new or changed silence to the database. */
void edge_mute_put_silence(struct edge *e, const struct silence *s, struct out *out);
/* Records a change of a silence in the ledger. `change` is "made", "changed" or "expired". `by` is
 * the user, or "" if unknown. */
void edge_mute_record_silence(const struct silence *s, const char *change, struct str by,
                              struct out *out);
/* Merges a silence from a peer, a global node or an imported file (see silence_set_merge). If it is
 * accepted, it is stored and recorded in the ledger. */
MUST_CHECK enum silence_merge edge_mute_merge_silence(struct edge *e, const struct silence *s,
                                                      struct now now, struct out *out,
                                                      struct err *err);
/* Returns the newest transaction that writes a silence. */
uint64_t edge_mute_silences_txn(const struct edge *e);
/* Marks all silences to be written again, after the database has rejected rows. */
void edge_mute_touch_all(struct edge *e, struct now now, struct arena *scratch);
/* Writes about `bytes_max` bytes of the silences that edge_mute_touch_all has marked. Returns false
 * if more are left. */
bool edge_mute_write(struct edge *e, size_t bytes_max, struct out *out);
/* Returns the number of silences that edge_mute_write has yet to write. */
size_t edge_mute_unwritten(const struct edge *e);

/* Marks the alerts in the flush that are muted. Returns true if any alert is left to send. */
bool edge_mute_flush(struct edge *e, struct flush *f, struct now now, struct out *out);
/* Reports which silences and which inhibition source suppress the alert. This is an
 * alert_status_fn, and `arg` is the edge. */
void edge_alert_status(void *arg, const struct alert *a, struct now now, struct arena *arena,
                       struct alert_status *ret);

void edge_mute_metrics(const struct edge *e, struct metrics *m, struct now now);
uint64_t edge_mute_digest(const struct edge *e);
