/* Raises TocsinOutageAcrossTeams if urgent incidents of several teams have paged at one site within
 * OUTAGE_WINDOW_MS. The result follows from replicated facts, so all nodes open the same incident.
 */
#pragma once

#include "global/core/incidents/record/incident.h"

#define OUTAGE_WINDOW_MS (5 * MS_PER_MIN)

bool outage_alarm_is_enabled(const struct global *g);
/* Opens, updates or resolves the alarm, and returns the time of the next check. The caller keeps
 * `page_mono_ms`, which is when the alarm pages for a further outage, or TIME_NEVER. */
int64_t outage_alarm_check(struct global *g, int64_t *page_mono_ms, struct out *out);
/* Adds the incidents that keep the alarm open. The set then needs incident_set_sort. */
void outage_alarm_add_incidents(const struct global *g, const struct incident *alarm,
                                struct incident_set *set);
