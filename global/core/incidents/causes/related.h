/* Finds the incidents that may have a common cause, because they have firing alerts that began at
 * one site within OUTAGE_WINDOW_MS. */
#pragma once

#include "global/core/incidents/causes/onsets.h"

/* Returns when and where the incident's firing alerts began, or stopped being suppressed. */
struct onsets related_onsets(const struct global *g, const struct incident *of, struct arena *a);
/* Returns the incidents that are related to `of`, which has these onsets, and its open symptoms,
 * oldest first. The set includes `of` if that is open. */
struct incident_set related_incidents(const struct global *g, const struct incident *of,
                                      const struct onsets *onsets);
/* Adds the open causes of the incidents in the set, and of the alerts at the sites of `of`. They
 * may be older or have no site. */
void related_add_causes(const struct global *g, const struct incident *of,
                        struct incident_set *set);
/* R13: returns whether the incident has unanswered alerts, and all of them began with the onsets.
 */
bool related_is_preselected(const struct global *g, const struct incident *i,
                            const struct onsets *onsets);
