/* AWS Signature Version 4 of one request, as its servers compute it. Pure: time and keys come in.
 */
#pragma once

#include "common/base/arena.h"

struct aws_keys {
    struct str access_key, secret_key;
    struct str session_token; /* of temporary ones; empty: none */
};

struct sigv4_header {
    const char *name; /* in any case */
    struct str value;
};

struct sigv4_request {
    const char *method;
    struct str path;  /* as it goes over the wire; "" is "/" */
    struct str query; /* the same, without "?" */
    /* What is signed: host, at least. x-amz-date and x-amz-security-token are added. */
    const struct sigv4_header *headers;
    size_t headers_n;
    struct str body;
    struct str region, service;
    int64_t wall_ms;
};

/* The values of headers that the request needs beside those given. */
struct sigv4_signature {
    struct str date;          /* X-Amz-Date */
    struct str authorization; /* Authorization */
};

/* Everything lies in the arena. X-Amz-Security-Token is the keys' own, when there is one. */
struct sigv4_signature sigv4_sign(struct arena *a, const struct sigv4_request *r,
                                  const struct aws_keys *keys);
