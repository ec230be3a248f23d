/* tocsinctl pki renew: what a timer runs, so that no certificate ends. */
#pragma once

#include "common/cli/lib/cli.h"

int cli_pki_renew(const struct cli_args *a);
