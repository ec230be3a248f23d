/* The `reports_for` section of the federation file, which makes the site a hub. */
#pragma once

#include "edge/core/config/config.h"

extern const struct config_section reports_for_section;

/* Reports the monitors with `per_site` that cannot be expanded for these sites. */
void reports_for_check_monitors(struct config_loader *l, const struct hub_sites *hub,
                                const struct monitor_rules *rules);
