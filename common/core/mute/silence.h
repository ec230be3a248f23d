/* Stores silences and finds the silences that mute an alert. This module reads no clock and does no
 * I/O. Its rules and error messages are Alertmanager's.
 *
 * A silence_set owns its silences, and pointers to them are valid until the set is next modified.
 * Only silence_set_tick deletes a silence, after its retention period.
 *
 * A silence that was ended or shortened then remains as a tombstone until the latest end of any of
 * its versions (M10). A tombstone rejects older versions, but is hidden from queries and limits.
 *
 * Lookups use an index (match_index.h) instead of a result cache that could become stale. A silence
 * is rejected if its matchers do not compile in the exact form in which they will run, even if it
 * comes from a peer, so an invalid silence cannot affect the others.
 *
 * The end time is exclusive for both muting and the API. Alertmanager differs slightly because it
 * still mutes at the end time, while its API reports the silence as expired. */
#pragma once

#include "common/base/now.h"
#include "common/base/rand.h"
#include "common/base/text/time_text.h"
#include "common/core/model/matcher.h"

/* Hard limit that overrides the options. It includes silences from peers. */
#define SILENCES_MAX 200000
#define SILENCE_TOMBSTONES_MAX 5000 /* Beyond this, the oldest tombstones are deleted. */
#define SILENCE_TOMBSTONES_WARNING \
    "too many ended silences; forgetting the oldest, which a node that is offline could revive"
#define SILENCE_SETS_MAX 64
#define SILENCE_MATCHERS_MAX 256 /* Limit on the total over all matcher sets of one silence. */
/* For silence_is_too_complex on an edge. A list of host names that fills a silence is within it. */
#define SILENCE_REGEX_SIZE_MAX 2000000
#define SILENCE_ID_BYTES_MAX 128
#define SILENCE_BYTES_MAX MIB(1) /* Measured by silence_wire_bytes. */

enum silence_state { SILENCE_PENDING, SILENCE_ACTIVE, SILENCE_EXPIRED };

/* A silence. When it is passed as input, its strings are borrowed and its regexes need not be
 * compiled. */
struct silence {
    struct str id;         /* UUID string. Pass "" to create a new silence. */
    struct matchers *sets; /* At least one set must match. */
    size_t sets_n;
    int64_t starts_wall_ms, ends_wall_ms; /* On input, WALL_ABSENT means not specified. */
    /* When versions are merged, the later one wins. Ignored by silence_set_put. */
    int64_t updated_wall_us;
    /* When the retention period ends. In a merge, WALL_ABSENT means the end time plus the retention
     * period. */
    int64_t expires_wall_ms;
    /* The latest end of any known version, or 0. Alertmanager's records do not contain it. */
    int64_t latest_end_wall_ms;
    struct str created_by, comment;
    struct labels annotations;
    /* Encoded fields from a peer that this node preserves but does not interpret. */
    struct str preserved_fields;
};

/* Returns SILENCE_PENDING before the start time, SILENCE_ACTIVE in [start, end), and
 * SILENCE_EXPIRED from the end time on. */
enum silence_state silence_state(const struct silence *s, struct now now);
/* Returns "pending", "active" or "expired". */
const char *silence_state_text(enum silence_state state);

/* Returns the encoded size of Alertmanager's MeshSilence record, excluding its legacy copy of the
 * first matcher set. Start, end and expiry times are counted with millisecond precision. */
size_t silence_wire_bytes(const struct silence *s);
/* Hashes everything except expires_wall_ms and latest_end_wall_ms. */
uint64_t silence_hash(const struct silence *s);
/* Returns whether an older version could outlast the silence's retention period. */
bool silence_needs_tombstone(const struct silence *s);

struct silence_options {
    /* Maximum number of stored silences, including expired ones. 0 means SILENCES_MAX. */
    size_t silences_max;
    /* Limit on silence_wire_bytes for one silence. 0 means SILENCE_BYTES_MAX. */
    size_t silence_bytes_max;
    int64_t retention_ms; /* How long expired silences are kept. */
    /* If true, silence_set_put requires label names to match [a-zA-Z_][a-zA-Z0-9_]*. */
    bool classic_names;
};

struct silence_set;

struct silence_set *silence_set_new(struct silence_options options);
void silence_set_free(struct silence_set *set);
/* Replaces the options after a configuration reload. Stored silences are not validated again. */
void silence_set_options(struct silence_set *set, struct silence_options options);

/* Registers a callback for changes that may affect which alerts are muted. on_change is called when
 * a silence becomes active, stops being active, or is about to be replaced by a new version while
 * active (the old version still mutes during that call). The callback must not modify the set. */
void silence_set_watch(struct silence_set *set,
                       void (*on_change)(const struct silence *s, void *arg), void *arg);

