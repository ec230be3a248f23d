/* Read-only queries of the spool. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct spool;
struct spool_resolve;
struct spool_row;

struct spool_stats {
    size_t rows;    /* all rows in the spool */
    size_t pending; /* rows above the floor, which some global node still lacks */
    size_t firing;
    size_t unconfirmed; /* restored firing alerts that no sender has repeated since startup */
    uint64_t bytes;
    uint64_t bytes_max;
    int64_t oldest_pending_mono_ms; /* TIME_NEVER when nothing is pending */
    uint64_t accepted, coalesced, freed;
    uint64_t damaged; /* unreadable rows that were dropped at startup */
};

struct str spool_stream(const struct spool *s);
uint64_t spool_epoch(const struct spool *s);
/* Returns the highest sequence number assigned in this epoch. */
uint64_t spool_high(const struct spool *s);
/* Returns the value of spool_high at startup, or INT64_MAX if the epoch has been raised since. If a
 * global node first reports a higher number, this edge has lost rows. */
uint64_t spool_start_high(const struct spool *s);
/* Returns the highest sequence number that may be sent. */
uint64_t spool_sendable(const struct spool *s);
/* Returns the floor, which is the sequence number up to which no global node needs rows anymore. */
uint64_t spool_floor(const struct spool *s);

/* Stores the newest row of `fp` in *ret. Returns false if the spool has no row for `fp`. */
bool spool_newest(const struct spool *s, uint64_t fp, struct spool_row *ret);
/* Returns the last episode of `fp` if the alert has been resolved for less than reopen_window, and
 * NULL otherwise. The result is valid until the spool next changes. */
const struct spool_resolve *spool_last_resolve(const struct spool *s, uint64_t fp, struct now now);
/* Calls `fn` for each such episode, and possibly for older ones. */
void spool_each_resolve(const struct spool *s, void (*fn)(const struct spool_resolve *r, void *arg),
                        void *arg);
/* Stores the first row with seq >= `from` in *ret. Returns false if there is none. */
bool spool_next(const struct spool *s, uint64_t from, struct spool_row *ret);
/* Calls `on_row` with the newest row of every firing alert, in sequence order. */
void spool_each_firing(const struct spool *s,
                       void (*on_row)(const struct spool_row *row, void *arg), void *arg);

/* Returns the number of rows that some configured global node still lacks. */
size_t spool_pending(const struct spool *s);
struct spool_stats spool_stats(const struct spool *s);
/* Returns the number of rows with seq > `after`, but stops counting at `limit`. */
size_t spool_count_after(const struct spool *s, uint64_t after, size_t limit);
/* Returns the sequence number of the first priority row (priority.h) with seq >= `from`, or 0 if
 * there is none. */
uint64_t spool_next_priority(const struct spool *s, uint64_t from);
/* Returns a hash of the spool's state, for engine_digest. */
uint64_t spool_digest(const struct spool *s);
