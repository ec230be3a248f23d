/* The spool: what this edge still has to tell the global nodes, and what it last said of every
 * firing alert. Rows carry seq 1, 2, 3 … of one (stream, epoch).
 *
 * A row is kept while it is *pending* (some configured global lacks it), or while it is the newest
 * row of a firing episode: so the rows themselves are the register "newest row per fingerprint"
 * that digests, re-emission and transition detection read, and a restart finds it in the store. A
 * newer row of an episode replaces the older one (compaction); the episode's first_seen and its
 * count of transitions go on. Everything between 1 and high that is no row is a void.
 *
 * Conservation, by ledger rows: accepted = coalesced + freed + pending. Pure; every change of rows
 * is written through `out` in the step in which it is made. Rows may be sent once their transaction
 * has a result, good or bad, or has had none for SPOOL_COMMIT_WAIT_MS: neither a full disk nor one
 * that hangs may stop a page, and a lost tail is found by the cursors that the globals answer (see
 * uplink.h). */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/model/labels.h"

struct out;
struct spool;

#define SPOOL_STREAM_CHARS 36
#define SPOOL_KIND_CHARS 15
#define SPOOL_KINDS_MAX 16
#define SPOOL_EPISODE STR("episode")
#define SPOOL_ROW_TEXT_MAX KIB(512) /* beyond it a row goes without annotations */
#define SPOOL_ROW_FULL_BYTES KIB(4) /* a spool without so much room is told as full */
#define SPOOL_ROW_OVERHEAD 160      /* bytes of tables counted for a row besides its text */
#define SPOOL_COMMIT_WAIT_MS (3 * MS_PER_S)

struct spool_row { /* lent, until the next change to the spool */
    uint64_t seq;
    struct str kind;
    uint64_t fp;
    uint64_t episode; /* seq of the row that opened the episode */
    bool firing;
    struct str suppressed; /* "" or the cause */
    int64_t first_seen_wall_ms;
    int64_t first_seen_mono_ms; /* the same, whatever has been done to the clock since */
    uint64_t transitions;
    bool again;           /* it began before all had heard of the last end; not after a restart */
    int64_t kept_mono_ms; /* when it was appended or restored */
    bool played_back;     /* only a store that had lost rows says so, and no source since */
    struct str json;      /* the row object, as it is sent */
};

/* A transition to be told. All lent. Rows of another kind than an alert's episode are registers in
 * the same form: fp names what they are about (of another kind: hashed with it), `firing` says that
 * it holds. The kind is a row of the table in global/core/federation/ingest.c, too; a node that
 * does not know it gets voids, and the rows once it does. */
struct spool_change {
    struct str kind; /* a-z and _; "": an episode */
    uint64_t fp;
    bool firing;
    const char *reason; /* open, suppressed, unsuppressed, explicit, timeout … */
    struct str suppressed;
    struct labels labels, annotations;
    struct str generator_url;
    int64_t starts_wall_ms, ends_wall_ms; /* WALL_ABSENT is sent as 0 */
};

struct spool *spool_new(uint64_t bytes_max);
void spool_free(struct spool *s);
void spool_set_bytes_max(struct spool *s, uint64_t bytes_max);

/* ---- change ---- */

/* Whether a new episode of that size may be admitted. What belongs to an open episode always may:
 * it replaces a row. */
bool spool_admits(const struct spool *s, size_t bytes);

/* Appends the row: it continues the firing episode of c->fp, else it opens one. Returns its seq. */
uint64_t spool_append(struct spool *s, const struct spool_change *c, struct now now,
                      struct out *out);
/* Says the newest row of fp again under a new seq; 0 when there is none. */
uint64_t spool_refresh(struct spool *s, uint64_t fp, struct now now, struct out *out);
/* The source has repeated that the alert fires. If so far only a store that had lost rows said so,
 * it is said again, in our own word: a global node that knows of an end has not believed that
 * one. */
void spool_confirm(struct spool *s, uint64_t fp, struct now now, struct out *out);
/* Says again what holds of another kind than episodes, for a node that has come to know it. */
void spool_refresh_kind(struct spool *s, struct str kind, struct now now, struct out *out);
/* Says the rows that go before a flood (floods.h), from seq `from` on, once more under new seqs:
 * there they are side by side, and go up together. Each once. */
void spool_bring_forward(struct spool *s, uint64_t from, struct now now, struct out *out);
/* Moves the firing rows among [from, to] to the end, under new seqs; to ≤ high. Returns how many.
 */
size_t spool_put_back(struct spool *s, uint64_t from, uint64_t to, struct now now, struct out *out);
/* "fp does not fire here": for a firing that a global believes and this edge knows nothing of. */
uint64_t spool_deny(struct spool *s, uint64_t fp, struct now now, struct out *out);
/* Closes the firing episode of fp in its last words; 0 when there is none. */
uint64_t spool_close(struct spool *s, uint64_t fp, const char *reason, struct now now,
                     struct out *out);
/* A new epoch above `above`: what is kept is carried over under new seqs from 1, each row an
 * episode of its own, with the version that it had: whoever knows a newer one keeps to that. */
void spool_raise_epoch(struct spool *s, uint64_t above, struct now now, struct out *out);
/* Every configured global has all up to `floor` (the floor never falls). */
void spool_free_to(struct spool *s, uint64_t floor, struct out *out);
/* After the store has refused rows, puts and deletes them again: those from `from` on, 0 to begin
 * with, about bytes_max at a time, since all of them may be more than the store has room for.
 * Returns where to go on, 0 when there is no more to do. */
uint64_t spool_put_slice(struct spool *s, uint64_t from, size_t bytes_max, struct out *out);
/* true when new rows may now be sent */
bool spool_stored(struct spool *s, uint64_t txn, enum store_result result);
/* Rows that have waited for the store long enough may be sent, too. Returns when the next ones
 * have; TIME_NEVER. */
int64_t spool_check_waits(struct spool *s, struct now now);
