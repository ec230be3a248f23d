/* An orderly stop. Nothing leaves any more, and what is on its way to a receiver gets HAND_OVER_MS
 * for its answer. Only when the other nodes can know what has come of it is paging duty given up:
 * else the next one would send it again. What is still open then goes over as a page that may have
 * arrived. */
#pragma once

#include "common/base/base.h"

#define HAND_OVER_MS (8 * MS_PER_S)
#define HAND_OVER_SEND_MS MS_PER_S /* for the last message: a disk that hangs holds up no stop */

struct global;
struct out;

/* In each step of a node that stops, until `handed_over` is set; the next wake-up (mono). */
int64_t hand_over(struct global *g, struct out *out);
