/* Positions in an escalation policy, and their order.
 *
 * A position is a plain value that identifies the last step taken for an incident. When two nodes
 * report different positions, the later one wins. Global nodes and edges on standby share this
 * order, so that they continue from the same step. Edges always leave `to_acker` false. */
#pragma once

#include "common/base/base.h"

#define POLICY_STEPS_MAX 50

/* Phase 0 is the policy of the owning team, and phase 1 is the policy of the root team. A new run
 * begins whenever the escalation restarts. */
struct position {
    unsigned run, phase, round;
    int step;             /* -1 if no step has been taken yet. */
    unsigned first_round; /* The first round of this phase in this run. It does not affect order. */
    bool to_acker;       /* This round pages the user who acknowledged, before the policy starts. */
    bool to_assignee;    /* With `to_acker`, the round pages the assignee instead. */
    bool skips_wait;     /* With `to_acker`, the policy then begins after its `wait` step. */
    bool is_retry;       /* This round has only the steps that reached no one, and is the last. */
    bool is_escalated;   /* A request to escalate has led here instead of to the next step. */
    bool follows_answer; /* This step begins a run for firings that an answer does not cover. */
    /* The number of the policy's first step with recipients when this step was taken, which is 1
     * or 2. If it is 0, `step` refers to the current policy. */
    unsigned first_paging_step;
};

/* Returns whether the position pages the last acknowledger ahead of the policy (M4). */
static inline bool position_pages_acker(const struct position *at)
{
    return at->to_acker && !at->to_assignee;
}

/* Returns the index of the position's step in a policy that now begins with a `wait` step or not
 * (M4). It is -1 for a `wait` step that a reload has removed. */
int position_step(const struct position *at, bool policy_waits);

/* Returns -1, 0 or 1 if `a` is earlier than, equal to or later than `b`. */
int position_cmp(const struct position *a, const struct position *b);
