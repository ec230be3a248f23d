/* An http_config at work: a transport (io/client_transport.h), and what each request gets beside:
 * credentials, headers, tokens. Interned and counted: equal settings are one profile, so that its
 * token and connections outlive a reload. One that nobody refers to is kept for a while. */
#pragma once

#include "common/base/log/redactor.h"
#include "common/io/client/client.h"
#include "common/io/client/transport.h"

struct client_profile;
struct client_profiles; /* the set of them; one a client */
struct oauth2;

#define CLIENT_PROFILE_KEPT_MS MS_PER_H
#define CLIENT_SECRET_BYTES_MAX KIB(64) /* of a file with a credential or a header's value */

struct client_profiles *client_profiles_new(struct client_transports *transports);
void client_profiles_free(struct client_profiles *set); /* none may be referred to; NULL is fine */

/* A reference. c is copied; NULL is an http_config in which nothing is set. */
struct client_profile *client_profile_get(struct client_profiles *set, const struct http_config *c,
                                          int64_t now_mono_ms);
struct client_profile *client_profile_ref(struct client_profile *p);
void client_profile_unref(struct client_profile *p); /* NULL is fine */

struct client_transport *client_profile_transport(const struct client_profile *p); /* lent */
bool client_profile_follows_redirects(const struct client_profile *p);
struct oauth2 *client_profile_oauth2(const struct client_profile *p); /* lent; NULL: none */

struct client_headers { /* zeroed is empty; the texts lie in the arena */
    struct client_header *v;
    size_t n, cap;
    struct arena *arena;
};

/* One request of a chain of redirects. */
struct client_hop {
    bool credentials; /* the host of the first one has not been left */
    bool authorized;  /* the URL names a user */
    bool body;        /* a redirect may have dropped it, and with it its Content-Type */
    struct str token; /* of oauth2: "Bearer abc"; "" for none */
};

/* All headers of a request: `own` ones, then those of http_headers, then Authorization unless it is
 * there. Files are read now. -EINVAL … with words, without secrets. */
MUST_CHECK int client_profile_headers(const struct client_profile *p,
                                      const struct client_header *own, size_t own_n,
                                      const struct client_hop *hop, struct client_headers *ret,
                                      struct err *err);

/* Adds the credentials among the headers that client_profile_headers made. */
void client_profile_secrets(const struct client_profile *p, const struct client_headers *headers,
                            struct redactor *ret);

/* A text given inline or by a file, whose white space at both ends is dropped. */
MUST_CHECK int client_secret(struct str inline_text, struct str file, const char *what,
                             struct arena *a, struct str *ret, struct err *err);
/* "Basic …" */
struct str client_basic(struct str user, struct str password, struct arena *a);
