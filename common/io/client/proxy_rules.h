/* Selects the proxy for a request from proxy_url, no_proxy and the environment variables.
 * docs/internals/receivers.md describes the rules. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"
#include "common/core/schema/http_config.h"

struct proxy {
    const char *url;             /* In the form scheme://host:port, or NULL if there is no proxy. */
    const char *user, *password; /* NULL if the proxy URL has no credentials. */
    /* User-facing reason why the proxy URL is invalid, without secrets. NULL if it is valid. */
    const char *error;
};

struct proxy_rules {
    struct proxy http, https; /* Proxies for http and https request URLs. */
    bool always;              /* If true, all requests use the proxy, even those to localhost. */
    struct str no_proxy;
};

/* Builds the rules from the configuration, allocating in the arena. An invalid proxy URL is only
 * reported by proxy_for, so requests that bypass the proxy still work. */
void proxy_rules_init(struct proxy_rules *ret, const struct proxy_config *c, struct arena *a);
/* Builds the rules from a list of variables in the format of `environ`. Used by proxy_rules_init
 * and by tests. */
void proxy_rules_from_environment(struct proxy_rules *ret, const char *const *environment,
                                  struct arena *a);

/* Selects the proxy for a request. ret->url is NULL for a direct connection. `host` is
 * case-insensitive and has no brackets. Returns -EINVAL with an error message if the selected proxy
 * is invalid. */
MUST_CHECK int proxy_for(const struct proxy_rules *r, bool https, struct str host, unsigned port,
                         struct proxy *ret, struct err *err);
