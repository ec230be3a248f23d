/* Creates and serves the links in standby pages, which work without logging in.
 *
 * A link leads to a copy of the web interface under a separate path prefix, because "/" may require
 * a login. As at the global tier, the key in the link lets its holder view and acknowledge one
 * incident. The key is derived from the site key, so every edge of the site accepts it. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct arena;
struct edge;
struct edge_config;
struct engine_request;
struct out;
struct receiver;
struct standby;

/* Returns the URL of the incident for a page to receiver `to`. The URL includes a key if the
 * receiver belongs to a single user and the edge has a site key. */
struct str standby_link_url(const struct edge *e, const struct edge_config *c,
                            const struct receiver *to, struct str incident, struct now now,
                            struct arena *a);
/* Handles a request that comes from a link in a page. Returns false if the path is not a link
 * path. */
bool standby_link_request(struct edge *e, const struct engine_request *r, struct now now,
                          struct out *out);
/* Returns the comment to store with an acknowledgement or note. If the request came through a link,
 * the comment mentions that, unless it would then exceed `max` bytes. */
struct str standby_link_comment(const struct standby *s, struct str comment, size_t max,
                                struct out *out);
