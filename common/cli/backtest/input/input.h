/* Reads the trace that the command line of "tocsinctl backtest" names. */
#pragma once

#include "common/cli/backtest/input/trace.h"
#include "common/cli/lib/command_framework.h"

#define BACKTEST_INPUT_OPTIONS_N 9
extern const struct cli_option backtest_input_options[BACKTEST_INPUT_OPTIONS_N];

/* The arguments are the URLs of servers, or one CSV file. `zone` is for times that have none, and
 * NULL means the local time zone. Also writes the file of --save. A trace without firings is an
 * error. Clear *ret afterward, even on failure. */
MUST_CHECK int backtest_input_read(const struct cli_args *a, const char *zone, bool is_hub,
                                   struct trace *ret, struct err *err);
/* Checks that the file of an option can be replaced without harm. */
MUST_CHECK int backtest_check_output_path(const struct cli_args *a, const char *flag,
                                          struct err *err);
/* If the alerts have no sites, returns a customary name for the site label that has several values
 * in the trace. Otherwise returns NULL. */
const char *backtest_find_site_label(const struct trace *t);
