/* Expands each heartbeat monitor with `per_site` into one monitor for each site of a hub. */
#pragma once

#include "common/core/monitoring/heartbeat_monitors_load.h"

struct edge_config;
struct findings;

/* The rules borrow their matchers and labels from the configuration. */
struct monitor_rules site_monitors_expand(const struct edge_config *c, struct arena *a);
/* Writes the name of the monitor for which an alert that matches the configured rule is a
 * heartbeat. Returns false if the alert is from an unlisted site. */
bool site_monitor_name(const struct edge_config *c, const struct monitor_rule *configured,
                       struct labels alert, char ret[MONITOR_NAME_MAX + 1]);
/* Returns the configured name of the expanded rule. */
struct str site_monitor_base_name(const struct monitor_rule *r);
/* Returns the site of the expanded rule, or "" if it has no `per_site`. */
struct str site_monitor_site(const struct monitor_rule *r);
/* Warns about the listed sites whose loss no monitor would report. */
void site_monitors_findings(const struct edge_config *c, struct findings *f);
