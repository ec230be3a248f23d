/* Lists of mail addresses, RFC 5322 as Go's net/mail reads it: names, comments, groups and quoted
 * parts, UTF-8 in all of them. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

/* The addresses alone (local part, @, domain), as an envelope has them: a local part that needs
 * quotes has them. No control character is in any, and no space outside of quotes. What is wrong is
 * said in Go's words ("mail: missing '@' or angle-addr"). An empty list can be the result ("a:;").
 */
MUST_CHECK int address_list_parse(struct arena *a, struct str text, const struct str **ret,
                                  size_t *ret_n, struct err *err);

struct address {
    struct str name; /* as it reads, without quotes; "" for none */
    struct str spec; /* as above */
};
/* The same with their names. */
MUST_CHECK int address_list_read(struct arena *a, struct str text, const struct address **ret,
                                 size_t *ret_n, struct err *err);
