/* Serializes an email message. Each header is one line, which is folded only if it exceeds 998
 * bytes. Header values that are not plain ASCII are encoded (RFC 2047), and no value can inject
 * another header. Bodies are quoted-printable (RFC 2045) parts of a multipart/alternative message.
 * Lines end with CRLF, and dot-stuffing is left to the SMTP client. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/rand.h"

/* Appends a header. The caller must have validated `name` with email_header_name. */
void email_add_header(struct buf *b, struct str name, struct str value);
/* Appends a header that contains addresses, such as From or To (RFC 5322 §3.6.2). Only the display
 * names are encoded, because an address inside an encoded word is not recognized (RFC 2047 §5). A
 * value that is not a valid address list is written like any other header. */
void email_add_address_header(struct buf *b, struct str name, struct str value, struct arena *a);
/* `name` must have canonical capitalization, such as "Reply-To". */
bool email_is_address_header(struct str name);
/* Returns true if `name` is a valid header name, which means 1 to 200 visible ASCII characters
 * without a colon (RFC 5322). */
bool email_header_name(struct str name);

/* Appends `value` unchanged if it contains only visible ASCII, spaces and tabs. Otherwise appends
 * it as space-separated RFC 2047 encoded words of at most 75 characters, without splitting a code
 * point. */
void email_add_q_words(struct buf *b, struct str value);

/* Appends `body` as quoted-printable, in lines of at most 76 characters. All line endings are
 * converted to CRLF. */
void email_add_quoted_printable(struct buf *b, struct str body);

#define EMAIL_BOUNDARY_BYTES 60
/* Generates a random MIME boundary. It consists of zeros if `r` is NULL. */
void email_boundary(struct rand *r, char ret[EMAIL_BOUNDARY_BYTES + 1]);

/* Appends the text part, the HTML part and the closing boundary. A part is omitted if its argument
 * is NULL. */
void email_add_parts(struct buf *b, const char *boundary, const struct str *text,
                     const struct str *html);
