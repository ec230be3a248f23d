/* Implements the tls_peer functions of tls_server.h. Extracts the details of a client certificate
 * after the handshake, and checks the certificate again while the connection is open. */
#include "common/base/ascii_and_encodings.h"
#include "common/io/tls/peer_identity.h"
#include "common/io/tls/revocations.h"
#include "common/io/tls/tls_server_credentials.h"

#include <arpa/inet.h>
#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

struct tls_peer_state {
    X509 *cert;
    STACK_OF(X509) * chain; /* Intermediate certificates sent by the client. May be NULL. */
    uint64_t generation;    /* Generation of the credentials that last verified cert. */
};

/* Copies a string into a fixed-size buffer. Stores "" if the string is too long or contains a NUL
 * byte, because it would otherwise appear truncated. */
static void text_copy(char *ret, size_t ret_n, const unsigned char *p, int n)
{
    ret[0] = '\0';
    if (n <= 0 || (size_t)n >= ret_n || memchr(p, '\0', (size_t)n) != NULL)
        return;
    memcpy(ret, p, (size_t)n);
    ret[n] = '\0';
}

static void read_common_name(struct tls_peer *peer, X509 *cert)
{
    const X509_NAME *subject = X509_get_subject_name(cert);
    int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    unsigned char *text = NULL;
    int n;

    if (at < 0)
        return;
    n = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
    if (n < 0)
        return;
    text_copy(peer->common_name, sizeof(peer->common_name), text, n);
    OPENSSL_free(text);
}

static void read_serial(char ret[48], X509 *cert)
{
    BIGNUM *number = ASN1_INTEGER_to_BN(X509_get0_serialNumber(cert), NULL);
    char *text = number != NULL ? BN_bn2hex(number) : NULL;

    for (size_t i = 0; text != NULL && text[i] != '\0'; i++)
        text[i] = ascii_lower(text[i]);
    if (text != NULL)
        text_copy(ret, 48, (const unsigned char *)text, (int)strlen(text));
    OPENSSL_free(text);
    BN_free(number);
}

/* Formats a SAN as a string. Returns false if the SAN has an unsupported type or an invalid
 * value. */
static bool san_text(const GENERAL_NAME *name, char ret[256])
{
    int kind;
    const ASN1_STRING *value = GENERAL_NAME_get0_value(name, &kind);
    const unsigned char *p;
    int n;

    ret[0] = '\0';
    if (kind != GEN_DNS && kind != GEN_EMAIL && kind != GEN_URI && kind != GEN_IPADD)
        return false;
    p = ASN1_STRING_get0_data(value);
    n = ASN1_STRING_length(value);
    if (kind != GEN_IPADD)
        text_copy(ret, 256, p, n);
    else if (n == 4 || n == 16)
        inet_ntop(n == 4 ? AF_INET : AF_INET6, p, ret, 256);
    return ret[0] != '\0';
}

static bool is_spiffe(const GENERAL_NAME *name)
{
    const ASN1_STRING *uri = name->d.uniformResourceIdentifier;
    struct str scheme = STR("spiffe://");

    return name->type == GEN_URI && ASN1_STRING_length(uri) >= (int)scheme.n &&
           str_eq_nocase((struct str){(const char *)ASN1_STRING_get0_data(uri), scheme.n}, scheme);
}

static bool san_allowed(const struct tls_server_options *o, const char *text)
{
    for (size_t i = 0; i < o->allowed_sans_n; i++)
        if (strcmp(o->allowed_sans[i], text) == 0)
            return true;
    return o->allowed_sans_n == 0;
}

static int read_and_check_sans(const struct tls_server_options *o, struct tls_peer *peer,
                               X509 *cert, struct err *err)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
    bool allowed = o->allowed_sans_n == 0;

    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        char text[256];

        peer->spiffe |= is_spiffe(name);
        if (!san_text(name, text))
            continue;
        allowed = allowed || san_allowed(o, text);
        if (name->type == GEN_URI && peer->uri_san[0] == '\0')
            memcpy(peer->uri_san, text, sizeof(peer->uri_san));
    }
    GENERAL_NAMES_free(names);
    if (!allowed)
        return err_set(err, -EACCES,
                       "the certificate has no SAN that is listed in client_allowed_sans");
    return 0;
}

