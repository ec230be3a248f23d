/* Builds the links in pages, and checks the key that lets a recipient act on an incident without
 * logging in. A key is valid for one user and one incident, and it expires. The module owns the
 * rate limit for invalid keys. */
#pragma once

#include "common/base/str.h"

struct ack_links;
struct arena;
struct engine_request;
struct global;
struct out;
struct person;

struct ack_links *ack_links_new(void);

/* Returns the base URL of the web interface. This is `web_url`, which is shared by all nodes, or
 * this node's external URL if `web_url` is not set. */
struct str link_base(const struct global *g);
/* Returns the URL of an incident or a digest, whose `view` is "incidents" or "digests". If `to` is
 * not NULL and a cluster secret is configured, the URL contains a key that lets that person act
 * without logging in, so it must not be sent to anyone else. With `names_message`, the key refers
 * to the Message fact that is recorded in this engine step. */
struct str link_url(const struct global *g, const char *view, struct str id,
                    const struct person *to, bool names_message, struct arena *a);

/* Returns the link key from the request's query string, or "" if there is none. */
struct str link_key(const struct engine_request *r);
/* Checks the request's link key for the incident or digest. If the key is valid, sets r->who to the
 * key's user, and link_authenticated_request then returns true. Otherwise replies with an error
 * message written for the page's recipient, and returns false. */
bool link_authenticate(struct global *g, struct engine_request *r, struct str incident,
                       struct out *out);
/* Resets the result of link_authenticated_request. Call it at the start of every request to the web
 * listener. */
void link_reset(struct global *g);
/* Returns whether the current request was authenticated by a link key. */
bool link_authenticated_request(const struct global *g);
/* Returns the comment to record with an action. If the request was authenticated by a link key, a
 * note about that is added. */
struct str link_comment(const struct global *g, struct str comment, struct out *out);
