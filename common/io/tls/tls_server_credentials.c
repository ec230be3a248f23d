#include "common/io/tls/tls_server_credentials.h"

#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"
#include "common/io/sys/log_writer.h"
#include "common/io/tls/peer_identity.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#define LOG_COMPONENT "tls"

/* Returns the oldest error in OpenSSL's queue and clears the queue. */
static const char *tls_error_text(void)
{
    unsigned long code = ERR_get_error();
    const char *text = code != 0 ? ERR_reason_error_string(code) : NULL;

    ERR_clear_error();
    return text != NULL ? text : "unknown OpenSSL error";
}

int64_t asn1_wall_ms(const ASN1_TIME *t)
{
    struct tm tm;

    if (t == NULL || ASN1_TIME_to_tm(t, &tm) != 1)
        return TIME_NEVER;
    return (int64_t)timegm(&tm) * MS_PER_S;
}

/* PEM data, either read from a file or given inline in the configuration. */
struct pem {
    const char *name; /* File or option name, for error messages. */
    BIO *bio;
    struct buf text;
};

static int pem_open(struct pem *pem, const char *what, const char *file, const char *text,
                    struct err *err)
{
    int r;

    buf_init(&pem->text, 0);
    pem->name = file != NULL ? file : what;
    pem->bio = NULL;
    if (file != NULL) {
        r = file_read(file, PEM_BYTES_MAX, &pem->text, err);
        if (r < 0)
            return r;
    } else {
        buf_add_str(&pem->text, str_from(text));
    }
    pem->bio = BIO_new_mem_buf(pem->text.p, (int)pem->text.n);
    return pem->bio != NULL ? 0 : err_set(err, -ENOMEM, "out of memory");
}

static void pem_close(struct pem *pem)
{
    BIO_free(pem->bio);
    OPENSSL_cleanse(pem->text.p, pem->text.n); /* The data may contain a private key. */
    buf_clear(&pem->text);
}

/* Checks why a loop of PEM_read_* calls stopped. Succeeds only if the loop reached the end of the
 * data and found at least one object. */
static int pem_end(const struct pem *pem, int found, const char *what, struct err *err)
{
    unsigned long code = ERR_peek_last_error();
    bool at_end = code == 0 ||
                  (ERR_GET_LIB(code) == ERR_LIB_PEM && ERR_GET_REASON(code) == PEM_R_NO_START_LINE);

    if (!at_end)
        return err_set(err, -EINVAL, "%s: %s", pem->name, tls_error_text());
    ERR_clear_error();
    if (found == 0)
        return err_set(err, -EINVAL, "%s: no %s found", pem->name, what);
    return 0;
}

static int no_passphrase(char *p UNUSED, int n UNUSED, int writing UNUSED, void *arg UNUSED)
{
    return 0;
}

/* ---- Server certificate and key ---- */

static int leaf_check(const struct tls_server_options *o, X509 *leaf, int64_t wall_ms,
                      struct tls_credentials *set, struct err *err)
{
    struct identity id;

    set->cert_ends_wall_ms = asn1_wall_ms(X509_get0_notAfter(leaf));
    set->cert_starts_wall_ms = asn1_wall_ms(X509_get0_notBefore(leaf));
    set->cert_valid_now = set->cert_starts_wall_ms <= wall_ms && wall_ms <= set->cert_ends_wall_ms;
    if (o->trust_domain == NULL)
        return 0;
    if (identity_from_x509(leaf, str_from(o->trust_domain), &id, err) < 0)
        return err_wrap(err, "this node's certificate is invalid");
    return 0;
}

static int chain_use(struct tls_credentials *set, const struct tls_server_options *o,
                     struct pem *pem, int64_t wall_ms, struct err *err)
{
    int found = 0, r = 0;
    X509 *cert;

    while (r == 0 && (cert = PEM_read_bio_X509(pem->bio, NULL, no_passphrase, NULL)) != NULL) {
        if (found++ == 0) {
            if (SSL_CTX_use_certificate(set->ctx, cert) != 1)
                r = err_set(err, -EINVAL, "%s: %s", pem->name, tls_error_text());
            else
                r = leaf_check(o, cert, wall_ms, set, err);
        } else if (SSL_CTX_add1_chain_cert(set->ctx, cert) != 1) {
            r = err_set(err, -EINVAL, "%s: %s", pem->name, tls_error_text());
        }
        X509_free(cert);
    }
    return r < 0 ? r : pem_end(pem, found, "certificate", err);
}

static int key_use(struct tls_credentials *set, const struct pem *pem, struct err *err)
{
    EVP_PKEY *key = PEM_read_bio_PrivateKey(pem->bio, NULL, no_passphrase, NULL);
    int r = 0;

    if (key == NULL)
        return err_set(
            err, -EINVAL,
            "%s: cannot read the private key, which must be PEM-encoded and have no passphrase: %s",
            pem->name, tls_error_text());
    if (SSL_CTX_use_PrivateKey(set->ctx, key) != 1 || SSL_CTX_check_private_key(set->ctx) != 1)
        r = err_set(err, -EINVAL, "%s: the private key does not match the certificate: %s",
                    pem->name, tls_error_text());
    EVP_PKEY_free(key);
    return r;
}

