/* Fetches OAuth 2.0 tokens while the requests that need them wait in their queues. Each profile has
 * at most one fetch in progress. */
#include "common/io/client/client_internal.h"

/* Queues a token request. It bypasses the queue limits, because each profile has at most one. */
static int start_token_fetch(struct client *c, struct client_profile *p, struct err *err)
{
    struct oauth2 *o = client_profile_oauth2(p);
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct now now = loop_now(c->loop);
    struct oauth2_request token_request;
    struct client_header headers[2] = {
        {STR_INIT("Content-Type"), STR_INIT("application/x-www-form-urlencoded")}};
    struct client_request r = {.id = UINT64_MAX - c->internal_ids++,
                               .method = "POST",
                               .headers = headers,
                               .headers_n = 1,
                               .timeout_ms = OAUTH2_TIMEOUT_MS,
                               .response_bytes_max = OAUTH2_ANSWER_BYTES_MAX,
                               .queue = STR("oauth2")};
    struct url_parts url = {0};
    struct call *call;
    int rc = oauth2_build_request(o, now.wall_ms, a, &token_request, err);

    if (rc < 0)
        return rc;
    r.url = token_request.url;
    r.body = token_request.body;
    if (token_request.authorization.n > 0)
        headers[r.headers_n++] = (struct client_header){.name = STR("Authorization"),
                                                        .value = token_request.authorization};
    if (client_check_request(&r, err) < 0 || client_check_url(r.url, a, &url, err) < 0) {
        oauth2_cancel_fetch(o);
        return err_wrap(err, "oauth2: token_url");
    }
    call = client_call_new(&r, now.mono_ms);
    client_call_set_destination(call, &url);
    call->token_profile = client_profile_ref(p);
    client_enqueue(c, call, client_queue_for(c, &r, url.authority, NULL, oauth2_transport(o)));
    return 0;
}

bool client_token_ready(struct client *c, struct request_queue *l)
{
    struct oauth2 *o = l->profile != NULL ? client_profile_oauth2(l->profile) : NULL;
    struct str token;
    struct err err;

    if (o == NULL || oauth2_token(o, loop_now(c->loop).mono_ms, &token))
        return true;
    if (oauth2_fetching(o) || start_token_fetch(c, l->profile, &err) == 0) {
        l->waits_for_token = true;
        return false;
    }
    c->stats.tokens_failed++;
    client_fail_queued(c, l, CLIENT_FAILED, err.text);
    return false;
}

static void wake_waiting_queues(struct client *c, const struct client_profile *p, const char *error)
{
    struct request_queue *l, *next;

    HASH_ITER (hh, c->queues, l, next) {
        if (l->profile != p || !l->waits_for_token)
            continue;
        l->waits_for_token = false;
        if (error != NULL)
            client_fail_queued(c, l, CLIENT_FAILED, error);
        client_queue_update(c, l);
    }
}

void client_on_token(struct client *c, struct call *call, const struct client_result *r)
{
    struct client_profile *p = call->token_profile;
    struct err err;
    enum oauth2_result v =
        oauth2_handle_response(client_profile_oauth2(p), r, loop_now(c->loop).mono_ms, &err);

    if (v == OAUTH2_RETRY && start_token_fetch(c, p, &err) == 0)
        return;
    if (v == OAUTH2_FETCHED)
        c->stats.tokens++;
    else
        c->stats.tokens_failed++;
    wake_waiting_queues(c, p, v == OAUTH2_FETCHED ? NULL : err.text);
}
