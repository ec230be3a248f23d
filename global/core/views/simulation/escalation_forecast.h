/* Predicts the remaining steps of an incident's escalation, assuming that no one responds and that
 * every page is delivered. The engine's own rules (paging/reconcile.h) are applied to a copy of the
 * incident, at the time when each step is due. */
#pragma once

#include <stdint.h>

struct global;
struct incident;
struct json_writer;

/* Writes the member "escalation", unless the incident is resolved. The steps have no times if none
 * is due, for example because the incident is acknowledged or suppressed. */
void escalation_forecast_put(struct json_writer *w, const struct global *g,
                             const struct incident *i);
/* Returns when the next step is expected if no acknowledgement expires first, or TIME_NEVER. */
int64_t escalation_forecast_next_wall_ms(const struct global *g, const struct incident *i);
