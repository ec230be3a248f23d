/* TLS credentials for connecting to a global node. A tls_client owns the certificate, key, private
 * CA and CRL that common/io/client uses for requests with a TLS profile.
 *
 * Connections use only TLS 1.3 and do not trust the system CAs. Session caching and tickets are
 * disabled, because a resumed session skips the CRL check. The server's chain must lead to ca_file,
 * its certificate must not be revoked, and its single URI SAN must equal the name that the request
 * expects. Host names are not verified, because the SAN is the identity.
 *
 * The files are checked every TLS_CLIENT_POLL_MS and on tls_client_reload. If their content has
 * changed, the generation increases, and new connections use the new credentials. Old connections
 * are then closed as soon as they are idle. A failed reload is reported, and the old credentials
 * stay active. */
#pragma once

#include "common/base/err.h"
#include "common/base/now.h"
#include "common/core/model/cert_identity.h"
#include "common/io/sys/reload_result.h"

struct loop;
struct tls_client;
struct ssl_ctx_st;

#define TLS_CLIENT_POLL_MS 5000
/* A failed reload is retried after this interval even if no file changed, because the certificate
 * may have become valid in the meantime. */
#define TLS_CLIENT_RETRY_MS MS_PER_MIN

/* Grace period during which a CRL is still accepted after its nextUpdate, so that forgetting to
 * renew the CRL does not immediately stop paging. The expiry time is exported so that operators can
 * be alerted well in advance. */
#define TLS_CRL_GRACE_MS (7 * MS_PER_DAY)

struct tls_client_files {
    const char *trust_domain; /* Trust domain of this client and of all its peers. */
    const char *cert_file; /* PEM file with the leaf certificate, followed by any intermediates. */
    const char *key_file;  /* PEM file without a passphrase. */
    const char *ca_file;   /* PEM file with one or more CAs (two during a CA rotation). */
    /* PEM file with a CRL for each CA in the chain. If NULL, revocation is not checked. */
    const char *crl_file;
};

struct tls_client_info {       /* Times are wall clock times, or TIME_NEVER if not applicable. */
    uint64_t generation;       /* Starts at 1 and increases when the credentials change. */
    int64_t cert_ends_wall_ms; /* Expiry (notAfter) of the client certificate. */
    int64_t ca_ends_wall_ms;   /* Earliest expiry in ca_file. */
    int64_t crl_ends_wall_ms;  /* Earliest nextUpdate in crl_file. */
    uint64_t reloads, reloads_failed;
    struct reload_status load;
    /* Identity in the client certificate. It determines the site that this node may report for. */
    struct identity identity;
};

/* Called by the poll timer after a reload attempt. err is NULL if new credentials are active.
 * Repeated failures with the same error are reported only once. */
typedef void (*tls_client_on_reload)(const struct err *err, void *arg);

/* Loads the credentials and copies the file names. If loop is NULL, the files are not polled.
 * on_reload may be NULL.
 *
 * The key must match the certificate, the certificate must contain an identity and be within its
 * validity period, and the CA and CRL must parse. Unlike a reload, this function accepts an expired
 * certificate. The server will reject it, but the daemon must still start so that it can page
 * locally. */
MUST_CHECK int tls_client_new(struct loop *loop, const struct tls_client_files *files,
                              struct tls_client **ret, struct err *err,
                              tls_client_on_reload on_reload, void *arg);
/* Adds a reference, which must be released with tls_client_free. */
struct tls_client *tls_client_ref(struct tls_client *t);
void tls_client_free(struct tls_client *t); /* Releases one reference. Accepts NULL. */

/* Reloads the files even if they have not changed. On failure, the old credentials stay active. */
MUST_CHECK int tls_client_reload(struct tls_client *t, struct err *err);

/* Reloads the files if one has changed or a failed reload is due for a retry. Called by the poll
 * timer. Returns 1 if new credentials are active, 0 if no reload was needed, or a negative
 * errno. */
MUST_CHECK int tls_client_poll(struct tls_client *t, int64_t mono_ms, struct err *err);

void tls_client_info_get(const struct tls_client *t, struct tls_client_info *ret);
/* Returns NULL if no CRL is configured. */
const char *tls_client_crl_file(const struct tls_client *t);

uint64_t tls_client_generation(const struct tls_client *t);

/* Input and result of the server verification in one handshake. Must stay valid for as long as the
 * SSL_CTX exists. */
struct tls_client_check {
    struct tls_client *tls;
    const char *peer; /* URI SAN that the server must present. */
    char error[200];  /* User-facing reason for rejecting the server, or "". */
};

/* Configures a new SSL_CTX with these credentials and the server verification, for use in
 * CURLOPT_SSL_CTX_FUNCTION. Returns 0 or -EPROTO. */
MUST_CHECK int tls_client_apply(struct ssl_ctx_st *ctx, struct tls_client_check *check);
