/* Indexes by site the reports that hold an incident open. An incident can have 100,000 reports from
 * hundreds of sites, but most queries need only one report per site, or the reports of one site. */
#pragma once

#include "common/base/base.h"

struct incident;
struct report;
struct site;

void firing_index_set(struct incident *i, struct report *report, bool held);
/* Updates the incident's hashes and uncovered reports. Call it after changing report->covered. */
void firing_index_update(struct incident *i, struct report *report);

/* Returns the site's first report that holds the incident open, or NULL if there is none. */
const struct report *firing_index_first(const struct incident *i, const struct site *site);
/* Returns the next report of the same site that holds the incident open, or NULL. */
const struct report *firing_index_next(const struct report *report);
/* Like firing_index_next, but skips the following reports from the same edge group. Reports are not
 * sorted by group, so a group can occur again later. */
const struct report *firing_index_next_group(const struct report *report);

/* Iterates over at least one report of each site that the firing alerts are about. Pass NULL as
 * `after` to start. */
const struct report *firing_index_next_alert_site(const struct incident *i,
                                                  const struct report *after);

/* Iterates over the reports that hold the incident open and that no ack covers. Pass NULL as
 * `after` to start. The first report has fired steadily for the longest time. */
const struct report *firing_index_next_uncovered(const struct incident *i,
                                                 const struct report *after);
/* Like firing_index_next_uncovered, but only for reports that have fired steadily since before
 * `mono_ms`. The caller may lower that time during the iteration. */
const struct report *firing_index_next_steady(const struct incident *i, const struct report *after,
                                              int64_t mono_ms);
