/* Obtains and caches an OAuth 2.0 access token, using the client credentials grant (RFC 6749 §4.4)
 * or the JWT bearer grant (RFC 7523). See docs/internals/receivers.md.
 *
 * This module builds the token requests and parses the responses. oauth2_fetch.c sends them, one at
 * a time, and holds back the requests that need the token. */
#pragma once

#include "common/base/now.h"
#include "common/io/client/connection_settings.h"

struct oauth2;
struct client_result;
struct client_headers;

#define OAUTH2_TIMEOUT_MS (30 * MS_PER_S) /* Timeout for one token request. */
#define OAUTH2_ANSWER_BYTES_MAX KIB(64)
#define OAUTH2_TOKEN_BYTES_MAX KIB(16)
/* A token is treated as expired this long before its actual expiry. */
#define OAUTH2_EXPIRY_MARGIN_MS (10 * MS_PER_S)
/* Minimum token lifetime, so that the waiting requests can use the token. */
#define OAUTH2_MIN_LIFETIME_MS MS_PER_S

/* Creates a token source. c must outlive it. `claims` is only read during the call. */
struct oauth2 *oauth2_new(const struct oauth2_config *c, const struct yaml_node *claims, bool http2,
                          struct client_transports *transports);
void oauth2_free(struct oauth2 *o);                                /* Accepts NULL. */
struct client_transport *oauth2_transport(const struct oauth2 *o); /* Returns a borrowed pointer. */

/* Sets *ret to the Authorization value, such as "Bearer abc", which is valid until the next call.
 * Returns false if a token must be fetched first. The token is discarded if the secret file has
 * changed. */
bool oauth2_token(struct oauth2 *o, int64_t now_mono_ms, struct str *ret);
void oauth2_discard(struct oauth2 *o); /* Discards the token after a receiver has rejected it. */

/* Returns true between oauth2_build_request and oauth2_handle_response. */
bool oauth2_fetching(const struct oauth2 *o);

/* A POST request for a token, with its strings allocated in the arena. oauth2_build_request builds
 * it, or returns a negative errno and an error message. */
struct oauth2_request {
    struct str url, body;
    struct str authorization; /* Value of the Authorization header, or "" to omit it. */
};

MUST_CHECK int oauth2_build_request(struct oauth2 *o, int64_t now_wall_ms, struct arena *a,
                                    struct oauth2_request *ret, struct err *err);

enum oauth2_result {
    OAUTH2_FETCHED,
    OAUTH2_RETRY, /* Call oauth2_build_request again to try the other client authentication method.
                   */
    OAUTH2_FAILED /* *err contains the reason, without secrets. */
};
void oauth2_cancel_fetch(struct oauth2 *o); /* Cancels a fetch whose request could not be sent. */
enum oauth2_result oauth2_handle_response(struct oauth2 *o, const struct client_result *r,
                                          int64_t now_mono_ms, struct err *err);
