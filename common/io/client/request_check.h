/* Validates the URLs and headers of outgoing requests, so that caller-supplied strings cannot
 * inject a header or a request, or switch to another protocol. */
#pragma once

#include "common/base/buf.h"
#include "common/io/client/client.h"
#include "common/io/sys/url_parts.h"

/* Checks that the name is a token (RFC 9110 §5.6.2) and that the value has no control characters
 * other than tab. Rejects Content-Length, Transfer-Encoding, Expect and Connection, which the
 * client controls. */
MUST_CHECK int client_check_header(const struct client_header *h, struct err *err);
/* Returns true if s contains DEL, or a byte below `lowest` other than tab. */
bool client_has_control(struct str s, unsigned char lowest);
bool client_is_ascii(struct str s);

/* Works like url_split, but also rejects whitespace, control characters and very long URLs. */
MUST_CHECK int client_check_url(struct str url, struct arena *a, struct url_parts *ret,
                                struct err *err);

/* Percent-encodes spaces, non-ASCII bytes and other characters that are invalid after the authority
 * of a URL. Templates can insert these from label values. Control characters are left unchanged, so
 * that validation rejects them. As in Go, the credentials end at the last "@" of the authority. */
void client_escape_url(struct str url, struct buf *b);
