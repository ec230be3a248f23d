/* Tracks the database's write queue, and postpones writes while the database is behind.
 *
 * No response depends on the rows for unforwarded alerts, group timers and the notification log.
 * While the queue is more than a quarter full or the database is failing, these rows are only
 * marked, and are written in slices when there is room again. This reserves the rest of the queue
 * for forwarded transitions, silences and other rows that a response waits for. A crash in the
 * meantime loses no more than a slightly earlier crash would have lost. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;
struct metrics;
struct out;
struct store_backlog;

struct store_backlog *store_backlog_new(void);
void store_backlog_free(struct store_backlog *backlog);

/* Returns whether writes that no response depends on must be postponed. */
bool edge_must_postpone_writes(const struct edge *e, const struct out *out);
/* Returns whether a request that promises durability must be rejected with 503 before it is
 * processed, because the write queue has no room for `bytes` more. Returns false if the database is
 * failing or stuck, because alerts must then be processed even though they cannot be stored. */
bool edge_store_queue_is_full(const struct edge *e, size_t bytes, struct now now);
/* Returns whether the last transaction that the database reported on has failed. */
bool edge_store_is_failing(const struct edge *e);
/* Returns whether the database's write queue was more than a quarter full after the last step. */
bool store_backlog_is_behind(const struct edge *e);
/* Returns whether the database has rejected rows that have not been marked for rewriting yet. */
bool store_backlog_has_lost_rows(const struct edge *e);
/* Returns whether the database may have rejected transaction `txn` and its rows have not been
 * marked for rewriting yet. */
bool store_backlog_may_have_lost(const struct edge *e, uint64_t txn);
void store_backlog_stored(struct edge *e, uint64_t txn, enum store_result result, struct now now);
/* Call store_backlog_begin at the start of every step, and store_backlog_write at its end.
 * store_backlog_write writes as many postponed rows as there is room for, and returns false if it
 * should be called again immediately. */
void store_backlog_begin(struct edge *e, const struct out *out);
bool store_backlog_write(struct edge *e, struct now now, struct out *out);
/* Adds the rows of this step to the size of the queue. Must be the last call in a step. */
void store_backlog_count(struct edge *e, struct now now, struct out *out);
void store_backlog_metrics(const struct edge *e, struct metrics *m);
