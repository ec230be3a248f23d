/* Describes a standby incident to `decide`, with the standby steps as its policy (M6). */
#pragma once

#include "common/base/now.h"
#include "common/core/escalation/decide/decide.h"

struct edge;
struct standby_incident;

struct standby_input {
    const struct edge *e;
    const struct standby_incident *i;
    int64_t wall_ms; /* Selects the shifts of the roster. */
    struct decide_input in;
};

/* Fills in *ret, and returns its input for `decide`. */
const struct decide_input *standby_input(struct standby_input *ret, const struct edge *e,
                                         const struct standby_incident *i, struct now now);
struct decision standby_decision(const struct edge *e, const struct standby_incident *i,
                                 struct now now);
