#include "common/core/integrations/services/email_response.h"

#include "common/base/json/json_fields.h"
#include "common/core/integrations/message_helpers.h"

/* Parses the rejection of one recipient. Returns false if it is malformed or its recipient index is
 * out of range. */
static bool read_rejection(const struct json_view *o, size_t to_n, struct arena *a,
                           struct email_rejection *ret)
{
    struct str text = STR_EMPTY;
    uint64_t to = to_n;
    int64_t code = 0;

    if (JSON_GET(o, NULL, INTO("to", &to), INTO("code", &code), INTO("text", &text)) < 0 ||
        to >= to_n || code < 400 || code > 599)
        return false;
    *ret = (struct email_rejection){.to = to, .code = (int)code, .text = arena_str(a, text)};
    return true;
}

struct email_reply email_reply_read(const struct engine_delivery *d, size_t to_n, struct arena *a)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct email_reply ret = {.text = str_trim(d->body)};
    const struct json_view *o = NULL, *list = NULL;
    struct email_rejection *v;
    size_t n;

    if (d->content_type.n == 0 || !message_parse_response(d, true, scratch, &o))
        return ret;
    if (JSON_GET(o, NULL, INTO_ARRAY("refused", &list)) == 0 && list != NULL) {
        n = json_view_count(list);
        v = ARENA_ARRAY(a, struct email_rejection, n);
        for (size_t i = 0; i < n; i++)
            ret.refused_n += read_rejection(&list->v[i], to_n, a, &v[ret.refused_n]);
        ret.refused = v;
    }
    if (!message_response_string(o, "answer", &ret.text))
        ret.text = STR_EMPTY;
    ret.text = arena_str(a, str_trim(ret.text));
    return ret;
}

static bool is_temporary(const struct email_rejection *r)
{
    return r->code < 500;
}

const struct engine_mail *email_deferred_recipients(const struct engine_mail *m,
                                                    const struct email_reply *response,
                                                    struct arena *a)
{
    struct engine_mail *ret = ARENA_NEW(a, struct engine_mail);
    struct str *to = ARENA_ARRAY(a, struct str, response->refused_n);

    *ret = *m;
    ret->to = to;
    ret->to_n = 0;
    for (size_t i = 0; i < response->refused_n; i++) {
        if (is_temporary(&response->refused[i]))
            to[ret->to_n++] = m->to[response->refused[i].to];
    }
    return ret->to_n > 0 ? ret : NULL;
}

struct str email_rejected_recipients(const struct engine_mail *m,
                                     const struct email_reply *response, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    for (size_t i = 0; i < response->refused_n; i++) {
        const struct email_rejection *r = &response->refused[i];

        if (!is_temporary(r))
            buf_add_fmt(&b, "%s" STR_FMT ": %d " STR_FMT, b.n > 0 ? "; " : "",
                        STR_ARG(m->to[r->to]), r->code, STR_ARG(r->text));
    }
    return buf_take(&b, a);
}
