/* Authenticated encryption of short strings with AES-SIV (RFC 5297). AES-SIV needs no nonce, so the
 * core can use it without a source of entropy. The same plaintext and key always give the same
 * ciphertext. */
#pragma once

#include "common/base/buf.h"

/* Encrypts `text` and appends the result to b in base64. `secret` may have any length. Each
 * `purpose` derives a different key from it. Returns false if the text is empty or OpenSSL does not
 * provide AES-SIV. */
MUST_CHECK bool aead_encrypt(struct buf *b, struct str secret, struct str purpose, struct str text);
/* Decrypts `sealed` and appends the plaintext to b. Returns false if `sealed` is damaged or was
 * encrypted with a different secret or purpose. */
MUST_CHECK bool aead_decrypt(struct buf *b, struct str secret, struct str purpose,
                             struct str sealed);
