/* Tokens for requests, from an authorization server: client credentials (RFC 6749 §4.4) and JWT
 * bearer (RFC 7523). What users see: docs/operate/receivers-http.md.
 *
 * It makes the requests for a token and reads their answers; io/client sends them, one at a time,
 * and lets the requests that need the token wait. */
#pragma once

#include "common/base/now.h"
#include "common/io/client/transport.h"

struct oauth2;
struct client_result;
struct client_headers;

#define OAUTH2_TIMEOUT_MS (30 * MS_PER_S) /* of one request for a token */
#define OAUTH2_ANSWER_BYTES_MAX KIB(64)
#define OAUTH2_TOKEN_BYTES_MAX KIB(16)
#define OAUTH2_EARLY_MS (10 * MS_PER_S) /* a token counts as expired so long before it is */
#define OAUTH2_SHORTEST_MS MS_PER_S     /* … but lasts so long: for those who wait */

/* c lives as long; claims are read now. */
struct oauth2 *oauth2_new(const struct oauth2_config *c, const struct yaml_node *claims, bool http2,
                          struct client_transports *transports);
void oauth2_free(struct oauth2 *o);                                /* NULL is fine */
struct client_transport *oauth2_transport(const struct oauth2 *o); /* lent */

/* "Bearer abc", lent until the next call; false when one must be fetched first. A changed file with
 * a secret discards it. */
bool oauth2_token(struct oauth2 *o, int64_t now_mono_ms, struct str *ret);
void oauth2_discard(struct oauth2 *o); /* the receiver has refused it */

bool oauth2_fetching(const struct oauth2 *o); /* from oauth2_ask to oauth2_answer */

/* A POST; all texts lie in the arena. Negative errno with words: it can't be made. */
struct oauth2_request {
    struct str url, body;
    struct str authorization; /* "" for none */
};

MUST_CHECK int oauth2_ask(struct oauth2 *o, int64_t now_wall_ms, struct arena *a,
                          struct oauth2_request *ret, struct err *err);

enum oauth2_verdict {
    OAUTH2_FETCHED,
    OAUTH2_AGAIN, /* oauth2_ask once more: the other way to say who we are */
    OAUTH2_FAILED /* *err says why, without secrets */
};
void oauth2_give_up(struct oauth2 *o); /* what was asked for can't be sent */
enum oauth2_verdict oauth2_answer(struct oauth2 *o, const struct client_result *r,
                                  int64_t now_mono_ms, struct err *err);
