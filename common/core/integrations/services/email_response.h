/* Parses the mail server's replies to the message as a whole and to individual rejected recipients.
 * The input is written by common/io/client/smtp.c. */
#pragma once

#include "common/core/engine/engine.h"

struct email_rejection {
    size_t to; /* Index into the email's list of recipients. */
    int code;
    struct str text;
};

/* The strings are allocated in the arena or borrowed from the delivery. */
struct email_reply {
    struct str text;
    const struct email_rejection *refused;
    size_t refused_n;
};

/* Parses the result of a delivery. `to_n` is the number of recipients of the email. */
struct email_reply email_reply_read(const struct engine_delivery *d, size_t to_n, struct arena *a);
/* Returns a copy of the email addressed only to the temporarily rejected recipients (RFC 5321
 * §4.2.1), or NULL if there are none. */
const struct engine_mail *email_deferred_recipients(const struct engine_mail *m,
                                                    const struct email_reply *response,
                                                    struct arena *a);
/* Returns the permanently rejected recipients with the server's reasons, or an empty string if
 * there are none. */
struct str email_rejected_recipients(const struct engine_mail *m,
                                     const struct email_reply *response, struct arena *a);
