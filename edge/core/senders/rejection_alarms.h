/* Raises alarms for rejected events, because many tools never send an event again. */
#pragma once

#include "edge/core/senders/protocols/protocol.h"

struct edge;

/* Raises TocsinEventsRejected for the edge's operator. It is never forwarded, so a client without a
 * key cannot open an incident. */
void sender_alarm_request(struct edge *e, const struct sender_request *q,
                          enum sender_outcome outcome, struct now now, struct out *out);
/* Raises TocsinTriggerRejected with the sender's labels and with the severity of the rejected
 * trigger, so that it pages in place of that trigger. */
void sender_alarm_trigger(struct edge *e, const struct sender_request *q,
                          enum sender_outcome outcome, struct str severity, struct now now,
                          struct out *out);
/* Returns why the request was rejected, as text that is safe to publish. */
struct str sender_rejection_reason(const struct sender_request *q, enum sender_outcome outcome);
