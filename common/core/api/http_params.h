/* Helpers that the HTTP APIs share, for parsing query strings and checking media types. */
#pragma once

#include "common/base/arena.h"
#include "common/core/engine/engine.h"

struct http_param {
    struct str name, value;
};

struct http_params {
    const struct http_param *v;
    size_t n;
};

#define HTTP_PARAMS_MAX 256 /* further parameters are ignored */

/* Parses name=value&… and decodes '+' and %XX. As in Go, a pair with an invalid escape or a ';' is
 * skipped. */
struct http_params http_query_parse(struct str query, struct arena *a);
/* Returns the value of the last parameter with this name. If there is none, the result has p ==
 * NULL. */
struct str http_param_get(const struct http_params *q, const char *name);
/* Parses a boolean parameter as Alertmanager does. Returns `fallback` if it is absent or empty. The
 * values 1, true, yes, ok, y, on, selected, checked, t and enabled are true, and all others are
 * false. */
bool http_param_bool(const struct http_params *q, const char *name, bool fallback);

/* Returns true if the Accept header allows a JSON response. A media range with q=0 does not
 * count. */
bool http_accepts_json(struct str accept);
/* Returns true if the body contains only JSON whitespace. */
bool http_body_blank(struct str body);
/* Returns the media type without parameters, for example "application/json". It is not converted to
 * lower case. */
struct str http_media_type(struct str content_type);
/* Returns the segment of `path` that follows `prefix`, with which the path must start. */
struct str http_path_segment(struct str path, const char *prefix);
