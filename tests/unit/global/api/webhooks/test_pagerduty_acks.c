/* Tests PagerDuty webhooks that report acknowledgements and other user actions. */
#include "common/base/text/time_text.h"
#include "common/core/escalation/standby_id.h"
#include "global/core/api/webhooks/pagerduty_acks.h"
#include "global/core/api/webhooks/pagerduty_lookups.h"
#include "global/core/incidents/paging/followups.h"
#include "tests/unit/global/incident_world.h"

#define SECRET_1 "q2w3e4r5t6"
#define SECRET_2 "a-second-subscription"
#define CONFIG \
    "receivers:\n" \
    "- {name: sre, webhook_configs: [{url: 'http://sre/'}]}\n" \
    "- name: pager\n" \
    "  pagerduty_configs: [{routing_key: k, url: 'http://pd/'}]\n" \
    "  webhook_configs: [{url: 'http://all/', send_acknowledged: true}]\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: p, roles: {primary: pager}}\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{role: primary}], delay: 2m}], repeat: " \
    "9}]\n"
#define HOOKS "pagerduty:\n  webhook_secrets: [" SECRET_1 ", " SECRET_2 "]\n"
#define CLUSTER \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"
#define WITH_API HOOKS "  api_key: readonly\n  api_url: http://api/\n"

struct hook {
    const char *type, *id, *key, *agent;
    const char *secret; /* Signing secret, or NULL for SECRET_1. */
    const char *before; /* Text to put before the signature in the header. */
    const char *incident;
    const char *more; /* Extra JSON fields for the incident object. */
    int64_t ago_ms;
    bool forged;
};

static uint64_t post_webhook(struct world *w, struct hook h)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};
    const char *secret = h.secret != NULL ? h.secret : SECRET_1;
    struct buf body CLEARED = BUF_EMPTY, header CLEARED = BUF_EMPTY;
    uint8_t mac[SHA256_BYTES];

    buf_add_fmt(&body,
                "{\"event\":{\"id\":\"%s\",\"event_type\":\"incident.%s\",\"occurred_at\":\"",
                h.id != NULL ? h.id : "01A", h.type);
    time_add_rfc3339_ms(&body, w->now.wall_ms - h.ago_ms);
    buf_add_fmt(&body,
                "\",\"agent\":{\"type\":\"%s\",\"summary\":\"Ann Example\"},\"data\":{\"id\":"
                "\"%s\",\"type\":\"incident\",%s\"incident_key\":%s%s%s}}}",
                h.agent != NULL ? h.agent : "user_reference",
                h.incident != NULL ? h.incident : "PGR0VU2", h.more != NULL ? h.more : "",
                h.key != NULL ? "\"" : "", h.key != NULL ? h.key : "null",
                h.key != NULL ? "\"" : "");
    hmac_sha256(str_from(secret), buf_str(&body), mac);
    buf_add_fmt(&header, "%sv1=", h.before != NULL ? h.before : "");
    for (size_t i = 0; i < SHA256_BYTES; i++)
        buf_add_fmt(&header, "%02x", mac[i] ^ h.forged);
    in.request = (struct engine_request){.id = w->next_request++,
                                         .listener = LISTENER_WEB,
                                         .method = STR("POST"),
                                         .path = STR("/api/v1/pagerduty"),
                                         .pagerduty_signature = buf_str(&header),
                                         .body = buf_str(&body)};
    world_step(w, &in);
    return in.request.id;
}

#define HOOK(w, ...) post_webhook((w), (struct hook){__VA_ARGS__})

static void setup(struct world *w, const char *config, char ret_key[DEDUP_KEY_N + 1])
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    deliver_all(w);
    assert_int_equal(pages_to(w, "http://pd/"), 1);
    for (size_t i = 0; i < w->sent.n; i++) {
        const char *at = strstr(w->sent.v[i].body, "\"dedup_key\":\"");

        if (strcmp(w->sent.v[i].url, "http://pd/") == 0)
            (void)snprintf(ret_key, DEDUP_KEY_N + 1, "%s", at + strlen("\"dedup_key\":\""));
    }
}

