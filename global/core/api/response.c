#include "global/core/api/response.h"

#include "common/core/engine/engine.h"

void body_begin(struct body *b)
{
    buf_init(&b->b, 0);
    json_writer_init(&b->w, &b->b);
    json_open_object(&b->w);
    json_put_i64(&b->w, "v", 1);
}

void body_reply(struct body *b, struct out *out, uint64_t request_id, int status)
{
    json_close_object(&b->w);
    out_reply_json(out, request_id, status, arena_str(out_arena(out), buf_str(&b->b)));
    buf_clear(&b->b);
}
