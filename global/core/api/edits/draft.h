/* Turns the value in a request into the value to save. For a rotation, the two differ if the
 * request sets "effective" (dated_change.h) or keeps the current shift (keep_shift.h). */
#pragma once

#include "global/core/oncall/edit_store/check.h"

struct sentences {
    struct str *v;
    size_t n, cap;
};

struct edit_draft {
    struct global_config *candidate;
    struct sentences kept, warnings; /* `kept` describes the adjustments. */
    struct str replaces; /* Describes the first pending change that loses its date, if any. */
    int64_t first_wall_ms, last_wall_ms; /* When the first and the last layer change, or 0. */
};

/* Works like edit_prepare, and adjusts the attempt's value as its body asks. `keeps_shift` applies
 * if the body has no "effective". After a success, the caller retires the candidate. */
int edit_draft_prepare(struct global *g, struct edit_attempt *attempt, bool keeps_shift,
                       struct arena *a, struct edit_draft *ret, struct err *err);
