/* Which proxy leads to a host: proxy_url, no_proxy and the environment's variables, by the rules of
 * docs/operate/receivers-http.md. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"
#include "common/core/schema/http_config.h"

struct proxy {
    const char *url;             /* scheme://host:port; NULL: none */
    const char *user, *password; /* NULL: none */
    const char *error;           /* why it can't be used; NULL: it can. For a person, no secrets */
};

struct proxy_rules {
    struct proxy http, https; /* by the scheme of the request */
    bool always;              /* nothing goes without it, not even to this machine */
    struct str no_proxy;
};

/* All of it lies in the arena. A URL that can't be used is told by proxy_for: what does not go
 * through it still works. */
void proxy_rules_init(struct proxy_rules *ret, const struct proxy_config *c, struct arena *a);
/* The same from a list of variables, as environ has it; for proxy_rules_init and tests. */
void proxy_rules_from_environment(struct proxy_rules *ret, const char *const *environment,
                                  struct arena *a);

/* ret->url is NULL when none is asked. host without brackets, in any case. -EINVAL with words when
 * the proxy can't be used. */
MUST_CHECK int proxy_for(const struct proxy_rules *r, bool https, struct str host, unsigned port,
                         struct proxy *ret, struct err *err);
