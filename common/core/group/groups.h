/* Groups: the alerts of one route that share their group labels, notified together.
 *
 * One deadline heap over all groups. A new group waits group_wait, or not at all (but see
 * groups_late) when the alert that made it is older than that; then a flush is due every
 * group_interval while it has alerts. A flush is a copy: which alerts, firing or resolved, in which
 * version. When it has succeeded, the alerts it sent as resolved leave the group unless they have
 * changed since; an empty group goes away. While a flush is under way the next one waits for it. */
#pragma once

#include "common/base/queue.h"
#include "common/core/alerts/alerts.h"
#include "common/core/engine/engine.h"
#include "common/core/route/route.h"

struct group;
struct groups;

/* One alert in one group. */
enum group_alert_mark { GROUP_ALERT_UNPROCESSED, GROUP_ALERT_ACTIVE, GROUP_ALERT_SUPPRESSED };

struct group_alert {
    struct alert *alert;
    struct group *group;
    struct group_alert *next; /* the alert's next group, in route order */
    TAILQ_ENTRY(group_alert) link;
    uint32_t told;    /* the notifier's: of this firing the ledger has a verdict for these
                         integrations */
    uint8_t mark;     /* by the last flush: enum group_alert_mark */
    uint8_t counted;  /* in the group's states: nothing, or mark + 1 */
    bool unrefreshed; /* edge: sent as firing before the edge was away, and not refreshed since */
    bool awaited;     /* edge: the last flush was silent of it for that reason */
};

struct flush_item {
    struct group_alert *group_alert; /* NULL once the alert was taken out of the group */
    uint32_t version;
    int64_t since_mono_ms; /* since when it fires, or has ended */
    bool resolved;
    bool muted; /* not to be sent: set by whoever mutes, before the flush goes on */
    bool owed;  /* muted, resolved, and to stay until that can be sent: set by the same */
};

/* What a group says at one instant, in the order of labels_cmp_alert. Lies in the group until
 * groups_flushed. */
struct flush {
    struct group *group;
    void *job;     /* the notifier's */
    struct now at; /* the instant of the timer: what is asked of the time is asked of it */
    int64_t deadline_mono_ms; /* group_interval, at least 10 s, from the start */
    bool resumed;             /* it was due before a restart: the run before may have begun it */
    bool unrepeated;          /* not to be repeated yet: set by the edge, before it goes on */
    struct flush_item *v;
    size_t n;
    uint64_t refused_by; /* settings by which somebody could not be notified; 0: none */
};

#define SETTINGS_GONE 1 /* for refused_by: whatever the settings are, they are others */

/* A new alert that is older than group_wait has made a group: others may know both for long. How
 * long its first flush waits, 0 to group_interval. */
typedef int64_t (*groups_late)(const struct group *group, struct now now, void *arg);

struct groups *groups_new(size_t groups_max);
void groups_set_late(struct groups *g, groups_late delay, void *arg); /* without: not at all */
void groups_free(struct groups *g); /* removes every alert from its groups */

/* Puts an alert into the groups of its routes, and counts it there as it is now: to be called
 * whenever it has begun or ceased to fire. -ENOSPC when a group could not be made: the alert is in
 * the others. */
MUST_CHECK int groups_insert(struct groups *g, const struct route *root, struct alert *a,
                             struct now now, struct arena *scratch);

/* Another tree: groups of a route that stayed the same keep their timers and their flush; the
 * others go, and on_drop is called while each still exists. A route is the same if the matchers on
 * the way to it, its receiver, grouping and intervals are, wherever it stands among its siblings.
 * With other intervals only the groups that are being notified stay, for what is under way may have
 * arrived. The caller calls groups_regroup for every alert afterwards. Both trees are alive. */
void groups_retarget(struct groups *g, const struct route *root, struct now now,
                     void (*on_drop)(struct group *group, void *arg), void *arg);
/* Whether the alert, which is not in the group of that route, is to be put into it. */
struct group_wanted {
    bool (*ask)(const struct alert *a, const struct route *r, struct labels labels, void *arg);
    void *arg;
};
/* Like groups_insert, and takes the alert out of groups that are no longer its own. wanted.ask NULL
 * wants everything. */
MUST_CHECK int groups_regroup(struct groups *g, const struct route *root, struct alert *a,
                              struct group_wanted wanted, struct now now, struct arena *scratch);

