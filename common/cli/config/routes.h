/* Shows and tests the routing tree of a configuration file or of a running edge or Alertmanager. */
#pragma once

#include "common/cli/lib/am_client.h"
#include "common/core/config/am_config.h"

/* Parses the active configuration from a GET /status response. Returns NULL if it cannot be
 * parsed. */
struct am_config *routes_of_status(struct json_object *status, enum matcher_mode mode);

int routes_run_show(const struct cli_args *a);
int routes_run_test(const struct cli_args *a);
