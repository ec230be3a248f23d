/* A sender's acknowledgement travels in two annotations of its alert, so it is stored and
 * replicated with the alert. The alert is acknowledged if the first time is later than the second.
 */
#pragma once

#include "common/core/model/labels.h"

#define SENDER_ACKED_ANNOTATION "sender_acknowledged_at"
#define SENDER_UNACKED_ANNOTATION "sender_unacknowledged_at"
#define SENDER_ACK_PREFIX "sender-"

/* Returns the time in an annotation, or 0 if it has none. */
int64_t annotation_wall_ms(struct labels annotations, const char *name);
/* Returns when the sender acknowledged the alert, or 0 if it is not acknowledged. */
int64_t sender_ack_wall_ms(struct labels annotations);
/* Returns the ID of the incident's acknowledgement, which is the same at every node. */
struct str sender_ack_id(int64_t wall_ms, struct arena *a);
