/* Applies the replies and delivery reports from SMS gateways (common/core/sms/inbox.h) to standby
 * incidents. Like a link, a reply also works after standby, because the journal takes it to the
 * global nodes. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;
struct metrics;

struct text_replies *text_replies_new(struct edge *e);
void text_replies_free(struct text_replies *t);

/* Handles GET and POST /api/v1/sms. */
void text_replies_callback(struct edge *e, const struct engine_request *r, struct now now,
                           struct out *out);
/* Sends the responses that are due, and returns the next wake-up time. */
int64_t text_replies_run(struct edge *e, struct now now, struct out *out);
bool text_replies_delivered(struct edge *e, const struct engine_delivery *d, struct now now,
                            struct out *out);
void text_replies_metrics(const struct edge *e, struct metrics *m);
