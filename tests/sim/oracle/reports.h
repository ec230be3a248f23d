/* What the senders' posts mean for the alerts of one incident, at each second of a run (M1). */
#pragma once

#include "tests/sim/oracle/paths.h"

struct reported {
    /* Sets of alerts. */
    uint8_t firing;
    uint8_t stale;    /* The alert has resolved, but an edge that missed the resolve reports it. */
    uint8_t in_doubt; /* The alert has expired, or only one of its replicas has resolved it. */
    uint8_t started;  /* The first post with a new startsAt is accepted in this second. */
    uint8_t renewed;  /* The doubt about its last gap ends in this second, so its firing is new. */
                      /* For each alert, the nodes that have accepted it and have not lost it. */
    uint8_t reporters[ALERTS]; /* The edges of a stale alert whose resolve no edge has accepted. */
    uint8_t holders[ALERTS];
};

struct reports {
    struct reported at[RUN_MAX_S + 1];
};

/* Returns the alerts that are firing or whose resolve is in doubt. */
static inline unsigned lasting(const struct reports *r, int t)
{
    return r->at[t].firing | r->at[t].in_doubt;
}

/* `declared` is the incident's DECLARE or CREATE event. The caller frees the result. */
struct reports *reports_new(const struct paths *p, const struct event *declared);
/* Returns the result of reports_new() for the source of the inhibition. It is empty if there is no
 * source. */
struct reports *reports_of_cause(const struct paths *p);
