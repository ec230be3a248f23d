/* A signed assertion about us: RFC 7519 in the compact form of RFC 7515, by an RSA key. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

#define JWT_LIFE_S 600
/* Servers refuse what was issued in their future, and their clocks differ from ours. */
#define JWT_EARLIER_S 60

struct jwt {
    struct str algorithm; /* RS256 (or ""), RS384, RS512 */
    struct str key_pem;
    struct str key_id;               /* "": no kid */
    struct str iss, sub, aud, scope; /* scope "": none */
    struct str claims;               /* JSON of an object that stands before ours; "": none */
    int64_t now_s;
};

MUST_CHECK int jwt_sign(const struct jwt *j, struct arena *a, struct str *ret, struct err *err);
