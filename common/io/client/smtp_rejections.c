#include "common/io/client/smtp_rejections.h"

#define TEXT_BYTES 200 /* Maximum reply text kept for each rejected recipient. */

void smtp_rejections_init(struct smtp_rejections *r)
{
    *r = (struct smtp_rejections){0};
    buf_init(&r->body, 0);
}

void smtp_rejections_clear(struct smtp_rejections *r)
{
    buf_clear(&r->body);
}

void smtp_rejections_add(struct smtp_rejections *r, size_t to, const struct smtp_answer *answer)
{
    struct json_writer *w = &r->writer;

    if (r->n++ == 0) {
        json_writer_init(w, &r->body);
        json_open_object(w);
        json_key_array(w, "refused");
    }
    JSON_OBJECT(w, KV("to", to), KV("code", answer->code),
                KV("text", str_sub(smtp_answer_text(answer), 0, TEXT_BYTES)));
}

struct str smtp_rejections_finish(struct smtp_rejections *r, const struct smtp_answer *last)
{
    json_close_array(&r->writer);
    json_put_str(&r->writer, "answer", smtp_answer_text(last));
    json_close_object(&r->writer);
    return buf_str(&r->body);
}
