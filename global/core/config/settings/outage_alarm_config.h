/* The `outage_alarm` section of global.yml. */
#pragma once

#include "common/core/schema/schema.h"

struct outage_alarm_config {
    bool enabled;
    uint64_t min_teams;
};

extern const struct config_section outage_alarm_section;
