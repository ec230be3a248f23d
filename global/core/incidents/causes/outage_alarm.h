/* Raises TocsinOutageAcrossTeams if urgent, paged alerts of several teams began at one site within
 * OUTAGE_WINDOW_MS. The result follows from the alerts and the replicated facts, so all nodes open
 * the same incident. */
#pragma once

#include "global/core/incidents/causes/onsets.h"

bool outage_alarm_is_enabled(const struct global *g);
/* Opens, updates or resolves the alarm, and returns the time of the next check. The caller keeps
 * `page_mono_ms`, which is when the alarm pages for a further outage, or TIME_NEVER. */
int64_t outage_alarm_check(struct global *g, int64_t *page_mono_ms, struct out *out);
/* Returns the alerts that keep the alarm open. */
struct onsets outage_alarm_onsets(const struct global *g, const struct incident *alarm,
                                  struct arena *a);
