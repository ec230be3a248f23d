/* What scripts of other sites may do in a user's browser.
 *
 * A browser adds the user's stored password or certificate to whatever a page sends, and sends the
 * POST of a plain form without a preflight request. So by default, any origin can read but only our
 * own can write. With --web.cors.origin, the matching origins can read and write, and the others
 * get no CORS headers. --web.cors.allow-writes accepts writes from any origin. Requests without an
 * Origin header are not affected. */
#pragma once

#include "common/base/text/regex.h"
#include "common/core/engine/engine.h"

/* Compiles the values of --web.cors.origin into one expression. "*" matches every origin, and ""
 * matches none. *ret is NULL if n is 0. */
MUST_CHECK int cors_origins_new(const char *const *patterns, size_t n, struct regex **ret,
                                struct err *err);
/* Whether the origin is one of those. `origins` can be NULL. */
bool cors_origin_allowed(const struct regex *origins, struct str origin);

/* Whether the page of this Origin ("https://host:port") is one of ours: it has the host and port
 * that the request was sent to, or is of the external URL. */
bool cors_same_origin(struct str origin, struct str host, struct str external_url);

/* Whether the request is to be refused with 403 and CORS_REFUSED. */
bool cors_refuses(struct str method, struct str origin, struct str host, struct str external_url,
                  bool allow_writes);

#define CORS_REFUSED \
    "cross-origin requests may not change anything; allow this origin with --web.cors.origin or " \
    "all with --web.cors.allow-writes, or behind a proxy set --web.external-url\n"

/* Whether it is the question that a browser asks before a request (OPTIONS), and the answer. */
bool cors_is_preflight(const struct engine_request *r);
void cors_reply_preflight(const struct engine_request *r, struct str external_url,
                          bool allow_writes, struct out *out);
