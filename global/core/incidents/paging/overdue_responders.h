/* M4: if an added responder has not answered RESPONDER_WAIT_MS after their last notification rule,
 * the user who asked for help is notified.
 *
 * The request records the notice only when it has been sent or has failed. Until then, a restart or
 * a failover leaves it to the node that pages next. */
#pragma once

#include "common/base/now.h"

#define RESPONDER_WAIT_MS (5 * MS_PER_MIN)

struct global;
struct incident;
struct out;

/* Sends the notices that are due. Returns when to call it again (mono), or TIME_NEVER. */
int64_t overdue_responders_review(struct global *g, struct incident *i, struct out *out);
