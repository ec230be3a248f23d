#include "global/core/api/access/id_token.h"

#include "common/base/json/json.h"
#include "common/base/text/search.h"

#include <cjose/cjose.h>
#include <openssl/err.h>

#define KEYS_TRIED_MAX 8
#define KEY_TEXT_BYTES_MAX 1400 /* Enough for an RSA modulus of 8192 bits. */
#define RSA_BITS_MIN 2048

bool claim_is_true(const struct json_view *o, const char *name)
{
    const struct json_view *v = json_view_find(o, str_from(name));

    return json_view_is(v, JSON_BOOL) ? v->truth : str_eq_c(json_view_text(o, name), "true");
}

/* ---- the signature ---- */

/* Returns the key type that the algorithm needs, or NULL if the algorithm is not accepted. Only
 * public-key algorithms are, so that neither "none" nor a published key as an HMAC secret works. */
static const char *key_type_for(const char *algorithm)
{
    if (!STR_IS_ONE_OF(str_from(algorithm), "RS256", "RS384", "RS512", "PS256", "PS384", "PS512",
                       "ES256", "ES384", "ES512"))
        return NULL;
    return algorithm[0] == 'E' ? "EC" : "RSA";
}

static bool is_absent_or(const struct json_view *key, const char *name, const char *value)
{
    return json_view_text(key, name).n == 0 || str_eq_c(json_view_text(key, name), value);
}

/* Imports only the public members of the key. Returns NULL if the key is invalid or too weak. */
static cjose_jwk_t *import_key(const struct json_view *key)
{
    static const char *const members[] = {"kty", "n", "e", "crv", "x", "y"};
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};
    cjose_jwk_t *jwk;

    json_open_object(&w);
    for (size_t i = 0; i < ARRAY_SIZE(members); i++) {
        struct str value = json_view_text(key, members[i]);

        if (value.n > 0 && value.n <= KEY_TEXT_BYTES_MAX)
            json_put_str(&w, members[i], value);
    }
    json_close_object(&w);
    jwk = cjose_jwk_import(b.p, b.n, NULL);
    if (jwk != NULL && cjose_jwk_get_kty(jwk, NULL) == CJOSE_JWK_KTY_RSA &&
        cjose_jwk_get_keysize(jwk, NULL) < RSA_BITS_MIN) {
        (void)cjose_jwk_release(jwk);
        return NULL;
    }
    return jwk;
}

static bool is_signed_by(cjose_jws_t *jws, const struct json_view *keys, const char *algorithm)
{
    const char *key_id = cjose_header_get(cjose_jws_get_protected(jws), CJOSE_HDR_KID, NULL);
    const struct json_view *list = json_view_find(keys, STR("keys"));
    size_t tried = 0;

    JSON_VIEW_EACH (list, key) {
        cjose_jwk_t *jwk;
        bool verified;

        if (!str_eq_c(json_view_text(key, "kty"), key_type_for(algorithm)) ||
            !is_absent_or(key, "use", "sig") || !is_absent_or(key, "alg", algorithm) ||
            (key_id != NULL && !is_absent_or(key, "kid", key_id)) || tried++ >= KEYS_TRIED_MAX)
            continue;
        jwk = import_key(key);
        if (jwk == NULL)
            continue;
        verified = cjose_jws_verify(jws, jwk, NULL);
        (void)cjose_jwk_release(jwk);
        if (verified)
            return true;
    }
    return false;
}

/* ---- the claims ---- */

/* Reads a time in seconds, ignoring any fraction. */
static bool read_time(const struct json_view *claims, const char *name, int64_t *ret_s)
{
    const struct json_view *v = json_view_find(claims, str_from(name));

    return json_view_is(v, JSON_NUMBER) && str_find_char(v->text, 'e') == v->text.n &&
           str_find_char(v->text, 'E') == v->text.n &&
           str_to_i64(str_sub(v->text, 0, str_find_char(v->text, '.')), ret_s);
}

