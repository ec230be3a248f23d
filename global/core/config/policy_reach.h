/* Whom a team's escalation policy can reach, and when it reaches nobody. Pure. */
#pragma once

#include "global/core/config/config.h"

/* Mail and chat are read by people who are awake. Of a webhook nobody knows. */
bool receiver_wakes(const struct receiver *r);

struct gap { /* nobody is on call */
    int64_t from_ms, until_ms;
};

struct gaps { /* in the order of time, apart from each other */
    struct gap *v;
    size_t n, cap;
};

/* Always somebody, or whoever is on call by some schedules. Zeroed at first. */
struct reach {
    bool always;
    bool wakes; /* not only by mail and chat */
    struct {
        const struct schedule **v; /* each once */
        size_t n, cap;
    } schedules;
};

void reach_add_step(struct reach *r, const struct team *t, const struct policy_step *step);
void reach_add_policy(struct reach *r, const struct team *t); /* all steps of the team's */
void reach_clear(struct reach *r);

/* When none of them has anybody. by_schedule: the gaps of each schedule of c, by index. */
struct gaps reach_gaps(const struct reach *r, const struct global_config *c,
                       const struct gaps *by_schedule);
