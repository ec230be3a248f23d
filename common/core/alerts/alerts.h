/* The alert table: what is known of every alert, firing or resolved a short while ago.
 *
 * An alert is its labels: it is found by their fingerprint, and two label sets of one fingerprint
 * are told apart (the second is refused and counted). A struct alert keeps its address as long as
 * it is in the table; its texts lie packed (alert_text.h), and a change of annotations replaces
 * them. What a further statement about an alert means is Alertmanager's rule: merge in alerts.c.
 *
 * Time. endsAt comes from another machine's wall clock. It is read once, at receipt, by
 * alert_reading.h, and becomes a deadline on our monotonic clock: so a step of our wall
 * clock resolves nothing. `firing` changes only in alerts_put and
 * alerts_expire: whoever follows their reports misses no transition.
 *
 * The table is ordered by fingerprint, so that it can be listed in slices without a snapshot. */
#pragma once

#include "common/base/heap.h"
#include "common/base/now.h"
#include "common/base/text/time_text.h"
#include "common/core/alerts/alert_text.h"

struct group_alert; /* common/core/group/groups.h */

#define ALERT_TRACKS 4 /* the number of replicas tracked; the most recent are kept */
#define ALERT_TRACK_KEY_MAX 0x1fffffff

/* How Prometheus has been moving the endsAt that belongs to one startsAt (alert_reading.h). The
 * times hold only the low 32 bits, which is enough to compute differences. */
struct alert_track {
    uint32_t key : 29;     /* derived from startsAt; 0: unused */
    uint32_t evidence : 2; /* that the alert is firing although its endsAt comes too late */
    uint32_t resolved : 1; /* Prometheus has moved endsAt back into the past */
    uint32_t ends_wall_ms; /* the last endsAt */
    uint32_t seen_mono_ms; /* when that endsAt first arrived */
};

#define ALERT_LEAP_MS (3 * MS_PER_MIN) /* further than a source that repeats often moves an end */

struct alert {
    /* What lists ask of every alert stands together; it is one line of the processor's cache. */
    uint64_t fp;
    struct alert *next;         /* the table's */
    struct alert_text *text;    /* owned */
    struct group_alert *groups; /* where it is grouped, in route order; the groups' */
    int64_t starts_wall_ms;
    uint32_t looked;                  /* the overviews': when they last asked what mutes it */
    uint8_t severity;                 /* the overviews': its rank + 1, 0: nobody has asked */
    bool silenced : 1, inhibited : 1; /* the overviews' */
    bool firing;                      /* reported as such */
    uint8_t counted;      /* as which state the groups count it, 0: not at all; the groups' */
    uint32_t place;       /* alert_blocks.h's */
    bool grouped;         /* in the groups of all its routes; the groups' */
    bool forwarded;       /* edge: an episode is open at the forwarding side */
    bool timeout : 1;     /* endsAt was synthesised from resolve_timeout */
    bool extended : 1;    /* this firing has been extended past its endsAt (alert_reading.h) */
    bool lapsed : 1;      /* it fires only because of the grace period, and inhibits nothing */
    bool leapt : 1;       /* `moved` by more than ALERT_LEAP_MS, or newly `extended` */
    bool moved : 1;       /* the last put changed endsAt of a firing alert */
    bool own_row : 1;     /* edge: there is a row of it in the store, though perhaps an older one */
    bool logged : 1;      /* edge: the same of a record in the log of alerts */
    bool text_logged : 1; /* edge: and its texts are there as they are now */
    bool late : 1;        /* edge: its row or record is still to be written */
    bool repeated : 1;    /* edge: its source has moved endsAt since it fired */
    bool overdue : 1;     /* edge: its end has passed, but its source could not be heard */
    bool was_grouped : 1; /* edge: in a group before the reload under way */
    int64_t ends_wall_ms; /* as stated or synthesised */
    int64_t updated_wall_ms; /* receipt */
    int64_t until_mono_ms;   /* when it ends; TIME_NEVER unless it fires. Set by alert_blocks.h */
    int64_t turned_mono_ms;  /* since when it fires, or has ended */
    struct alert_track tracks[ALERT_TRACKS]; /* the most recent first */
    uint32_t grace_ms;    /* how long it keeps firing after until_mono_ms: alerts_grant_grace */
    uint32_t version;     /* rises with every put */
    uint64_t forward_txn; /* edge: the transaction with its last forwarded transition */
};

/* All of it will be read soon, with its texts. */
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
    ALERT_NEW,       /* firing, not known before */
    ALERT_REFRESH,   /* firing before and now */
    ALERT_REFIRED,   /* known and resolved, now firing */
    ALERT_RESOLVED,  /* was firing; the source says it ended */
    ALERT_TIMED_OUT, /* was firing; endsAt has passed without a word */
    ALERT_QUIET,     /* resolved before (or unknown) and resolved now */
    ALERT_IGNORED    /* unchanged, because the post resolves an earlier firing */
};

/* What a source says. Texts are lent for the call. */
struct alert_input {
    struct labels labels; /* sorted, no empty value, at least one */
    struct labels annotations;
    struct str generator_url;
    int64_t starts_wall_ms; /* never WALL_ABSENT */
    int64_t ends_wall_ms;   /* ≥ starts_wall_ms */
    bool timeout;           /* we have named the end */
    bool from_prometheus;   /* according to the User-Agent */
    uint64_t fp;            /* of the labels; 0: alerts_put computes it */
};

