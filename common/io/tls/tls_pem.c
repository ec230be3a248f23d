#include "common/io/tls/tls_pem.h"

#include <openssl/err.h>

int pem_no_passphrase(char *text UNUSED, int n UNUSED, int writing UNUSED, void *arg UNUSED)
{
    return -1;
}

bool pem_at_eof(void)
{
    unsigned long code = ERR_peek_last_error();
    bool ended = ERR_GET_LIB(code) == ERR_LIB_PEM && ERR_GET_REASON(code) == PEM_R_NO_START_LINE;

    if (ended)
        ERR_clear_error();
    return ended;
}

bool pem_read_chain(BIO *bio, pem_password_cb *passphrase, X509 **ret_cert,
                    STACK_OF(X509) * *ret_chain)
{
    X509 *more;

    *ret_cert = PEM_read_bio_X509(bio, NULL, passphrase, NULL);
    *ret_chain = sk_X509_new_null();
    if (*ret_cert == NULL || *ret_chain == NULL)
        return false;
    while ((more = PEM_read_bio_X509(bio, NULL, passphrase, NULL)) != NULL) {
        if (sk_X509_push(*ret_chain, more) <= 0) {
            X509_free(more);
            break;
        }
    }
    return pem_at_eof();
}

const char *pem_last_error(const char *otherwise)
{
    unsigned long code = ERR_peek_last_error();
    const char *why = code != 0 ? ERR_reason_error_string(code) : NULL;

    ERR_clear_error();
    return why != NULL ? why : otherwise;
}