static bool is_for_client(const struct json_view *claims, struct str client_id)
{
    const struct json_view *audience = json_view_find(claims, STR("aud"));
    bool listed = str_eq(json_view_text(claims, "aud"), client_id);

    if (json_view_is(audience, JSON_ARRAY)) {
        JSON_VIEW_EACH (audience, it)
            listed = listed || (it->kind == JSON_STRING && str_eq(it->text, client_id));
    }
    if (json_view_count(audience) > 1 || json_view_find(claims, STR("azp")) != NULL)
        return listed && str_eq(json_view_text(claims, "azp"), client_id);
    return listed;
}

static const char *check_claims(const struct json_view *claims, const struct id_token_rules *rules)
{
    int64_t expires_s, issued_s, not_before_s = 0;

    /* Google documents both spellings of its issuer. */
    if (!str_eq(json_view_text(claims, "iss"), rules->issuer) &&
        !(str_eq_c(rules->issuer, "https://accounts.google.com") &&
          str_eq_c(json_view_text(claims, "iss"), "accounts.google.com")))
        return "the ID token is from another issuer";
    if (!is_for_client(claims, rules->client_id))
        return "the ID token is for another client";
    if (rules->nonce.n > 0 && !str_eq(json_view_text(claims, "nonce"), rules->nonce))
        return "the ID token has the wrong nonce";
    if (json_view_text(claims, "sub").n == 0 || !read_time(claims, "exp", &expires_s) ||
        !read_time(claims, "iat", &issued_s) ||
        (json_view_find(claims, STR("nbf")) != NULL && !read_time(claims, "nbf", &not_before_s)))
        return "the ID token lacks a valid subject, issue time or expiry time";
    if (expires_s <= rules->now_s - ID_TOKEN_LEEWAY_S)
        return "the ID token has expired; check the clocks of this node and the provider";
    if (max_i64(issued_s, not_before_s) > rules->now_s + ID_TOKEN_LEEWAY_S)
        return "the ID token is not valid yet; check the clocks of this node and the provider";
    return NULL;
}

static enum id_token_result verify(cjose_jws_t *jws, const struct json_view *keys,
                                   const struct id_token_rules *rules, struct arena *a,
                                   const struct json_view **ret_claims, const char **ret_why)
{
    cjose_header_t *header = cjose_jws_get_protected(jws);
    const char *algorithm = cjose_header_get(header, CJOSE_HDR_ALG, NULL);
    char *critical = cjose_header_get_raw(header, "crit", NULL);
    bool has_extensions = critical != NULL;
    uint8_t *payload;
    size_t n;

    free(critical);
    if (key_type_for(algorithm) == NULL || has_extensions) {
        *ret_why = "the ID token uses an algorithm or extension that is not accepted; configure "
                   "the provider to sign with RS256 or ES256, not EdDSA";
        return ID_TOKEN_INVALID;
    }
    if (!is_signed_by(jws, keys, algorithm)) {
        *ret_why = "the ID token is not signed with any of the provider's keys";
        return ID_TOKEN_NO_KEY;
    }
    if (!cjose_jws_get_plaintext(jws, &payload, &n, NULL) ||
        json_view_parse_object((struct str){(const char *)payload, n}, a, ret_claims, NULL) < 0)
        return ID_TOKEN_INVALID;
    *ret_why = check_claims(*ret_claims, rules);
    return *ret_why == NULL ? ID_TOKEN_VALID : ID_TOKEN_INVALID;
}

enum id_token_result id_token_verify(struct str token, const struct json_view *keys,
                                     const struct id_token_rules *rules, struct arena *a,
                                     const struct json_view **ret_claims, const char **ret_why)
{
    cjose_jws_t *jws = NULL;
    enum id_token_result result;

    *ret_why = "the ID token is malformed, unsigned or too large, or its algorithm is not "
               "supported; configure the provider to sign with RS256 or ES256, not EdDSA";
    if (token.n > 0 && token.n <= ID_TOKEN_BYTES_MAX)
        jws = cjose_jws_import(token.p, token.n, NULL);
    if (jws == NULL)
        return ID_TOKEN_INVALID;
    result = verify(jws, keys, rules, a, ret_claims, ret_why);
    cjose_jws_release(jws);
    /* cjose leaves its errors in OpenSSL's queue, which the TLS connections of this thread share.
     */
    ERR_clear_error();
    return result;
}
