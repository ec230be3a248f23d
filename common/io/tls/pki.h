/* A private CA stored in a directory, for installations without an existing PKI. It creates the CA,
 * and issues, revokes and lists certificates for edges, global nodes and users. docs/formats/pki.md
 * describes the directory and the certificates. The directory is locked, so only one process can
 * modify it at a time. It contains these files:
 *
 *     ca.pem ca.key ca.crl index.tsv    and, by default, NAME.pem NAME.key
 *
 * Files are written atomically, and keys have mode 0600. A certificate is added to the index before
 * its file is written, so every existing certificate can be revoked. */
#pragma once

#include "common/base/err.h"
#include "common/base/str.h"
#include "common/core/model/cert_identity.h"

/* Certificates and CRLs are backdated by this much to allow for slow clocks. */
#define PKI_BACKDATE_MS MS_PER_H
/* Default validity periods. The daemons warn 30 days before a certificate expires. */
#define PKI_CA_DAYS 3650
#define PKI_NODE_DAYS 90
#define PKI_CRL_DAYS 90

struct pki_validity { /* Validity period, in wall clock time. */
    int64_t from_wall_ms, until_wall_ms;
};

struct pki_request {
    struct identity identity;
    const char *const *dns; /* Additional SANs, for global nodes. */
    size_t dns_n;
    const char *const *ip;
    size_t ip_n;
    struct pki_validity term; /* Must be within the CA's validity period. */
    /* The output is written to PREFIX.pem and PREFIX.key. If NULL, the files get default names in
     * the CA directory. */
    const char *out_prefix;
};

#define PKI_SERIAL_HEX 32

struct pki_entry {                   /* One row of the index. */
    char serial[PKI_SERIAL_HEX + 1]; /* Lowercase hexadecimal. */
    bool revoked;
    struct identity identity;
    struct pki_validity term;
    int64_t revoked_wall_ms; /* Zero if the certificate is not revoked. */
    char *file;              /* Path of the certificate file. */
};

struct pki_index {
    char *trust_domain;
    struct pki_entry *v;
    size_t n, cap;
};

/* Creates the directory, the CA, the index and an empty CRL that is valid until crl_until_wall_ms.
 * Returns -EEXIST if a CA already exists, unless `force` is set. Replacing a CA invalidates all of
 * its certificates. */
MUST_CHECK int pki_init(const char *dir, struct str trust_domain, const struct pki_validity *term,
                        int64_t crl_until_wall_ms, int64_t now_wall_ms, bool force,
                        struct err *err);

/* Issues a certificate and fills *ret. The caller must free ret->file. Older certificates with the
 * same name stay valid. */
MUST_CHECK int pki_issue(const char *dir, const struct pki_request *r, struct pki_entry *ret,
                         struct err *err);

/* Revokes the certificate with the serial number `what`, or all unrevoked certificates with that
 * name. A name is SITE/NODE, NODE, the URI path (site/SITE/edge/NODE, global/NODE, user/NAME) or
 * the full URI.
 *
 * Returns -ENOENT if no certificate matches, -EEXIST if all matches are already revoked, and
 * -ENOTUNIQ if a short name is ambiguous. The index is written before the CRL. After a crash
 * between the two writes, repeating the call repairs the CRL, even though it returns -EEXIST. */
MUST_CHECK int pki_revoke(const char *dir, struct str what, int64_t now_wall_ms,
                          int64_t crl_until_wall_ms, size_t *ret_n, struct err *err);

/* Signs the CRL again with a later nextUpdate. */
MUST_CHECK int pki_crl(const char *dir, int64_t now_wall_ms, int64_t crl_until_wall_ms,
                       struct err *err);

/* Returns the nextUpdate time of the CRL in the file, or 0 if the file cannot be read. */
int64_t pki_crl_until(const char *file);

/* Reissues a certificate with a new key and the same names, overwriting the old files. */
MUST_CHECK int pki_renew(const char *dir, const struct pki_entry *old,
                         const struct pki_validity *term, struct pki_entry *ret, struct err *err);

/* Returns true if `what` matches the certificate. Accepts the same forms as pki_revoke. */
bool pki_is_named(const struct pki_entry *e, struct str what, const char *trust_domain);

MUST_CHECK int pki_index_read(const char *dir, struct pki_index *ret, struct err *err);
void pki_index_clear(struct pki_index *x);
