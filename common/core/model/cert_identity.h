/* Parses and formats the identity in a federation certificate. The identity is the certificate's
 * only URI SAN, in one of these forms:
 *     spiffe://<trust-domain>/site/<site>/edge/<node>              an edge in group "main"
 *     spiffe://<trust-domain>/site/<site>/group/<team>/edge/<node>
 *     spiffe://<trust-domain>/global/<node>
 *     spiffe://<trust-domain>/user/<name>                          an API user (person or tool)
 *
 * Site, group and node names match [a-z0-9-]{1,63}. As required by SPIFFE-ID 2.1-2.4, the URI is at
 * most 2048 bytes long and has no port, user info, query, fragment, percent-encoding, empty or dot
 * segment, or trailing slash.
 *
 * This module does no I/O. common/io/tls/peer_identity.h extracts the URI from a certificate. */
#pragma once

#include "common/base/buf.h"
#include "common/base/err.h"

#define IDENTITY_NAME_MAX 63
#define IDENTITY_URI_MAX 2048
#define IDENTITY_GROUP_DEFAULT "main"

enum identity_kind { IDENTITY_NONE, IDENTITY_EDGE, IDENTITY_GLOBAL, IDENTITY_USER };

struct identity { /* Value type. A zeroed struct means no identity. */
    enum identity_kind kind;
    char site[IDENTITY_NAME_MAX + 1]; /* Set only for IDENTITY_EDGE. */
    /* Set only for IDENTITY_EDGE. IDENTITY_GROUP_DEFAULT if the URI has no group. */
    char group[IDENTITY_NAME_MAX + 1];
    /* Node name, or the name of the person or tool for IDENTITY_USER. */
    char node[IDENTITY_NAME_MAX + 1];
};

/* Parses an identity URI. The scheme and the trust domain must be lowercase, and the trust domain
 * must equal trust_domain. */
MUST_CHECK int identity_parse(struct str uri, struct str trust_domain, struct identity *ret,
                              struct err *err);
/* Appends the identity's URI in the form that identity_parse accepts. id->kind must not be
 * IDENTITY_NONE. */
void identity_format(const struct identity *id, struct str trust_domain, struct buf *b);
bool identity_eq(const struct identity *a, const struct identity *b);
bool identity_name_valid(struct str name);  /* Must match [a-z0-9-]{1,63}. */
bool trust_domain_valid(struct str domain); /* Must match [a-z0-9._-]{1,255}. */
