#include "common/io/tls/tls_federation_client.h"

#include "common/base/buf.h"
#include "common/base/hash.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/file_stamp.h"
#include "common/io/sys/files.h"
#include "common/io/sys/log_writer.h"
#include "common/io/sys/loop.h"
#include "common/io/tls/peer_identity.h"
#include "common/io/tls/tls_pem.h"
#include "common/io/tls/tls_server_credentials.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <time.h>

#define LOG_COMPONENT "tls"

/* One consistent set of parsed credential files. Immutable after loading. */
struct credentials {
    X509 *cert;
    STACK_OF(X509) * chain; /* Intermediate certificates sent to the server. */
    EVP_PKEY *key;
    X509_STORE *store; /* Contains the CAs and CRLs. */
    struct identity identity;
    int64_t cert_ends_wall_ms, ca_ends_wall_ms, crl_ends_wall_ms;
    uint64_t content_hash; /* Covers the bytes of all files. */
};

enum { FILE_CERT, FILE_KEY, FILE_CA, FILE_CRL, FILES };

struct tls_client {
    unsigned refs;
    struct loop *loop;
    struct loop_timer poll;
    char *trust_domain;
    const char *files[FILES]; /* files[FILE_CRL] may be NULL. */
    /* State of the files at the last load attempt, successful or not. */
    struct file_stamp stamps[FILES];
    struct credentials *active;
    uint64_t generation, reloads, reloads_failed;
    struct reload_status load;
    bool result_changed; /* True if the last reload succeeded or failed with a new error. */
    /* Time to retry a failed reload, or TIME_NEVER if the last one succeeded. */
    int64_t retry_mono_ms;
    tls_client_on_reload on_reload;
    void *arg;
};

/* ---- Loading ---- */

static void credentials_free(struct credentials *m)
{
    if (m == NULL)
        return;
    X509_free(m->cert);
    sk_X509_pop_free(m->chain, X509_free);
    EVP_PKEY_free(m->key);
    X509_STORE_free(m->store);
    free(m);
}

/* Sets err to the file name and OpenSSL's last error, and clears OpenSSL's error queue. */
static int openssl_failed(struct err *err, const char *what, const char *file)
{
    return err_set(err, -EINVAL, "%s %s: %s", what, file, pem_last_error("unknown OpenSSL error"));
}

static int load_cert(struct credentials *m, BIO *bio, const char *file, struct err *err)
{
    if (!pem_read_chain(bio, NULL, &m->cert, &m->chain))
        return openssl_failed(err, "certificate", file);
    m->cert_ends_wall_ms = asn1_wall_ms(X509_get0_notAfter(m->cert));
    return 0;
}

static int load_key(struct credentials *m, BIO *bio, const char *file, struct err *err)
{
    if (file_is_public(file))
        log_warn("the private key file is accessible to all users on this machine; restrict its "
                 "permissions",
                 KV("file", file));
    m->key = PEM_read_bio_PrivateKey(bio, NULL, pem_no_passphrase, NULL);
    if (m->key == NULL || X509_check_private_key(m->cert, m->key) != 1)
        return openssl_failed(err, "key", file);
    return 0;
}

static int load_ca(struct credentials *m, BIO *bio, const char *file, struct err *err)
{
    size_t n = 0;
    X509 *ca;
    int rc = 0;

    m->ca_ends_wall_ms = TIME_NEVER;
    for (; (ca = PEM_read_bio_X509(bio, NULL, NULL, NULL)) != NULL; n++) {
        bool is_ca = X509_check_ca(ca) == 1;

        m->ca_ends_wall_ms = min_i64(m->ca_ends_wall_ms, asn1_wall_ms(X509_get0_notAfter(ca)));
        rc = X509_STORE_add_cert(m->store, ca) == 1 ? 0 : -EINVAL;
        X509_free(ca);
        if (!is_ca)
            return err_set(err, -EINVAL,
                           "the CA file %s contains a certificate that is not a CA certificate",
                           file);
        if (rc < 0)
            break;
    }
    if (rc < 0 || !pem_at_eof())
        return openssl_failed(err, "CA", file);
    return n > 0 ? 0 : err_set(err, -EINVAL, "the CA file %s contains no certificates", file);
}

