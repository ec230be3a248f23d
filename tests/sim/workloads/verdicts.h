/* Implements --verdicts, which tests routing and grouping at the edge. verdicts.c generates a
 * random configuration, verdicts_model.c computes the expected result for each alert independently,
 * and checks/verdicts.c compares that result with the edges' ledgers.
 *
 * All state changes happen within a few seconds of a full minute, and every flush is due later in
 * the minute, so the model only needs a resolution of one minute. */
#pragma once

#include "tests/sim/sim.h"

#define V_ROUTES_MAX 9
#define V_HOOKS_MAX 2
#define V_SILENCES_MAX 3
#define V_WINDOWS 2
#define V_MINUTES 45

enum v_label { V_ALERTNAME, V_SERVICE, V_SEVERITY, V_TEAM, V_INSTANCE, V_LABELS };

enum v_op { V_IS, V_IS_NOT, V_IS_ONE_OF };

struct v_matcher {
    enum v_label label;
    enum v_op op;
    const char *values[2]; /* The second value is used only with V_IS_ONE_OF. */
};

/* A route, whose receiver is named r<index>. Route 0 is the root. */
struct v_route {
    int parent;
    struct v_matcher matchers[2];
    size_t matchers_n;
    bool continues; /* The route's `continue` setting. */
    unsigned by;    /* Bit mask of the group_by labels. All bits set means "...". */
    int wait_s;     /* group_wait, which is at least 10 s. */
    int interval_min;
    /* The mute and active time intervals, as an index into v_plan.windows plus 1, or 0 for none. */
    int mute, active;
    size_t hooks_n;
    const char *hosts[V_HOOKS_MAX];
    bool send_resolved;
};

/* A time window in minutes since the start of the run, which is midnight. */
struct v_window {
    int from, to;
};

struct v_silence {
    struct v_window when;
    struct v_matcher matcher;
};

struct v_plan {
    struct v_route routes[V_ROUTES_MAX];
    int routes_n;
    struct v_window windows[V_WINDOWS];
    struct v_silence silences[V_SILENCES_MAX];
    size_t silences_n;
    char *yml;
};

/* The outcome of one firing of an alert at one integration. If several outcomes apply, the highest
 * value wins. */
enum v_verdict {
    V_NONE,     /* No outcome yet. */
    V_MUTED,    /* The alert was muted at every flush of its group. */
    V_ENDED,    /* The alert resolved before its group was flushed. */
    V_KNOWN,    /* The receiver was already notified of the alert, and of no resolve since. */
    V_FAILED,   /* The receiver did not accept the notification. */
    V_NOTIFIED, /* One of the edges notified the receiver. */
    V_VERDICTS
};
extern const char *const v_verdict_names[V_VERDICTS];

/* ---- Configuration and workload (verdicts.c) ---- */

struct v_plan *verdicts_plan(struct sim *s);
void verdicts_plan_free(struct v_plan *p);
struct sim *verdicts_run(const struct sim_options *o);
const char *verdicts_label(const struct sim_alert *a, enum v_label label);

/* ---- Reference model (verdicts_model.c) ---- */

/* The expected outcome of one firing at one integration. The firing is identified by the index of
 * the transition that started it. */
struct v_expected {
    size_t transition;
    int route, hook;
    enum v_verdict verdict;
};

/* Returns the expected outcomes of all firings. The caller frees the array. */
struct v_expected *verdicts_expect(const struct sim *s, size_t *ret_n);
