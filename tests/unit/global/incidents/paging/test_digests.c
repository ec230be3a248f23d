/* Tests how a person's pages are combined into digests, and what a response to a digest does. */
#include "common/core/notify/digest.h"
#include "tests/unit/global/phone_world.h"

#define BOB "+491712"
#define SMS "{receiver: sms}"
#define CALL "{receiver: call}"
/* Ann is paged for all alerts except those of team net, which page Bob. */
#define CONFIG(ann) \
    PHONE_RECEIVERS \
    "- {name: hook, webhook_configs: [{url: 'http://hook/'}]}\n" \
    "- {name: each, digest: false, twilio_configs: [{" ACCOUNT "}]}\n" \
    "- {name: batch, digest: true, webhook_configs: [{url: 'http://batch/'}]}\n" \
    "users:\n" \
    "- {name: ann, contacts: {phone: '" ANN "'}, notify: [" ann "]}\n" \
    "- {name: bob, contacts: {phone: '" BOB "'}, notify: [" SMS "]}\n" \
    "teams: [{name: root, escalation_policy: sre},\n" \
    "        {name: net, parent: root, owns: ['team=net'], escalation_policy: net}]\n" \
    "escalation_policies: [{name: sre, steps: [{notify: [{user: ann}], delay: 30m}]},\n" \
    "                      {name: net, steps: [{notify: [{user: bob}], delay: 30m}]}]\n"

static uint64_t last_seq;

static void setup(struct world *w, const char *config)
{
    last_seq = 0;
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
}

/* Sends the alerts named "A<first>" to "A<last>", one at a time. */
static void send_alerts(struct world *w, unsigned first, unsigned last, struct test_alert alert)
{
    char name[16];

    for (unsigned n = first; n <= last; n++) {
        (void)snprintf(name, sizeof(name), "A%u", n);
        alert.name = name;
        alert.seq = ++last_seq;
        alert.fp = alert.episode = n;
        (void)send_alert_row(w, fra_e1, UUID_A, alert);
        deliver_all(w);
    }
}

#define FIRE(w, first, last) send_alerts((w), (first), (last), (struct test_alert){0})
#define RESOLVE(w, first, last) \
    send_alerts((w), (first), (last), (struct test_alert){.state = "resolved"})

static void run_seconds(struct world *w, int seconds)
{
    for (int s = 0; s < seconds; s++) {
        advance_with_duty(w, fra_e1, UUID_A, MS_PER_S);
        deliver_all(w);
    }
}

static size_t acknowledged(struct world *w)
{
    size_t n = 0;

    for (const struct incident *i = incident_first(global_of_world(w)); i; i = incident_next(i))
        n += incident_acked(i);
    return n;
}

/* Returns the ID of the first digest that has listed the newest incident. */
static uint64_t newest_digest(struct world *w)
{
    assert_true(newest(w)->digests.n > 0);
    return newest(w)->digests.v[0].id;
}

static void code_of(uint64_t digest, char ret[16])
{
    (void)snprintf(ret, 16, "%u", digest_code(digest));
}

static void the_first_page_is_immediate_and_the_rest_follow_in_one_digest(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(SMS));
    FIRE(&w, 1, 30);
    assert_int_equal(w.sent.n, 1);
    assert_int_equal(world_metric(&w, "tocsin_global_pages_queued"), 29);
    run_seconds(&w, 59);
    assert_int_equal(w.sent.n, 1);
    run_seconds(&w, 1);
    assert_int_equal(w.sent.n, 2);
    assert_contains(last_page(&w)->body, "29+incidents+at+fra1");
    assert_int_equal(world_metric(&w, "tocsin_global_pages_queued"), 0);
    assert_int_equal(world_metric(&w, "tocsin_global_page_digests_total"), 1);
    run_seconds(&w, 60);
    FIRE(&w, 31, 31); /* A minute has passed since the last message. */
    assert_int_equal(w.sent.n, 3);
    world_clear(&w);
}

static void a_webhook_gets_digests_only_if_it_asks_for_them(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG("{receiver: hook}, {receiver: batch}"));
    FIRE(&w, 1, 5);
    run_seconds(&w, 60);
    assert_int_equal(pages_to(&w, "http://hook/"), 5);
    assert_int_equal(pages_to(&w, "http://batch/"), 2);
    assert_contains(last_to(&w, "http://batch/"), "\"count\":4");
    world_clear(&w);
}

static void another_person_does_not_wait_for_the_digest(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(SMS));
    FIRE(&w, 1, 30);
    send_alerts(&w, 31, 31, (struct test_alert){.team = "net"});
    assert_int_equal(w.sent.n, 2);
    assert_contains(last_page(&w)->body, "To=%2B491712");
    world_clear(&w);
}