static int load_crl(struct credentials *m, BIO *bio, const char *file, struct err *err)
{
    size_t n = 0;
    X509_CRL *crl;
    int rc = 0;

    for (; (crl = PEM_read_bio_X509_CRL(bio, NULL, NULL, NULL)) != NULL; n++) {
        m->crl_ends_wall_ms =
            min_i64(m->crl_ends_wall_ms, asn1_wall_ms(X509_CRL_get0_nextUpdate(crl)));
        rc = X509_STORE_add_crl(m->store, crl) == 1 ? 0 : -EINVAL;
        X509_CRL_free(crl);
        if (rc < 0)
            break;
    }
    if (rc < 0 || !pem_at_eof())
        return openssl_failed(err, "CRL", file);
    if (n == 0)
        return err_set(err, -EINVAL, "the CRL file %s contains no revocation lists", file);
    if (X509_STORE_set_flags(m->store, X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL) != 1)
        return openssl_failed(err, "CRL", file);
    return 0;
}

static int load_file(struct credentials *m, size_t i, const char *file, struct err *err)
{
    static int (*const loaders[FILES])(struct credentials *, BIO *, const char *,
                                       struct err *) = {load_cert, load_key, load_ca, load_crl};
    static const char *const names[FILES] = {"certificate", "key", "CA", "CRL"};
    struct buf text CLEARED = BUF_EMPTY;
    int rc = file_read(file, PEM_BYTES_MAX, &text, err);
    BIO *bio;

    if (rc < 0)
        return err_set(err, rc, "%s %s: %s", names[i], file, strerror(-rc));
    m->content_hash = xxh64(buf_str(&text).p, text.n, m->content_hash);
    bio = BIO_new_mem_buf(buf_str(&text).p, (int)text.n);
    rc = bio != NULL ? loaders[i](m, bio, file, err) : openssl_failed(err, names[i], file);
    BIO_free(bio);
    if (text.n > 0)
        OPENSSL_cleanse(text.p, text.n);
    return rc;
}

static int credentials_load(const struct tls_client *t, bool allow_expired,
                            struct credentials **ret, struct err *err)
{
    struct credentials *m = xcalloc(1, sizeof(*m));
    int rc;

    ERR_clear_error();
    m->crl_ends_wall_ms = TIME_NEVER;
    m->store = X509_STORE_new();
    rc = m->store != NULL ? 0
                          : err_set(err, -ENOMEM, "cannot allocate an OpenSSL certificate store");
    for (size_t i = 0; rc == 0 && i < FILES && t->files[i] != NULL; i++)
        rc = load_file(m, i, t->files[i], err);
    if (rc == 0) {
        rc = identity_from_x509(m->cert, str_from(t->trust_domain), &m->identity, err);
        if (rc < 0)
            err_wrap(err, "invalid certificate %s", t->files[FILE_CERT]);
    }
    if (rc == 0 && !allow_expired && X509_cmp_current_time(X509_get0_notAfter(m->cert)) < 0)
        rc = err_set(err, -EKEYEXPIRED, "certificate %s has expired", t->files[FILE_CERT]);
    if (rc == 0 && X509_cmp_current_time(X509_get0_notBefore(m->cert)) > 0)
        rc = err_set(err, -EINVAL, "certificate %s is not yet valid", t->files[FILE_CERT]);
    if (rc < 0) {
        credentials_free(m);
        return rc;
    }
    *ret = m;
    return 0;
}

/* ---- Reloading ---- */

