/* Extracts the identity (common/core/model/cert_identity.h) from a certificate. This module does
 * not verify the chain, so use it only on certificates that OpenSSL has verified, or in the verify
 * callback. */
#pragma once

#include "common/core/model/cert_identity.h"

#include <openssl/x509.h>

/* Parses the certificate's URI SAN into *ret. Fails with a reason in err unless there is exactly
 * one URI SAN and identity_parse accepts it. Also rejects certificates with CA:TRUE or with the key
 * usage keyCertSign or cRLSign (X.509-SVID, sections 4.1 to 4.3). */
MUST_CHECK int identity_from_x509(X509 *cert, struct str trust_domain, struct identity *ret,
                                  struct err *err);
