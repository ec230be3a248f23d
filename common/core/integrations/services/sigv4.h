/* Signs a request with AWS Signature Version 4. The caller passes in the time and the keys. */
#pragma once

#include "common/base/arena.h"

struct aws_keys {
    struct str access_key, secret_key;
    struct str session_token; /* Set only for temporary credentials. */
};

struct sigv4_header {
    const char *name; /* Case-insensitive. */
    struct str value;
};

struct sigv4_request {
    const char *method;
    struct str path;  /* Escaped as it is sent. An empty path means "/". */
    struct str query; /* Escaped as it is sent, without the leading "?". */
    /* The headers to sign, which must include Host. X-Amz-Date and X-Amz-Security-Token are
     * included automatically. */
    const struct sigv4_header *headers;
    size_t headers_n;
    struct str body;
    struct str region, service;
    int64_t wall_ms;
};

/* The header values that the caller must add to the request. */
struct sigv4_signature {
    struct str date;          /* Value of X-Amz-Date. */
    struct str authorization; /* Value of Authorization. */
};

/* Signs the request and allocates the result in the arena. If the keys have a session token, the
 * caller must also send it as X-Amz-Security-Token. */
struct sigv4_signature sigv4_sign(struct arena *a, const struct sigv4_request *r,
                                  const struct aws_keys *keys);
