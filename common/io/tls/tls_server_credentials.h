/* Loads a listener's certificate, key, client CA and CRL as one set of credentials, which
 * tls_server replaces as a whole on reload. This header is internal to common/io/tls. */
#pragma once

#include "common/io/sys/file_stamp.h"
#include "common/io/sys/loop.h"
#include "common/io/tls/tls_server.h"

#define PEM_BYTES_MAX MIB(16) /* CRLs can be large. */

struct tls_credentials {
    SSL_CTX *ctx;
    /* CAs and CRLs for verifying clients, owned by ctx. NULL if clients are not verified. */
    X509_STORE *clients;
    int64_t cert_starts_wall_ms, cert_ends_wall_ms, ca_ends_wall_ms, crl_ends_wall_ms;
    bool cert_valid_now;
};

/* Loads the credentials into a new SSL_CTX. The strings in `options` are not used after the
 * call. */
MUST_CHECK int tls_credentials_load(const struct tls_server_options *options, int64_t wall_ms,
                                    struct tls_credentials *ret, struct err *err);
void tls_credentials_clear(struct tls_credentials *set);

/* Reads all CRLs in a PEM file. Fails if the file contains no CRL. The caller owns the stack. */
MUST_CHECK int tls_crls_read(const char *file, STACK_OF(X509_CRL) * *ret, struct err *err);

/* Saves the certificate that failed verification for tls_server_presented_cert, because OpenSSL
 * discards it. Call this from the verify callback. */
void tls_save_rejected_cert(X509_STORE_CTX *ctx);

int64_t asn1_wall_ms(const ASN1_TIME *t); /* Returns TIME_NEVER if t is NULL or invalid. */

#define TLS_SERVER_FILES 4

struct tls_server {
    struct loop *loop;
    struct tls_server_options o; /* The server owns copies of the strings. */
    struct arena *arena;         /* Memory for the strings in `o`. */
    struct tls_credentials set;
    struct tls_server_info info;
    struct loop_timer timer;
    struct file_stamp seen[TLS_SERVER_FILES]; /* The files just before the last load attempt. */
    int64_t failed_mono_ms;                   /* Time of the last failed reload. */
    const struct revocations *revocations;    /* Borrowed, and may be NULL. */
};
