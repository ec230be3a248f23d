/* The rules that the files of `decide` share. */
#pragma once

#include "common/core/escalation/decide.h"

/* decide_answers.c */
int64_t rule_answers_expire(const struct decide_input *in);
int64_t rule_answers_outlived(const struct decide_input *in);

/* decide_steps.c */
struct next_step rule_new_run(const struct decide_input *in, enum step_cause cause);
struct next_step rule_repeat_step(const struct decide_input *in, enum step_cause cause);
void rule_skip_wait(const struct decide_input *in, struct position *at);
bool rule_may_stop(const struct decide_input *in);

static inline bool restart_is_pending(const struct shared_incident *facts)
{
    return facts->restart.lap > facts->at.lap;
}
