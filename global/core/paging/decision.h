/* Gathers the input of `decide` for an incident. This header has the functions that only escalate.c
 * and preview/ need, and escalate.h has the others. */
#pragma once

#include "global/core/paging/escalate.h"

/* Returns whether every step of the round that has just finished had no one to page. */
bool escalate_round_found_nobody(const struct incident *i, const struct policy *p);
/* Returns NULL for RUN_CONTINUES. */
const char *run_end_text(enum run_end end);
/* Returns whether the policy is taking steps, or has done so since the incident reopened, so that
 * it needs no restart when those expire. */
bool escalate_policy_runs(const struct incident *i);
/* Returns whether a suppression that began at `mono_ms` has interrupted the current step. */
bool escalate_step_was_running(const struct global *g, const struct incident *i, int64_t mono_ms);
/* Moves the incident to the step at `at`, which begins now. It does not change the marks. */
void escalate_enter_step(const struct global *g, struct incident *i, struct position at,
                         bool owner_changed);
/* Returns whether the step `to` begins one of the root team's unlimited repetitions. */
bool escalate_begins_repetition(const struct global *g, const struct incident *i,
                                const struct position *from, const struct position *to);
/* Returns the unanswered assignment for which the current step waits, or NULL. */
const struct incident_action *escalate_assignment(const struct incident *i);
