/* The alert table owns all alerts that are firing or were recently resolved.
 *
 * An alert is identified by its labels and is looked up by their fingerprint. If two label sets
 * have the same fingerprint, the second one is rejected and counted. A struct alert keeps its
 * address for as long as it is in the table. Its strings are stored in packed form (alert_text.h)
 * and are replaced when the annotations change. Updates are merged by Alertmanager's rules (see
 * merge in alert_table.c).
 *
 * endsAt comes from another machine's wall clock. It is interpreted once, on receipt
 * (alert_firing_period.h), and converted to a deadline on the monotonic clock, so a step of the
 * local wall clock never resolves an alert. `firing` changes only in alerts_put and alerts_expire,
 * so a caller that handles their results sees every transition.
 *
 * The table is ordered by fingerprint, so it can be listed in slices without a snapshot. */
#pragma once

#include "common/base/heap.h"
#include "common/base/now.h"
#include "common/base/text/time_text.h"
#include "common/core/alerts/alert_text.h"

struct group_alert; /* defined in common/core/group/groups.h */

#define ALERT_TRACKS 4 /* the number of replicas tracked; the most recent are kept */
#define ALERT_TRACK_KEY_MAX 0x1fffffff

/* Tracks how Prometheus has been moving the endsAt that belongs to one startsAt
 * (alert_firing_period.h). The times hold only the low 32 bits, which is enough to compute
 * differences. */
struct alert_track {
    uint32_t key : 29; /* derived from startsAt; 0 if the track is unused */
    /* amount of evidence that the alert is firing although endsAt arrives too late */
    uint32_t evidence : 2;
    uint32_t resolved : 1; /* Prometheus has moved endsAt back into the past */
    uint32_t ends_wall_ms; /* the last endsAt */
    uint32_t seen_mono_ms; /* when that endsAt first arrived */
};

/* A change of endsAt by more than this is a leap. A sender that repeats alerts often moves endsAt
 * by less. */
#define ALERT_LEAP_MS (3 * MS_PER_MIN)

struct alert {
    /* The members that API listings read for every alert are adjacent, so that they fit into one
     * cache line. */
    uint64_t fp;
    struct alert *next;         /* next alert in the same bucket of the table */
    struct alert_text *text;    /* owned by the alert */
    struct group_alert *groups; /* group memberships in route order, maintained by groups.c */
    int64_t starts_wall_ms;
    /* Value of alert_muting.generation when the overview last cached the muting state. */
    uint32_t muting_generation;
    uint8_t severity; /* severity rank + 1, cached by the overview; 0 if not computed yet */
    bool silenced : 1, inhibited : 1; /* muting state cached by the overview */
    /* These bits are set by the edge, and concern only paging. */
    bool is_source : 1;   /* The alert is an inhibition source. */
    bool has_reports : 1; /* The reports of its sender's replicas are tracked. */
    bool kept_firing : 1; /* Only a repeated resolve has ended it, which paging ignores (M1). */
    bool in_doubt : 1;    /* Its resolve is in doubt (M1). */
    bool new_firing : 1;  /* Its next forwarded update begins a new firing (M1). */
    bool firing;          /* the state last reported by alerts_put or alerts_expire */
    uint8_t counted;      /* state under which groups.c counts the alert; 0 if it is not counted */
    uint32_t place;       /* position in the alert blocks (alert_blocks.h) */
    bool grouped;         /* set by groups.c if the alert is in the groups of all its routes */
    bool forwarded;       /* set by the edge while a forwarded episode of the alert is open */
    bool timeout : 1;     /* endsAt was derived from resolve_timeout */
    bool extended : 1;    /* kept firing past its endsAt for a slow clock (alert_firing_period.h) */
    bool lapsed : 1;   /* the alert fires only because of the grace period, and inhibits nothing */
    bool leapt : 1;    /* the last put moved endsAt by over ALERT_LEAP_MS, or changed `extended` */
    bool moved : 1;    /* the last put changed the endsAt of a firing alert */
    bool is_later : 1; /* the last put was for a firing that began after the previous one ended */
    bool began_since : 1; /* the last put had a startsAt after the time of the put before it */
    bool shortened : 1;   /* the last put had an earlier endsAt than the firing alert */
    /* Set by the edge if the last put is a resolve for paging, although its endsAt had not passed.
     * The alert still fires in Alertmanager's view (M1). */
    bool resolved_early : 1;
    /* Set by the edge until it has forwarded that the alert's gap in doubt was real (M1). */
    bool gap_confirmed : 1;
    /* set by the edge if the alert has a database row, possibly an outdated one */
    bool own_row : 1;
    bool logged : 1; /* set by the edge if the alert log has a record of it, possibly outdated */
    bool text_logged : 1; /* set by the edge if the alert log has the alert's current strings */
    bool dirty : 1;    /* set by the edge if the alert's row or log record has yet to be written */
    bool repeated : 1; /* set by the edge if the sender has moved endsAt during this firing */
    /* Set by the edge if endsAt passed while the edge could not receive posts from the sender. */
    bool overdue : 1;
    /* set by the edge if the alert was in a group before the current reload */
    bool was_grouped : 1;
    /* These bits are set by the edge, and are not stored. See edge/core/cluster/alert_sharing.h. */
    bool posted : 1;          /* The alert has come through API v2, at this edge or at a peer. */
    bool posted_resolved : 1; /* The last post resolved it. */
    bool from_peer : 1;       /* The last post went only to a peer. */
    bool missed_posts : 1;    /* The edge has been down or paused since the last post. */
    bool lost_uplink : 1;     /* The edge has lost all global nodes since the last post. */
    int64_t ends_wall_ms;     /* as posted, or derived from resolve_timeout */
    int64_t updated_wall_ms;  /* when the last post was received */
    /* Expiry time, or TIME_NEVER if the alert is not firing. Set it with alert_blocks_set_end. */
    int64_t until_mono_ms;
    int64_t changed_state_mono_ms;           /* when the alert last started firing or resolved */
    struct alert_track tracks[ALERT_TRACKS]; /* most recent first */
    /* how long the alert keeps firing after until_mono_ms (alerts_grant_grace) */
    uint32_t grace_ms;
    uint32_t version;     /* increases when a put is applied or the alert expires */
    uint64_t forward_txn; /* set by the edge to the transaction of the last forwarded transition */
};

