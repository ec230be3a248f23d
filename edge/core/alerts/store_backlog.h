/* Postpones writes while the store is behind.
 *
 * Most rows need not be written at once: nobody waits for those of alerts that are not forwarded,
 * of groups' timers and of the notification log. While more than a quarter of the store's queue is
 * taken, or the store fails, they are only noted, and written in slices as there is room again:
 * what is left of the queue belongs to forwarded transitions, silences and whatever else an answer
 * waits for. A crash in between loses what a crash a moment earlier would have lost. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;
struct metrics;
struct out;
struct store_backlog;

struct store_backlog *store_backlog_new(void);
void store_backlog_free(struct store_backlog *backlog);

/* Whether rows that can wait have to. */
bool edge_spares_store(const struct edge *e, const struct out *out);
/* Whether a request that promises durability is to be answered 503 before anything is done: the
 * queue has no room for some `bytes` more. Not when the store fails or is stuck: then alerts are
 * processed without a promise. */
bool edge_store_refuses(const struct edge *e, size_t bytes, struct now now);
/* Returns whether the last transaction that the store reported was not stored. */
bool edge_store_is_failing(const struct edge *e);
/* Returns whether more than a quarter of the store's queue was in use after the last step. */
bool store_backlog_is_behind(const struct edge *e);
/* Returns whether the store has rejected rows that have not been queued for rewriting yet. */
bool store_backlog_has_lost_rows(const struct edge *e);
/* Returns whether those rows may include the rows of this transaction. */
bool store_backlog_may_have_lost(const struct edge *e, uint64_t txn);
void store_backlog_stored(struct edge *e, uint64_t txn, enum store_result result, struct now now);
/* At the beginning of a step, and at its end: that writes what waits, as far as there is room.
 * False when it is to be called again at once. */
void store_backlog_begin(struct edge *e, const struct out *out);
bool store_backlog_write(struct edge *e, struct now now, struct out *out);
void store_backlog_count(struct edge *e, struct now now,
                         struct out *out); /* last: the step's rows */
void store_backlog_metrics(const struct edge *e, struct metrics *m);
