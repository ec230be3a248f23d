/* tocsinctl sites retire: a datacenter is gone for good. */
#pragma once

#include "common/cli/lib/cli.h"

int cli_site_retire(const struct cli_args *a);