static void run(struct world *w, int64_t ms)
{
    for (; ms > 0; ms -= 10000) {
        grant(w, fra_e1, UUID_A);
        advance(w, min_i64(ms, 10000));
        deliver_all(w);
    }
}

static void an_ack_in_pagerduty_stops_escalation(void **state)
{
    char key[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, CONFIG HOOKS, key);
    assert_answer(&w, HOOK(&w, .type = "acknowledged", .key = key), 200, "taken");
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    assert_string_equal(newest(&w)->facts.shared.acks.v[0].user, "Ann Example");
    run(&w, 10 * MS_PER_MIN);
    assert_int_equal(pages_to(&w, "http://pd/"), 1); /* The ack is not sent back to PagerDuty. */
    assert_int_equal(pages_to(&w, "http://all/"), 2);
    assert_answer(&w, HOOK(&w, .type = "acknowledged", .key = key), 200, "repeated");
    assert_int_equal(newest(&w)->facts.shared.acks.n, 1);
    assert_answer(&w, web(&w, "GET", "/metrics", "", ""), 200,
                  "tocsin_global_pagerduty_webhooks_total{result=\"taken\"} 1\n");
    world_clear(&w);
}

static void an_unack_in_pagerduty_resumes_escalation(void **state)
{
    char key[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, CONFIG HOOKS, key);
    (void)HOOK(&w, .type = "acknowledged", .key = key, .id = "01A");
    run(&w, MS_PER_MIN);
    /* PagerDuty unacknowledges automatically after a timeout. */
    assert_answer(
        &w,
        HOOK(&w, .type = "unacknowledged", .key = key, .id = "01B", .agent = "service_reference"),
        200, "taken");
    assert_string_equal(incident_state(newest(&w)), "triggered");
    /* A replayed webhook does not restore the ack. */
    assert_answer(&w,
                  HOOK(&w, .type = "acknowledged", .key = key, .id = "01A", .ago_ms = MS_PER_MIN),
                  200, "repeated");
    assert_string_equal(incident_state(newest(&w)), "triggered");
    (void)HOOK(&w, .type = "acknowledged", .key = key, .id = "01C");
    (void)HOOK(&w, .type = "unacknowledged", .key = key, .id = "01B", .ago_ms = MS_PER_MIN);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    /* An ack that was given in tocsin is not revoked. */
    (void)incident_request(&w, newest(&w), "ack", "");
    run(&w, MS_PER_MIN);
    (void)HOOK(&w, .type = "unacknowledged", .key = key, .id = "01D");
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    world_clear(&w);
}

/* After a handover, PagerDuty pages the new assignee, so the incident is unacknowledged again. */
static void a_handover_in_pagerduty_revokes_the_ack(void **state)
{
    static const char *const kinds[] = {"reassigned", "escalated", "delegated"};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        char key[DEDUP_KEY_N + 1];
        struct world w;

        setup(&w, CONFIG HOOKS, key);
        (void)HOOK(&w, .type = "acknowledged", .key = key, .id = "01A");
        run(&w, MS_PER_MIN);
        /* An ack in PagerDuty can also produce these events. */
        assert_answer(&w,
                      HOOK(&w, .type = kinds[i], .key = key, .id = "01B",
                           .more = "\"status\":\"acknowledged\","),
                      200, "ignored");
        assert_answer(&w, HOOK(&w, .type = kinds[i], .key = key, .id = "01C"), 200, "ignored");
        assert_string_equal(incident_state(newest(&w)), "acknowledged");
        assert_answer(&w,
                      HOOK(&w, .type = kinds[i], .key = key, .id = "01D",
                           .agent = "service_reference", .more = "\"status\":\"triggered\","),
                      200, "taken");
        assert_string_equal(incident_state(newest(&w)), "triggered");
        world_clear(&w);
    }
}

