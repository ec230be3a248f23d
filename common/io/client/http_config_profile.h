/* A profile is the runtime form of an http_config. It holds a transport (connection_settings.h) and
 * the credentials, headers and token that are added to each request.
 *
 * Profiles are reference-counted, and equal settings share one profile, so tokens and connections
 * survive a configuration reload. An unreferenced profile is kept for CLIENT_PROFILE_KEPT_MS after
 * its last use. */
#pragma once

#include "common/base/log/redactor.h"
#include "common/io/client/client.h"
#include "common/io/client/connection_settings.h"

struct client_profile;
struct client_profiles; /* The set of all profiles of one client. */
struct oauth2;

#define CLIENT_PROFILE_KEPT_MS MS_PER_H
/* Size limit for a file that contains a credential or a header value. */
#define CLIENT_SECRET_BYTES_MAX KIB(64)

struct client_profiles *client_profiles_new(struct client_transports *transports);
/* Frees the set. All references to its profiles must have been released. Accepts NULL. */
void client_profiles_free(struct client_profiles *set);

/* Returns a new reference to the profile for c, creating it from a copy of c if necessary. NULL
 * selects the default settings. */
struct client_profile *client_profile_get(struct client_profiles *set, const struct http_config *c,
                                          int64_t now_mono_ms);
struct client_profile *client_profile_ref(struct client_profile *p);
void client_profile_unref(struct client_profile *p); /* Accepts NULL. */

/* Returns a borrowed pointer. */
struct client_transport *client_profile_transport(const struct client_profile *p);
bool client_profile_follows_redirects(const struct client_profile *p);
/* Returns a borrowed pointer, or NULL if OAuth 2.0 is not configured. */
struct oauth2 *client_profile_oauth2(const struct client_profile *p);

/* A zeroed struct is an empty list. New strings are allocated in `arena`. */
struct client_headers {
    struct client_header *v;
    size_t n, cap;
    struct arena *arena;
};

/* Describes one request in a redirect chain. */
struct client_hop {
    /* True if credentials may be sent, because no redirect has left the original host and its
     * subdomains or switched from HTTPS to HTTP. */
    bool credentials;
    bool authorized;  /* True if the URL contains a user name. */
    bool body;        /* False if a redirect dropped the body. Content-Type is then dropped too. */
    struct str token; /* OAuth 2.0 token such as "Bearer abc", or "". */
};

/* Builds the headers for one request, in the order `own`, http_headers and Authorization.
 * Authorization is not added if it is already present, the URL contains a user name, or the hop
 * must not get credentials. Secret files are read on each call. On failure, returns a negative
 * errno and an error message without secrets. */
MUST_CHECK int client_profile_headers(const struct client_profile *p,
                                      const struct client_header *own, size_t own_n,
                                      const struct client_hop *hop, struct client_headers *ret,
                                      struct err *err);

/* Adds the credentials in `headers`, which client_profile_headers built, to the redactor. */
void client_profile_secrets(const struct client_profile *p, const struct client_headers *headers,
                            struct redactor *ret);

/* Returns a secret that is given either inline or as a file. Leading and trailing whitespace is
 * removed from a file's content. */
MUST_CHECK int client_secret(struct str inline_text, struct str file, const char *what,
                             struct arena *a, struct str *ret, struct err *err);