struct alerts;

struct alert_limit; /* common/core/alerts/alert_limit.h */

struct alerts *alerts_new(size_t alerts_max);
/* Counts firing alerts there; lent, may be NULL. Before the first alert. */
void alerts_set_limit(struct alerts *t, struct alert_limit *limit);
void alerts_free(struct alerts *t); /* no alert may be in a group any more */

/* The longest time that an alert keeps firing while the edge waits for its sender to repeat it. */
#define ALERTS_GRACE_MS (5 * MS_PER_MIN)

/* Takes a statement in, and merges it with what is known. 0; -ENOSPC when the table is full,
 * -EEXIST on a fingerprint collision: then nothing has changed. */
MUST_CHECK int alerts_put(struct alerts *t, const struct alert_input *in, struct now now,
                          struct alert **ret, enum alert_change *ret_change);

/* Before many are put, or looked for: has the processor fetch what that will read, all at once. */
void alerts_expect(const struct alerts *t, const struct alert_input *v, size_t n);

/* What was known before a restart, of an alert that is not in the table: firing for left_ms more,
 * or resolved. Errors as alerts_put. */
MUST_CHECK int alerts_restore(struct alerts *t, const struct alert_input *in, bool firing,
                              int64_t left_ms, struct now now, struct alert **ret);

/* Gives the sender of a firing alert time to repeat it, after the edge was down or suspended.
 * valid_ms is how far ahead its last known endsAt was when it arrived.
 *
 * If the sender repeats the alert, we may have missed newer posts, so the alert is valid for
 * valid_ms again, and keeps firing for ALERTS_GRACE_MS in all. Any other alert keeps its end, and
 * keeps firing for valid_ms in all. Between its end and the end of the grace period, an alert is
 * `lapsed`. The next post cancels the grace period. */
void alerts_grant_grace(struct alerts *t, struct alert *a, int64_t valid_ms, struct now now);

/* Others know that it has ended: it is the next that alerts_expire gives. */
void alerts_give_up(struct alerts *t, struct alert *a, struct now now);

/* The wall clock was set forward. If it was behind, it took ends to be far ahead that are near, or
 * have passed: an alert that its source repeats, which states near ends only, now fires no longer
 * than ALERTS_GRACE_MS without another word. Ends that no source has stated stay. */
void alerts_clock_forward(struct alerts *t, struct now now);

/* The next firing alert whose end has passed, or NULL. It has become resolved, or `lapsed` if it
 * has a grace period. */
struct alert *alerts_expire(struct alerts *t, struct now now);
int64_t alerts_next_ms(struct alerts *t); /* mono; TIME_NEVER for none */

/* Removes it; it must be in no group. */
void alerts_remove(struct alerts *t, struct alert *a);

struct alert *alerts_find(const struct alerts *t, uint64_t fp); /* NULL */
/* The alert with the least fingerprint ≥ fp; NULL at the end. Listing goes on with fp + 1, whatever
 * has changed meanwhile. */
struct alert *alerts_from(const struct alerts *t, uint64_t fp);
/* The same of the next n, fewer at the end: faster than one by one. */
size_t alerts_many_from(const struct alerts *t, uint64_t fp, const struct alert **ret, size_t n);
/* All of them, mostly the newest first, n at a time, fewer at the end; *place is 0 at first. This
 * is much faster than by fingerprint. One that is there from the first call to the last is returned
 * once. */
size_t alerts_next(const struct alerts *t, size_t *place, struct alert **ret, size_t n);
/* The fingerprints of the alerts that have this label: in no order, some twice, some of others or
 * of alerts that are gone; lent until the next change. False when more than ALERT_INDEX_LIST_MAX
 * have it, or had; and, but for alertname, from the first question for a name until
 * alerts_index_more has filed all alerts under it. */
bool alerts_with_label(const struct alerts *t, struct str name, struct str value,
                       const uint64_t **ret, size_t *ret_n);
bool alerts_index_more(struct alerts *t); /* a slice of that work; true: more is left */
bool alerts_has_room(const struct alerts *t, size_t more);

struct alerts_stats {
    size_t count, firing; /* now */
    size_t max;
    size_t text_bytes;     /* of all text blocks */
    size_t index_bytes;    /* of the index by label */
    uint64_t collisions;   /* refused for a fingerprint collision */
    uint64_t refused_full; /* refused because the table was full */
};
struct alerts_stats alerts_stats(const struct alerts *t);

/* Views of the packed texts: they lie in the arena, or are lent by the alert until its next change.
 */
struct labels alert_labels(const struct alert *a, struct arena *arena);
struct alert_words alert_words(const struct alert *a, struct arena *arena);
struct alert_words alert_words_copy(const struct alert *a, struct arena *arena); /* none is lent */
struct labels alert_annotations(const struct alert *a, struct arena *arena);
struct str alert_generator_url(const struct alert *a, struct arena *arena);
struct str alert_label(const struct alert *a,
                       struct str name); /* "" when absent; allocates nothing */
struct alert_json alert_json(const struct alert *a, struct arena *arena);
void alert_add_labels_json(struct buf *b, const struct alert *a);
uint64_t alert_xxh64(const struct alert *a, struct arena *arena); /* the notification log's hash */

uint64_t alerts_digest(const struct alerts *t);
/* Rises whenever an alert begins or ceases to fire, or says something else; not for what a source
 * repeats. */
uint64_t alerts_changes(const struct alerts *t);