/* Returns whether the last post reported the alert as firing, and has not expired. */
static inline bool alert_is_reported_firing(const struct alert *a)
{
    return a->firing && !a->resolved_early;
}

/* `firing` alone is Alertmanager's view, which the edge's own notifications and its API use. */
static inline bool alert_fires_for_paging(const struct alert *a)
{
    return alert_is_reported_firing(a) || a->kept_firing;
}

/* Prefetches the whole alert and its strings into the CPU cache. */
static inline void alert_prefetch(const struct alert *a)
{
    __builtin_prefetch(&a->until_mono_ms);
    __builtin_prefetch(&a->forward_txn);
    __builtin_prefetch(a->groups);
    __builtin_prefetch(a->text);
    __builtin_prefetch((const char *)a->text + 64);
    __builtin_prefetch((const char *)a->text + 128);
}

enum alert_change {
    ALERT_NEW,       /* was unknown and is firing */
    ALERT_REFRESH,   /* was firing and is still firing */
    ALERT_REFIRED,   /* was resolved and is firing again */
    ALERT_RESOLVED,  /* was firing, and the sender has resolved it */
    ALERT_TIMED_OUT, /* was firing, and endsAt has passed without another post */
    ALERT_QUIET,     /* was resolved or unknown, and is posted as resolved */
    ALERT_IGNORED    /* unchanged, because the post resolves an earlier firing */
};

/* An alert as posted by a sender. The strings are only borrowed for the duration of the call. */
struct alert_input {
    struct labels labels; /* sorted and not empty; no label has an empty value */
    struct labels annotations;
    struct str generator_url;
    int64_t starts_wall_ms; /* never WALL_ABSENT */
    int64_t ends_wall_ms;   /* ≥ starts_wall_ms */
    bool timeout;           /* endsAt was derived from resolve_timeout */
    bool from_prometheus;   /* according to the User-Agent */
    uint64_t fp;            /* fingerprint of the labels, or 0 to let alerts_put compute it */
};

struct alerts;

struct alert_limit; /* defined in common/core/alerts/alertname_limit.h */

struct alerts *alerts_new(size_t alerts_max);
/* Makes the table count its firing alerts in `limit`, which is borrowed and may be NULL. Call it
 * before adding the first alert. */
void alerts_set_limit(struct alerts *t, struct alert_limit *limit);
/* Frees the table. All alerts must have been removed from their groups. */
void alerts_free(struct alerts *t);

/* The longest time that an alert keeps firing while the edge waits for its sender to repeat it. */
#define ALERTS_GRACE_MS (5 * MS_PER_MIN)

/* Adds a posted alert, or merges it with the existing one. Returns 0 on success, -ENOSPC if the
 * table is full, or -EEXIST on a fingerprint collision. Nothing is changed on error. */
MUST_CHECK int alerts_put(struct alerts *t, const struct alert_input *in, struct now now,
                          struct alert **ret, enum alert_change *ret_change);

/* Prefetches the memory that will be read when these alerts are put or looked up. Call it before
 * processing a batch. */
void alerts_prefetch(const struct alerts *t, const struct alert_input *v, size_t n);

/* Restores an alert after a restart, either as firing for another left_ms or as resolved. The alert
 * must not be in the table yet. Returns the same errors as alerts_put. */
MUST_CHECK int alerts_restore(struct alerts *t, const struct alert_input *in, bool firing,
                              int64_t left_ms, struct now now, struct alert **ret);

