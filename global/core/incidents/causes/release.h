/* Ends the attachments whose cause is gone or that a responder has taken back. Every node does this
 * independently. It revokes only the answers that the attachment refers to, so a later answer stays
 * in effect even if this node has not received it yet. */
#pragma once

#include "global/core/incidents/record/incident.h"

/* How long symptoms may outlast their cause before they page. */
#define ATTACHMENT_RELEASE_MS (5 * MS_PER_MIN)

enum attachment_state { NOT_ATTACHED, STILL_ATTACHED, ATTACHMENT_RELEASED };

enum attachment_state attachment_review(struct global *g, struct incident *i, struct out *out);
/* Returns when the attachment is released unless its cause returns, or TIME_NEVER. */
int64_t attachment_release_mono(const struct incident *i);
