/* The CORS policy, which controls what scripts from other origins may do in a user's browser.
 *
 * A browser adds the user's stored password or certificate to every request from a web page, and
 * sends the POST of a plain form without a preflight request. By default, any origin can therefore
 * read, but only this server's own origin can write. With --web.cors.origin, the matching origins
 * can read and write, and the others get no CORS headers. --web.cors.allow-writes accepts writes
 * from any origin. Requests without an Origin header are not affected, nor are the signed
 * requests that docs/decisions/cross-origin-writes.md lists. */
#pragma once

#include "common/base/text/regex.h"
#include "common/core/engine/engine.h"

/* Compiles the values of --web.cors.origin into one expression. "*" matches every origin, and ""
 * matches none. *ret is NULL if n is 0. */
MUST_CHECK int cors_origins_new(const char *const *patterns, size_t n, struct regex **ret,
                                struct err *err);
/* Returns true if `origin` matches the expression from cors_origins_new. `origins` may be NULL. */
bool cors_origin_allowed(const struct regex *origins, struct str origin);

/* Returns true if the Origin ("https://host:port") is this server. Its host and port must be those
 * that the request was sent to, or those of the external URL. */
bool cors_same_origin(struct str origin, struct str host, struct str external_url);

/* Returns true if the request must be rejected with status 403 and the message CORS_REJECTED. */
bool cors_rejects(struct str method, struct str origin, struct str host, struct str external_url,
                  bool allow_writes);

/* Both daemons send this message, so it must not name a flag that only the edge has. */
#define CORS_REJECTED \
    "cross-origin write requests are not allowed; allow this origin with --web.cors.origin. If " \
    "this node is behind a proxy, set --web.external-url to its public URL\n"

/* These two functions detect and answer a browser's preflight (OPTIONS) request. */
bool cors_is_preflight(const struct engine_request *r);
void cors_reply_preflight(const struct engine_request *r, struct str external_url,
                          bool allow_writes, struct out *out);
