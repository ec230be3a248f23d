#include "common/io/tls/jwt.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json.h"
#include "common/base/rand.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/tls/tls_pem.h"

#include <openssl/err.h>
#include <openssl/evp.h>

/* Returns the base64url encoding without padding. */
static struct str base64url(const void *p, size_t n, struct arena *a)
{
    struct buf b CLEARED = BUF_EMPTY;

    base64_add(&b, (struct str){.p = p, .n = n}, true);
    return arena_str(a, str_sub(buf_str(&b), 0, str_find_char(buf_str(&b), '=')));
}

static struct json_object *json_string(struct str s)
{
    return json_object_new_string_len(s.n > 0 ? s.p : "", (int)s.n);
}

static struct str encode_json(struct json_object *o, struct arena *a)
{
    struct str json = json_plain_text(o);
    struct str ret = base64url(json.p, json.n, a);

    json_object_put(o);
    return ret;
}

static struct str encode_header(const struct jwt *j, const char *algorithm, struct arena *a)
{
    struct json_object *o = json_object_new_object();

    json_object_object_add(o, "alg", json_object_new_string(algorithm));
    json_object_object_add(o, "typ", json_object_new_string("JWT"));
    if (j->key_id.n > 0)
        json_object_object_add(o, "kid", json_string(j->key_id));
    return encode_json(o, a);
}

static int encode_payload(const struct jwt *j, struct arena *a, struct str *ret, struct err *err)
{
    struct json_object *o = json_object_new_object(), *more = NULL;
    int64_t issued_s = j->now_s - JWT_BACKDATE_S;
    struct rand r;
    char id[37];

    rand_seed(&r, entropy_seed());
    rand_uuid(&r, id);
    json_object_object_add(o, "iss", json_string(j->iss));
    json_object_object_add(o, "sub", json_string(j->sub));
    json_object_object_add(o, "aud", json_string(j->aud));
    json_object_object_add(o, "jti", json_object_new_string(id));
    json_object_object_add(o, "iat", json_object_new_int64(issued_s));
    json_object_object_add(o, "exp", json_object_new_int64(issued_s + JWT_LIFETIME_S));
    if (j->scope.n > 0)
        json_object_object_add(o, "scope", json_string(j->scope));
    if (j->claims.n > 0) {
        if (json_parse(j->claims, (struct json_opt){0}, &more, NULL) < 0 ||
            !json_object_is_type(more, json_type_object)) {
            json_object_put(more);
            json_object_put(o);
            return err_set(err, -EINVAL, "oauth2: claims must be a JSON object");
        }
        json_object_object_foreach(more, key, value)
            json_object_object_add(o, key, json_object_get(value));
        json_object_put(more);
    }
    *ret = encode_json(o, a);
    return 0;
}

static int read_key(struct str pem, EVP_PKEY **ret, struct err *err)
{
    BIO *bio = BIO_new_mem_buf(pem.n > 0 ? pem.p : "", (int)pem.n);
    EVP_PKEY *key =
        bio != NULL ? PEM_read_bio_PrivateKey(bio, NULL, pem_no_passphrase, NULL) : NULL;

    BIO_free(bio);
    ERR_clear_error();
    if (key == NULL || EVP_PKEY_get_base_id(key) != EVP_PKEY_RSA) {
        EVP_PKEY_free(key);
        return err_set(err, -EINVAL,
                       "oauth2: client_certificate_key must be a PEM-encoded RSA private key");
    }
    *ret = key;
    return 0;
}

static int sign(EVP_PKEY *key, const EVP_MD *digest, struct str signing_input, struct arena *a,
                struct str *ret, struct err *err)
{
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    size_t n = (size_t)EVP_PKEY_get_size(key);
    unsigned char *signature = arena_alloc(a, n);
    bool ok = ctx != NULL && EVP_DigestSignInit(ctx, NULL, digest, NULL, key) == 1 &&
              EVP_DigestSign(ctx, signature, &n, (const unsigned char *)signing_input.p,
                             signing_input.n) == 1;

    EVP_MD_CTX_free(ctx);
    ERR_clear_error();
    if (!ok)
        return err_set(err, -EIO, "oauth2: cannot sign the JWT assertion");
    *ret = base64url(signature, n, a);
    return 0;
}

int jwt_sign(const struct jwt *j, struct arena *a, struct str *ret, struct err *err)
{
    const char *algorithm = str_eq_c(j->algorithm, "RS384")   ? "RS384"
                            : str_eq_c(j->algorithm, "RS512") ? "RS512"
                                                              : "RS256";
    const EVP_MD *digest = algorithm[2] == '3'   ? EVP_sha384()
                           : algorithm[2] == '5' ? EVP_sha512()
                                                 : EVP_sha256();
    struct str claims = STR_EMPTY, signature = STR_EMPTY, signing_input;
    EVP_PKEY *key = NULL;
    int r = read_key(j->key_pem, &key, err);

    if (r == 0)
        r = encode_payload(j, a, &claims, err);
    if (r == 0) {
        signing_input = arena_fmt(a, STR_FMT "." STR_FMT, STR_ARG(encode_header(j, algorithm, a)),
                                  STR_ARG(claims));
        r = sign(key, digest, signing_input, a, &signature, err);
        if (r == 0)
            *ret = arena_fmt(a, STR_FMT "." STR_FMT, STR_ARG(signing_input), STR_ARG(signature));
    }
    EVP_PKEY_free(key);
    return r;
}