/* ---- changes, which the caller must store and replicate to peers ---- */

struct silence_change {
    const struct silence *silence; /* The silence that was created or updated. */
    const struct silence *expired; /* The silence that this change replaced and expired, or NULL. */
    bool created;
};

/* Creates a silence, or edits the one with the given ID. An edit is done in place if it changes
 * neither the matchers nor the part of the time range that has passed. Otherwise the old silence is
 * expired and a new one is created.
 *
 * Returns -EINVAL (invalid), -ENOENT (unknown ID), -ENOSPC (too many silences) or -E2BIG (too
 * large) without changing the set. */
MUST_CHECK int silence_set_put(struct silence_set *set, const struct silence *in, struct now now,
                               struct rand *rand, struct silence_change *ret, struct err *err);

/* Expires a silence immediately and sets *ret to it, or to NULL if it had already expired. Returns
 * -ENOENT if the ID is unknown. */
MUST_CHECK int silence_set_expire(struct silence_set *set, struct str id, struct now now,
                                  const struct silence **ret);

enum silence_merge {
    /* New, or newer than the local version. The caller must store and forward it. */
    SILENCE_MERGED,
    SILENCE_OLD,     /* The local version is the same or newer. */
    SILENCE_GONE,    /* Skipped because its retention period has passed. */
    SILENCE_INVALID, /* Skipped because it failed validation. */
    SILENCE_FULL     /* Skipped because the set has SILENCES_MAX silences. */
};

/* Merges a silence received from a peer or loaded from the database. The version with the later
 * update time wins. Ties go to the version with the greater hash, so that all nodes agree. The
 * result may be a tombstone. Even a version that loses can raise latest_end_wall_ms. */
enum silence_merge silence_set_merge(struct silence_set *set, const struct silence *in,
                                     struct now now, struct err *err);

/* Prefetches the memory that merging this ID will access. This is only an optimization for loading
 * thousands of silences, in which the prefetch overlaps with parsing the row. */
void silence_set_prefetch(const struct silence_set *set, struct str id);

/* Advances the set to the current time and deletes silences whose retention period has passed.
 * on_gone is called for each of them before it is deleted. Returns the number of tombstones
 * that were deleted because of their limit.
 *
 * Call this before querying the set at a new time. That matters most after the clock is set back,
 * because expired silences are not in the index. */
size_t silence_set_tick(struct silence_set *set, struct now now,
                        void (*on_gone)(const struct silence *s, void *arg), void *arg);
/* Returns the next wall time at which a silence starts, ends or is deleted, or TIME_NEVER. The time
 * may be in the past after a clock jump. */
int64_t silence_set_next_wall_ms(const struct silence_set *set);

/* ---- queries ---- */

/* Sets *ret to the active silences that match the labels and returns their number. The array is
 * allocated in the arena and ordered by when each silence was added to this set. */
size_t silence_set_match(struct silence_set *set, struct labels l, struct now now, struct arena *a,
                         const struct silence *const **ret);
bool silence_set_mutes(struct silence_set *set, struct labels l, struct now now);

/* Returns the silence with this ID, or NULL if there is none. */
const struct silence *silence_set_find(const struct silence_set *set, struct str id);
/* Like silence_set_find, but also finds a tombstone. */
const struct silence *silence_set_find_stored(const struct silence_set *set, struct str id);

struct silence_query {
    unsigned states; /* Bit mask of the states to include, such as BIT(SILENCE_ACTIVE). */
    /* If not NULL, each of these matchers must appear verbatim in one of the silence's sets. */
    const struct matchers *filter;
    bool with_tombstones; /* If true, tombstones count as expired silences. */
};

/* Sets *ret to the silences that pass the query and returns their number. The array is allocated in
 * the arena and sorted as in the API: active silences by end time, then pending ones by start time,
 * then expired ones by descending end time. Ties keep their creation order. */
size_t silence_set_query(const struct silence_set *set, const struct silence_query *q,
                         struct now now, struct arena *a, const struct silence *const **ret);

struct silence_stats {
    size_t by_state[3];
    uint64_t tombstones_dropped; /* Tombstones deleted because of SILENCE_TOMBSTONES_MAX. */
    size_t unkeyed; /* Matcher sets that cannot be indexed and are checked for every alert. */
    uint64_t merge_invalid; /* Invalid silences skipped by silence_set_merge. */
    /* Silences that silence_set_merge added and updated, respectively. */
    uint64_t merged, replaced;
};
struct silence_stats silence_set_stats(const struct silence_set *set, struct now now);
/* Returns a hash of all silences that does not depend on the order they were added in. */
uint64_t silence_set_digest(const struct silence_set *set);
/* Returns a counter that increases whenever any silence changes, starts or ends. */
uint64_t silence_set_changes(const struct silence_set *set);
