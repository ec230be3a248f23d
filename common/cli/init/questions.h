/* The questions that "tocsinctl init" asks on a terminal when it is run without options. */
#pragma once

#include "common/cli/init/plan.h"

/* Fills in the plan from the user's answers, and repeats a question if its answer is invalid. Fails
 * only if the input ends. */
MUST_CHECK int questions_ask(struct plan *p, const char *default_user, struct err *err);
