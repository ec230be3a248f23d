/* The options --since, --until and --time-zone of "report" and "postmortem". */
#pragma once

#include "common/base/buf.h"
#include "common/cli/lib/command_framework.h"

/* Appends the given options to a path that already has a query. */
MUST_CHECK int period_add_params(const struct cli_args *a, struct buf *path, struct err *err);
