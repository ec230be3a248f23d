/* Signatures by Ed25519 (RFC 8032). The same bytes have the same signature, with no entropy. */
#pragma once

#include "common/base/str.h"

#define SIGN_SEED_BYTES 32 /* the private key; the public one is made of it */
#define SIGN_BYTES 64

/* False: the library has no Ed25519. */
MUST_CHECK bool sign_text(const uint8_t seed[SIGN_SEED_BYTES], struct str text,
                          uint8_t ret[SIGN_BYTES]);
/* Whether this is the signature of the text by that key. */
MUST_CHECK bool sign_holds(const uint8_t seed[SIGN_SEED_BYTES], struct str text,
                           struct str signature);
