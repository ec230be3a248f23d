/* A group is the set of alerts of one route that have the same group labels and are notified
 * together. This module owns the groups, their alert memberships, and one timer heap for all
 * groups.
 *
 * A new group waits for group_wait. If the alert that created it is already older than group_wait,
 * the group is due immediately (but see groups_late). After that, a flush is due every
 * group_interval for as long as the group has alerts.
 *
 * A flush is a snapshot of the group's alerts, with their state and version. After a successful
 * flush, the alerts that it sent as resolved leave the group unless they have changed since, and an
 * empty group is deleted. A group has at most one active flush, and the next one waits for it. */
#pragma once

#include "common/base/queue.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/engine/engine.h"
#include "common/core/route/route.h"

struct group;
struct groups;

/* A struct group_alert is the membership of one alert in one group. Its mark is the alert's state
 * at the group's last flush. */
enum group_alert_mark { GROUP_ALERT_UNPROCESSED, GROUP_ALERT_ACTIVE, GROUP_ALERT_SUPPRESSED };

struct group_alert {
    struct alert *alert;
    struct group *group;
    struct group_alert *next; /* the same alert's membership in its next group, in route order */
    TAILQ_ENTRY(group_alert) link;
    /* Used by the notifier. Has one bit for each integration for which the ledger has a verdict on
     * this firing. */
    uint32_t verdict_bits;
    uint8_t mark;    /* an enum group_alert_mark, set by the last flush */
    uint8_t counted; /* index in the group's `states` (mark + 1), or 0 if not counted */
    /* Set by the edge if the alert was notified as firing before the edge was down, and its sender
     * has not repeated it since. */
    bool unrefreshed;
    /* Set by the edge if the last flush did not send the alert because it is unrefreshed. */
    bool awaited;
};

struct flush_item {
    struct group_alert *group_alert; /* NULL if the alert has since been removed from the group */
    uint32_t version;
    int64_t since_mono_ms; /* when the alert started firing or resolved */
    bool resolved;
    bool muted; /* do not send the alert; set by the muting stage before notifying */
    /* Set by the muting stage if the alert is muted and resolved, and must stay in the group until
     * its resolved notification can be sent. */
    bool resolved_pending;
};

/* A snapshot of a group's alerts, sorted by labels_cmp_alert. It is stored in the group and is
 * valid until groups_flushed. */
struct flush {
    struct group *group;
    void *job;     /* used by the notifier */
    struct now at; /* when the timer fired; all time checks for this flush use this time */
    /* start of the flush plus group_interval, or plus 10 s if that is more */
    int64_t deadline_mono_ms;
    bool resumed;     /* the flush was due before a restart, so it may already have been sent */
    bool skip_repeat; /* do not send a repeat yet; set by the edge before notifying */
    struct flush_item *v;
    size_t n;
    uint64_t refused_by; /* hash of the receiver settings with which a notification failed, or 0 */
};

#define SETTINGS_GONE 1 /* a value for refused_by that differs from every real settings hash */

/* Returns the delay before the first flush, from 0 to group_interval, of a group that was created
 * by a new alert older than group_wait. Other peers may have had this alert and group for a long
 * time. */
typedef int64_t (*groups_late)(const struct group *group, struct now now, void *arg);

struct groups *groups_new(size_t groups_max);
/* Sets the groups_late callback. Without one, the delay is 0. */
void groups_set_late(struct groups *g, groups_late delay, void *arg);
void groups_free(struct groups *g); /* Frees all groups and removes every alert from them. */

/* Adds an alert to the groups of its routes and updates their counts. Call it whenever the alert
 * starts or stops firing. Returns -ENOSPC if a group could not be created, in which case the alert
 * is still added to its other groups. */
MUST_CHECK int groups_insert(struct groups *g, const struct route *root, struct alert *a,
                             struct now now, struct arena *scratch);

/* Switches to a new routing tree. Groups of unchanged routes keep their timers and their active
 * flush. The other groups are deleted, and on_drop is called for each one before it is freed.
 *
 * A route is unchanged if the matchers on its path, its receiver, its grouping and its intervals
 * are the same, regardless of its position among its siblings. If only the intervals have changed,
 * groups with an active flush are kept, because their notification may already have been delivered.
 *
 * Both trees must be valid during the call. Afterwards, the caller must call groups_regroup for
 * every alert. */
void groups_retarget(struct groups *g, const struct route *root, struct now now,
                     void (*on_drop)(struct group *group, void *arg), void *arg);
/* A callback that decides whether to add an alert to the group of a route if the alert is not in
 * that group yet. */
struct group_wanted {
    bool (*ask)(const struct alert *a, const struct route *r, struct labels labels, void *arg);
    void *arg;
};
/* Works like groups_insert, and also removes the alert from groups whose routes it does not match.
 * If wanted.ask is NULL, the alert is added to all matching groups. */
MUST_CHECK int groups_regroup(struct groups *g, const struct route *root, struct alert *a,
                              struct group_wanted wanted, struct now now, struct arena *scratch);

/* Puts a resolved alert into a draining group, which is due immediately. Such a group has the key
 * and the labels of a group that groups_retarget has dropped, so that its resolved notification
 * matches the firing one. `r` is a route of the current tree with the same receiver. No other alert
 * joins the group, and an alert that fires again leaves it. Returns -ENOSPC if there are too many
 * groups. */
