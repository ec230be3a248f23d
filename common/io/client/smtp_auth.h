/* SMTP AUTH (RFC 4954): CRAM-MD5, PLAIN, LOGIN, taken in the server's order. No socket here. */
#pragma once

#include "common/base/buf.h"
#include "common/base/err.h"

struct engine_mail;

enum smtp_mechanism { SMTP_CRAM_MD5, SMTP_PLAIN, SMTP_LOGIN };

struct smtp_auth {
    const struct engine_mail *mail;
    enum smtp_mechanism mechanism;
    unsigned turn; /* lines said so far */
};

/* The first of the offered mechanisms that we have a secret for. PLAIN is for encrypted connections
 * and this very machine: when it is the one, and the connection is neither, that is a failure. */
MUST_CHECK int smtp_auth_choose(struct smtp_auth *ret, const struct engine_mail *mail,
                                struct str offered, bool encrypted, struct err *err);
/* Our next line, without its end; the first one begins with AUTH. challenge is the text of the
 * server's 334. */
MUST_CHECK int smtp_auth_next(struct smtp_auth *a, struct str challenge, struct buf *ret,
                              struct err *err);
