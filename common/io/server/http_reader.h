/* A strict HTTP/1.1 request parser (RFC 9110, RFC 9112). It rejects all ambiguous input, because
 * request smuggling relies on two parsers interpreting the same bytes differently. It does no I/O
 * and reads no clock. It consumes bytes and produces a request, whose buffers it owns, or an error
 * status. docs/decisions/own-http-reader.md explains why we do not use a library. */
#pragma once

#include "common/base/buf.h"

struct http_header {
    struct str name, value; /* The value has no leading or trailing whitespace. */
};

struct http_reader_limits {
    size_t line_bytes_max; /* Limit for the request line. Status 414 if exceeded. */
    size_t head_bytes_max; /* Limit for all header lines together. Status 431 if exceeded. */
    size_t headers_max;    /* Maximum number of headers. Status 431 if exceeded. */
    size_t body_bytes_max; /* Limit for the body. Status 413 if exceeded. */
    /* If not NULL, returns the limit for a request that has a body, in place of body_bytes_max. */
    size_t (*body_limit)(struct str method, struct str path, void *arg);
    void *arg;
};

#define HTTP_LINE_BYTES_DEFAULT KIB(8)
/* Large enough for single sign-on proxies, which send 16 KiB of cookies. */
#define HTTP_HEAD_BYTES_DEFAULT KIB(64)
#define HTTP_HEADERS_DEFAULT 64
#define HTTP_BODY_BYTES_DEFAULT MIB(32)
#define HTTP_HEADERS_LIMIT 128 /* Upper limit for headers_max. */

enum http_reader_state {
    HTTP_READER_HEAD, /* Waiting for or reading the request line and headers. */
    HTTP_READER_BODY, /* The headers are complete and valid, and the body is being read. */
    HTTP_READER_DONE, /* The request is complete. Call http_reader_reset before the next one. */
    /* The request is invalid (see `status` and `reason`). The connection must be closed. */
    HTTP_READER_ERROR,
};

/* Callers may read the members up to `body`. The strings point into `head` and `path_text`, and are
 * valid until the reader is reset or cleared. */
struct http_reader {
    enum http_reader_state state;
    int status;         /* In HTTP_READER_ERROR, one of 400, 413, 414, 417, 431, 501 and 505. */
    const char *reason; /* In HTTP_READER_ERROR, a static string that describes the error. */

    /* The following members are valid once the headers have been parsed. */
    struct str method, target; /* The target is not decoded. */
    /* Percent-decoded once. Starts with '/' and contains no NUL bytes or dot segments. */
    struct str path;
    struct str query; /* Raw query string without the '?'. p is NULL if the target has no '?'. */
    const struct http_header *headers;
    size_t headers_n;
    int minor;            /* Minor HTTP version, 0 or 1. */
    bool keep_alive;      /* Derived from the HTTP version and the Connection header. */
    bool expect_continue; /* True if the client expects "100 Continue" before sending the body. */
    bool chunked;
    uint64_t content_length; /* 0 if the body is chunked or absent. */
    size_t body_bytes_max;   /* The limit for this request's body. */
    struct buf body;

    /* The remaining members are private. */
    struct http_reader_limits limits;
    struct buf head, path_text;
    struct http_header *header_table;
    size_t scanned;     /* Number of bytes of `head` scanned so far. */
    size_t line_start;  /* Offset of the current line in `head`. */
    size_t line_end;    /* End offset of the request line, or 0 while it is incomplete. */
    uint64_t body_left; /* Remaining bytes of the body or of the current chunk. */
    int chunk_state;
    unsigned chunk_digits;
};

void http_reader_init(struct http_reader *r, const struct http_reader_limits *limits);
void http_reader_clear(struct http_reader *r);
/* Prepares the reader for the next request. Frees the buffers, so that idle connections hold no
 * memory. */
void http_reader_reset(struct http_reader *r);

/* Consumes bytes until the state changes or the input ends, and returns the number consumed.
 * Consumes nothing in the states DONE and ERROR. It also returns at the change from HEAD to BODY,
 * so that the caller can first act on the headers (100 Continue, deadlines). A request without a
 * body goes directly to DONE. */
size_t http_reader_feed(struct http_reader *r, const char *p, size_t n);

/* These two functions let the caller read a Content-Length body from a socket without copying.
 * http_reader_space returns a buffer for the next part of the body and sets *ret_n to its size, or
 * to 0 if no such body is being read. http_reader_filled records that n bytes were stored there. */
char *http_reader_space(struct http_reader *r, size_t *ret_n);
void http_reader_filled(struct http_reader *r, size_t n);
