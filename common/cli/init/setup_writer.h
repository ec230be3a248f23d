/* Writes the directory of "tocsinctl init": certificates, secrets, configuration and scripts. */
#pragma once

#include "common/cli/init/plan.h"

/* Fails unless the directory is missing or empty. */
MUST_CHECK int setup_check_directory(const char *directory, struct err *err);
/* Writes the setup to a temporary directory next to `directory` and then renames it. The rename
 * fails if `directory` has any content, so no file is overwritten and a failure leaves nothing
 * behind. */
MUST_CHECK int setup_write(const struct plan *p, const char *directory, struct err *err);
