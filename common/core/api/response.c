#include "common/core/api/response.h"

#include "common/base/json/json_fields.h"

struct json_writer *response_begin(struct out *out)
{
    struct json_writer *w = json_start(out_arena(out));

    json_put_i64(w, "v", 1);
    return w;
}

struct engine_reply response_json(uint64_t request_id, int status, struct str body)
{
    return (struct engine_reply){.request_id = request_id,
                                 .status = status,
                                 .content_type = "application/json",
                                 .body = body};
}

void response_add_header(struct engine_reply *reply, const char *name, struct str value)
{
    size_t i = 0;

    while (i < ENGINE_REPLY_HEADERS_MAX && reply->headers[i].name != NULL)
        i++;
    if (i < ENGINE_REPLY_HEADERS_MAX)
        reply->headers[i] = (struct engine_header){name, value};
}

bool request_read_comment(uint64_t request_id, struct str body, size_t min, size_t max,
                          struct str *ret, struct out *out)
{
    const struct json_view *o = NULL;

    *ret = STR_EMPTY;
    if ((body.n == 0 || (json_view_parse_object(body, out_arena(out), &o, NULL) == 0 &&
                         JSON_GET(o, NULL, INTO("comment", ret)) == 0)) &&
        ret->n >= min && ret->n <= max)
        return true;
    out_reply_error(out, request_id, 400,
                    "the request body must be a JSON object with a \"comment\" of %zu to %zu bytes",
                    min, max);
    return false;
}