/* Gives the sender of a firing alert time to repeat it, after the edge was down or suspended.
 * valid_ms is how far ahead its last known endsAt was when it arrived. It is capped at
 * ALERTS_GRACE_MS, which is also the value used for an extended alert.
 *
 * If the sender is known to repeat the alert, the edge may have missed newer posts, so the alert is
 * valid for valid_ms again and keeps firing for at least ALERTS_GRACE_MS in total. Any other alert
 * keeps its endsAt and keeps firing for at least valid_ms in total. Between its endsAt and the end
 * of the grace period, an alert is `lapsed`. The next post cancels the grace period. */
void alerts_grant_grace(struct alerts *t, struct alert *a, int64_t valid_ms, struct now now);

/* Makes a firing alert expire immediately, because other peers know that it has resolved.
 * alerts_expire returns it next. */
void alerts_expire_now(struct alerts *t, struct alert *a, struct now now);

/* Handles a forward step of the wall clock. If the clock was behind, endsAt values that are near or
 * past looked far away. A sender that repeats an alert always posts a near endsAt, so such an alert
 * is limited to its endsAt or ALERTS_GRACE_MS from now, whichever is later. Deadlines derived from
 * resolve_timeout are unchanged. */
void alerts_clock_forward(struct alerts *t, struct now now);

/* Returns the next firing alert whose deadline has passed, or NULL. The alert becomes resolved, or
 * `lapsed` if it has a grace period. */
struct alert *alerts_expire(struct alerts *t, struct now now);
/* Returns the monotonic time of the next expiry, or TIME_NEVER. */
int64_t alerts_next_ms(struct alerts *t);

/* Removes and frees an alert, which must not be in any group. */
void alerts_remove(struct alerts *t, struct alert *a);

/* Returns the alert, or NULL if there is none. */
struct alert *alerts_find(const struct alerts *t, uint64_t fp);
/* Returns the alert with the lowest fingerprint ≥ fp, or NULL if there is none. To continue a
 * listing, pass the last fingerprint + 1. This is safe even if the table has changed. */
struct alert *alerts_from(const struct alerts *t, uint64_t fp);
/* Returns the next n alerts with fingerprints ≥ fp, or fewer at the end. This is faster than
 * repeated calls to alerts_from. */
size_t alerts_many_from(const struct alerts *t, uint64_t fp, const struct alert **ret, size_t n);
/* Iterates over all alerts, roughly newest first, and returns n at a time or fewer at the end.
 * *place is the cursor and must be 0 for the first call. This is much faster than iterating by
 * fingerprint. An alert that exists from the first call to the last is returned exactly once. */
size_t alerts_next(const struct alerts *t, size_t *place, struct alert **ret, size_t n);
/* Finds the fingerprints of the alerts that have this label. The result is unordered, is borrowed
 * until the table changes, and may contain duplicates, deleted alerts and false positives.
 *
 * Returns false if more than ALERT_INDEX_LIST_MAX alerts have or had the label. For names other
 * than alertname, it also returns false from the first query until alerts_index_more has indexed
 * all alerts under that name, and if the name exceeds the limits in indexed_labels.h. */
bool alerts_with_label(const struct alerts *t, struct str name, struct str value,
                       const uint64_t **ret, size_t *ret_n);
/* Indexes another slice of alerts under a newly queried label name. Returns true if work
 * remains. */
bool alerts_index_more(struct alerts *t);
bool alerts_has_room(const struct alerts *t, size_t more);

struct alerts_stats {
    size_t count, firing; /* current number of all alerts and of firing alerts */
    size_t max;
    size_t text_bytes;       /* total size of the packed strings */
    size_t referenced_bytes; /* additional size of those strings in the database format */
    size_t index_bytes;      /* size of the label index */
    uint64_t collisions;     /* alerts rejected because of a fingerprint collision */
    uint64_t refused_full;   /* alerts rejected because the table was full */
};
struct alerts_stats alerts_stats(const struct alerts *t);

/* These functions unpack an alert's strings. The results are either allocated in the arena or
 * borrowed from the alert until it next changes. */
struct labels alert_labels(const struct alert *a, struct arena *arena);
struct alert_strings alert_strings(const struct alert *a, struct arena *arena);
/* Like alert_strings, but copies all strings into the arena. */
struct alert_strings alert_strings_copy(const struct alert *a, struct arena *arena);
struct labels alert_annotations(const struct alert *a, struct arena *arena);
struct str alert_generator_url(const struct alert *a, struct arena *arena);
/* Returns the label's value, or "" if there is no such label. Does not allocate. */
struct str alert_label(const struct alert *a, struct str name);
struct alert_json alert_json(const struct alert *a, struct arena *arena);
void alert_add_labels_json(struct buf *b, const struct alert *a);
/* Returns the hash that identifies the alert in the notification log. */
uint64_t alert_xxh64(const struct alert *a, struct arena *arena);

uint64_t alerts_digest(const struct alerts *t);
/* Returns a counter that increases whenever an alert starts or stops firing or its content changes.
 * It does not increase when a sender only repeats an alert. */
uint64_t alerts_changes(const struct alerts *t);
