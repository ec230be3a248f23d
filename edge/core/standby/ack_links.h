/* Creates the links in standby pages, which work without logging in (standby_api/links.h).
 *
 * A link leads to a copy of the web interface under a separate path prefix, because "/" may require
 * a login. As at the global tier, the key in the link lets its holder view and acknowledge one
 * incident or one digest. The key is derived from the site key, so every edge of the site accepts
 * it. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct arena;
struct edge;
struct edge_config;
struct standby_config;

/* Returns the user that standby.steps names as the only reader of the receiver, or "" if it names
 * no user. */
struct str standby_receiver_user(const struct standby_config *c, struct str receiver);
/* Returns the URL of an incident or a digest, whose `view` is "incidents" or "digests", for a page
 * to the receiver `to`. The URL includes a key if the receiver belongs to a single user and the
 * edge has a site key. The key names the message by `sent_wall_ms`. */
struct str standby_link_url(const struct edge *e, const struct edge_config *c, struct str to,
                            const char *view, struct str id, int64_t sent_wall_ms, struct now now,
                            struct arena *a);
bool standby_names_user(const struct standby_config *c, struct str user);
