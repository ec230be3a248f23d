/* Helpers for reading PEM data with OpenSSL. */
#pragma once

#include "common/base/base.h"

#include <openssl/pem.h>

/* A passphrase callback that always fails, because a daemon cannot prompt for a passphrase. */
int pem_no_passphrase(char *text, int n, int writing, void *arg);
/* Returns true if reading stopped at the end of the data, which OpenSSL reports as "no start line".
 * Any other error means that the data is corrupt. */
bool pem_at_eof(void);
/* Reads a certificate and its intermediate certificates. The caller frees them even on failure. */
MUST_CHECK bool pem_read_chain(BIO *bio, pem_password_cb *passphrase, X509 **ret_cert,
                               STACK_OF(X509) * *ret_chain);
/* Returns the reason for OpenSSL's last error, or `otherwise`, and clears the error queue. */
const char *pem_last_error(const char *otherwise);
