/* The spool holds the alert transitions that this edge still has to send to the global nodes, and
 * the last transition of every forwarded alert that is firing. Rows are numbered 1, 2, 3 and so on
 * (their `seq`) within one stream and epoch. An episode lasts from the start of an alert
 * to its resolution. Episodes with gaps shorter than reopen_window form a chain (M1).
 *
 * A row is kept while it is pending, which means that some configured global node lacks it, or
 * while it is the newest row of a firing episode. The spool therefore also serves as the table of
 * the newest row per fingerprint, which survives restarts and is used for digests, for resending
 * and for detecting transitions. A newer row of an episode replaces the older one and inherits its
 * first_seen time and transition count. A sequence number that has no row is called a void.
 *
 * In the ledger, every row is accounted for: accepted = coalesced + freed + pending.
 *
 * The spool performs no I/O. Each change is written to the database through `out` in the step that
 * makes it. A row may be sent once its transaction has succeeded or failed, or after
 * SPOOL_COMMIT_WAIT_MS without a result, because a full or hung disk must not prevent a page. If
 * sent rows are then lost in a crash, the uplink detects this from the cursors that the global
 * nodes report. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/model/labels.h"

struct out;
struct spool;

#define SPOOL_STREAM_CHARS 36
#define SPOOL_KIND_CHARS 15
#define SPOOL_KINDS_MAX 16
#define SPOOL_EPISODE STR("episode")
#define SPOOL_PROBE STR("probe")
#define SPOOL_ROW_TEXT_MAX KIB(512) /* a larger row omits annotations and generator URL */
#define SPOOL_ROW_FULL_BYTES KIB(4) /* the spool counts as full if it has less room than this */
#define SPOOL_ROW_OVERHEAD 160 /* bytes of bookkeeping counted per row, in addition to its JSON */
#define SPOOL_COMMIT_WAIT_MS (3 * MS_PER_S)
/* The reopen_window that applies until a global node has sent its value. */
#define SPOOL_REOPEN_MS (5 * MS_PER_MIN)
#define SPOOL_NO_GAP (-1)

/* How an episode relates to the earlier episodes of its alert. */
struct spool_chain {
    uint64_t first_episode; /* The episode that began the chain, which may be this one. */
    int64_t gap_ms;    /* How long the alert was resolved before this episode, or SPOOL_NO_GAP. */
    bool gap_in_doubt; /* The previous resolve was still in doubt when this episode began. */
    bool new_firing;   /* The episode begins a new firing regardless of the gap. */

    /* The following members are stored, but not sent. Since this episode, which began at these
     * times, every gap was in doubt. */
    uint64_t steady_episode;
    int64_t steady_wall_ms, steady_mono_ms;
    /* Since this episode, which had this startsAt, no gap could make a resolved notification due.
     */
    uint64_t unbroken_episode;
    int64_t unbroken_starts_wall_ms;
};

/* When an episode resolved. If the last replica has ended a doubt, this is the time of its
 * resolve. */
struct spool_end {
    int64_t wall_ms, mono_ms;
    bool in_doubt;
    bool expired; /* The sender did not resolve the alert. This is not stored. */
};

/* The last episode of a resolved alert. */
struct spool_resolve {
    uint64_t fp, episode, transitions;
    int64_t first_seen_wall_ms, first_seen_mono_ms;
    struct spool_chain chain;
    struct spool_end end;
};

/* A view of one row. Its strings are borrowed, and are valid until the spool next changes. */
struct spool_row {
    uint64_t seq;
    struct str kind;
    uint64_t fp;
    uint64_t episode; /* seq of the row that opened the episode */
    bool firing;
    struct str suppressed; /* why the alert is suppressed, or "" if it is not */
    int64_t first_seen_wall_ms;
    int64_t first_seen_mono_ms; /* when the episode began, on the monotonic clock */
    int64_t starts_wall_ms;     /* The startsAt that the global nodes receive. */
    uint64_t transitions;
    struct spool_chain chain;
    struct spool_end end; /* Only for a resolved row. */
    /* When the row was appended or restored. A row that replaces a pending one usually inherits
     * this time. */
    int64_t kept_mono_ms;
    /* The row was restored from a database that had lost rows, and no sender has repeated the alert
     * since. It may be out of date. */
    bool maybe_outdated;
    struct str json; /* the row as it is sent to global nodes, without its ages */
};

/* Returns the for_site with which the row was appended. */
struct str spool_row_for_site(const struct spool_row *row);

/* A transition to append to the spool. All strings are borrowed.
 *
 * Rows of kinds other than "episode" use the same fields. For them, `fp` identifies the subject
 * (hashed together with the kind), and `firing` means that the condition is true. Each kind also
 * needs an entry in the table in global/core/api/federation/ingest.c. A global node that does not
 * support a kind is sent voids instead, and receives the rows once it does support it. */