static int load_server_cert(struct tls_credentials *set, const struct tls_server_options *o,
                            int64_t wall_ms, struct err *err)
{
    struct pem pem;
    int r;

    if ((o->cert_file == NULL && o->cert_pem == NULL) ||
        (o->key_file == NULL && o->key_pem == NULL))
        return err_set(err, -EINVAL, "a certificate and a private key are required");
    r = pem_open(&pem, "cert", o->cert_file, o->cert_pem, err);
    if (r == 0)
        r = chain_use(set, o, &pem, wall_ms, err);
    pem_close(&pem);
    if (r < 0)
        return r;
    if (o->key_file != NULL && file_is_public(o->key_file))
        log_warn("the private key file is accessible to all users on this machine; restrict its "
                 "permissions",
                 KV("file", o->key_file));
    r = pem_open(&pem, "key", o->key_file, o->key_pem, err);
    if (r == 0)
        r = key_use(set, &pem, err);
    pem_close(&pem);
    return r;
}

/* ---- CA and CRL for verifying clients ---- */

static int ca_add(struct tls_credentials *set, struct pem *pem, struct err *err)
{
    STACK_OF(X509_NAME) *names = sk_X509_NAME_new_null();
    int found = 0, r = 0;
    X509 *cert;

    while (r == 0 && (cert = PEM_read_bio_X509(pem->bio, NULL, no_passphrase, NULL)) != NULL) {
        X509_NAME *name = X509_NAME_dup(X509_get_subject_name(cert));

        found++;
        set->ca_ends_wall_ms =
            min_i64(set->ca_ends_wall_ms, asn1_wall_ms(X509_get0_notAfter(cert)));
        if (name == NULL || names == NULL || sk_X509_NAME_push(names, name) <= 0 ||
            X509_STORE_add_cert(set->clients, cert) != 1)
            r = err_set(err, -EINVAL, "%s: %s", pem->name, tls_error_text());
        X509_free(cert);
    }
    SSL_CTX_set_client_CA_list(set->ctx, names);
    return r < 0 ? r : pem_end(pem, found, "certificate", err);
}

int tls_crls_read(const char *file, STACK_OF(X509_CRL) * *ret, struct err *err)
{
    STACK_OF(X509_CRL) *lists = sk_X509_CRL_new_null();
    struct pem pem;
    X509_CRL *crl;
    int r = pem_open(&pem, "crl", file, NULL, err);

    ERR_clear_error();
    while (r == 0 && (crl = PEM_read_bio_X509_CRL(pem.bio, NULL, no_passphrase, NULL)) != NULL) {
        if (sk_X509_CRL_push(lists, crl) <= 0)
            abort(); /* Abort when out of memory, like xmalloc. */
    }
    if (r == 0)
        r = pem_end(&pem, sk_X509_CRL_num(lists), "CRL", err);
    pem_close(&pem);
    if (r < 0)
        sk_X509_CRL_pop_free(lists, X509_CRL_free);
    else
        *ret = lists;
    return r;
}

static int crl_add(struct tls_credentials *set, const char *file, struct err *err)
{
    STACK_OF(X509_CRL) *lists = NULL;
    int r = tls_crls_read(file, &lists, err);

    for (int i = 0; r == 0 && i < sk_X509_CRL_num(lists); i++) {
        X509_CRL *crl = sk_X509_CRL_value(lists, i);

        set->crl_ends_wall_ms =
            min_i64(set->crl_ends_wall_ms, asn1_wall_ms(X509_CRL_get0_nextUpdate(crl)));
        if (X509_STORE_add_crl(set->clients, crl) != 1)
            r = err_set(err, -EINVAL, "%s: %s", file, tls_error_text());
    }
    sk_X509_CRL_pop_free(lists, X509_CRL_free);
    if (r == 0)
        X509_STORE_set_flags(set->clients, X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL);
    return r;
}

/* Accepts a CRL for TLS_SERVER_CRL_GRACE_MS after its nextUpdate. For any other verification error,
 * saves the rejected certificate for logging. */
static int on_verify(int ok, X509_STORE_CTX *ctx)
{
    const X509_CRL *crl = X509_STORE_CTX_get0_current_crl(ctx);
    time_t at = X509_VERIFY_PARAM_get_time(X509_STORE_CTX_get0_param(ctx));
    int64_t wall_ms = at != 0 ? (int64_t)at * MS_PER_S : clock_wall_ms();

    if (ok == 1)
        return 1;
    if (X509_STORE_CTX_get_error(ctx) != X509_V_ERR_CRL_HAS_EXPIRED || crl == NULL ||
        wall_ms > asn1_wall_ms(X509_CRL_get0_nextUpdate(crl)) + TLS_SERVER_CRL_GRACE_MS) {
        tls_save_rejected_cert(ctx);
        return 0;
    }
    X509_STORE_CTX_set_error(ctx, X509_V_OK);
    return 1;
}