static void people_take_turns_at_a_rate_limited_account(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG("{receiver: each}"));
    FIRE(&w, 1, 30);
    send_alerts(&w, 31, 31, (struct test_alert){.team = "net"});
    assert_int_equal(w.sent.n, 5);
    run_seconds(&w, 2);
    assert_int_equal(w.sent.n, 7);
    assert_contains(last_page(&w)->body, "To=%2B491712");
    run_seconds(&w, 24);
    assert_int_equal(w.sent.n, 31);
    world_clear(&w);
}

static void a_reply_code_acknowledges_exactly_its_digest(void **state)
{
    struct world w;
    char code[16];

    (void)state;
    setup(&w, CONFIG(SMS));
    FIRE(&w, 1, 10);
    run_seconds(&w, 60);
    code_of(newest_digest(&w), code);
    assert_contains(last_page(&w)->body, code);
    assert_contains(last_page(&w)->body, "Still+unacknowledged");
    FIRE(&w, 11, 15);
    run_seconds(&w, 60);
    FIRE(&w, 16, 17);
    world_restart(&w);
    assert_answer(&w, TEXT(&w, BOB, SM("1"), code), 200, "Nothing was acknowledged");
    assert_answer(&w, TEXT(&w, ANN, SM("2"), "1"), 200, code);
    assert_int_equal(acknowledged(&w), 0);
    assert_answer(&w, TEXT(&w, ANN, SM("3"), code), 200, "Acknowledged 10 incidents.");
    assert_int_equal(acknowledged(&w), 10);
    assert_true(incident_acked(incident_first(global_of_world(&w))));
    assert_answer(&w, TEXT(&w, ANN, SM("4"), code), 200, "are already acknowledged");
    world_clear(&w);
}

static void a_reply_needs_no_code_if_one_digest_is_outstanding(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(SMS));
    FIRE(&w, 1, 10);
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "1"), 200, "Acknowledged: A1.");
    run_seconds(&w, 60);
    FIRE(&w, 11, 12); /* Ann has not been sent these yet. */
    assert_answer(&w, TEXT(&w, ANN, SM("2"), "1"), 200, "Acknowledged 9 incidents.");
    assert_int_equal(acknowledged(&w), 10);
    world_clear(&w);
}

static void a_key_press_acknowledges_the_incidents_of_the_call(void **state)
{
    struct world w;
    char query[64];

    (void)state;
    setup(&w, CONFIG(CALL));
    FIRE(&w, 1, 10);
    run_seconds(&w, 60);
    assert_int_equal(w.sent.n, 2);
    (void)snprintf(query, sizeof(query), "incident=%016lx&user=ann", newest_digest(&w));
    FIRE(&w, 11, 11);
    assert_answer(&w, POST(&w, query, {"CallSid", CA("1"), "Digits", "1"}), 200,
                  "Acknowledged 10 incidents.");
    assert_int_equal(acknowledged(&w), 10);
    world_clear(&w);
}

static void an_acknowledgement_cancels_the_queued_calls(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(CALL));
    FIRE(&w, 1, 10);
    (void)web(&w, "POST", "/api/v1/incidents/acts", "",
              "{\"act\":\"ack\",\"matchers\":[\"severity=critical\"]}");
    assert_int_equal(acknowledged(&w), 10);
    run_seconds(&w, 180);
    assert_int_equal(w.sent.n, 1);
    world_clear(&w);
}

static void a_reassignment_cancels_the_queued_page(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(SMS));
    FIRE(&w, 1, 2);
    (void)incident_request(&w, newest(&w), "reassign", "{\"user\":\"bob\"}");
    run_seconds(&w, 120);
    assert_int_equal(w.sent.n, 2);
    assert_contains(last_page(&w)->body, "To=%2B491712");
    world_clear(&w);
}

static void the_api_shows_and_acknowledges_a_digest(void **state)
{
    struct world w;
    char path[64];

    (void)state;
    setup(&w, CONFIG(SMS));
    FIRE(&w, 1, 5);
    run_seconds(&w, 60);
    (void)snprintf(path, sizeof(path), "/api/v1/digests/%016lx", newest_digest(&w));
    assert_answer(&w, web(&w, "GET", path, "", ""), 200, newest(&w)->id);
    assert_answer(&w, web(&w, "GET", "/api/v1/digests/0123456789abcdef", "", ""), 404, "not found");
    assert_answer(&w, web(&w, "GET", "/api/v1/digests/x", "", ""), 404, "not found");
    (void)snprintf(path, sizeof(path), "/api/v1/digests/%016lx/ack", newest_digest(&w));
    (void)incident_request(&w, newest(&w), "ack", "");
    assert_answer(&w, web(&w, "POST", path, "", ""), 200,
                  "\"acknowledged\":4,\"already_acknowledged\":1");
    world_clear(&w);
}

