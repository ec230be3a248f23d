/* Creates test certificates with libcrypto, including unusual and invalid ones. They use P-256 keys
 * and are signed by a CA that the test provides. Any failure aborts the program. */
#pragma once

#include "common/base/base.h"

#include <openssl/x509.h>

struct test_cert {
    X509 *cert;
    EVP_PKEY *key;
};

struct test_cert_options {
    const char *common_name; /* Defaults to "test". */
    /* subjectAltName in openssl.cnf syntax, such as "URI:spiffe://…,DNS:a", or NULL. */
    const char *san;
    const char *key_usage; /* keyUsage in openssl.cnf syntax, or NULL. */
    const char *extended;  /* extendedKeyUsage in openssl.cnf syntax, or NULL. */
    bool ca;               /* Sets basicConstraints to CA:TRUE. */
    long serial;           /* Defaults to 1. */
    /* Validity period in seconds from now. If both are 0, it runs from one day ago until one day
     * from now. */
    long from_s, until_s;
};

void test_cert_make(const struct test_cert_options *o,
                    const struct test_cert *issuer /* NULL to self-sign. */, struct test_cert *ret);
void test_cert_clear(struct test_cert *c);

/* These functions write PEM files. They replace the file by renaming, so that its inode and
 * modification time change. */
void test_cert_write(const char *path, const struct test_cert *c);
void test_key_write(const char *path, const struct test_cert *c);
void test_crl_write(const char *path, const struct test_cert *ca, const long *serials,
                    size_t serials_n, long from_s, long until_s);
