#include "common/base/ed25519.h"

#include <openssl/evp.h>

static EVP_PKEY *key_from_seed(const uint8_t seed[SIGN_SEED_BYTES])
{
    return EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, seed, SIGN_SEED_BYTES);
}

bool signature_create(const uint8_t seed[SIGN_SEED_BYTES], struct str text, uint8_t ret[SIGN_BYTES])
{
    EVP_PKEY *key = key_from_seed(seed);
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    size_t n = SIGN_BYTES;
    bool ok = key != NULL && ctx != NULL && EVP_DigestSignInit(ctx, NULL, NULL, NULL, key) == 1 &&
              EVP_DigestSign(ctx, ret, &n, (const uint8_t *)text.p, text.n) == 1 && n == SIGN_BYTES;

    EVP_MD_CTX_free(ctx);
    EVP_PKEY_free(key);
    return ok;
}

bool signature_verify(const uint8_t seed[SIGN_SEED_BYTES], struct str text, struct str signature)
{
    EVP_PKEY *key = key_from_seed(seed);
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    bool ok = signature.n == SIGN_BYTES && key != NULL && ctx != NULL &&
              EVP_DigestVerifyInit(ctx, NULL, NULL, NULL, key) == 1 &&
              EVP_DigestVerify(ctx, (const uint8_t *)signature.p, signature.n,
                               (const uint8_t *)text.p, text.n) == 1;

    EVP_MD_CTX_free(ctx);
    EVP_PKEY_free(key);
    return ok;
}