static void a_late_unack_revokes_only_older_acks(void **state)
{
    char key[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, CONFIG HOOKS, key);
    (void)HOOK(&w, .type = "acknowledged", .key = key, .id = "01A", .ago_ms = 47 * MS_PER_H);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    assert_answer(
        &w, HOOK(&w, .type = "unacknowledged", .key = key, .id = "01B", .ago_ms = 46 * MS_PER_H),
        200, "taken");
    assert_string_equal(incident_state(newest(&w)), "triggered");
    /* An old unacknowledgement does not revoke a newer ack. */
    (void)HOOK(&w, .type = "acknowledged", .key = key, .id = "01C");
    assert_answer(
        &w, HOOK(&w, .type = "unacknowledged", .key = key, .id = "01D", .ago_ms = 50 * MS_PER_H),
        200, "repeated");
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    world_clear(&w);
}

static void a_merge_in_pagerduty_is_not_an_ack(void **state)
{
    char key[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, CONFIG HOOKS, key);
    assert_answer(&w,
                  HOOK(&w, .type = "resolved", .key = key,
                       .more = "\"resolve_reason\":{\"type\":\"merge_resolve_reason\","
                               "\"incident\":{\"id\":\"PINTO\"}},"),
                  200, "ignored");
    assert_string_equal(incident_state(newest(&w)), "triggered");
    /* An ack from before a merge is revoked through the incident that the alert was merged into. */
    (void)HOOK(&w, .type = "acknowledged", .key = key, .id = "01B");
    run(&w, MS_PER_MIN);
    assert_answer(&w,
                  HOOK(&w, .type = "unacknowledged", .key = key, .id = "01C", .incident = "PINTO"),
                  200, "taken");
    assert_string_equal(incident_state(newest(&w)), "triggered");
    world_clear(&w);
}

static void a_resolve_in_pagerduty_acks_a_firing_incident(void **state)
{
    char key[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, CONFIG HOOKS, key);
    assert_answer(&w, HOOK(&w, .type = "resolved", .key = key), 200, "taken");
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    assert_string_equal(newest(&w)->facts.shared.acks.v[0].comment, "resolved at PagerDuty");
    run(&w, MS_PER_MIN);
    assert_answer(&w, HOOK(&w, .type = "reopened", .key = key, .id = "01C"), 200, "taken");
    assert_string_equal(incident_state(newest(&w)), "triggered");
    assert_int_equal(newest(&w)->facts.shared.at.run, 1);
    assert_contains(last_to(&w, "http://pd/"), "\"trigger\"");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    run(&w, 6 * MS_PER_MIN);
    assert_answer(&w, HOOK(&w, .type = "acknowledged", .key = key, .id = "01B"), 200, "unknown");
    world_clear(&w);
}

static void a_webhook_requires_a_valid_signature(void **state)
{
    char key[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, CONFIG HOOKS, key);
    assert_answer(&w, HOOK(&w, .type = "acknowledged", .key = key, .forged = true), 401, "forged");
    assert_answer(&w, HOOK(&w, .type = "acknowledged", .key = key, .secret = ""), 401, "forged");
    assert_answer(&w, HOOK(&w, .type = "acknowledged", .key = key, .before = "v0="), 401, "forged");
    assert_string_equal(incident_state(newest(&w)), "triggered");
    /* During a secret rotation, the header has both an old and a new signature. */
    assert_answer(
        &w, HOOK(&w, .type = "acknowledged", .key = key, .secret = SECRET_2, .before = "v1=0123, "),
        200, "taken");
    world_clear(&w);
    setup(&w, CONFIG, key);
    assert_answer(&w, HOOK(&w, .type = "acknowledged", .key = key), 404, "webhook_secrets");
    world_clear(&w);
}

