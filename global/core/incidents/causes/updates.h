/* An update is a note that is also sent to the people who were paged for an incident or its
 * symptoms. It is an action that names the node that accepted it. That node sends it and sets
 * `announced`, and another node does so if it fails first. Waiting updates are sent together. */
#pragma once

#include "global/core/incidents/record/incident.h"

#define UPDATE_INTERVAL_MS MS_PER_MIN

/* Returns the recorded action, whose kind is ACTION_UPDATE or ACTION_CAUSE. */
struct incident_action update_record(struct global *g, struct incident *i,
                                     enum incident_action_kind kind, struct str user,
                                     struct str text, struct out *out);
/* Notes the updates that other nodes have sent, and returns whether any update is waiting. */
bool updates_review(const struct global *g, struct incident *i);
void updates_send_due(struct global *g, struct incident *i, struct out *out);
/* Returns how long an update has to wait because of the previous one. */
int64_t update_wait_ms(const struct global *g, const struct incident *i);
