/* Computes which people a team's escalation policy can reach, and the periods in which it reaches
 * no one. The functions depend only on their arguments. */
#pragma once

#include "global/core/config/config.h"

/* Returns whether the receiver can wake a person. Email, chat and Jira cannot. A webhook is assumed
 * to be able to, because its effect is unknown. */
bool receiver_wakes(const struct receiver *r);
bool person_wakes(const struct person *p);

struct gap { /* A period in which no one is on call. */
    int64_t from_ms, until_ms;
    bool intended;
};

struct gaps { /* Sorted by time. The gaps do not overlap. */
    struct gap *v;
    size_t n, cap;
};

/* The people that a set of steps can reach. If `always` is set, a person is reachable at any time.
 * Otherwise it depends on who is on call in `schedules`. The target {team: members} does not count.
 * Initialize the struct to zero. */
struct reach {
    bool always;
    bool wakes; /* At least one target has a receiver for which receiver_wakes is true. */
    struct {
        const struct schedule **v; /* Has no duplicates. */
        size_t n, cap;
    } schedules;
};

void reach_add_step(struct reach *r, const struct team *t, const struct policy_step *step);
/* Adds all steps of the team's policy. */
void reach_add_policy(struct reach *r, const struct team *t);
void reach_clear(struct reach *r);

/* Appends a gap, or extends the last one if the new gap continues it. */
void gaps_add(struct gaps *gaps, struct gap gap);
/* Returns the periods to report in which `r`, the policy of team `t`, reaches no one. `by_schedule`
 * holds the gaps of each schedule in `c`, by schedule index.
 *
 * A period is left out if all of the schedules declare it as intended, because an incident then
 * escalates to the root team. The root team has no such fallback, so all its gaps are returned. */
struct gaps reach_gaps(const struct reach *r, const struct team *t, const struct global_config *c,
                       const struct gaps *by_schedule);