/* Irrelevant events must get a 200, because PagerDuty disables a subscription that rejects them. */
static void irrelevant_events_are_accepted_and_ignored(void **state)
{
    char key[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, CONFIG HOOKS, key);
    assert_answer(&w, HOOK(&w, .type = "triggered", .key = key), 200, "ignored");
    /* PagerDuty reports tocsin's own events with this agent type. */
    assert_answer(
        &w, HOOK(&w, .type = "acknowledged", .key = key, .agent = "inbound_integration_reference"),
        200, "ignored");
    assert_answer(&w, HOOK(&w, .type = "acknowledged", .key = "else"), 200, "unknown");
    assert_answer(&w, HOOK(&w, .type = "acknowledged"), 200, "unknown");
    assert_answer(&w, HOOK(&w, .type = "acknowledged", .key = key, .ago_ms = 49 * MS_PER_H), 200,
                  "old");
    assert_string_equal(incident_state(newest(&w)), "triggered");
    world_clear(&w);
}

static void answer_lookup_at(struct world *w, size_t limit, size_t offset, int status,
                             const char *body)
{
    struct engine_input in = {.kind = ENGINE_DELIVERED};
    struct page_sent *s = NULL;
    char url[80];

    VEC_EACH (&w->sent, struct page_sent, it)
        s = strncmp(it->url, "http://api/", 11) == 0 ? it : s;
    assert_non_null(s);
    (void)snprintf(url, sizeof(url), "http://api/incidents/PGR0VU2/alerts?limit=%zu&offset=%zu",
                   limit, offset);
    assert_string_equal(s->url, url);
    assert_false(s->done);
    s->done = true;
    in.delivery = (struct engine_delivery){.send_id = s->id,
                                           .outcome = status != 0 ? SEND_ANSWERED : SEND_AMBIGUOUS,
                                           .status = status,
                                           .body = str_from(body != NULL ? body : "{\"alerts\":["),
                                           .error = body != NULL ? STR_EMPTY : STR("too long"),
                                           .retry_after_ms = -1};
    world_step(w, &in);
}

static void answer_lookup(struct world *w, int status, const char *body)
{
    answer_lookup_at(w, 100, 0, status, body);
}

/* Builds a PagerDuty response that lists `n` unrelated alerts, followed by one with `key` unless
 * `key` is NULL. */
static const char *alerts_response(struct buf *b, size_t n, const char *key, bool more)
{
    buf_reset(b);
    buf_add_fmt(b, "{\"more\":%s,\"alerts\":[", more ? "true" : "false");
    for (size_t i = 0; i < n; i++)
        buf_add_fmt(b, "%s{\"alert_key\":\"%032zx\"}", i > 0 ? "," : "", i);
    if (key != NULL)
        buf_add_fmt(b, "%s{\"alert_key\":\"%s\"}", n > 0 ? "," : "", key);
    buf_add_fmt(b, "]}");
    return b->p;
}

static void assert_results(struct world *w, const char *result, uint64_t n)
{
    char series[96];

    (void)snprintf(series, sizeof(series), "tocsin_global_pagerduty_webhooks_total{result=\"%s\"}",
                   result);
    assert_int_equal(world_metric(w, series), n);
}

static void an_incident_without_a_key_is_looked_up_by_its_alerts(void **state)
{
    char key[DEDUP_KEY_N + 1];
    struct buf b CLEARED = BUF_EMPTY;
    struct world w;

    (void)state;
    setup(&w, CONFIG WITH_API, key);
    assert_answer(&w, HOOK(&w, .type = "acknowledged"), 202, "searching");
    answer_lookup(&w, 0, "");
    advance(&w, MS_PER_S);
    answer_lookup(&w, 404, "{}");
    assert_results(&w, "unknown", 1);
    (void)HOOK(&w, .type = "acknowledged");
    answer_lookup(&w, 200, "{\"alerts\":[{\"alert_key\":\"another\"},{\"alert_key\":null},3]}");
    assert_results(&w, "unknown", 2);
    assert_string_equal(incident_state(newest(&w)), "triggered");
    (void)HOOK(&w, .type = "acknowledged");
    answer_lookup(&w, 200, alerts_response(&b, 1, key, false));
    assert_results(&w, "taken", 1);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    world_clear(&w);
}

