/* Formats the diagnostics of a configuration loader as a string that tests can compare. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

/* Returns one "line: message\n" entry per diagnostic. */
const char *config_errors_text(struct arena *a, const struct error_list *m);
