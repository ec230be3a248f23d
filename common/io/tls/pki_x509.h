/* Builds and signs the certificates and CRLs for pki.c, using OpenSSL. Results are appended to
 * buffers in PEM format. Signatures use ECDSA P-256 with SHA-256. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/io/tls/pki.h"

#include <openssl/x509.h>

struct pki_ca {
    X509 *cert;
    EVP_PKEY *key;
};

MUST_CHECK int pki_ca_read(const char *cert_file, const char *key_file, struct pki_ca *ret,
                           struct err *err);
void pki_ca_clear(struct pki_ca *ca);

/* Generates a serial number with 126 random bits. It is unpredictable, positive and within the
 * limit of 20 octets (RFC 5280 §4.1.2.2). */
MUST_CHECK int pki_serial_new(char ret[PKI_SERIAL_HEX + 1], struct err *err);

/* pki_ca_make and pki_leaf_make append a new certificate and its key to the buffers. The caller
 * must wipe ret_key after use. */
MUST_CHECK int pki_ca_make(struct str trust_domain, const struct pki_validity *term,
                           struct buf *ret_cert, struct buf *ret_key, struct err *err);
MUST_CHECK int pki_leaf_make(const struct pki_ca *ca, const char *serial, const char *uri,
                             const struct pki_request *r, struct buf *ret_cert, struct buf *ret_key,
                             struct err *err);
/* Builds a CRL from the revoked entries of x. `number` must increase with each CRL. */
MUST_CHECK int pki_crl_make(const struct pki_ca *ca, const struct pki_index *x, int64_t number,
                            const struct pki_validity *term, struct buf *ret, struct err *err);

/* Returns the CRL number of a CRL file, or 0 if the file is unreadable or has no number. */
int64_t pki_crl_number(const char *file);

/* Reads the DNS and IP address SANs of a certificate file into r, allocating them in the arena. */
MUST_CHECK int pki_leaf_names(const char *file, struct arena *arena, struct pki_request *r,
                              struct err *err);
