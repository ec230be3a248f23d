/* What a mail server has answered: to the mail as a whole, and to recipients that it would not
 * take. io/smtp_refusals.h writes it. */
#pragma once

#include "common/core/engine/engine.h"

struct email_refusal {
    size_t to; /* its place in the mail's list */
    int code;
    struct str text;
};

struct email_answer { /* texts lie in the arena */
    struct str text;
    const struct email_refusal *refused;
    size_t refused_n;
};

/* to_n: the recipients that the mail had. */
struct email_answer email_answer_read(const struct engine_delivery *d, size_t to_n,
                                      struct arena *a);
/* The mail for those who were refused for now (RFC 5321 §4.2.1); NULL when there are none. */
const struct engine_mail *email_put_off(const struct engine_mail *m,
                                        const struct email_answer *answer, struct arena *a);
/* Who was refused for good, and why; "" for nobody. */
struct str email_refused(const struct engine_mail *m, const struct email_answer *answer,
                         struct arena *a);
