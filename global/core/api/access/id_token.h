/* Verifies an OpenID Connect ID token, and reads the identity in its claims. The functions depend
 * only on their arguments. cjose parses the keys and verifies the signature. */
#pragma once

#include "common/base/json/json_arena_tree.h"

#define ID_TOKEN_BYTES_MAX KIB(256)
#define ID_TOKEN_LEEWAY_S 60 /* Tolerance for the difference between the clocks. */

struct id_token_rules {
    struct str issuer, client_id;
    struct str nonce; /* Empty in the device flow, which has none. */
    int64_t now_s;
};

enum id_token_result {
    ID_TOKEN_VALID,
    ID_TOKEN_INVALID,
    ID_TOKEN_NO_KEY, /* No key verifies the signature, so the provider may have rotated its keys. */
};

/* Verifies the token against a JSON Web Key Set, which may be NULL. Sets *ret_claims if the token
 * is valid, and otherwise sets *ret_why to a static message. */
enum id_token_result id_token_verify(struct str token, const struct json_view *keys,
                                     const struct id_token_rules *rules, struct arena *a,
                                     const struct json_view **ret_claims, const char **ret_why);

/* Returns whether the member is true. Some providers send the string "true". */
bool claim_is_true(const struct json_view *o, const char *name);
