/* A reload can change who is on call without anyone intending it, for example when it removes a
 * user from a rotation. Both people are notified, as they are for an override (on_call_news.h).
 * Every node logs the change, and one of them sends the messages when it reloads. */
#pragma once

#include "common/base/base.h"

struct global;
struct global_config;
struct out;

/* Compares the current configuration with `old`, which is NULL when the node starts. */
void on_call_reloaded(struct global *g, struct global_config *old, struct out *out);
