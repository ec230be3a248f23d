/* Authenticated encryption of short texts with AES-SIV (RFC 5297). It needs no nonce, so the core
 * can use it without entropy. The same text and key always give the same result. */
#pragma once

#include "common/base/buf.h"

/* Appends the encrypted text in base64. `secret` may have any length, and `purpose` separates its
 * uses. Returns false if the text is empty or the library has no AES-SIV. */
MUST_CHECK bool seal_text(struct buf *b, struct str secret, struct str purpose, struct str text);
/* Appends the original text. Returns false if the secret or purpose differs, or `sealed` is
 * damaged. */
MUST_CHECK bool unseal_text(struct buf *b, struct str secret, struct str purpose,
                            struct str sealed);
