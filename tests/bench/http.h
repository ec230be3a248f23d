/* A minimal blocking HTTP/1.1 implementation for load generators on loopback. It supports
 * keep-alive, Content-Length and chunked bodies. Any failure exits the program with a message,
 * because it would make the measurement meaningless. */
#pragma once

#include "common/base/buf.h"

struct conn {
    int fd;
    struct buf in;    /* Received data that has not been consumed yet. */
    int status;       /* Status of the last response. */
    size_t body_n;    /* Body size of the last response, in bytes. */
    struct buf *keep; /* If set, response bodies are appended to this buffer. */
};

void die(const char *fmt, ...) PRINTF_LIKE(1, 2) __attribute__((noreturn));
int64_t clock_ns(void); /* Reads the monotonic clock. */

void conn_open(struct conn *c, const char *host, int port);
void conn_close(struct conn *c);
void conn_send(struct conn *c, struct str request);
void conn_read_response(struct conn *c); /* Reads one complete response. */

int listen_on(int port); /* Listens on loopback and returns the socket. */

/* Returns whether `b` starts with a complete request, and its length in *ret_n. The request must
 * have a Content-Length header. */
bool request_is_complete(const struct buf *b, size_t *ret_n);
