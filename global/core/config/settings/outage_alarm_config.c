#include "global/core/config/settings/outage_alarm_config.h"

#define KEYS_OF struct outage_alarm_config
static const struct config_field fields[] = {
    KEY(enabled, BOOL, "Whether to raise the alarm.", .fallback = "false"),
    KEY(min_teams, INT,
        "Number of teams whose urgent incidents must have paged at one site within 5 minutes.",
        .fallback = "3", .min = 2, .max = 1000),
};
const struct config_section outage_alarm_section = {"outage_alarm", KEYS(fields)};
