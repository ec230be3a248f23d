/* Fuzzes PagerDuty's webhooks, and the responses to the lookups that they cause, at a global node
 * that has sent one page. A line is the body of a webhook, which the target signs. A line such as
 * "<200 BODY" is the response to a lookup instead. $KEY stands for the page's deduplication key. */
#include "tests/fuzz/global_node.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "global/core/api/webhooks/pagerduty_lookups.h"

#define CONFIG \
    "receivers: [{name: r, pagerduty_configs: [{routing_key: k, url: 'http://pd/'}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{receiver: r}], delay: 2m}]}]\n" \
    "pagerduty: {webhook_secrets: [secret], api_key: key, api_url: 'http://api/'}\n"

static const struct answer *post(struct world *w, struct str body, struct str signature)
{
    return node_post(w, (struct engine_request){.listener = LISTENER_WEB,
                                                .path = STR("/api/v1/pagerduty"),
                                                .pagerduty_signature = signature,
                                                .body = body});
}

static void send_webhook(struct world *w, struct str body, struct arena *a)
{
    bool was_acked = incident_acked(newest(w));
    size_t lookups = pagerduty_lookup_count(world_global(w));
    const struct answer *response;
    uint8_t mac[SHA256_BYTES];
    char hex[2 * SHA256_BYTES + 1];

    response = post(w, body, body); /* The input also serves as an invalid signature. */
    assert(response->status == 401);
    assert(incident_acked(newest(w)) == was_acked);
    assert(pagerduty_lookup_count(world_global(w)) <= lookups);

    hmac_sha256(STR("secret"), body, mac);
    hex_text(mac, sizeof(mac), hex);
    response = post(w, body, arena_fmt(a, "v1=%s", hex));
    assert(response->status != 401 && response->status < 500);
    assert_json(str_from(response->body), a);
}

/* Responds to the oldest lookup. Status 0 stands for a response that is too large. */
static void respond(struct world *w, struct str line)
{
    struct engine_input in = {.kind = ENGINE_DELIVERED};
    uint64_t status;

    if (!str_to_u64(str_sub(line, 0, 3), &status))
        return;
    VEC_EACH (&w->sent, struct page_sent, s) {
        struct str url = str_from(s->url);

        if (s->done || !str_starts(url, STR("http://api/")))
            continue;
        /* The ID from the webhook must not lead to another path of the API. */
        assert(str_starts(
            str_sub(url, str_find_any(url, strlen("http://api/incidents/"), "/?#%."), url.n),
            STR("/alerts?limit=")));
        s->done = true;
        in.delivery = (struct engine_delivery){.send_id = s->id,
                                               .outcome = SEND_ANSWERED,
                                               .status = status == 0 ? 200 : (int)status,
                                               .error = status == 0 ? STR("too large") : STR_EMPTY,
                                               .body = str_sub(line, 4, line.n),
                                               .retry_after_ms = -1};
        world_step(w, &in);
        advance(w, 2 * MS_PER_S);
        return;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str rest, line;
    struct world w;

    world_init_config(&w, "g1", CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    rest = expand(fuzz_text(data, size), "$KEY",
                  text_after(str_from(last_page(&w)->body), "\"dedup_key\":\"", "\""), a);
    for (size_t n = 0; n < INPUT_LINES_MAX && str_split(&rest, '\n', &line); n++) {
        if (str_consume(&line, '<'))
            respond(&w, line);
        else
            send_webhook(&w, line, a);
    }
    node_finish(&w, a);
    return 0;
}
