/* Validates the URLs and headers of outgoing requests, so that caller-supplied strings cannot
 * inject a header or a request, or switch to another protocol. */
#pragma once

#include "common/base/buf.h"
#include "common/io/client/client.h"

/* Checks that the name is a token (RFC 9110 §5.6.2) and that the value has no control characters
 * other than tab. Rejects Content-Length, Transfer-Encoding, Expect and Connection, which the
 * client controls. */
MUST_CHECK int client_check_header(const struct client_header *h, struct err *err);
/* Returns true if s contains DEL, or a byte below `lowest` other than tab. */
bool client_has_control(struct str s, unsigned char lowest);
bool client_is_ascii(struct str s);

struct client_origin {
    bool https;
    /* "host" or "host:port" as written in the URL, without user information. */
    struct str authority;
    struct str host; /* Without brackets or port. */
    unsigned port;
    bool user; /* True if the URL contains user information. */
};

/* Validates an http or https URL and extracts its origin. The strings in *ret point into url.
 * libcurl validates the rest of the URL. */
MUST_CHECK int client_check_url(struct str url, struct client_origin *ret, struct err *err);

/* Percent-encodes spaces, non-ASCII bytes and other characters that are invalid after the authority
 * of a URL. Templates can insert these from label values. Control characters are left unchanged, so
 * that validation rejects them. */
void client_escape_url(struct str url, struct buf *b);
