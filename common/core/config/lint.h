/* Finds settings that both Alertmanager and tocsin accept but that probably do not do what the
 * author intended. Each finding has a line number.
 *
 * The checks do no I/O and take O(n log n) time for n routes. The search for shadowed routes stops
 * after LINT_COMPARISONS_MAX comparisons per list of sibling routes. */
#pragma once

#include "common/core/config/am_config.h"

#define LINT_COMPARISONS_MAX 5000000

struct lint_options {
    int64_t wall_ms; /* Current time. */
    /* True if another file also refers to the receivers, so none is reported as unused. */
    bool receivers_elsewhere;
};

/* Appends the findings to *ret and sorts it by line number. */
void config_lint(const struct am_config *c, struct lint_options options, struct error_list *ret);
