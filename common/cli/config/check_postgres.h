/* What check-config says of the history's way to PostgreSQL, without going there. */
#pragma once

#include "common/base/err.h"
#include "global/core/config/history_config.h"

/* False: no connection can come of it; *err says why. What is only doubtful goes to *doubts. */
MUST_CHECK bool check_postgres(const struct postgres_config *c, const char *config_file,
                               struct mistakes *doubts, struct err *err);
