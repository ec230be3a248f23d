/* Creates JSON Web Tokens that authenticate this client (RFC 7519). They are signed with an RSA key
 * and use the compact serialization of RFC 7515. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

#define JWT_LIFETIME_S 600
/* Tokens are backdated by this much to allow for clock skew, because servers reject tokens issued
 * in the future. */
#define JWT_BACKDATE_S 60

struct jwt {
    struct str algorithm; /* "RS256", "RS384" or "RS512". An empty string means RS256. */
    struct str key_pem;
    struct str key_id;               /* The "kid" header, omitted if empty. */
    struct str iss, sub, aud, scope; /* The scope claim is omitted if empty. */
    struct str claims; /* JSON object with claims that override the generated ones. May be empty. */
    int64_t now_s;
};

MUST_CHECK int jwt_sign(const struct jwt *j, struct arena *a, struct str *ret, struct err *err);
