/* Internal definitions of the spool. spool.c maintains the row table, spool_batch.c encodes rows
 * for the database and the wire, spool_restore.c rebuilds the table at startup, and spool_query.c
 * has the read-only queries. */
#pragma once

#include "common/base/map.h"
#include "edge/core/spool/priority.h"
#include "edge/core/spool/recent_resolves.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"

struct json_writer;
struct out;

#define SPOOL_REASON_CHARS 15
#define SPOOL_KEY_STREAM STR("stream")
#define SPOOL_KEY_FLOOR STR("floor")
/* Maximum number of rejected deletions that are remembered. Beyond it, old rows stay in the
 * database, and a restart may report resolved alerts as firing. */
#define SPOOL_FAILED_DELETIONS_MAX 1000000

/* A row in memory. One allocation holds the struct, the JSON text and the suppression cause. */
struct kept_row {
    uint64_t seq, fp, episode;
    int64_t first_seen_wall_ms, first_seen_mono_ms, kept_mono_ms, starts_wall_ms;
    uint64_t transitions;
    struct spool_chain chain;
    struct spool_end end;
    struct str json;
    struct str kind;      /* points into `json` */
    size_t first_seen_at; /* offset of the value of "first_seen_ms" in `json` */
    /* Offset of ,"labels" in `json`. The text from there on stays the same when the row is
     * renumbered. */
    size_t tail;
    struct str suppressed;
    char reason[SPOOL_REASON_CHARS + 1];
    bool firing;
    /* This is the newest row of its fingerprint, and is therefore in the `by_fp` table. */
    bool newest;
    /* Restored from the database, and no sender has repeated the alert since startup. */
    bool restored;
    struct {
        uint64_t epoch, seq;
    } was; /* original version of a restored row after a data loss; zero otherwise */
    struct flood_key flood;
    bool priority; /* a priority row, which is sent ahead of a flood (priority.h) */
    bool promoted; /* already moved by spool_promote_priority */
    UT_hash_handle hh;
};

struct spool_entry {
    uint64_t seq;
    /* NULL if the row was dropped. The array is compacted when half of its entries are NULL. */
    struct kept_row *row;
};

struct spool_unstored {
    uint64_t txn, high;
    int64_t put_mono_ms;
};

struct spool_deletion {
    uint64_t txn, seq;
};

struct spool {
    char stream[SPOOL_STREAM_CHARS + 1];
    uint64_t epoch;
    uint64_t high, floor, sendable, start_high;
    /* A withdrawn probe, or 0. It stays in the database until a later row is stored, because a
     * restart derives `high` from the stored rows. */
    uint64_t withdrawn_seq;
    struct {
        struct spool_entry *v;
        size_t n, cap;
    } entries; /* sorted by sequence number */
    size_t dropped;
    struct {
        struct spool_unstored *v;
        size_t n, cap;
    } unstored;
    struct {
        struct spool_deletion *v;
        size_t n, cap;
    } deletions; /* deletions that the database has not confirmed yet, in transaction order */
    struct {
        uint64_t *v;
        size_t n, cap;
    } failed_deletions; /* rows whose deletion the database rejected; spool_put_slice retries them
                         */
    struct {
        uint64_t *v;
        size_t n, cap;
    } stale; /* damaged or obsolete rows found during restore; spool_start deletes them */
    struct {
        uint64_t *v;
        size_t n, cap;
    } priority; /* ascending sequence numbers of priority rows, some of which may be dropped */
    struct floods floods;
    struct recent_resolves resolves;
    int64_t reopen_ms;
    struct kept_row *by_fp;
    struct spool_stats stats;
};

/* ---- row table ---- */

/* Returns the index of the first entry whose sequence number is at least `seq`. */
size_t spool_entry_from(const struct spool *s, uint64_t seq);
struct kept_row *spool_find_newest(const struct spool *s, uint64_t fp);
bool spool_is_pending(const struct spool *s, const struct kept_row *r);
/* Adds the row at the end of the table, as the newest row of its fingerprint. */
void spool_table_add(struct spool *s, struct kept_row *r, struct now now);
/* Removes the row from the table and frees it. Its entry stays empty until the table is
 * compacted. */
void spool_table_drop(struct spool *s, struct kept_row *r);
void spool_put_stream(const struct spool *s, struct out *out);
void spool_delete_row(struct spool *s, uint64_t seq, struct out *out);

/* ---- single rows ---- */

/* Allocates a row. Its JSON consists of a head generated from `fields`, followed by `tail`, which
 * has the labels, annotations and timestamps. */
struct kept_row *kept_row_new(const struct kept_row *fields, struct str tail);
struct str kept_row_tail(const struct kept_row *r);
void spool_change_tail(struct buf *b, const struct spool_change *c);
void kept_row_set_reason(struct kept_row *r, const char *reason);
/* Writes the members of the chain that are only stored. */
void spool_chain_put_stored(struct json_writer *w, const struct spool_chain *c);
void spool_chain_put_json(struct json_writer *w, const struct spool_chain *c, uint64_t episode);

/* Monotonic time does not survive a restart, so it is derived from the wall clock, even though that
 * may have been changed in the meantime. */
static inline int64_t spool_restored_mono_ms(int64_t wall_ms, struct now now)
{
    return now.mono_ms - max_i64(now.wall_ms - max_i64(wall_ms, 0), 0);
}

/* Makes the row's episode the first of its chain. */
void kept_row_begin_chain(struct kept_row *r);
void kept_row_put(const struct kept_row *r, struct out *out);
void kept_row_delete(uint64_t seq, struct out *out);
