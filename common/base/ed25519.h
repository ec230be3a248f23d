/* Ed25519 signatures (RFC 8032). Signing is deterministic, so it needs no source of entropy. */
#pragma once

#include "common/base/str.h"

#define SIGN_SEED_BYTES 32 /* Size of the private key, from which the public key is derived. */
#define SIGN_BYTES 64

/* Signs the text. Returns false if OpenSSL does not provide Ed25519. */
MUST_CHECK bool signature_create(const uint8_t seed[SIGN_SEED_BYTES], struct str text,
                                 uint8_t ret[SIGN_BYTES]);
/* Returns true if `signature` is a valid signature of the text under this key. */
MUST_CHECK bool signature_verify(const uint8_t seed[SIGN_SEED_BYTES], struct str text,
                                 struct str signature);
