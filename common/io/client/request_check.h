/* What io/client takes into a request, and nothing else: no text of a caller makes a second header,
 * a second request, or leads to another protocol. */
#pragma once

#include "common/base/buf.h"
#include "common/io/client/client.h"

/* A token as in RFC 9110 §5.6.2, and a value without control characters; none of the headers that
 * frame a message. */
MUST_CHECK int client_check_header(const struct client_header *h, struct err *err);
bool client_has_control(struct str s, unsigned char lowest); /* below lowest but a tab, or DEL */

struct client_origin {
    bool https;
    struct str authority; /* host, or host:port as written; without user information */
    struct str host;      /* without brackets and port */
    unsigned port;
    bool user; /* the URL names one */
};

/* Of an http or https URL; pieces of it. libcurl looks at the rest of the URL. */
MUST_CHECK int client_check_url(struct str url, struct client_origin *ret, struct err *err);

/* Blanks, bytes beyond ASCII and what no URL holds, behind the authority, as %XX: what a template
 * has made of labels. Control characters stay, to be refused. */
void client_escape_url(struct str url, struct buf *b);
