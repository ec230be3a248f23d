/* Parses SMTP replies and EHLO extension lists, and encodes a message for the DATA command. This
 * module does no I/O. */
#pragma once

#include "common/base/buf.h"

/* A server reply, assembled line by line. */
struct smtp_answer {
    int code;
    struct buf text; /* The reply's lines without their codes, separated by newlines. */
    bool more;       /* True if the next line continues this reply. */
};

enum smtp_line {
    SMTP_LINE_MORE,
    SMTP_LINE_LAST, /* The reply is complete. */
    SMTP_LINE_BAD   /* The line is malformed, or a size limit was exceeded. */
};

void smtp_answer_init(struct smtp_answer *a);
void smtp_answer_clear(struct smtp_answer *a);
/* Adds one line, without its LF. The first line of a new reply discards the previous reply. */
enum smtp_line smtp_answer_add(struct smtp_answer *a, struct str line);
/* Returns the reply text, which is valid until the next line is added. */
struct str smtp_answer_text(const struct smtp_answer *a);

#define SMTP_AUTH_BYTES_MAX 256

struct smtp_offer { /* Extensions offered in the EHLO reply. A zeroed struct means none. */
    bool starttls, eight_bit, utf8, auth_offered;
    char auth[SMTP_AUTH_BYTES_MAX]; /* Space-separated AUTH mechanisms, in the server's order. */
};

void smtp_offer_read(struct smtp_offer *ret, struct str ehlo_text);
struct str smtp_offer_auth(const struct smtp_offer *o);

/* Encodes a message for the DATA command. Converts all line endings to CRLF, doubles leading dots
 * and appends the terminating line. Bare CR or LF must never be sent, because servers disagree on
 * whether they end a line (SMTP smuggling). */
void smtp_put_data(struct str mail, struct buf *b);