struct spool_change {
    struct str kind; /* consists of a-z and _; empty means "episode" */
    uint64_t fp;
    bool firing;
    const char *reason; /* for example open, suppressed, unsuppressed, explicit or timeout */
    struct str suppressed;
    struct labels labels, annotations;
    struct str for_site; /* The other site that a hub's alert is about, or "". */
    struct str generator_url;
    int64_t starts_wall_ms, ends_wall_ms; /* WALL_ABSENT is sent as 0 */
    int64_t suppressed_until_wall_ms;     /* The end of the silence or time interval, or 0. */
    bool is_copy;                         /* The alert came from a peer. */
    struct str report;                    /* For a probe, a JSON object. Otherwise empty. */
    int64_t delay_ms;   /* The resolve was posted this long ago, and its gap began then (M1). */
    bool in_doubt;      /* The resolve is in doubt (M1). */
    bool gap_confirmed; /* The previous resolve, which was in doubt, has proved true. */
    bool new_firing;    /* Opens a new episode and a new chain, even if the alert is firing. */
};

struct spool *spool_new(uint64_t bytes_max);
void spool_free(struct spool *s);
void spool_set_bytes_max(struct spool *s, uint64_t bytes_max);
void spool_set_reopen_window(struct spool *s, int64_t window_ms);

/* ---- modification ---- */

/* Returns whether the spool has room for `bytes` of new episodes. Transitions of an open episode
 * are always accepted, because they replace an existing row. */
bool spool_admits(const struct spool *s, size_t bytes);

/* Appends a row and returns its sequence number. The row continues the firing episode of c->fp if
 * there is one. A resolve also continues an episode whose resolve is still in doubt. Any other row
 * opens a new episode. */
uint64_t spool_append(struct spool *s, const struct spool_change *c, struct now now,
                      struct out *out);
/* Stops sending the probe row with this `fp`, if there is one. */
void spool_withdraw_probe(struct spool *s, uint64_t fp, struct out *out);
/* Moves the newest row of `fp` to a new sequence number, so that it is sent again. Returns that
 * number, or 0 if `fp` has no row. */
uint64_t spool_refresh(struct spool *s, uint64_t fp, struct now now, struct out *out);
/* Records that the sender has repeated a firing alert. If the alert's row came from a database that
 * had lost rows, it is sent again without the was_epoch and was_seq fields, because a global node
 * that knew of a later resolution has ignored the restored row. */
void spool_confirm(struct spool *s, uint64_t fp, struct now now, struct out *out);
/* Queues all firing rows of `kind` again, for a global node that has just started to support that
 * kind. */
void spool_refresh_kind(struct spool *s, struct str kind, struct now now, struct out *out);
/* Moves the priority rows (priority.h) with seq >= `from` to the end of the spool, under new
 * sequence numbers. This makes them adjacent, so that they fit into one batch. A row is moved at
 * most once. */
void spool_promote_priority(struct spool *s, uint64_t from, struct now now, struct out *out);
/* Moves the firing rows in [from, to] to the end of the spool, under new sequence numbers. `to`
 * must not exceed spool_high. Returns the number of rows moved. */
size_t spool_requeue_firing(struct spool *s, uint64_t from, uint64_t to, struct now now,
                            struct out *out);
/* Appends a resolved row without labels, for an alert that a global node considers firing but this
 * edge does not. Returns the row's sequence number. */
uint64_t spool_resolve_unknown(struct spool *s, uint64_t fp, struct now now, struct out *out);
/* Resolves the firing episode of `fp`, reusing the labels and annotations of its last row. Returns
 * the new sequence number, or 0 if `fp` has no firing episode. */
uint64_t spool_close(struct spool *s, uint64_t fp, const char *reason, struct now now,
                     struct out *out);
/* Starts a new epoch that is greater than both `above` and the current epoch. The existing rows are
 * renumbered from 1, and each becomes a separate episode. Restored rows that no sender has
 * confirmed also record their original epoch and seq, so that a global node that knows a newer
 * version can ignore them. */
void spool_raise_epoch(struct spool *s, uint64_t above, struct now now, struct out *out);
/* Raises the floor to `floor`, and frees the rows up to it except for the newest row of each firing
 * episode. Normally all configured global nodes have these rows. The floor never decreases. */
void spool_free_to(struct spool *s, uint64_t floor, struct out *out);
/* Repeats the spool's writes and deletions after the database has rejected some. Each call writes
 * about `bytes_max` bytes, because the whole spool may not fit into the write queue. Pass 0 as
 * `from` in the first call. Returns the `from` for the next call, or 0 when done. */
uint64_t spool_put_slice(struct spool *s, uint64_t from, size_t bytes_max, struct out *out);
/* Forgets some of the alerts that have been resolved for reopen_window. Call it regularly. */
void spool_expire_resolves(struct spool *s, struct now now, struct out *out);
/* Handles the result of a transaction. Returns true if more rows may now be sent. */
bool spool_stored(struct spool *s, uint64_t txn, enum store_result result);
/* Allows rows to be sent that have waited SPOOL_COMMIT_WAIT_MS for their transaction. Returns when
 * the next such wait ends, or TIME_NEVER. */
int64_t spool_check_waits(struct spool *s, struct now now);
