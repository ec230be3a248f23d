/* Implements "tocsinctl schedule away", and the warnings before an override is saved. */
#pragma once

#include "common/cli/lib/http_client.h"

int away_run(const struct cli_args *a);

/* Prints the warnings about the override `body` for the schedule in the first argument. If there
 * are any and the user is at a terminal, asks for confirmation and fails without it. Errors are
 * ignored, because the request that saves the override reports them. */
MUST_CHECK int override_confirm(const struct cli_args *a, const struct cli_http *http,
                                const char *body, struct err *err);
