/* Implements "tocsinctl pki renew", which is meant to run from a timer so that certificates are
 * renewed before they expire. */
#pragma once

#include "common/cli/lib/command_framework.h"

int cli_pki_renew(const struct cli_args *a);
