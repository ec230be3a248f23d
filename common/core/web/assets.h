/* The files of common/web, built into both programs and the same for everybody: nothing of what
 * they show is in them, so the global tier wants no login for them. */
#pragma once

#include "common/core/engine/engine.h"

struct web_asset;

/* NULL: there is no such file. "/" is the page itself. */
const struct web_asset *web_asset_find(struct str path);
const struct web_asset *web_asset_find_edge(struct str path); /* what an edge serves there */
void web_asset_reply(const struct web_asset *asset, const struct engine_request *r,
                     struct out *out);