/* Puts a resolved alert into a draining group, which is due immediately. Such a group has the key
 * and the labels of a group that groups_retarget has dropped, so that its resolved notification
 * matches the firing one. `r` is a route of the current tree with the same receiver. No other alert
 * joins the group, and an alert that fires again leaves it. -ENOSPC if there are too many groups.
 */
MUST_CHECK int groups_drain(struct groups *g, const struct route *r, struct str key,
                            struct labels labels, struct alert *a, struct now now);

/* The next group that is due, with its flush begun; NULL when none is. The timer has been armed
 * again. A group without alerts is removed instead of returned. */
struct flush *groups_next_due(struct groups *g, struct now now, struct arena *scratch);
int64_t groups_next_ms(const struct groups *g);

/* The flush is over. The flush, and perhaps the group, is gone afterwards. */
void groups_flushed(struct groups *g, struct flush *f, bool success, struct now now);

/* What the settings are by which a group is notified now: neither 0 nor SETTINGS_GONE. */
typedef uint64_t (*groups_settings)(const struct group *group, void *arg);
/* After another configuration: groups whose last flush has failed by other settings are due now. */
void groups_hasten(struct groups *g, groups_settings settings, void *arg, struct now now);
/* The next flush is due then, whenever it was; before groups_flushed, too. */
void group_hasten(struct groups *g, struct group *group, int64_t delay_ms, struct now now);
/* The same, unless it is due before that, or being notified: then nothing happens. */
void group_hasten_within(struct groups *g, struct group *group, int64_t delay_ms, struct now now);

/* After muting: remembers which alerts were muted, for groups_alert_states and the notifier. */
#define GROUP_ALERT_WAS_MUTED BIT(31)  /* of told: in this firing */
#define GROUP_ALERT_FROM_STORE BIT(30) /* the same: it has fired since before the start */
void groups_mark(struct groups *g, const struct flush *f);
/* The time intervals that the group's last flush was muted by; none when it was not. Copied. */
void group_set_muted_by(struct group *g, const struct str *names, size_t n);
struct str_list group_muted_by(const struct group *g);

struct group_alert_states { /* firing alerts in groups; suppressed if muted in one of them */
    size_t active, suppressed, unprocessed;
};
struct group_alert_states groups_alert_states(const struct groups *g);
struct group_alert_states group_alert_states(const struct group *group); /* of one group */

/* ---- the store: group_rows.c ---- */

/* A row: what the group's timer was when it is made. Before groups_regroup; then groups_restored
 * gives up the rows of groups that are no more. */
MUST_CHECK int groups_restore(struct groups *g, struct str key, struct str value, struct err *err);
void groups_restored(struct groups *g);
/* Deletes the rows of groups that are gone and puts those that have changed, at most rows_max. To
 * be called at the end of every step, but when the rows have to wait; false when some are left for
 * the next one. */
bool groups_write(struct groups *g, uint32_t kind, size_t rows_max, struct now now,
                  struct out *out);
size_t groups_unwritten(const struct groups *g);
void groups_touch_all(struct groups *g); /* the store has lost rows: write every one again */

/* ---- questions ---- */

const struct route *group_route(const struct group *g);
void groups_prefetch_of(const struct alert *a); /* some time after alert_prefetch: the rest of it */
struct labels group_labels(const struct group *g);
struct str group_key(const struct group *g);
struct flush *group_flush(struct group *g); /* the one under way; NULL for none */

/* ---- in the order of the API: by label set, receiver, age ---- */

/* A place in that order, to go on from whatever has changed meanwhile. Lies in an arena. */
struct group_place {
    struct labels labels;
    struct str receiver;
    uint64_t serial;
};

/* The first group behind the place; NULL: the first of all. NULL at the end. */
const struct group *groups_behind(const struct groups *g, const struct group_place *place);
const struct group *groups_at(const struct groups *g, const struct group_place *place); /* NULL */
const struct group *group_next(const struct group *group); /* NULL at the end */
uint64_t group_serial(const struct group *group);
void group_prefetch(const struct group *group); /* it will be asked for that, or its labels */
struct group_place group_place(const struct group *group, struct arena *a);
const struct group_alert *group_alerts(const struct group *group); /* TAILQ_NEXT(m, link) … */
size_t group_size(const struct group *group);

size_t groups_count(const struct groups *g);
uint64_t groups_refused(const struct groups *g); /* not made because there were too many */
uint64_t groups_digest(const struct groups *g);