static void a_lookup_paginates_through_all_alerts(void **state)
{
    struct buf b CLEARED = BUF_EMPTY;
    char key[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, CONFIG WITH_API, key);
    (void)HOOK(&w, .type = "acknowledged");
    answer_lookup(&w, 200, alerts_response(&b, 100, NULL, true));
    answer_lookup_at(&w, 100, 100, 503, "");
    advance(&w, MS_PER_S);
    answer_lookup_at(&w, 100, 100, 200, alerts_response(&b, 30, key, true));
    answer_lookup_at(&w, 100, 131, 200, alerts_response(&b, 3, NULL, false));
    assert_results(&w, "taken", 1);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    /* The lookup gives up on an endless list, and on an empty response that claims to have more. */
    (void)HOOK(&w, .type = "unacknowledged", .id = "01B");
    for (size_t i = 0; i < 10; i++)
        answer_lookup_at(&w, 100, 100 * i, 200, alerts_response(&b, 100, NULL, true));
    (void)HOOK(&w, .type = "unacknowledged", .id = "01B");
    answer_lookup(&w, 200, alerts_response(&b, 0, NULL, true));
    assert_results(&w, "unknown", 2);
    assert_int_equal(pagerduty_lookup_count(global_of_world(&w)), 0);
    world_clear(&w);
}

static void a_lookup_lowers_its_limit_after_an_oversized_response(void **state)
{
    struct buf b CLEARED = BUF_EMPTY;
    char key[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, CONFIG WITH_API, key);
    (void)HOOK(&w, .type = "acknowledged");
    answer_lookup(&w, 200, NULL);
    answer_lookup_at(&w, 10, 0, 200, NULL);
    answer_lookup_at(&w, 1, 0, 200, NULL); /* This oversized alert is skipped. */
    answer_lookup_at(&w, 1, 1, 200, alerts_response(&b, 1, NULL, true));
    /* The last response was small, so the limit is reset. */
    answer_lookup_at(&w, 100, 2, 200, alerts_response(&b, 0, key, false));
    assert_results(&w, "taken", 1);
    /* Every alert is too large. */
    (void)HOOK(&w, .type = "unacknowledged", .id = "01B");
    answer_lookup(&w, 200, NULL);
    answer_lookup_at(&w, 10, 0, 200, NULL);
    for (size_t i = 0; pagerduty_lookup_count(global_of_world(&w)) > 0; i++)
        answer_lookup_at(&w, 1, i, 200, NULL);
    assert_results(&w, "unknown", 1);
    world_clear(&w);
}

static void stored_webhooks_survive_a_restart_in_order(void **state)
{
    struct buf b CLEARED = BUF_EMPTY;
    char key[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, CONFIG WITH_API, key);
    assert_answer(&w, HOOK(&w, .type = "acknowledged", .ago_ms = 1000), 202, "searching");
    assert_answer(&w, HOOK(&w, .type = "acknowledged", .ago_ms = 1000), 202, "searching");
    assert_answer(&w, HOOK(&w, .type = "unacknowledged", .id = "01B"), 202, "searching");
    assert_answer(&w, web(&w, "GET", "/metrics", "", ""), 200,
                  "tocsin_global_pagerduty_webhooks_pending 2\n");
    world_restart(&w);
    answer_lookup(&w, 200, alerts_response(&b, 0, key, false));
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    assert_string_equal(newest(&w)->facts.shared.acks.v[0].user, "Ann Example");
    answer_lookup(&w, 200, alerts_response(&b, 0, key, false));
    assert_string_equal(incident_state(newest(&w)), "triggered");
    world_restart(&w);
    assert_int_equal(pagerduty_lookup_count(global_of_world(&w)), 0);
    world_clear(&w);
}

/* Responds to all pending lookups, giving PagerDuty incident P<n> the alert key keys[n]. Returns
 * the number of lookups that were pending. */
