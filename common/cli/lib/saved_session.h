/* Stores the sessions that "tocsinctl login" creates. Each session is a private file in the user's
 * state directory, named after the URL at which the user logged in. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

#define SESSION_URLS_MAX 64

struct saved_session {
    struct str token;
    struct str user;
    int64_t expires_wall_ms;
    /* The only base URLs that the token may be sent to. The first is the URL of the login, and the
     * others are the global nodes that it named. */
    struct str urls[SESSION_URLS_MAX];
    size_t urls_n;
    const char *path; /* Set by saved_session_find. */
};

/* Returns the session for a base URL, even if it has expired, or NULL. Unreadable files are
 * ignored. */
const struct saved_session *saved_session_find(const char *url, struct arena *a);
/* Replaces the session that was saved for s->urls[0]. */
MUST_CHECK int saved_session_write(const struct saved_session *s, struct arena *a, struct err *err);
MUST_CHECK int saved_session_remove(const struct saved_session *s, struct err *err);

/* Adds a node to s->urls, unless it is already listed or would downgrade HTTPS to HTTP. */
void saved_session_add_url(struct saved_session *s, struct str url, struct arena *a);
/* Returns whether the URL is one of the session's base URLs, or a path below one. */
bool saved_session_covers(const struct saved_session *s, const char *url);

/* Returns whether the text can be sent as a bearer token in an HTTP header. */
bool bearer_is_valid(struct str token);
