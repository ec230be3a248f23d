/* The federation's certificate revocation list (CRL), applied to the web and cluster listeners.
 *
 * These listeners may trust the federation's CA, other CAs, or both. So the CRL is only a deny list
 * here, and a certificate is rejected if the CRL names its issuer and serial number. An expired CRL
 * does not cause other certificates to be rejected, because that would stop Prometheus from sending
 * alerts.
 *
 * The file is loaded independently of the listeners' certificates, so a revocation also takes
 * effect while those certificates cannot be reloaded. */
#pragma once

#include "common/base/err.h"

#include <openssl/x509.h>

struct loop;
struct revocations;

/* Creates an empty revocation list. If loop is NULL, the CRL file is not polled. */
struct revocations *revocations_new(struct loop *loop);
void revocations_free(struct revocations *r);

/* Loads the file, and loads it again within TLS_SERVER_POLL_MS of each change. */
MUST_CHECK int revocations_watch(struct revocations *r, const char *crl_file, struct err *err);
/* Loads the CRL file again. On failure, logs an error and keeps the previous list active. */
void revocations_reload(struct revocations *r);

/* Returns -EKEYREVOKED if cert or a certificate in chain is revoked. r and chain may be NULL. */
MUST_CHECK int revocations_check(const struct revocations *r, X509 *cert, STACK_OF(X509) * chain,
                                 struct err *err);