static size_t answer_lookups(struct world *w, char (*keys)[DEDUP_KEY_N + 1], int status)
{
    static const char prefix[] = "http://api/incidents/P";
    struct buf b CLEARED = BUF_EMPTY;
    size_t running = 0;

    for (size_t n = 0, sent_n = w->sent.n; n < sent_n; n++) {
        struct engine_input in = {.kind = ENGINE_DELIVERED};
        struct page_sent *s = &w->sent.v[n];

        if (s->done || !str_starts(str_from(s->url), str_from(prefix)))
            continue;
        s->done = true;
        in.delivery = (struct engine_delivery){
            .send_id = s->id,
            .outcome = SEND_ANSWERED,
            .status = status,
            .body = str_from(
                alerts_response(&b, 0, keys[strtoul(s->url + strlen(prefix), NULL, 10)], false)),
            .retry_after_ms = -1};
        world_step(w, &in);
        running++;
    }
    return running;
}

static void sixty_simultaneous_acknowledgements_are_all_applied(void **state)
{
    char keys[60][DEDUP_KEY_N + 1], name[16];
    const struct incident *i;
    struct world w;
    size_t n = 0;

    (void)state;
    setup(&w, CONFIG WITH_API, keys[0]);
    for (uint64_t seq = 2; seq <= ARRAY_SIZE(keys); seq++) {
        (void)snprintf(name, sizeof(name), "A%lu", seq);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = seq, .fp = seq, .episode = seq, .name = name);
        deliver_all(&w);
    }
    for (i = incident_first(global_of_world(&w)); i != NULL; i = incident_next(i)) {
        VEC_EACH (&i->facts.paged, struct sent_page *, p) {
            if ((*p)->key[0] != '\0')
                memcpy(keys[n], (*p)->key, sizeof(keys[n]));
        }
        (void)snprintf(name, sizeof(name), "P%zu", n++);
        assert_answer(&w, HOOK(&w, .type = "acknowledged", .id = name, .incident = name), 202,
                      "searching");
    }
    assert_int_equal(answer_lookups(&w, keys, 429), 8);
    assert_int_equal(answer_lookups(&w, keys, 200), 0);
    advance(&w, MS_PER_S);
    while (answer_lookups(&w, keys, 200) > 0)
        continue;
    assert_results(&w, "taken", 60);
    for (i = incident_first(global_of_world(&w)); i != NULL; i = incident_next(i))
        assert_string_equal(incident_state(i), "acknowledged");
    world_clear(&w);
}

static void a_lookup_that_fails_for_an_hour_is_abandoned(void **state)
{
    char key[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, CONFIG WITH_API, key);
    (void)HOOK(&w, .type = "acknowledged");
    for (int minute = 0; minute <= 61; minute++) {
        assert_results(&w, "failed", 0);
        answer_lookup(&w, 401, "{}");
        advance(&w, MS_PER_MIN);
    }
    assert_results(&w, "failed", 1);
    world_clear(&w);
}

/* No new page is opened, because PagerDuty is already notifying the current assignee. */
static void an_unack_in_pagerduty_keeps_the_existing_page(void **state)
{
    char key[DEDUP_KEY_N + 1];
    struct world w;

    (void)state;
    setup(&w, CONFIG HOOKS, key);
    (void)HOOK(&w, .type = "acknowledged", .key = key);
    run(&w, MS_PER_MIN);
    (void)HOOK(&w, .type = "unacknowledged", .key = key, .id = "01B");
    run(&w, 5 * MS_PER_MIN);
    (void)incident_request(&w, newest(&w), "ack", "");
    run(&w, 10000);
    VEC_EACH (&w.sent, const struct page_sent, s)
        assert_true(strcmp(s->url, "http://pd/") != 0 ||
                    (strstr(s->body, key) != NULL && strstr(s->body, "\"resolve\"") == NULL));
    assert_non_null(strstr(last_to(&w, "http://pd/"), "\"acknowledge\""));
    world_clear(&w);
}

/* M3: whether or not an ack is delayed, it does not cover alerts that joined after its page. */
static void an_ack_covers_only_the_paged_alerts(void **state UNUSED)
{
    for (int late = 0; late < 2; late++) {
        char key[DEDUP_KEY_N + 1];
        struct world w;

        setup(&w, CONFIG HOOKS, key);
        advance(&w, MS_PER_S);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2);
        advance(&w, MS_PER_MIN);
        (void)HOOK(&w, .type = "acknowledged", .key = key, .ago_ms = late ? 21 * MS_PER_MIN : 0);
        assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 1);
        world_clear(&w);
    }
}

