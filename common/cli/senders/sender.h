/* The "sender" commands, which manage the tools that send events to an edge. */
#pragma once

#include "common/cli/lib/command_framework.h"

int sender_create_run(const struct cli_args *args);
int sender_test_run(const struct cli_args *args);
int sender_alerts_list_run(const struct cli_args *args);
int sender_resolve_run(const struct cli_args *args);