/* Returns the earliest expiry time of any certificate in the verified chain. */
static int64_t chain_expiry_ms(SSL *ssl, X509 *cert)
{
    STACK_OF(X509) *chain = SSL_get0_verified_chain(ssl);
    int64_t ends_ms = asn1_wall_ms(X509_get0_notAfter(cert));

    for (int i = 0; i < sk_X509_num(chain); i++)
        ends_ms = min_i64(ends_ms, asn1_wall_ms(X509_get0_notAfter(sk_X509_value(chain, i))));
    return ends_ms;
}

static int peer_fill(struct tls_server *t, SSL *ssl, struct tls_peer *peer, X509 *cert,
                     struct err *err)
{
    STACK_OF(X509) *sent = SSL_get_peer_cert_chain(ssl);
    int r;

    peer->verified = t->set.clients != NULL;
    peer->ends_wall_ms = peer->verified ? chain_expiry_ms(ssl, cert) : TIME_NEVER;
    peer->state->chain = sent != NULL ? X509_chain_up_ref(sent) : NULL;
    read_common_name(peer, cert);
    read_serial(peer->serial, cert);
    r = read_and_check_sans(&t->o, peer, cert, err);
    if (r == 0 && t->o.trust_domain != NULL)
        r = identity_from_x509(cert, str_from(t->o.trust_domain), &peer->identity, err);
    return r;
}

int tls_peer_new(struct tls_server *t, SSL *ssl, int64_t wall_ms, struct tls_peer **ret,
                 struct err *err)
{
    X509 *cert = SSL_get1_peer_certificate(ssl);
    struct tls_peer *peer;
    int r;

    if (cert == NULL) {
        if (t->o.trust_domain != NULL)
            return err_set(err, -EACCES, "the client did not present a certificate");
        *ret = NULL;
        return 0;
    }
    peer = xcalloc(1, sizeof(*peer));
    peer->state = xcalloc(1, sizeof(*peer->state));
    peer->state->cert = cert;
    r = peer_fill(t, ssl, peer, cert, err);
    /* If the credentials were reloaded during the handshake, leave the generation at zero so that
     * tls_peer_check verifies the certificate again. */
    if (SSL_get_SSL_CTX(ssl) == t->set.ctx)
        peer->state->generation = t->info.generation;
    if (r == 0)
        r = tls_peer_check(t, peer, wall_ms, err);
    if (r < 0) {
        tls_peer_free(peer);
        return r;
    }
    *ret = peer;
    return 0;
}

void tls_peer_free(struct tls_peer *peer)
{
    if (peer == NULL)
        return;
    X509_free(peer->state->cert);
    sk_X509_pop_free(peer->state->chain, X509_free);
    free(peer->state);
    free(peer);
}

/* ---- Certificate details for logging ---- */

static void free_cert(void *parent UNUSED, void *cert, CRYPTO_EX_DATA *data UNUSED,
                      int index UNUSED, long argl UNUSED, void *argp UNUSED)
{
    X509_free(cert);
}

static int rejected_cert_index(void)
{
    static int index = -1;

    if (index < 0)
        index = SSL_get_ex_new_index(0, NULL, NULL, NULL, free_cert);
    return index;
}

void tls_save_rejected_cert(X509_STORE_CTX *ctx)
{
    SSL *ssl = X509_STORE_CTX_get_ex_data(ctx, SSL_get_ex_data_X509_STORE_CTX_idx());
    X509 *cert = X509_STORE_CTX_get0_cert(ctx);

    if (ssl == NULL || cert == NULL || SSL_get_ex_data(ssl, rejected_cert_index()) != NULL)
        return;
    X509_up_ref(cert);
    if (SSL_set_ex_data(ssl, rejected_cert_index(), cert) != 1)
        X509_free(cert);
}