static int on_verify_accept_any(int ok UNUSED, X509_STORE_CTX *ctx)
{
    X509_STORE_CTX_set_error(ctx, X509_V_OK);
    return 1;
}

static bool verifies_clients(enum tls_client_auth auth)
{
    return auth == TLS_VERIFY_CLIENT_CERT_IF_GIVEN || auth == TLS_REQUIRE_AND_VERIFY_CLIENT_CERT;
}

static int load_client_ca(struct tls_credentials *set, const struct tls_server_options *o,
                          struct err *err)
{
    struct pem pem;
    int r;

    if (!verifies_clients(o->client_auth))
        return 0;
    if (o->ca_file == NULL && o->ca_pem == NULL)
        return err_set(err, -EINVAL, "a CA is required to verify client certificates");
    set->clients = SSL_CTX_get_cert_store(set->ctx);
    X509_STORE_set_verify_cb(set->clients, on_verify);
    /* As in Go, any certificate in the CA file is a trust anchor. The federation listener is
     * stricter and requires a chain to the root of the private CA. */
    if (o->trust_domain == NULL)
        X509_STORE_set_flags(set->clients, X509_V_FLAG_PARTIAL_CHAIN);
    r = pem_open(&pem, "client_ca", o->ca_file, o->ca_pem, err);
    if (r == 0)
        r = ca_add(set, &pem, err);
    pem_close(&pem);
    if (r < 0 || o->crl_file == NULL)
        return r;
    return crl_add(set, o->crl_file, err);
}

static void client_auth_set(SSL_CTX *ctx, enum tls_client_auth auth)
{
    bool required =
        auth == TLS_REQUIRE_ANY_CLIENT_CERT || auth == TLS_REQUIRE_AND_VERIFY_CLIENT_CERT;

    if (auth == TLS_NO_CLIENT_CERT)
        SSL_CTX_set_verify(ctx, SSL_VERIFY_NONE, NULL);
    else
        SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER | (required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
                           verifies_clients(auth) ? on_verify : on_verify_accept_any);
}

/* Disables all forms of session resumption, because a resumed session skips the certificate and CRL
 * checks. */
static void disable_resumption(SSL_CTX *ctx)
{
    SSL_CTX_set_options(ctx, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                                 SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_num_tickets(ctx, 0);
    SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_max_early_data(ctx, 0);
    SSL_CTX_set_recv_max_early_data(ctx, 0);
}

static int ctx_setup(SSL_CTX *ctx, const struct tls_server_options *o, struct err *err)
{
    bool federation = o->trust_domain != NULL;
    int low = federation ? TLS1_3_VERSION : o->version_min;
    const char *ciphers = o->ciphers != NULL ? o->ciphers : "ECDHE+AESGCM:ECDHE+CHACHA20";

    disable_resumption(ctx);
    SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS);
    if (federation)
        SSL_CTX_set_security_level(ctx, 2);
    if (SSL_CTX_set_min_proto_version(ctx, low != 0 ? low : TLS1_2_VERSION) != 1 ||
        SSL_CTX_set_max_proto_version(ctx, federation ? TLS1_3_VERSION : o->version_max) != 1)
        return err_set(err, -EINVAL, "invalid TLS version range: %s", tls_error_text());
    if (SSL_CTX_set_cipher_list(ctx, ciphers) != 1)
        return err_set(err, -EINVAL, "invalid cipher suites: %s", tls_error_text());
    if (o->groups != NULL && SSL_CTX_set1_groups_list(ctx, unconst(o->groups)) != 1)
        return err_set(err, -EINVAL, "invalid curve preferences: %s", tls_error_text());
    client_auth_set(ctx, o->client_auth);
    return 0;
}

int tls_credentials_load(const struct tls_server_options *o, int64_t wall_ms,
                         struct tls_credentials *ret, struct err *err)
{
    struct tls_credentials set = {.cert_ends_wall_ms = TIME_NEVER,
                                  .ca_ends_wall_ms = TIME_NEVER,
                                  .crl_ends_wall_ms = TIME_NEVER};
    int r;

    ERR_clear_error();
    set.ctx = SSL_CTX_new(TLS_server_method());
    if (set.ctx == NULL)
        return err_set(err, -ENOMEM, "cannot initialize TLS: %s", tls_error_text());
    r = ctx_setup(set.ctx, o, err);
    if (r == 0)
        r = load_server_cert(&set, o, wall_ms, err);
    if (r == 0)
        r = load_client_ca(&set, o, err);
    if (r < 0) {
        tls_credentials_clear(&set);
        return r;
    }
    *ret = set;
    return 0;
}

void tls_credentials_clear(struct tls_credentials *set)
{
    SSL_CTX_free(set->ctx);
    *set = (struct tls_credentials){0};
}
