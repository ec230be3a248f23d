/* Private declarations shared by groups.c (alerts, timers and flushes), group_reload.c (switching
 * to a new routing tree), group_order.c (API order) and group_timer_rows.c (persistence). */
#pragma once

#include "common/base/map.h"
#include "common/base/skip_list.h"
#include "common/base/vec.h"
#include "common/core/group/groups.h"

struct group_id {
    uint64_t route_index;
    uint64_t labels_fp;
};

/* Identifies a group in the key of its database row. */
struct group_row_id {
    uint64_t place, labels_fp;
};

/* Size of the arrays that count alerts by state. The index is the alert's mark + 1, and 0 means
 * that the alert is not counted. */
#define COUNTED_STATES (GROUP_ALERT_SUPPRESSED + 2)

struct group {
    /* The members needed to add an alert are adjacent for cache locality. */
    struct group_id id;
    TAILQ_HEAD(, group_alert) alerts;
    size_t n;
    size_t states[COUNTED_STATES]; /* counts of firing alerts, indexed by group_alert.counted */
    /* The members that API listings read for every alert are adjacent for cache locality. */
    const struct route *route;
    uint64_t serial;          /* increases with every group that is created */
    struct str_list muted_by; /* the array and its strings are one allocation */
    struct labels labels;     /* the labels and the key are allocated directly after the struct */
    struct str key;
    struct skip_node sorted;
    TAILQ_ENTRY(group) link;
    struct heap_node timer;
    bool flushing; /* `flush` is active */
    bool due;      /* the timer fired during the active flush, at due_at */
    struct now due_at;
    struct flush flush;
    uint64_t refused_by; /* flush.refused_by of the last flush if it failed, otherwise 0 */
    uint64_t flushes;    /* number of flushes (group_flush_count.h) */
    uint64_t place;      /* stable ID of the route; see struct place */
    int64_t delay_ms;    /* the delay with which the timer was last set */
    bool resumed;        /* value of flush.resumed for the next flush */
    bool draining;       /* see groups_drain */
    /* `stored` is true if the group has a row. `dirty` is true if the row must be written, and the
     * group is then in groups.dirty. */
    bool stored, dirty;
    TAILQ_ENTRY(group) dirty_link;
};

/* A route and its stable ID. The ID is the same in two routing trees if the matchers on the path to
 * the route are the same, even if other routes were added or removed. */
struct place {
    uint64_t place;
    const struct route *route;
};

/* A group's timer as read from its row at startup. */
struct group_timer {
    UT_hash_handle hh;
    struct group_row_id id;
    int64_t due_wall_ms, delay_ms;
    int64_t route_hash;
    uint64_t refused_by;
};

struct groups {
    TAILQ_HEAD(, group) all; /* oldest first */
    struct id_map by_id;
    /* Memberships come from an arena, because malloc would add a third to their size. Removed ones
     * are linked by `next` and reused. */
    struct arena *members;
    struct group_alert *free_members;
    struct skip sorted;
    uint64_t serial; /* the last serial number that was assigned */
    struct heap timers;
    size_t n, max;
    size_t draining_n;
    uint64_t rejected;
    size_t states[COUNTED_STATES]; /* counts of firing alerts, indexed by alert.counted */
    const struct route *root;      /* the routing tree that `places` describes */
    struct place *places;          /* sorted by stable route ID */
    uint64_t *place_of;            /* stable route IDs, indexed by route index */
    size_t places_n;
    /* For each route index, the route that holds the groups. Equivalent routes share one. */
    const struct route **owner_of;
    TAILQ_HEAD(, group) dirty;
    size_t dirty_n;
    struct {
        struct group_row_id *v; /* rows of deleted groups, which must be deleted too */
        size_t n, cap;
    } gone;
    struct group_timer *restored; /* restored timers whose groups have not been created yet */
    bool started;           /* restoring has finished, so any group created from here on is new */
    groups_late late_delay; /* may be NULL */
    void *late_arg;
};

void groups_add_to_map(struct groups *g,
                       struct group *group); /* Adds the group to the by_id map. */
int groups_insert_all(struct groups *g, struct route_list routes, struct alert *a,
                      struct labels labels, struct group_wanted wanted, struct now now,
                      struct arena *scratch);
void groups_alert_remove(struct groups *g, struct group_alert *m);
/* Removes all alerts from the group and frees it. */
void groups_drop(struct groups *g, struct group *group);
void groups_free_group(struct groups *g, struct group *group);

/* ---- group_reload.c ---- */
/* Computes the stable route IDs for a new routing tree. */
void groups_set_tree(struct groups *g, const struct route *root);
/* Returns a hash of the route's receiver name, grouping and intervals. If the hash changes, the
 * route's groups start over. */
int64_t groups_route_hash(const struct route *r);

/* ---- group_order.c ---- */
void groups_order_init(struct groups *g);
void group_order_add(struct groups *g, struct group *group);
void group_order_remove(struct groups *g, struct group *group);

/* ---- group_timer_rows.c ---- */
void group_touch(struct groups *g, struct group *group); /* Marks the group's row dirty. */
/* Schedules the deletion of the row of a group that is being freed. */
void group_forget(struct groups *g, struct group *group);
/* Schedules the deletion of the group's row. After a restart, a group without a row is due
 * immediately if the alert that recreates it is older than group_wait. */
void group_drop_row(struct groups *g, struct group *group);
/* Moves the group's restored timer to *ret. Returns false if there is none. */
bool groups_take_timer(struct groups *g, const struct group *group, struct group_timer *ret);
void groups_rows_clear(struct groups *g);
