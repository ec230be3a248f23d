#include "common/base/aead.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"

#include <limits.h>
#include <openssl/evp.h>
#include <stdlib.h>

#define TAG_BYTES 16

/* Encrypts or decrypts `in` and writes in.n bytes to `ret`. `tag` is written when encrypting and
 * checked when decrypting. */
static bool run_siv(bool encrypt, struct str secret, struct str purpose, struct str in,
                    uint8_t tag[TAG_BYTES], uint8_t *ret)
{
    EVP_CIPHER *cipher = EVP_CIPHER_fetch(NULL, "AES-128-SIV", NULL);
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
    uint8_t key[SHA256_BYTES]; /* AES-128-SIV uses two 128-bit keys. */
    int n = 0;
    bool ok;

    hmac_sha256(secret, purpose, key);
    ok = cipher != NULL && ctx != NULL && in.n > 0 && in.n <= INT_MAX &&
         EVP_CipherInit_ex2(ctx, cipher, key, NULL, encrypt, NULL) == 1 &&
         (encrypt || EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_TAG, TAG_BYTES, tag) == 1) &&
         EVP_CipherUpdate(ctx, ret, &n, (const uint8_t *)in.p, (int)in.n) == 1 &&
         EVP_CipherFinal_ex(ctx, ret + n, &n) == 1 &&
         (!encrypt || EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_GET_TAG, TAG_BYTES, tag) == 1);
    EVP_CIPHER_CTX_free(ctx);
    EVP_CIPHER_free(cipher);
    return ok;
}

bool aead_encrypt(struct buf *b, struct str secret, struct str purpose, struct str text)
{
    uint8_t *bytes = xmalloc(TAG_BYTES + text.n);
    bool ok = run_siv(true, secret, purpose, text, bytes, bytes + TAG_BYTES);

    if (ok)
        base64_add(b, (struct str){(const char *)bytes, TAG_BYTES + text.n}, false);
    free(bytes);
    return ok;
}

bool aead_decrypt(struct buf *b, struct str secret, struct str purpose, struct str sealed)
{
    struct buf bytes CLEARED = BUF_EMPTY;
    struct str encrypted;
    uint8_t *text;
    size_t error_at;
    bool ok;

    if (!base64_read(&bytes, sealed, false, &error_at) || bytes.n <= TAG_BYTES)
        return false;
    encrypted = str_sub(buf_str(&bytes), TAG_BYTES, bytes.n);
    text = xmalloc(encrypted.n);
    ok = run_siv(false, secret, purpose, encrypted, (uint8_t *)bytes.p, text);
    if (ok)
        buf_add_str(b, (struct str){(const char *)text, encrypted.n});
    free(text);
    return ok;
}
