/* Notifies people when a reload changes who is on call. This can happen unintentionally, for
 * example when a user is removed from a rotation. Both the outgoing and the incoming person are
 * notified, as they are for an override (override_notices.h). Every node logs the change when it
 * reloads, but only one node sends the notices. */
#pragma once

#include "common/base/base.h"

struct global;
struct global_config;
struct out;

/* Compares who is on call under the current configuration and under `old`, and reports the
 * differences. `old` is NULL at startup. */
void reload_notices_send(struct global *g, struct global_config *old, struct out *out);
