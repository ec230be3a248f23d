/* Applies the replies and delivery reports from SMS gateways (common/core/sms/inbox.h) to
 * incidents, digests and test pages. */
#pragma once

struct engine_request;
struct global;
struct out;

/* The node's outboxes must already exist. */
struct sms_inbox *gateway_replies_new(struct global *g);
void gateway_replies_free(struct global *g);

/* Handles GET and POST /api/v1/sms. */
void gateway_callback(struct global *g, const struct engine_request *r, struct out *out);
