#include "global/core/cluster/sites/federation_codec.h"

#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/cluster/sites/stream_site_tables.h"

static struct stream *open_named_stream(struct global *g, const struct engine_request *r,
                                        const struct json_view *body, struct out *out)
{
    struct str uuid = STR_EMPTY;
    struct err err;
    int64_t v = 0;

    if (!json_view_is(body, JSON_OBJECT) || JSON_GET(body, NULL, INTO("v", &v)) < 0 || v != 1) {
        global_reject(g, out, r, REJECTED_BAD_REQUEST, 400,
                      "the request body must be a JSON object with \"v\": 1");
        return NULL;
    }
    if (JSON_GET(body, &err, INTO("stream", &uuid)) < 0) {
        wire_bad_request(g, r, &err, out);
        return NULL;
    }
    return stream_open(g, r, uuid, out);
}

struct stream *wire_request(struct global *g, const struct engine_request *r, size_t bytes_max,
                            struct arena *a, const struct json_view **ret_body, struct out *out)
{
    const struct json_view *body = NULL;
    struct stream *s;
    struct err err;

    if (r->body.n > bytes_max) {
        global_reject(g, out, r, REJECTED_TOO_LARGE, 413, NULL);
        return NULL;
    }
    if (json_view_parse(r->body, a, &body, &err) < 0) {
        wire_bad_request(g, r, &err, out);
        return NULL;
    }
    s = open_named_stream(g, r, body, out);
    if (s != NULL)
        *ret_body = body;
    return s;
}

void wire_bad_request(struct global *g, const struct engine_request *r, const struct err *err,
                      struct out *out)
{
    global_reject(g, out, r, REJECTED_BAD_REQUEST, 400, err->text);
}

void wire_put_position(struct json_writer *w, const struct stream_position *at)
{
    JSON_PUT(w, KV("epoch", at->epoch), KV("cursor", at->cursor));
    if (at->live_to == 0)
        return;
    json_key_array(w, "live");
    json_add_u64(w, at->live_from);
    json_add_u64(w, at->live_to);
    json_close_array(w);
}

bool wire_query(struct str query, const char *name, struct str *ret)
{
    struct str rest = query, pair;

    while (rest.n > 0 && str_split(&rest, '&', &pair)) {
        size_t eq = str_find_char(pair, '=');

        if (str_eq_c(str_sub(pair, 0, eq), name)) {
            *ret = str_sub(pair, eq + 1, pair.n);
            return true;
        }
    }
    return false;
}

struct str wire_str_or_empty(struct str s, size_t max)
{
    return s.n <= max ? s : STR_EMPTY;
}
