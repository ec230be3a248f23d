/* Splits HTTP and HTTPS URLs with libcurl's parser, so the result matches the requested URL. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

struct url_parts {
    bool https;
    bool has_user;
    /* The host, followed by ":port" if the URL has a port. An IPv6 address has brackets. */
    struct str authority;
    struct str host;  /* Without brackets. An IP address is in its standard notation. */
    unsigned port;    /* The scheme's default if the URL has no port. */
    struct str path;  /* Not decoded. It is "/" if the URL has no path. */
    struct str query; /* Not decoded, and without the "?". */
};

/* Allocates the strings in the arena. Returns -EINVAL if the URL is invalid or has another scheme.
 * Spaces are accepted except in the host. The error does not quote the URL, which may be secret. */
MUST_CHECK int url_split(struct str url, struct arena *a, struct url_parts *ret, struct err *err);
