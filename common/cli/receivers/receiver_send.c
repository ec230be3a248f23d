#include "common/cli/receivers/receiver_send.h"

#include "common/io/client/engine_adapter.h"
#include "common/io/sys/loop.h"

#define TIMEOUT_MS (30 * MS_PER_S)

struct waiting {
    struct loop *loop;
    struct arena *arena;
    struct engine_delivery *ret;
};

static void on_done(const struct client_result *r, void *arg)
{
    struct waiting *w = arg;

    *w->ret = client_delivery_of(r);
    w->ret->body = arena_str(w->arena, r->body);
    w->ret->content_type = arena_str(w->arena, r->content_type);
    w->ret->error = arena_str(w->arena, str_from(r->error));
    loop_stop(w->loop);
}

static int send_with(struct client *c, const struct engine_send *s, struct err *err)
{
    struct client_header headers[CLIENT_ENGINE_HEADERS_MAX];
    struct client_request r = {.id = 1,
                               .method = s->method,
                               .url = s->url,
                               .headers = headers,
                               .headers_n = client_headers_of(s, headers),
                               .body = s->body,
                               .timeout_ms = s->timeout_ms > 0 ? s->timeout_ms : TIMEOUT_MS,
                               .receiver = true,
                               .http = s->http,
                               .mail = s->mail};

    return client_send(c, &r, err);
}

void receiver_send(const struct engine_send *s, struct arena *a, struct engine_delivery *ret)
{
    struct waiting w = {.arena = a, .ret = ret};
    struct client *client = NULL;
    struct err err = {0};
    int rc = loop_new(&w.loop);

    if (rc == 0)
        rc = client_new(w.loop, NULL, &client, &err, on_done, &w);
    if (rc == 0)
        rc = send_with(client, s, &err);
    if (rc == 0)
        rc = loop_run(w.loop);
    if (rc < 0)
        *ret = (struct engine_delivery){.outcome = SEND_NOT_SENT,
                                        .retry_after_ms = -1,
                                        .error = arena_str(a, str_from(err.text))};
    client_free(client);
    if (w.loop != NULL)
        loop_free(w.loop);
}