static void a_late_acknowledgement_does_not_override_a_later_action(void **state)
{
    static const char *const actions[][2] = {{"unack", "{\"comment\":\"at PagerDuty\"}"},
                                             {"escalate", ""},
                                             {"reassign", "{\"team\":\"db\"}"}};
    static const char config[] =
        "receivers: [{name: pd, pagerduty_configs: [{routing_key: k, url: 'http://pd/'}]}]\n"
        "teams:\n"
        "- {name: root, escalation_policy: p}\n"
        "- {name: db, parent: root, owns: ['team=\"db\"'], escalation_policy: p}\n"
        "escalation_policies: [{name: p, steps: [{notify: [{receiver: pd}], delay: 9m}]}]\n" HOOKS;

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(actions); n++) {
        char key[DEDUP_KEY_N + 1];
        struct world w;

        setup(&w, config, key);
        run(&w, 20000);
        if (n == 0)
            (void)incident_request(&w, newest(&w), "ack", "");
        (void)incident_request(&w, newest(&w), actions[n][0], actions[n][1]);
        run(&w, 10000);
        world_restart(&w);
        assert_answer(&w, HOOK(&w, .type = "acknowledged", .key = key, .ago_ms = 15000), 200,
                      "old");
        assert_string_equal(incident_state(newest(&w)), "triggered");
        assert_answer(&w, HOOK(&w, .type = "acknowledged", .key = key, .id = "01B"), 200, "taken");
        assert_string_equal(incident_state(newest(&w)), "acknowledged");
        world_clear(&w);
    }
}

static void a_page_with_an_ignored_acknowledgement_is_not_reused(void **state)
{
    static const char config[] =
        "receivers:\n"
        "- {name: pd, pagerduty_configs: [{routing_key: k, url: 'http://pd/'}]}\n"
        "- {name: lead, webhook_configs: [{url: 'http://lead/'}]}\n"
        "teams: [{name: root, escalation_policy: p}]\n"
        "escalation_policies:\n"
        "- name: p\n"
        "  steps: [{notify: [{receiver: pd}], delay: 2m}, {notify: [{receiver: lead}], delay: "
        "2m}]\n" HOOKS;
    char key[DEDUP_KEY_N + 1];
    size_t new_pages = 0;
    struct world w;

    (void)state;
    setup(&w, config, key);
    run(&w, 20000);
    (void)incident_request(&w, newest(&w), "escalate", "");
    assert_answer(&w, HOOK(&w, .type = "acknowledged", .key = key, .ago_ms = 5000), 200, "old");
    run(&w, 3 * MS_PER_MIN);
    VEC_EACH (&w.sent, const struct page_sent, s)
        new_pages += strcmp(s->url, "http://pd/") == 0 && strstr(s->body, key) == NULL;
    assert_int_equal(new_pages, 1);
    world_clear(&w);
}

static void an_acknowledgement_that_arrives_after_its_end_is_ignored(void **state)
{
    char key[DEDUP_KEY_N + 1];
    struct relay ab = {0};
    struct world a, b;

    (void)state;
    setup(&a, CONFIG HOOKS CLUSTER, key);
    world_init_config(&b, "g2", CONFIG HOOKS CLUSTER);
    heartbeat_with_holder(&b, fra_e1, UUID_A, "g1", "");
    SEND_ALERT(&b, fra_e1, UUID_A, .seq = 1);
    run(&a, 20000);
    advance(&b, 20000);
    (void)HOOK(&a, .type = "unacknowledged", .key = key, .id = "01B", .ago_ms = 10000);
    for (int n = 0; n < 3; n++)
        relay(&ab, &a, &b, fra_e1, UUID_A);
    assert_answer(&b, HOOK(&b, .type = "acknowledged", .key = key, .ago_ms = 15000), 200, "old");
    world_restart(&a);
    assert_answer(&a, HOOK(&a, .type = "acknowledged", .key = key, .ago_ms = 15000), 200, "old");
    assert_string_equal(incident_state(newest(&a)), "triggered");
    (void)HOOK(&a, .type = "acknowledged", .key = key, .id = "01C", .ago_ms = 5000);
    assert_string_equal(incident_state(newest(&a)), "acknowledged");
    /* Events are ordered by when they occurred, not by when their webhooks arrived. */
    (void)HOOK(&a, .type = "unacknowledged", .key = key, .id = "01D", .ago_ms = 4000);
    (void)HOOK(&a, .type = "acknowledged", .key = key, .id = "01E", .ago_ms = 3000);
    assert_string_equal(incident_state(newest(&a)), "acknowledged");
    world_clear(&a);
    world_clear(&b);
}

