/* Recomputes the pages and the next escalation step of incidents that have changed, and writes
 * their rows and mirrors. */
#pragma once

#include "common/base/base.h"

struct global;
struct global_config;
struct out;
struct site;

/* Reschedules all open incidents, because the result of global_node_gone has changed for some
 * node. */
void incident_on_node_gone(struct global *g);
/* Marks the open system incidents as changed after the silences have changed. They need this
 * because they have no reports that a silence would change. */
void incident_on_silences_changed(struct global *g);

/* Reviews the site's open incidents after the node that pages for the site may have changed, for
 * example because paging duty began or expired. */
void incident_on_duty_change(struct global *g, struct site *site, struct out *out);

/* Applies the new configuration in node_config(g) to all incidents. `old` may be NULL, and stays
 * valid until this function returns. */
void incident_on_config(struct global *g, const struct global_config *old, struct out *out);

/* Runs the escalation steps that are due. */
void incidents_escalate(struct global *g, struct out *out);
/* Reviews and writes every incident that has changed. */
void incidents_flush(struct global *g, struct out *out);
/* Marks a batch of the restored incidents as changed. Returns the next wake-up time on the
 * monotonic clock. */
int64_t incidents_review_restored(struct global *g);
