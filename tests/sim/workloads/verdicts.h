/* Worlds of routes (verdicts.c): what their edges are to make of alerts, as a model of its own
 * reckons it (verdicts_model.c), and what their ledgers say (check_verdicts.c).
 *
 * Everything turns within a few seconds from a full minute, and every flush is due later in it, so
 * that the model needs minutes only. */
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
    const char *values[2]; /* the second one for V_IS_ONE_OF */
};

struct v_route { /* its receiver is r<index>; the first one is the root */
    int parent;
    struct v_matcher matchers[2];
    size_t matchers_n;
    bool goes_on; /* continue */
    unsigned by;  /* bits of labels; all: "..." */
    int wait_s;   /* from 10 on */
    int interval_min;
    int mute, active; /* windows + 1; 0: none */
    size_t hooks_n;
    const char *hosts[V_HOOKS_MAX];
    bool send_resolved;
};

struct v_window { /* minutes of the run, and of the day */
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

/* What becomes of one firing at one integration. The later one in this order is what counts. */
enum v_verdict {
    V_NONE,     /* nothing yet */
    V_MUTED,    /* whenever its group was due */
    V_ENDED,    /* before its group was due */
    V_KNOWN,    /* the receiver had heard of it before, and of no end since */
    V_FAILED,   /* the receiver did not accept it */
    V_NOTIFIED, /* by whichever edge */
    V_VERDICTS
};
extern const char *const v_verdict_names[V_VERDICTS];

/* ---- verdicts.c ---- */

struct v_plan *verdicts_plan(struct sim *s);
void verdicts_plan_free(struct v_plan *p);
struct sim *verdicts_run(const struct sim_options *o);
const char *verdicts_label(const struct sim_alert *a, enum v_label label);

/* ---- verdicts_model.c ---- */

struct v_expected { /* of the firing that begins with that turn of the history */
    size_t turn;
    int route, hook;
    enum v_verdict verdict;
};

/* To be freed. */
struct v_expected *verdicts_expect(const struct sim *s, size_t *ret_n);