static void an_undelivered_digest_falls_back_for_all_its_incidents(void **state)
{
    struct world w;
    char query[1024];

    (void)state;
    setup(&w, CONFIG(SMS ", {receiver: hook, after: 10m}"));
    FIRE(&w, 1, 5);
    run_seconds(&w, 60);
    (void)POST(&w, report_query(&w, 1, query), {"MessageStatus", "undelivered"});
    deliver_all(&w);
    assert_int_equal(pages_to(&w, "http://hook/"), 4);
    world_clear(&w);
}

static void a_failed_digest_is_retried_together_with_newer_pages(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(SMS));
    FIRE(&w, 1, 5);
    advance_with_duty(&w, fra_e1, UUID_A, 60 * MS_PER_S);
    deliver(&w, 1, SEND_ANSWERED, 503);
    FIRE(&w, 6, 6);
    run_seconds(&w, 10);
    assert_int_equal(w.sent.n, 3);
    assert_contains(last_page(&w)->body, "5+incidents");
    world_clear(&w);
}

static void queued_pages_survive_a_restart(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(SMS));
    FIRE(&w, 1, 10);
    world_restart(&w);
    run_seconds(&w, 65);
    assert_int_equal(w.sent.n, 2);
    assert_contains(last_page(&w)->body, "9+incidents");
    world_clear(&w);
}

static void follow_ups_are_combined_and_do_not_delay_a_page(void **state)
{
    struct world w;
    size_t before;

    (void)state;
    setup(&w, CONFIG(SMS));
    FIRE(&w, 1, 20);
    run_seconds(&w, 120);
    RESOLVE(&w, 1, 20);
    run_seconds(&w, 30);
    before = w.sent.n;
    FIRE(&w, 21, 21);
    assert_int_equal(w.sent.n, before + 1);
    run_seconds(&w, 180);
    assert_in_range(w.sent.n, 4, 5);
    assert_contains(w.sent.v[2].body, "resolved");
    world_clear(&w);
}

static void an_incident_that_resolves_in_the_queue_is_not_sent(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(SMS));
    FIRE(&w, 1, 5);
    RESOLVE(&w, 2, 3);
    run_seconds(&w, 120);
    assert_int_equal(w.sent.n, 2);
    assert_contains(last_page(&w)->body, "2+incidents");
    world_clear(&w);
}

static bool has_hint(struct world *w, const char *text)
{
    uint64_t id = world_request(w, fra_e1, "GET", "/federation/v1/directives",
                                "stream=" UUID_A "&epoch=0&since=0", "");

    return strstr(world_answer(w, id)->body, text) != NULL;
}

/* If the global tier fails, the edges must not wait 30 minutes for the next step. */
static void standby_does_not_count_a_queued_page_as_sent(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG(SMS));
    FIRE(&w, 1, 2);
    run_seconds(&w, 5);
    assert_true(has_hint(&w, "next_ms\\\":0,"));
    run_seconds(&w, 60);
    assert_false(has_hint(&w, "next_ms\\\":0,"));
    assert_true(has_hint(&w, "next_ms\\\":1800000,"));
    world_clear(&w);
}

static void the_confirmation_names_an_incident_that_was_reassigned(void **state UNUSED)
{
    struct world w;
    char code[16];

    setup(&w, CONFIG(SMS));
    FIRE(&w, 1, 3);
    run_seconds(&w, 60);
    code_of(newest_digest(&w), code);
    (void)incident_request(&w, newest(&w), "reassign", "{\"team\":\"root\"}");
    assert_answer(&w, TEXT(&w, ANN, SM("1"), code), 200, "was reassigned.");
    assert_int_equal(acknowledged(&w), 2);
    assert_false(incident_acked(newest(&w)));
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_page_is_immediate_and_the_rest_follow_in_one_digest),
        cmocka_unit_test(a_webhook_gets_digests_only_if_it_asks_for_them),
        cmocka_unit_test(another_person_does_not_wait_for_the_digest),
        cmocka_unit_test(people_take_turns_at_a_rate_limited_account),
        cmocka_unit_test(a_reply_code_acknowledges_exactly_its_digest),
        cmocka_unit_test(a_reply_needs_no_code_if_one_digest_is_outstanding),
        cmocka_unit_test(a_key_press_acknowledges_the_incidents_of_the_call),
        cmocka_unit_test(an_acknowledgement_cancels_the_queued_calls),
        cmocka_unit_test(a_reassignment_cancels_the_queued_page),
        cmocka_unit_test(the_api_shows_and_acknowledges_a_digest),
        cmocka_unit_test(an_undelivered_digest_falls_back_for_all_its_incidents),
        cmocka_unit_test(a_failed_digest_is_retried_together_with_newer_pages),
        cmocka_unit_test(queued_pages_survive_a_restart),
        cmocka_unit_test(standby_does_not_count_a_queued_page_as_sent),
        cmocka_unit_test(follow_ups_are_combined_and_do_not_delay_a_page),
        cmocka_unit_test(an_incident_that_resolves_in_the_queue_is_not_sent),
        cmocka_unit_test(the_confirmation_names_an_incident_that_was_reassigned),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
