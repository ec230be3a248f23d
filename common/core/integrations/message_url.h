/* Builds request URLs the way Go's net/url does. Values are escaped, so a label cannot change the
 * structure of a URL. Input URLs must have passed config_check_url. Fragments are dropped, because
 * they are never sent. */
#pragma once

#include "common/core/model/labels.h"

/* Escapes `s` for use as a single path segment. Slashes are escaped too. */
struct str url_segment(struct arena *a, struct str s);

/* Returns the host and port without user information, like Go's URL.Host. */
struct str url_authority(struct str url);
struct str url_path(struct str url); /* Returns the path without unescaping it. */

/* Appends the unescaped string `raw` to the URL's path. Slashes in `raw` remain path separators. */
struct str url_append(struct arena *a, struct str url, struct str raw);
/* Appends `path`, which must already be escaped, to the URL's path. Like Go's JoinPath, this
 * removes empty segments and resolves "." and "..". */
struct str url_join(struct arena *a, struct str url, struct str path);
/* Returns the URL with the query parameter `key` set to `value`, replacing any existing values. The
 * parameters are sorted by name. */
struct str url_with_parameter(struct arena *a, struct str url, const char *key, struct str value);

/* Appends name=value to a query or form body, preceded by "&" unless `b` is empty. The escaping is
 * the same as in Go's url.Values, but the pairs are not sorted. */
void query_add(struct buf *b, const char *name, struct str value);
/* Orders two struct label by name and then by value, as request signatures require. For qsort. */
int query_order(const void *x, const void *y);

/* Returns the value of an Authorization header for basic authentication. */
struct str basic_auth_value(struct str user, struct str password, struct arena *a);