MUST_CHECK int groups_drain(struct groups *g, const struct route *r, struct str key,
                            struct labels labels, struct alert *a, struct now now);

/* Starts and returns the flush of the next group that is due, or returns NULL if none is due. The
 * group's timer is set for its next flush. A due group without alerts is deleted instead. */
struct flush *groups_next_due(struct groups *g, struct now now, struct arena *scratch);
int64_t groups_next_ms(const struct groups *g);

/* Finishes a flush. This invalidates the flush, and frees the group if it has become empty. */
void groups_flushed(struct groups *g, struct flush *f, bool success, struct now now);

/* Returns a hash of the receiver settings that currently apply to a group. The hash must not be 0
 * or SETTINGS_GONE. */
typedef uint64_t (*groups_settings)(const struct group *group, void *arg);
/* Makes a group due immediately if its last flush failed and its receiver settings have changed
 * since. Call it after a reload. */
void groups_retry_failed(struct groups *g, groups_settings settings, void *arg, struct now now);
/* Reschedules the group's next flush to delay_ms from now, whether that is earlier or later than
 * before. It may also be called before groups_flushed. */
void group_reschedule(struct groups *g, struct group *group, int64_t delay_ms, struct now now);
/* Makes the group due within delay_ms from now. Does nothing if the group is due earlier or has an
 * active flush. */
void group_flush_within(struct groups *g, struct group *group, int64_t delay_ms, struct now now);

/* groups_mark records which alerts of a flush were muted, for groups_alert_states and the notifier.
 * Call it after muting. */
#define GROUP_ALERT_WAS_MUTED \
    BIT(31) /* flag in group_alert.verdict_bits: muted during this firing */
/* flag in group_alert.verdict_bits: firing since before the restart */
#define GROUP_ALERT_FROM_STORE BIT(30)
/* flag in group_alert.verdict_bits: this node or a peer has notified this firing */
#define GROUP_ALERT_NOTIFIED BIT(29)
void groups_mark(struct groups *g, const struct flush *f);
/* Stores a copy of the names of the time intervals that muted the group's last flush. The list is
 * empty if the flush was not muted. */
void group_set_muted_by(struct group *g, const struct str *names, size_t n);
struct str_list group_muted_by(const struct group *g);

/* Counts of firing alerts. An alert is suppressed if it is muted in at least one of its groups. */
struct group_alert_states {
    size_t active, suppressed, unprocessed;
};
struct group_alert_states groups_alert_states(const struct groups *g);
/* Returns the counts for one group. */
struct group_alert_states group_alert_states(const struct group *group);

/* ---- persistence (group_timer_rows.c) ---- */

/* Loads a row with a group's timer, which is applied when the group is created again. Call it
 * before groups_regroup. Afterwards, call groups_restored to delete the rows of groups that were
 * not created again. */
MUST_CHECK int groups_restore(struct groups *g, struct str key, struct str value, struct err *err);
void groups_restored(struct groups *g);
/* Deletes the rows of deleted groups and writes those of changed groups, up to rows_max in total.
 * Call it at the end of every step, unless writes are being deferred. Returns false if rows remain
 * for the next step. */
bool groups_write(struct groups *g, uint32_t kind, size_t rows_max, struct now now,
                  struct out *out);
size_t groups_unwritten(const struct groups *g);
/* Marks every row dirty. Call it after the database has lost rows. */
void groups_touch_all(struct groups *g);

/* ---- accessors ---- */

const struct route *group_route(const struct group *g);
/* Prefetches the alert's first group and its form. Call it some time after alert_prefetch. */
void groups_prefetch_of(const struct alert *a);
struct labels group_labels(const struct group *g);
struct str group_key(const struct group *g);
struct flush *group_flush(struct group *g); /* Returns the group's active flush, or NULL. */
/* Returns flush.resumed for the group's active flush, or else for its next flush. */
bool group_is_resumed(const struct group *g);

/* ---- iteration in API order (by label set, then receiver, then age) ---- */

/* A position in the API order, from which iteration can resume even if groups have changed. Its
 * strings are allocated in an arena. */
struct group_place {
    struct labels labels;
    struct str receiver;
    uint64_t serial;
};

/* Returns the first group after `place`, or NULL if there is none. If `place` is NULL, returns the
 * first of all groups. */
const struct group *groups_after(const struct groups *g, const struct group_place *place);
/* Returns the group at `place`, or NULL if it has been deleted. */
const struct group *groups_at(const struct groups *g, const struct group_place *place);
/* Returns the next group in API order, or NULL at the end. */
const struct group *group_next(const struct group *group);
uint64_t group_serial(const struct group *group);
/* Prefetches the group's serial number and labels. */
void group_prefetch(const struct group *group);
struct group_place group_place(const struct group *group, struct arena *a);
/* Returns the group's first alert. Iterate with TAILQ_NEXT(m, link). */
const struct group_alert *group_alerts(const struct group *group);
size_t group_size(const struct group *group);

size_t groups_count(const struct groups *g);
/* Returns how many groups could not be created because the limit was reached. */
uint64_t groups_rejected(const struct groups *g);
uint64_t groups_digest(const struct groups *g);
