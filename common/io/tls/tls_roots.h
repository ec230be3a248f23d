/* Whom the system trusts, found as Go finds it, so that a receiver that Alertmanager reaches is
 * reached here, too: SSL_CERT_FILE or the first bundle that there is, and all files in the
 * directories of SSL_CERT_DIR (colons between) or in the usual ones. Every certificate in them is
 * an anchor, self-signed or not. */
#pragma once

#include "common/base/str.h"

#include <openssl/x509_vfy.h>

/* Lent until the next call; SSL_CTX_set1_cert_store takes a reference. Reads the files again once a
 * bundle or a directory has changed. For the loop's thread. */
X509_STORE *tls_roots(void);

/* An empty store in which any certificate is an anchor. Aborts when there is no memory. */
X509_STORE *tls_anchors_new(void);
/* Adds the certificates of a PEM text, passing over what can't be read; returns how many. OpenSSL's
 * last reason stays in its queue when there are none. */
size_t tls_anchors_add(X509_STORE *store, struct str pem);