static void an_acknowledgement_of_a_standby_page_applies(void **state)
{
    static const char edge_key[] = "0123456789abcdeffedcba9876543210";
    char key[DEDUP_KEY_N + 1], id[STANDBY_ID_N + 1], body[600];
    struct world w;

    (void)state;
    setup(&w, CONFIG HOOKS, key);
    standby_make_id(id, STR("fra1"), STR("A"), STR_EMPTY);
    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"stream\":\"" UUID_A "\",\"mirrors\":[],\"standby\":[{\"incident\":"
                   "\"%s\",\"steps\":1,\"step_at_ms\":%ld,\"next_ms\":60000,\"by\":\"e1\","
                   "\"pages\":[{\"id\":\"%.16s\",\"to\":\"pd\",\"as\":\"%s\",\"at_ms\":%ld,"
                   "\"step\":1}]}]}",
                   id, w.now.wall_ms, edge_key, id, w.now.wall_ms);
    assert_int_equal(world_status(&w, world_post(&w, fra_e1, "journal", body)), 200);
    run(&w, 20000);
    world_restart(&w);
    assert_answer(&w, HOOK(&w, .type = "acknowledged", .key = edge_key), 200, "taken");
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    run(&w, 10000);
    assert_answer(&w, HOOK(&w, .type = "unacknowledged", .key = edge_key, .id = "01B"), 200,
                  "taken");
    assert_string_equal(incident_state(newest(&w)), "triggered");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_ack_in_pagerduty_stops_escalation),
        cmocka_unit_test(an_unack_in_pagerduty_resumes_escalation),
        cmocka_unit_test(a_handover_in_pagerduty_revokes_the_ack),
        cmocka_unit_test(a_late_unack_revokes_only_older_acks),
        cmocka_unit_test(a_merge_in_pagerduty_is_not_an_ack),
        cmocka_unit_test(a_resolve_in_pagerduty_acks_a_firing_incident),
        cmocka_unit_test(a_webhook_requires_a_valid_signature),
        cmocka_unit_test(irrelevant_events_are_accepted_and_ignored),
        cmocka_unit_test(an_incident_without_a_key_is_looked_up_by_its_alerts),
        cmocka_unit_test(a_lookup_paginates_through_all_alerts),
        cmocka_unit_test(a_lookup_lowers_its_limit_after_an_oversized_response),
        cmocka_unit_test(stored_webhooks_survive_a_restart_in_order),
        cmocka_unit_test(sixty_simultaneous_acknowledgements_are_all_applied),
        cmocka_unit_test(a_lookup_that_fails_for_an_hour_is_abandoned),
        cmocka_unit_test(an_unack_in_pagerduty_keeps_the_existing_page),
        cmocka_unit_test(an_ack_covers_only_the_paged_alerts),
        cmocka_unit_test(a_late_acknowledgement_does_not_override_a_later_action),
        cmocka_unit_test(a_page_with_an_ignored_acknowledgement_is_not_reused),
        cmocka_unit_test(an_acknowledgement_that_arrives_after_its_end_is_ignored),
        cmocka_unit_test(an_acknowledgement_of_a_standby_page_applies),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
