/* One request to a receiver, as the daemons send it; waits for the answer. */
#pragma once

#include "common/core/engine/engine.h"

/* *ret and its texts lie in the arena. */
void receiver_send(const struct engine_send *s, struct arena *a, struct engine_delivery *ret);