static int reload(struct tls_client *t, int64_t mono_ms, struct err *err)
{
    struct credentials *m;
    struct err e = {0};
    int rc = credentials_load(t, false, &m, &e);

    if (rc < 0) {
        if (err != NULL)
            *err = e;
        t->result_changed = reload_status_record_failure(&t->load, e.text);
        t->reloads_failed++;
        t->retry_mono_ms = mono_ms + TLS_CLIENT_RETRY_MS;
        return rc;
    }
    reload_status_record_success(&t->load);
    t->result_changed = true;
    t->retry_mono_ms = TIME_NEVER;
    t->generation += m->content_hash != t->active->content_hash;
    credentials_free(t->active);
    t->active = m;
    t->reloads++;
    return 0;
}

int tls_client_reload(struct tls_client *t, struct err *err)
{
    /* Update the stamps before reading, so that the next poll detects any later change. */
    file_stamps_update(t->stamps, t->files, FILES);
    return reload(t, clock_mono_ms(), err);
}

int tls_client_poll(struct tls_client *t, int64_t mono_ms, struct err *err)
{
    int rc;

    if (!file_stamps_update(t->stamps, t->files, FILES) && mono_ms < t->retry_mono_ms)
        return 0;
    rc = reload(t, mono_ms, err);
    return rc < 0 ? rc : 1;
}

static void on_poll(void *arg)
{
    struct tls_client *t = arg;
    struct err err;
    int64_t now_ms = loop_now(t->loop).mono_ms;
    int rc = tls_client_poll(t, now_ms, &err);

    loop_timer_set(&t->poll, now_ms + TLS_CLIENT_POLL_MS);
    if (rc != 0 && t->result_changed && t->on_reload != NULL)
        t->on_reload(rc < 0 ? &err : NULL, t->arg);
}

/* ---- Lifecycle and accessors ---- */

int tls_client_new(struct loop *loop, const struct tls_client_files *files, struct tls_client **ret,
                   struct err *err, tls_client_on_reload on_reload, void *arg)
{
    struct tls_client *t = xcalloc(1, sizeof(*t));
    int rc;

    t->refs = 1;
    t->trust_domain = xstrdup(files->trust_domain);
    t->files[FILE_CERT] = xstrdup(files->cert_file);
    t->files[FILE_KEY] = xstrdup(files->key_file);
    t->files[FILE_CA] = xstrdup(files->ca_file);
    t->files[FILE_CRL] = files->crl_file != NULL ? xstrdup(files->crl_file) : NULL;
    t->on_reload = on_reload;
    t->arg = arg;
    t->retry_mono_ms = TIME_NEVER;
    file_stamps_update(t->stamps, t->files, FILES);
    rc = credentials_load(t, true, &t->active, err);
    if (rc < 0) {
        tls_client_free(t);
        return rc;
    }
    t->generation = 1;
    if (loop != NULL) {
        t->loop = loop;
        loop_timer_init(&t->poll, loop, on_poll, t);
        loop_timer_set(&t->poll, loop_now(loop).mono_ms + TLS_CLIENT_POLL_MS);
    }
    *ret = t;
    return 0;
}

struct tls_client *tls_client_ref(struct tls_client *t)
{
    t->refs++;
    return t;
}

void tls_client_free(struct tls_client *t)
{
    if (t == NULL || --t->refs > 0)
        return;
    if (t->loop != NULL)
        loop_timer_cancel(&t->poll);
    credentials_free(t->active);
    for (size_t i = 0; i < FILES; i++)
        free(unconst(t->files[i]));
    free(t->trust_domain);
    free(t);
}

void tls_client_info_get(const struct tls_client *t, struct tls_client_info *ret)
{
    *ret = (struct tls_client_info){
        .generation = t->generation,
        .cert_ends_wall_ms = t->active->cert_ends_wall_ms,
        .ca_ends_wall_ms = t->active->ca_ends_wall_ms,
        .crl_ends_wall_ms = t->active->crl_ends_wall_ms,
        .reloads = t->reloads,
        .reloads_failed = t->reloads_failed,
        .load = t->load,
        .identity = t->active->identity,
    };
}

