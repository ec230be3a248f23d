/* TLS for a listener. A tls_server owns the certificate, key, client CA and CRL, and reloads them
 * when the files change.
 *
 * The federation listener sets trust_domain. It allows only TLS 1.3 and requires a client
 * certificate, which is verified against only ca_file and the CRL and must contain an identity
 * (common/io/tls/peer_identity.h). The web and cluster listeners follow their configuration files.
 * They require at least TLS 1.2 and handle client certificates according to client_auth. All
 * listeners disable tickets, session caching, early data and renegotiation, because a resumed
 * session skips the CRL check.
 *
 * The files are checked every TLS_SERVER_POLL_MS (inode, size, mtime) and on tls_server_reload.
 * Changed files are loaded into a new SSL_CTX. The key must match the certificate, the certificate
 * must be within its validity period, and the CA and CRL must parse. Otherwise the old credentials
 * stay active, and the failure is logged and counted. The operator's guide is
 * docs/internals/operations.md. */
#pragma once

#include "common/base/err.h"
#include "common/base/now.h"
#include "common/core/model/cert_identity.h"
#include "common/io/sys/reload_result.h"

#include <openssl/ssl.h>

#define TLS_SERVER_POLL_MS 5000
/* Grace period during which a CRL is still accepted after its nextUpdate, so that forgetting to
 * renew the CRL does not immediately stop paging. The client uses the same period. */
#define TLS_SERVER_CRL_GRACE_MS (7 * MS_PER_DAY)

struct loop;
struct revocations;
struct tls_server;

/* Client certificate policies. The names and meanings match Go's crypto/tls. */
enum tls_client_auth {
    TLS_NO_CLIENT_CERT,
    TLS_REQUEST_CLIENT_CERT,
    TLS_REQUIRE_ANY_CLIENT_CERT,
    TLS_VERIFY_CLIENT_CERT_IF_GIVEN,
    TLS_REQUIRE_AND_VERIFY_CLIENT_CERT,
};

struct tls_server_options {
    /* Set only for the federation listener, which ignores client_auth and the version limits. */
    const char *trust_domain;

    /* Each credential is a file name or, in web.config.file, inline PEM data. Unset members are
     * NULL. The certificate and the key are required. */
    const char *cert_file, *key_file, *ca_file;
    const char *cert_pem, *key_pem, *ca_pem;
    const char *crl_file;

    enum tls_client_auth client_auth;
    /* If not empty, a client must have one of these DNS, IP, email or URI SANs. */
    const char *const *allowed_sans;
    size_t allowed_sans_n;
    /* OpenSSL constants such as TLS1_2_VERSION. Zero means a minimum of 1.2 and a maximum of
     * 1.3. */
    int version_min, version_max;
    const char *ciphers; /* TLS 1.2 cipher list in OpenSSL syntax, or NULL for ECDHE with AEAD. */
    const char *groups;  /* Key exchange groups in OpenSSL syntax, or NULL for OpenSSL's default. */
};

struct tls_server_info { /* Times are wall clock times, or TIME_NEVER if not applicable. */
    uint64_t generation; /* Starts at 1 and increases whenever new credentials are activated. */
    int64_t cert_starts_wall_ms, cert_ends_wall_ms;
    int64_t ca_ends_wall_ms;  /* Earliest expiry of the client CAs. */
    int64_t crl_ends_wall_ms; /* Earliest nextUpdate of the CRLs. */
    uint64_t reloads, reloads_failed;
    struct reload_status load;
    enum tls_client_auth client_auth; /* Currently active setting. */
};

/* Copies the options and loads the credentials. If loop is NULL, the files are not polled. */
MUST_CHECK int tls_server_new(struct loop *loop, const struct tls_server_options *options,
                              struct tls_server **ret, struct err *err);
void tls_server_free(struct tls_server *t);

/* Reloads the files even if they have not changed. On failure, the old credentials stay active. */
MUST_CHECK int tls_server_reload(struct tls_server *t, struct err *err);
/* Reloads the credentials with new options, keeping the trust domain. On failure, the old options
 * and credentials stay active. */
MUST_CHECK int tls_server_change(struct tls_server *t, const struct tls_server_options *options,
                                 struct err *err);
/* Reloads the files if one has changed or a failed reload is due for a retry. Called by the poll
 * timer. Returns 1 if new credentials are active, 0 if no reload was needed, or a negative
 * errno. */
MUST_CHECK int tls_server_poll(struct tls_server *t, struct err *err);

/* Makes the server also reject client certificates listed in r, which must outlive the server. */
void tls_server_set_revocations(struct tls_server *t, const struct revocations *r);

/* Returns a new SSL object in accept state that uses the current credentials. */
SSL *tls_server_accept(struct tls_server *t);
void tls_server_info_get(const struct tls_server *t, struct tls_server_info *ret);

/* Details of the certificate that a client presented, for logging. Available even if the handshake
 * failed. */
struct tls_presented_cert {
    char subject[256]; /* First URI SAN, or the subject name if there is no URI SAN. */
    char issuer[256];
    char serial[48]; /* Lowercase hexadecimal. */
    /* Verification error, or NULL if verification succeeded or was not required. */
    const char *why;
};
/* Fills *ret. Returns false if the client presented no certificate or it is not available. */
bool tls_server_presented_cert(const SSL *ssl, struct tls_presented_cert *ret);

/* A client's certificate, kept for the lifetime of its connection. */
struct tls_peer {
    bool verified;            /* True if the chain was verified, false if it was only presented. */
    struct identity identity; /* Has kind IDENTITY_NONE unless the listener has a trust domain. */
    char common_name[256];    /* Empty if missing or too long. */
    char uri_san[256];        /* First URI SAN. Empty if missing or too long. */
    bool spiffe;          /* True if any URI SAN is a SPIFFE ID, even one too long for uri_san. */
    char serial[48];      /* Lowercase hexadecimal. */
    int64_t ends_wall_ms; /* Earliest notAfter in the chain, or TIME_NEVER if not verified. */
    struct tls_peer_state *state;
};

/* Extracts and checks the client's certificate after the handshake. Sets *ret to NULL if the client
 * presented no certificate and none is required. If this returns an error, the connection must be
 * closed. */
MUST_CHECK int tls_peer_new(struct tls_server *t, SSL *ssl, int64_t wall_ms, struct tls_peer **ret,
                            struct err *err);
void tls_peer_free(struct tls_peer *peer);

/* Checks that the client is still authorized. Its certificate must not have expired, and it is
 * verified again against the current CA and CRL after each reload. The check is cheap if nothing
 * has changed. Call it for every request, and every 15 s for every connection, so that a revoked
 * client is disconnected within 60 s of a CRL update.
 *
 * peer is NULL for a client without a certificate. Such a client fails the check if a reload has
 * made certificates mandatory. */
MUST_CHECK int tls_peer_check(struct tls_server *t, struct tls_peer *peer, int64_t wall_ms,
                              struct err *err);
