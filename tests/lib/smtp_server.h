/* A scriptable SMTP server on loopback, for testing SMTP clients. Every command has a default
 * reply, which a test can replace. */
#pragma once

#include "common/base/buf.h"

#include <event2/event.h>
#include <openssl/ssl.h>

struct smtp_server;

#define SMTP_SERVER_HANG "hang"   /* Special reply that makes the server hang. */
#define SMTP_SERVER_CLOSE "close" /* Special reply that makes the server close the connection. */

/* Starts a server. If `tls` is NULL, TLS is disabled. Otherwise TLS starts with the first byte if
 * `implicit` is set, and after STARTTLS if it is not. */
struct smtp_server *smtp_server_new(struct event_base *base, SSL_CTX *tls, bool implicit);
void smtp_server_free(struct smtp_server *s);
/* Switches new connections from implicit TLS to STARTTLS. */
void smtp_server_use_starttls(struct smtp_server *s);
unsigned smtp_server_port(const struct smtp_server *s);

/* Sets the reply to lines that begin with `command`. The most recently set match takes precedence.
 * The command "" stands for the greeting, and "." for the end of DATA. Other lines of DATA get no
 * reply.
 *
 * The strings are not copied. Separate the lines of a reply with CRLF, and omit the final CRLF. */
void smtp_server_answer(struct smtp_server *s, const char *command, const char *answer);
/* Returns the lines that clients have sent, without CR. If the server supports TLS, lines sent
 * before it started have the prefix "clear: ". */
const struct buf *smtp_server_seen(const struct smtp_server *s);
/* Returns the number of messages that were terminated with a dot. */
unsigned smtp_server_mails(const struct smtp_server *s);
