/* The bytes of a mail: headers of one line each (folded only beyond 998 bytes), words that are not
 * plain ASCII encoded (RFC 2047), bodies as quoted-printable (RFC 2045) parts of a
 * multipart/alternative. Lines end with CR LF; dots are left to who speaks SMTP. Whatever a value
 * holds, it stays within its header. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/rand.h"

/* The name is trusted to be one (email_header_name). */
void email_add_header(struct buf *b, struct str name, struct str value);
/* A header of addresses (RFC 5322 §3.6.2 and its like): of what is not ASCII only the names are
 * encoded, as what stands in an encoded word is no address (RFC 2047 §5). A value that is no list
 * of addresses is like any other. */
void email_add_address_header(struct buf *b, struct str name, struct str value, struct arena *a);
bool email_is_address_header(struct str name); /* in canonical letters */
bool email_header_name(struct str name); /* RFC 5322: visible ASCII without a colon, up to 200 */

/* As it is when it is visible ASCII, spaces and tabs; otherwise as words of at most 75 characters
 * with a space between them, split between runes. */
void email_add_q_words(struct buf *b, struct str value);

/* Lines of at most 76 characters. Line ends of any kind become CR LF. */
void email_add_quoted_printable(struct buf *b, struct str body);

#define EMAIL_BOUNDARY_BYTES 60
void email_boundary(struct rand *r, char ret[EMAIL_BOUNDARY_BYTES + 1]); /* r NULL: zeros */

/* The parts and the end; NULL: there is no such part. */
void email_add_parts(struct buf *b, const char *boundary, const struct str *text,
                     const struct str *html);
