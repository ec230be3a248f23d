#include "tests/sim/twilio.h"

#include "common/base/ascii_and_encodings.h"
#include "common/core/api/http_params.h"

#include <stdio.h>

struct str text_between(struct str text, struct str open, struct str close)
{
    const char *from = text.n > 0 ? memmem(text.p, text.n, open.p, open.n) : NULL, *to;

    if (from == NULL)
        return STR_EMPTY;
    from += open.n;
    to = memmem(from, (size_t)(text.p + text.n - from), close.p, close.n);
    return to != NULL ? (struct str){from, (size_t)(to - from)} : STR_EMPTY;
}

char *twilio_key_press_url(struct str twiml)
{
    struct str text = text_between(twiml, STR("action=\""), STR("\""));
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < text.n; i++) {
        buf_add_char(&b, text.p[i]);
        if (str_starts(str_sub(text, i, text.n), STR("&amp;")))
            i += 4;
    }
    return text.n > 0 ? xstrndup(b.p, b.n) : NULL;
}

struct sim_call *twilio_post(struct sim *s, int node, const char *url, const char *form)
{
    struct http_params fields = http_query_parse(str_from(form), s->arena);
    const char *query = strchr(url, '?');
    struct sim_call *c =
        net_web(s, node, "POST", "/api/v1/twilio", query != NULL ? query + 1 : "", form, NULL);
    struct buf text CLEARED = BUF_EMPTY, signature CLEARED = BUF_EMPTY;
    uint8_t digest[SHA1_BYTES];

    buf_add_str(&text, str_from(url));
    for (size_t i = 0; i < fields.n; i++) {
        buf_add_str(&text, fields.v[i].name);
        buf_add_str(&text, fields.v[i].value);
    }
    if (!hmac_sha1(STR(TWILIO_TOKEN), buf_str(&text), digest))
        abort();
    base64_add(&signature, (struct str){(const char *)digest, sizeof(digest)}, false);
    (void)snprintf(c->signature, sizeof(c->signature), "%s", signature.p);
    return c;
}

void provider_respond(struct sim *s, int node, uint64_t send_id, int status)
{
    struct engine_input in = {.kind = ENGINE_DELIVERED,
                              .delivery = {.send_id = send_id,
                                           .outcome = SEND_ANSWERED,
                                           .status = status,
                                           .retry_after_ms = -1,
                                           .body = STR("{}")}};

    node_step(s, &s->nodes[node], &in);
}