const char *tls_client_crl_file(const struct tls_client *t)
{
    return t->files[FILE_CRL];
}

uint64_t tls_client_generation(const struct tls_client *t)
{
    return t->generation;
}

/* ---- Handshake ---- */

/* Accepts an expired CRL within the grace period. All other verification results are unchanged. */
static int on_verify_step(int ok, X509_STORE_CTX *ctx)
{
    time_t limit = time(NULL) - (time_t)(TLS_CRL_GRACE_MS / MS_PER_S);
    const X509_CRL *crl = X509_STORE_CTX_get0_current_crl(ctx);

    if (!ok && X509_STORE_CTX_get_error(ctx) == X509_V_ERR_CRL_HAS_EXPIRED && crl != NULL &&
        X509_cmp_time(X509_CRL_get0_nextUpdate(crl), &limit) > 0) {
        X509_STORE_CTX_set_error(ctx, X509_V_OK);
        return 1;
    }
    return ok;
}

static int check_peer(const struct tls_client_check *check, X509 *cert, struct err *err)
{
    struct str domain = str_from(check->tls->trust_domain);
    struct identity want, got;
    int rc = identity_parse(str_from(check->peer), domain, &want, err);

    if (rc < 0)
        return err_wrap(err, "invalid expected server identity \"%s\"", check->peer);
    rc = identity_from_x509(cert, domain, &got, err);
    if (rc < 0)
        return err_wrap(err, "invalid server certificate");
    if (!identity_eq(&want, &got)) {
        struct buf b CLEARED = BUF_EMPTY;

        identity_format(&got, domain, &b);
        rc =
            err_set(err, -EPERM, "the server certificate is for %s, expected %s", b.p, check->peer);
    }
    return rc;
}

static int on_verify(X509_STORE_CTX *ctx, void *arg)
{
    struct tls_client_check *check = arg;
    struct err err;

    X509_STORE_CTX_set_verify_cb(ctx, on_verify_step);
    if (X509_verify_cert(ctx) != 1) {
        int code = X509_STORE_CTX_get_error(ctx);

        /* Verification can fail without an error code, for example if memory runs out. Never report
         * that as a success. */
        if (code == X509_V_OK)
            X509_STORE_CTX_set_error(ctx, X509_V_ERR_UNSPECIFIED);
        snprintf(check->error, sizeof(check->error), "cannot verify the server certificate: %s",
                 X509_verify_cert_error_string(X509_STORE_CTX_get_error(ctx)));
        return 0;
    }
    if (check_peer(check, X509_STORE_CTX_get0_cert(ctx), &err) < 0) {
        X509_STORE_CTX_set_error(ctx, X509_V_ERR_APPLICATION_VERIFICATION);
        snprintf(check->error, sizeof(check->error), "%s", err.text);
        return 0;
    }
    return 1;
}

int tls_client_apply(SSL_CTX *ctx, struct tls_client_check *check)
{
    const struct credentials *m = check->tls->active;

    SSL_CTX_set_options(ctx, SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_cert_verify_callback(ctx, on_verify, check);
    SSL_CTX_set1_cert_store(ctx, m->store); /* Replaces the store that libcurl created. */
    if (SSL_CTX_set_min_proto_version(ctx, TLS1_3_VERSION) != 1 ||
        SSL_CTX_set_max_proto_version(ctx, TLS1_3_VERSION) != 1 ||
        SSL_CTX_use_cert_and_key(ctx, m->cert, m->key, m->chain, 1) != 1) {
        ERR_clear_error();
        snprintf(check->error, sizeof(check->error),
                 "cannot use this node's certificate for the TLS connection");
        return -EPROTO;
    }
    return 0;
}
