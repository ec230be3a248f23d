/* Read-only queries of the spool. */
#pragma once

#include "common/base/str.h"

struct spool;
struct spool_row;

struct spool_stats {
    size_t rows;    /* kept */
    size_t pending; /* of them with seq > floor */
    size_t firing;
    size_t unconfirmed; /* of them those that no source has repeated in this life */
    uint64_t bytes;
    uint64_t bytes_max;
    int64_t oldest_pending_mono_ms; /* TIME_NEVER when nothing is pending */
    uint64_t accepted, coalesced, freed;
    uint64_t damaged; /* rows dropped at restore */
};

struct str spool_stream(const struct spool *s);
uint64_t spool_epoch(const struct spool *s);
uint64_t spool_high(const struct spool *s);       /* greatest seq given */
uint64_t spool_start_high(const struct spool *s); /* high when this process began, in this epoch: a
                                                     global that has more knows rows that we lost */
uint64_t spool_sendable(const struct spool *s);   /* rows up to here may be sent */
uint64_t spool_floor(const struct spool *s);      /* every configured global has all up to here */

/* The newest row of fp, while it is kept: false when the spool knows nothing of fp. */
bool spool_newest(const struct spool *s, uint64_t fp, struct spool_row *ret);
/* The first kept row with seq ≥ from; false when there is none. */
bool spool_next(const struct spool *s, uint64_t from, struct spool_row *ret);
/* Calls for every alert that fires with its newest row, in order of seq. */
void spool_each_firing(const struct spool *s,
                       void (*on_row)(const struct spool_row *row, void *arg), void *arg);

size_t spool_pending(const struct spool *s); /* rows that some configured global lacks */
struct spool_stats spool_stats(const struct spool *s);
/* How many kept rows have seq > after; stops counting at `limit`. */
size_t spool_count_after(const struct spool *s, uint64_t after, size_t limit);
/* The first row with seq ≥ from that goes before a flood (floods.h); 0: there is none. */
uint64_t spool_first_from(const struct spool *s, uint64_t from);
uint64_t spool_digest(const struct spool *s); /* for engine_digest */
