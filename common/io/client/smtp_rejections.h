/* Collects the recipients that an SMTP server rejected, and formats them as JSON for the caller. */
#pragma once

#include "common/base/json/json.h"
#include "common/io/client/smtp_codec.h"

struct smtp_rejections { /* Must not be moved in memory after the first rejection is added. */
    size_t n;
    struct buf body;
    struct json_writer writer;
};

void smtp_rejections_init(struct smtp_rejections *r);
void smtp_rejections_clear(struct smtp_rejections *r);
/* Records a rejected recipient. `to` is its index in the email's recipient list. */
void smtp_rejections_add(struct smtp_rejections *r, size_t to, const struct smtp_answer *answer);
/* Finishes the report and returns it as a borrowed string. Call this once, and only if a recipient
 * was rejected. The report is parsed by common/core/integrations/services/email_response.h, and
 * "answer" is the text of the last reply:
 *
 *     {"refused": [{"to": 1, "code": 550, "text": "..."}], "answer": "..."} */
struct str smtp_rejections_finish(struct smtp_rejections *r, const struct smtp_answer *last);
