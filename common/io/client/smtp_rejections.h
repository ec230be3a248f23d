/* The recipients of a mail that its server would not take, and how the caller is told of them. */
#pragma once

#include "common/base/json/json.h"
#include "common/io/client/smtp_text.h"

struct smtp_refusals { /* not to be moved once it has some */
    size_t n;
    struct buf body;
    struct json_writer writer;
};

void smtp_refusals_init(struct smtp_refusals *r);
void smtp_refusals_clear(struct smtp_refusals *r);
/* `to` is the recipient's place in the mail's list. */
void smtp_refusals_add(struct smtp_refusals *r, size_t to, const struct smtp_answer *answer);
/* {"refused": [{"to": 1, "code": 550, "text": "…"}], "answer": "…"} with the text of the last
 * answer: what core/integrations/email_answer.h reads. Once, when there are any; lent. */
struct str smtp_refusals_end(struct smtp_refusals *r, const struct smtp_answer *last);
