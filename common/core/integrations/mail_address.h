/* Parses lists of email addresses (RFC 5322) the way Go's net/mail does. Display names, comments,
 * groups and quoted strings are supported, and all of them may contain UTF-8. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/err.h"

/* Parses an address list and returns the bare addresses (local-part@domain) for an SMTP envelope. A
 * local part is quoted if necessary. The addresses contain no ASCII control characters or spaces,
 * except for tabs and spaces inside quotes. The list may be empty, for example for the empty group
 * "a:;". Error messages match Go's, such as "mail: missing '@' or angle-addr". */
MUST_CHECK int address_list_parse(struct arena *a, struct str text, const struct str **ret,
                                  size_t *ret_n, struct err *err);

struct address {
    struct str name; /* Display name without quotes. Empty if there is none. */
    struct str spec; /* The bare address, as returned by address_list_parse. */
};
/* Parses an address list like address_list_parse, but also returns the display names. */
MUST_CHECK int address_list_read(struct arena *a, struct str text, const struct address **ret,
                                 size_t *ret_n, struct err *err);

/* Appends `s` as a quoted string. */
void address_add_quoted(struct buf *b, struct str s);
