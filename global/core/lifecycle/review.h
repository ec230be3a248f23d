/* Recomputes the pages and the next escalation step of incidents that have changed, and writes
 * their rows and mirrors. */
#pragma once

#include "common/base/base.h"

struct global;
struct global_config;
struct out;
struct site;

/* global_node_gone has become another for some node. */
void incident_on_node_gone(struct global *g);
/* Has the open system incidents reviewed, because they have no members that would report a
 * silence. */
void incident_on_silences_changed(struct global *g);

/* duty_until(g, site) went from past to future or back. */
void incident_on_duty_change(struct global *g, struct site *site, struct out *out);

/* A new configuration is in node_config(g). `old` (may be NULL) lives until this returns. */
void incident_on_config(struct global *g, const struct global_config *old, struct out *out);

/* Runs the escalation steps that are due. */
void incidents_escalate(struct global *g, struct out *out);
/* Reviews and writes every incident that has changed. */
void incidents_flush(struct global *g, struct out *out);
/* Marks a batch of the restored incidents as changed. Returns the next wake-up (mono). */
int64_t incidents_review_restored(struct global *g);