static void format_name(char *ret, size_t ret_n, const X509_NAME *name)
{
    BIO *bio = BIO_new(BIO_s_mem());
    char *text;
    long n;

    if (bio == NULL ||
        X509_NAME_print_ex(bio, name, 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB) < 0)
        ret[0] = '\0';
    else if ((n = BIO_get_mem_data(bio, &text)) >= 0)
        (void)snprintf(ret, ret_n, "%.*s", (int)n, text);
    BIO_free(bio);
}

static void read_first_uri(char *ret, size_t ret_n, X509 *cert)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);

    for (int i = 0; ret[0] == '\0' && i < sk_GENERAL_NAME_num(names); i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        char text[256];

        if (name->type == GEN_URI && san_text(name, text))
            (void)snprintf(ret, ret_n, "%s", text);
    }
    GENERAL_NAMES_free(names);
}

bool tls_server_presented_cert(const SSL *ssl, struct tls_presented_cert *ret)
{
    long verify_result = SSL_get_verify_result(ssl);
    X509 *cert = SSL_get_ex_data(ssl, rejected_cert_index());

    if (cert == NULL)
        cert = SSL_get0_peer_certificate(ssl);
    if (cert == NULL)
        return false;
    *ret = (struct tls_presented_cert){
        .why = verify_result != X509_V_OK ? X509_verify_cert_error_string(verify_result) : NULL};
    read_first_uri(ret->subject, sizeof(ret->subject), cert);
    if (ret->subject[0] == '\0')
        format_name(ret->subject, sizeof(ret->subject), X509_get_subject_name(cert));
    format_name(ret->issuer, sizeof(ret->issuer), X509_get_issuer_name(cert));
    read_serial(ret->serial, cert);
    return true;
}

/* ---- Rechecking established connections ---- */

static int verify_again(struct tls_server *t, const struct tls_peer *peer, int64_t wall_ms,
                        struct err *err)
{
    X509_STORE_CTX *ctx = X509_STORE_CTX_new();
    int r = 0;

    if (ctx == NULL ||
        X509_STORE_CTX_init(ctx, t->set.clients, peer->state->cert, peer->state->chain) != 1)
        abort(); /* Abort when out of memory, like xmalloc. */
    X509_STORE_CTX_set_default(ctx, "ssl_client");
    X509_VERIFY_PARAM_set_time(X509_STORE_CTX_get0_param(ctx), (time_t)(wall_ms / MS_PER_S));
    if (X509_verify_cert(ctx) != 1)
        r = err_set(err, -EACCES, "%s",
                    X509_verify_cert_error_string(X509_STORE_CTX_get_error(ctx)));
    X509_STORE_CTX_free(ctx);
    ERR_clear_error();
    return r;
}

/* Checks a connection that has no verified client certificate. It fails if a reload has since made
 * a certificate or its verification mandatory. */
static int check_unverified(const struct tls_server *t, const struct tls_peer *peer,
                            struct err *err)
{
    bool required = t->o.client_auth == TLS_REQUIRE_AND_VERIFY_CLIENT_CERT ||
                    t->o.client_auth == TLS_REQUIRE_ANY_CLIENT_CERT;

    if (peer == NULL && required)
        return err_set(err, -EACCES, "the client did not present a certificate");
    if (peer != NULL && t->set.clients != NULL)
        return err_set(err, -EACCES,
                       "the client connected before certificate verification was enabled");
    return 0;
}

int tls_peer_check(struct tls_server *t, struct tls_peer *peer, int64_t wall_ms, struct err *err)
{
    int r;

    if (peer == NULL || !peer->verified)
        return check_unverified(t, peer, err);
    if (wall_ms > peer->ends_wall_ms)
        return err_set(err, -EKEYEXPIRED, "certificate has expired");
    r = revocations_check(t->revocations, peer->state->cert, peer->state->chain, err);
    if (r < 0 || peer->state->generation == t->info.generation || t->set.clients == NULL)
        return r;
    r = verify_again(t, peer, wall_ms, err);
    if (r == 0)
        r = read_and_check_sans(&t->o, peer, peer->state->cert, err);
    if (r == 0)
        peer->state->generation = t->info.generation;
    return r;
}
