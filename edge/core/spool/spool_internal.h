/* The insides of the spool, for its own files: spool.c has the table and its changes, spool_row.c
 * the rows as they are stored and sent, spool_restore.c the start, spool_read.c what others ask. */
#pragma once

#include "common/base/map.h"
#include "edge/core/spool/priority.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"

struct out;

#define SPOOL_REASON_CHARS 15
#define SPOOL_KEY_STREAM STR("stream")
#define SPOOL_KEY_FLOOR STR("floor")
#define SPOOL_GONE_MAX 1000000 /* beyond it a restart may tell of what has ended */

/* One block: the struct, the JSON text, the cause of suppression. */
struct kept_row {
    uint64_t seq, fp, episode;
    int64_t first_seen_wall_ms, first_seen_mono_ms, kept_mono_ms;
    uint64_t transitions;
    struct str json;
    struct str kind; /* in json */
    size_t tail;     /* where ,"labels" begins in json: what does not change with seq */
    struct str suppressed;
    char reason[SPOOL_REASON_CHARS + 1];
    bool firing;
    bool newest;   /* of its fingerprint; in the hash */
    bool restored; /* no source has spoken of it in this life */
    struct {
        uint64_t epoch, seq;
    } was; /* of such a row, after a loss: the version that said this first; 0: none */
    struct flood_key flood;
    bool first;   /* it goes before a flood */
    bool brought; /* forward, once */
    bool again;   /* it began before all had heard of the last end */
    UT_hash_handle hh;
};

struct spool_entry {
    uint64_t seq;
    struct kept_row *row; /* NULL: dropped; entries are swept when half of them are */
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
    struct {
        struct spool_entry *v;
        size_t n, cap;
    } entries; /* by seq, which only grows */
    size_t dropped;
    struct {
        struct spool_unstored *v;
        size_t n, cap;
    } unstored;
    struct {
        struct spool_deletion *v;
        size_t n, cap;
    } deletions; /* that the store has not decided on; by txn */
    struct {
        uint64_t *v;
        size_t n, cap;
    } gone; /* rows whose deletion it has refused: deleted again with the next spool_put_slice */
    struct {
        uint64_t *v;
        size_t n, cap;
    } stale; /* rows that are damaged, or that a lost deletion has left: deleted at start */
    struct {
        uint64_t *v;
        size_t n, cap;
    } first; /* seqs of rows that go before a flood, rising; some may be gone */
    struct floods floods;
    struct kept_row *by_fp;
    struct spool_stats stats;
};

/* ---- the table ---- */

/* The index of the first entry with seq ≥. */
size_t spool_entry_from(const struct spool *s, uint64_t seq);
struct kept_row *spool_find_newest(const struct spool *s, uint64_t fp);
bool spool_is_pending(const struct spool *s, const struct kept_row *r);
/* Files the row at the end as the newest of its fingerprint. */
void spool_table_add(struct spool *s, struct kept_row *r, struct now now);
/* Takes the row out of the table and frees it; its place stays as a hole until swept. */
void spool_table_drop(struct spool *s, struct kept_row *r);
void spool_put_stream(const struct spool *s, struct out *out);
void spool_delete_row(struct spool *s, uint64_t seq, struct out *out);

/* ---- a row ---- */

/* The head is written from the fields; the tail is what does not change with seq. */
struct kept_row *kept_row_new(const struct kept_row *fields, struct str tail);
struct str kept_row_tail(const struct kept_row *r);
void spool_change_tail(struct buf *b, const struct spool_change *c);
void kept_row_set_reason(struct kept_row *r, const char *reason);

void kept_row_put(const struct kept_row *r, struct out *out);
void kept_row_delete(uint64_t seq, struct out *out);
