/* Implements "tocsinctl sites retire", which removes a permanently decommissioned datacenter from
 * the global tier. */
#pragma once

#include "common/cli/lib/command_framework.h"

int cli_site_retire(const struct cli_args *a);
