#include "common/io/client/engine_adapter.h"

size_t client_headers_of(const struct engine_send *s, struct client_header *ret)
{
    size_t n = 0;

    if (s->content_type != NULL)
        ret[n++] =
            (struct client_header){.name = STR("Content-Type"), .value = str_from(s->content_type)};
    for (size_t i = 0; i < ENGINE_SEND_HEADERS_MAX && s->headers[i].name != NULL; i++)
        ret[n++] = (struct client_header){.name = str_from(s->headers[i].name),
                                          .value = s->headers[i].value};
    return n;
}

struct engine_delivery client_delivery_of(const struct client_result *r)
{
    bool answered = r->outcome == CLIENT_OK || r->outcome == CLIENT_TOO_LARGE;

    return (struct engine_delivery){
        .send_id = r->id,
        .outcome = answered                            ? SEND_ANSWERED
                   : r->outcome == CLIENT_SENT_UNKNOWN ? SEND_AMBIGUOUS
                                                       : SEND_NOT_SENT,
        .status = r->status,
        .redirected_to_other_page = r->other_resource,
        .body = r->body,
        .content_type = r->content_type,
        .retry_after_ms = r->retry_after_ms > 0 ? r->retry_after_ms : -1,
        .error = str_from(r->error),
    };
}
