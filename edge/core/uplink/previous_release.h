/* Everything that an edge needs only for a rolling upgrade from 0.8.0, which has protocol 1. That
 * release uses a feature only after the edge has reported a flag for it. Empty this file after each
 * release. */
#pragma once

#include "common/base/json/json.h"

/* Without this parameter, a global node that has lost data would delay its long polls. */
#define PREVIOUS_RELEASE_POLL_PARAMETERS "&kinds=mirror"

static inline void previous_release_put_heartbeat_flags(struct json_writer *w)
{
    JSON_PUT(w, kv_bool("snooze", true), kv_bool("probe", true), kv_bool("message_links", true));
}
