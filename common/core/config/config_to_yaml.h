/* Returns the active configuration as YAML, for /api/v2/status. Defaults are filled in and secrets
 * are replaced with <secret>. The output uses only Alertmanager's keys so that its tools can parse
 * it. */
#pragma once

#include "common/core/config/am_config.h"

struct str config_text(const struct am_config *c, struct arena *a);
