/* R13: releases the attachments whose cause is gone or whose time is up. A release ends the
 * attachment and every answer that covers a survivor (survivors.h). Every node follows the cause
 * independently. */
#pragma once

#include "global/core/incidents/record/incident.h"

/* How long symptoms may outlast their cause before they page. */
#define ATTACHMENT_RELEASE_MS (5 * MS_PER_MIN)

/* The state is ATTACHMENT_RELEASED only if the release has found a survivor. */
enum attachment_state { NOT_ATTACHED, STILL_ATTACHED, ATTACHMENT_RELEASED };

enum attachment_state attachment_review(struct global *g, struct incident *i, struct out *out);
/* Releases the attachment if its snooze is due to end. Returns whether it did. */
bool attachment_release_expired(struct global *g, struct incident *i, struct out *out);
/* Returns when the attachment is released unless its cause returns, or TIME_NEVER. */
int64_t attachment_release_mono(const struct incident *i);
