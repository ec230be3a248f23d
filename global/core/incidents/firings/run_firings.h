/* Observes what has become of the firings of the current run, so that they do not hide later
 * firings (rules M2 and M4). */
#pragma once

#include "global/core/incidents/record/incident.h"

/* Updates `only_unnamed`, `relapse` and `steady` of the incident. */
void run_firings_review(const struct global *g, struct incident *i);
/* The same after a change. In a large incident, `only_unnamed` can stay set and keep its times for
 * some more changes, so call run_firings_review before a page. */
void run_firings_after_change(const struct global *g, struct incident *i);
/* Returns whether all firings of the run had ended before the current unanswered firings began,
 * while acknowledged alerts kept the incident open. */
bool run_firings_have_ended(const struct global *g, const struct incident *i);
