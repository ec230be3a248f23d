#include "common/core/escalation/position.h"

int position_cmp(const struct position *a, const struct position *b)
{
    if (a->run != b->run)
        return a->run > b->run ? 1 : -1;
    if (a->phase != b->phase)
        return a->phase > b->phase ? 1 : -1;
    if (a->round != b->round)
        return a->round > b->round ? 1 : -1;
    if ((a->step < 0) != (b->step < 0))
        return a->step < 0 ? -1 : 1;
    /* During a network partition, two nodes can use the same round number, one to page the user who
     * acknowledged and the other to start the policy. Starting the policy counts as later. */
    if (a->to_acker != b->to_acker)
        return a->to_acker ? -1 : 1;
    return a->step > b->step ? 1 : a->step < b->step ? -1 : 0;
}

int position_step(const struct position *at, bool policy_waits)
{
    if (at->step < 0 || at->to_acker || at->first_paging_step == 0)
        return at->step;
    return at->step + policy_waits - (at->first_paging_step > 1);
}
