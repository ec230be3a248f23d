/* Between the files of the groups: groups.c (alerts, timers, flushes), group_tree.c (which route a
 * group belongs to when there is another tree), group_rows.c (the store). */
#pragma once

#include "common/base/map.h"
#include "common/base/skip_list.h"
#include "common/base/vec.h"
#include "common/core/group/groups.h"

struct group_id {
    uint64_t route_index;
    uint64_t labels_fp;
};

/* As in a row's key. */
struct group_row_id {
    uint64_t place, labels_fp;
};

/* What is counted of an alert, in one group or in all: nothing, or its mark + 1. */
#define COUNTED_STATES (GROUP_ALERT_SUPPRESSED + 2)

struct group {
    /* What an alert that joins it needs stands together. */
    struct group_id id;
    TAILQ_HEAD(, group_alert) alerts;
    size_t n;
    size_t states[COUNTED_STATES]; /* firing alerts, by group_alert->counted */
    /* So does what lists ask of every alert's groups. */
    const struct route *route;
    uint64_t serial;          /* rises with every group that is made */
    struct str_list muted_by; /* one block */
    struct labels labels;     /* they lie behind the group, as does its key */
    struct str key;
    struct skip_node sorted;
    TAILQ_ENTRY(group) link;
    struct heap_node timer;
    bool flushing; /* `flush` is under way */
    bool due;      /* the timer ran out meanwhile, at due_at */
    struct now due_at;
    struct flush flush;
    uint64_t refused_by; /* of the last flush, if it has failed */
    uint64_t flushes;    /* group_flushes.h */
    uint64_t place;      /* of the route, see struct place */
    int64_t delay_ms;    /* of the timer, when it was armed */
    bool resumed;        /* see struct flush; of the next one */
    bool draining;       /* see groups_drain */
    bool stored, dirty;  /* there is a row; it is to be written: in the list of these */
    TAILQ_ENTRY(group) dirty_link;
};

/* A route among its like, whatever stands beside it: the same in two trees that have the same way
 * to it, even if other routes were added or removed. */
struct place {
    uint64_t place;
    const struct route *route;
};

/* A timer of a row that was read back. */
struct group_timer {
    UT_hash_handle hh;
    struct group_row_id id;
    int64_t due_wall_ms, delay_ms;
    int64_t route_hash;
    uint64_t refused_by;
};

struct groups {
    TAILQ_HEAD(, group) all; /* the oldest first */
    struct id_map by_id;
    struct skip sorted;
    uint64_t serial; /* the last one given */
    struct heap timers;
    size_t n, max;
    size_t draining_n;
    uint64_t refused;
    size_t states[COUNTED_STATES]; /* firing alerts, by alert->counted */
    const struct route *root;      /* that `places` are of */
    struct place *places;          /* sorted by place */
    uint64_t *place_of;            /* by the route's index */
    size_t places_n;
    TAILQ_HEAD(, group) dirty;
    size_t dirty_n;
    struct {
        struct group_row_id *v; /* rows of groups that are gone */
        size_t n, cap;
    } gone;
    struct group_timer *restored; /* until the groups that they belong to are made */
    bool started;                 /* what is made from now on is of this run */
    groups_late late_delay;       /* may be NULL */
    void *late_arg;
};

void groups_file(struct groups *g, struct group *group); /* in by_id */
int groups_insert_all(struct groups *g, struct route_list routes, struct alert *a,
                      struct labels labels, struct group_wanted wanted, struct now now,
                      struct arena *scratch);
void groups_alert_remove(struct groups *g, struct group_alert *m);
void groups_drop(struct groups *g, struct group *group); /* with its alerts */
void groups_free_group(struct groups *g, struct group *group);

/* group_tree.c */
void groups_follow(struct groups *g, const struct route *root); /* another tree */
/* Of the settings by which it makes and notifies its groups: with others they begin anew. */
int64_t groups_route_hash(const struct route *r);

/* group_order.c */
void groups_order_init(struct groups *g);
void group_order_add(struct groups *g, struct group *group);
void group_order_remove(struct groups *g, struct group *group);

/* group_rows.c */
void group_touch(struct groups *g, struct group *group);  /* its row is to be written */
void group_forget(struct groups *g, struct group *group); /* it goes, and its row too */
/* After a restart a group without one is due at once. */
void group_drop_row(struct groups *g, struct group *group);
/* The timer of a restored group; false when there is none. */
bool groups_take_timer(struct groups *g, const struct group *group, struct group_timer *ret);
void groups_rows_clear(struct groups *g);
