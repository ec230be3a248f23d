#include "global/core/api/response.h"

#include "common/core/engine/engine.h"
#include "global/core/config/config.h"
#include "global/core/node/node.h"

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

void body_add_globals(struct json_writer *w, const struct global *g)
{
    json_put_str(w, "node", str_from(node_name(g)));
    json_key(w, "globals");
    json_open_array(w);
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        json_open_object(w);
        json_put_str(w, "name", node_config(g)->nodes[n].name);
        json_put_str(w, "url", node_config(g)->nodes[n].url);
        json_close_object(w);
    }
    json_close_array(w);
}
