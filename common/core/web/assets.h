/* Serves the static files in common/web, which are embedded in both binaries. They are the same for
 * every user and contain no data, so global nodes serve them without authentication. */
#pragma once

#include "common/core/engine/engine.h"

struct web_asset;

/* Returns the file for this path, or NULL if there is none. "/" is index.html. */
const struct web_asset *web_asset_find(struct str path);
/* Works like web_asset_find, but returns the edge's version of tier.js. */
const struct web_asset *web_asset_find_edge(struct str path);
/* Responds with the file. index.html refers to the other files with a hash of their content, and a
 * response for the current hash may be cached forever. */
void web_asset_reply(const struct web_asset *asset, const struct engine_request *r,
                     struct out *out);

/* Returns the Content-Security-Policy source that allows an inline script or style. */
const char *web_inline_source(struct arena *a, struct str content);
