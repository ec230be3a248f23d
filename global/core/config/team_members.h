/* Resolves the target {team: members}. Its recipients are a last resort and don't count as being on
 * call, so they cover no gap in a schedule. */
#pragma once

#include "global/core/config/config.h"

struct paged_members {
    const struct team *team; /* The team that lists them. */
    const struct person *v[POLICY_TARGETS_MAX];
    size_t n;
    bool has_more; /* Further members did not fit. */
};

bool step_pages_members(const struct policy_step *step);
/* Returns the first members who are users that the team's file may page. A team without any
 * inherits them from its parent, as it does with roles. */
struct paged_members team_paged_members(const struct global_config *c, const struct team *t);
