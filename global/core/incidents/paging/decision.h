/* Gathers the input of `decide` for an incident, and calls it. The incident is not changed. */
#pragma once

#include "common/core/escalation/decide/decide.h"
#include "global/core/incidents/record/incident.h"

/* The input, together with everything that it points to. It must not be copied. */
struct gathered {
    struct decide_input in;
    const struct global *g;
    const struct incident *i;
    int64_t delays_ms[2][POLICY_STEPS_MAX];
};

/* How much of the input to gather, because some parts must visit the alerts or the sites. */
enum input_scope {
    INPUT_POLICY, /* For the order of the steps and for their recipients. */
    INPUT_PAGES,  /* For the rules that apply after a change. */
    INPUT_FOLLOWUPS,
    INPUT_WAKE_UP, /* For `decide`, and for what is due at a wake-up. */
};

const struct decide_input *decision_input(struct gathered *ret, const struct global *g,
                                          const struct incident *i, enum input_scope scope);
/* Gathers an input that is valid until the end of the enclosing block. */
#define DECISION_INPUT(g, i, scope) decision_input(&(struct gathered){0}, g, i, scope)

/* These functions gather the input for the decide_* function of the same name. */
struct decision decision_of(const struct global *g, const struct incident *i);
struct next_step decision_successor(const struct global *g, const struct incident *i);
bool decision_owes_page(const struct global *g, const struct incident *i,
                        const struct reason *reason);

/* Returns whether the current step is about to be repeated, or its firings have ended. */
bool incident_step_is_interrupted(const struct incident *i);
/* Returns whether current information from a site shows that the incident is firing. An open
 * incident is not enough, because a node that is catching up or is partitioned from the site may
 * have missed the resolve. */
bool incident_is_known_to_fire(const struct global *g, const struct incident *i);
/* A request can come long after its step, whose monotonic age differs between nodes. The
 * `tried_after_ms` of its pages therefore counts from `step_wall_ms`. Returns how much that adds.
 */
int64_t incident_request_offset_ms(const struct global *g, const struct incident *i);
/* Returns whether the step `to` begins one of the root team's unlimited repetitions. */
bool step_begins_repetition(const struct global *g, const struct incident *i,
                            const struct position *from, const struct position *to);

/* Return the explanations for users, which are NULL for RUN_CONTINUES and NOT_PAUSED. */
const char *run_end_text(enum run_end end);
const char *run_pause_text(enum run_pause pause);
