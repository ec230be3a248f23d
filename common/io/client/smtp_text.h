/* SMTP's answers, what a server offers, and mail as it stands on the wire. No socket here. */
#pragma once

#include "common/base/buf.h"

/* The answer being read, line by line. */
struct smtp_answer {
    int code;
    struct buf text; /* of its lines without the code, one a line */
    bool more;       /* the next line goes on with it */
};

enum smtp_line {
    SMTP_LINE_MORE,
    SMTP_LINE_LAST, /* the answer is whole */
    SMTP_LINE_BAD   /* none, or beyond every bound */
};

void smtp_answer_init(struct smtp_answer *a);
void smtp_answer_clear(struct smtp_answer *a);
/* line without its LF. The first line of an answer drops the one before. */
enum smtp_line smtp_answer_add(struct smtp_answer *a, struct str line);
struct str smtp_answer_text(const struct smtp_answer *a); /* lent until the next line */

#define SMTP_AUTH_BYTES_MAX 256

struct smtp_offer { /* zeroed: nothing */
    bool starttls, eight_bit, utf8, auth_offered;
    char auth[SMTP_AUTH_BYTES_MAX]; /* mechanisms in the server's order, blanks between */
};

void smtp_offer_read(struct smtp_offer *ret, struct str ehlo_text);
struct str smtp_offer_auth(const struct smtp_offer *o);

/* The body of DATA: every line end as CRLF, dots doubled, and the line that ends it. A line end of
 * another kind must not reach a server that takes it for one where others do not. */
void smtp_put_data(struct str mail, struct buf *b);
