/* The routing tree, which determines an alert's receivers and how the alert is grouped. It follows
 * Alertmanager's semantics.
 *
 * A tree is immutable after loading. It lives in the configuration's arena, except for its regexes
 * and regex sets, which route_clear frees. */
#pragma once

#include "common/core/mute/time_interval.h"
#include "common/core/receivers/receivers_load.h"
#include "common/core/schema/matchers_load.h"

#define ROUTES_MAX 100000
#define ROUTE_DEPTH_MAX 30

#define GROUP_WAIT_MS_DEFAULT (30 * MS_PER_S)
#define GROUP_INTERVAL_MS_DEFAULT (5 * MS_PER_MIN)
#define REPEAT_INTERVAL_MS_DEFAULT (4 * MS_PER_H)

struct route_index;

/* A route block as written in the file. */
struct route_written {
    struct str receiver;
    struct str_list group_by;
    struct matchers_block matchers; /* Loading moves matchers.all to the struct route. */
    struct str_list mute_time_intervals, active_time_intervals;
    bool continue_matching;
    int64_t group_wait_ms, group_interval_ms, repeat_interval_ms;
    struct labels labels;
    /* True if the key is present in the block and is not null. */
    bool has_group_by, has_group_wait, has_group_interval, has_repeat_interval;
};

struct route {
    /* Set on this route or inherited. Never NULL in a valid tree. */
    const struct receiver *receiver;
    const struct str *group_by; /* Sorted and unique. Ignored if group_by_all is set. */
    size_t group_by_n;
    bool group_by_all;     /* True for group_by: ['...']. */
    int64_t group_wait_ms; /* Never negative. */
    int64_t group_interval_ms;
    int64_t repeat_interval_ms;
    /* This route's matchers, without its ancestors'. Sorted in the order used in `key`. */
    struct matchers matchers;
    struct interval_use intervals; /* Not inherited from the parent. */
    /* This route's labels merged over its ancestors'. Values are templates and may be empty. */
    struct labels labels;
    bool continue_matching; /* The `continue` setting. */
    const struct route *parent;
    const struct route *const *children; /* In file order. */
    size_t children_n;
    /* Index over the children, or NULL if there are few enough to scan linearly. */
    struct route_index *child_lookup;
    size_t child_index; /* Position in parent->children. */
    size_t index;       /* Position in a depth-first walk of the whole tree. The root is 0. */
    struct str key; /* For example {}/{a="b"}. Siblings with equal matchers have the same key. */
    struct str id;  /* For example {}/{a="b"}/0. Unique in the tree. */
    int line;
    const struct route_written *written;
};

/* Loads the routing tree and sets *ret_n to the number of routes. Returns NULL if there is no
 * usable root. Errors are reported to `l` with Alertmanager's wording. */
struct route *route_load(struct config_loader *l, const struct yaml_node *node,
                         const struct receivers *receivers, const struct named_intervals *intervals,
                         size_t *ret_n);
extern const struct config_section route_section; /* Schema of struct route_written. */
void route_clear(struct route *root); /* Frees the tree's regexes. `root` may be NULL. */

/* Returns whether an earlier route has the same key. Groups with equal labels on two such routes
 * also have the same group key. */
bool route_repeats_key(const struct route *r);

/* Sets used[receiver->index] for every receiver used by `r` or its descendants. */
void route_mark_receivers(const struct route *r, bool *used);

struct route_list {
    const struct route *const *v;
    size_t n;
};

/* Returns the routes that handle an alert, in tree order. The children of a matching route are
 * tried in file order until one matches that does not set `continue`. If no child matches, the
 * route itself is returned. The result is never empty because the root always matches. */
struct route_list route_match(const struct route *root, struct labels labels, struct arena *a);

/* route_group_labels returns the labels that identify an alert's group on a route. With
 * group_by_all, it returns `labels` itself. Otherwise it returns the alert's labels that are listed
 * in group_by, in an arena-allocated array with borrowed strings.
 *
 * Alerts that a tocsin node raises about itself are also grouped by their `node` label. The node's
 * peers do not have those alerts, so if they shared a group, each peer would consider the others'
 * notifications incomplete and send its own again. */
/* Prefix of the alertname of alerts that tocsin raises about itself. */
#define ROUTE_ALARM_PREFIX "Tocsin"
struct labels route_group_labels(const struct route *r, struct labels labels, struct arena *a);
/* Appends the group key, which consists of the route's key, a colon and the group labels. */
void route_add_group_key(struct buf *b, const struct route *r, struct labels group_labels);
