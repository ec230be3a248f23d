/* Finds the incidents that coincide with an incident. A person decides which belong together. */
#pragma once

#include "global/core/incidents/record/incident.h"

/* Returns the open incidents that began at the sites of `of` within OUTAGE_WINDOW_MS of it, and its
 * open symptoms, oldest first. The set includes `of` if that is open. */
struct incident_set related_incidents(const struct global *g, const struct incident *of);
/* Adds the open causes of the incidents in the set, which may be older or have no site. */
void related_add_causes(const struct global *g, struct incident_set *set);
