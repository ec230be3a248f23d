/* Sends one request to a receiver with the same client as the daemons, and waits for the
 * response. */
#pragma once

#include "common/core/engine/engine.h"

/* Sends the request and stores the outcome in *ret. Its strings are allocated in the arena. */
void receiver_send(const struct engine_send *s, struct arena *a, struct engine_delivery *ret);
