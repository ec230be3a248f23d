/* Tests pages that Twilio accepts but cannot deliver. The user's next contact method is then tried
 * without its usual delay. */
#include "tests/unit/global/cluster_pair.h"
#include "tests/unit/global/phone_world.h"

#define PEOPLE(ann) \
    PHONE_RECEIVERS \
    "- {name: chat, webhook_configs: [{url: 'http://chat/'}]}\n" \
    "users:\n" \
    "- {name: ann, contacts: {phone: '+49 171 1'}, notify: [" ann "]}\n" \
    "- {name: bob, contacts: {phone: '+49 171 2'}, notify: [{receiver: sms}]}\n" \
    "teams: [{name: root, escalation_policy: sre}]\n" \
    "escalation_policies: [{name: sre, steps: [{notify: [{user: ann}], delay: 10m}, " \
    "{notify: [{user: bob}], delay: 10m}]}]\n"
#define NODES \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

static void setup(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    deliver_all(w);
    assert_int_equal(w->sent.n, 1);
}

/* Posts to node `to` a Twilio status report for message `n` of node `of`. */
static void report(struct world *to, const struct world *of, size_t n, const char *status,
                   const char *code)
{
    char query[1024];
    const char *what =
        strstr(of->sent.v[n].url, "/Calls.json") != NULL ? "CallStatus" : "MessageStatus";
    uint64_t request = code != NULL
                           ? POST(to, report_query(of, n, query), {"ErrorCode", code, what, status})
                           : POST(to, report_query(of, n, query), {what, status});

    assert_true(query[0] != '\0');
    assert_int_equal(world_status(to, request), 204);
}

static void an_undelivered_page_starts_the_next_contact_method(void **state)
{
    struct world w;

    (void)state;
    setup(&w, PEOPLE("{receiver: sms}, {receiver: chat, after: 1m}, {receiver: call, after: 3m}"));
    report(&w, &w, 0, "sent", NULL);
    assert_int_equal(w.sent.n, 1);
    report(&w, &w, 0, "undelivered", "30003");
    assert_int_equal(w.sent.n, 2);
    assert_string_equal(w.sent.v[1].url, "http://chat/");
    deliver_all(&w);
    report(&w, &w, 0, "undelivered", "30003"); /* A duplicate report has no effect. */
    advance_with_duty(&w, fra_e1, UUID_A, 170 * MS_PER_S);
    assert_int_equal(w.sent.n, 2);
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200,
                  "the phone is turned off or has no signal (Twilio error 30003)");
    assert_answer(&w, web(&w, "GET", "/metrics", "", ""), 200,
                  "tocsin_global_pages_undelivered_total 1\n");
    world_clear(&w);
}

/* A message that Twilio rejects immediately is handled like an undelivered one. */
static void a_rejected_page_starts_the_next_contact_method(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", PEOPLE("{receiver: sms}, {receiver: call, after: 3m}"));
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver(&w, 0, SEND_ANSWERED, 400);
    tick(&w);
    assert_int_equal(w.sent.n, 2);
    world_clear(&w);
}

/* The user may have heard the phone ring, so the step keeps its full delay. The next contact method
 * is still tried immediately. */
static void an_unanswered_call_starts_the_next_method_but_not_step(void **state)
{
    struct world w;

    (void)state;
    setup(&w, PEOPLE("{receiver: call}, {receiver: sms, after: 3m}"));
    report(&w, &w, 0, "no-answer", NULL);
    assert_int_equal(w.sent.n, 2);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 9 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 2);
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 3);
    world_clear(&w);
}

static void the_next_step_is_due_when_no_page_was_delivered(void **state)
{
    struct world w;

    (void)state;
    setup(&w, PEOPLE("{receiver: sms}"));
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
    assert_int_equal(w.sent.n, 1);
    report(&w, &w, 0, "failed", "30034");
    assert_int_equal(w.sent.n, 2);
    assert_non_null(strstr(w.sent.v[1].body, "To=%2B491712"));
    world_clear(&w);
}

/* The reminder is still sent because the phone may be reachable again by then. */
static void a_reminder_is_still_sent_after_a_failed_delivery(void **state)
{
    struct world w;

    (void)state;
    setup(&w, PEOPLE("{receiver: sms}, {receiver: sms, after: 2m}, {receiver: call, after: 5m}"));
    report(&w, &w, 0, "undelivered", "30003");
    assert_int_equal(w.sent.n, 2);
    assert_non_null(strstr(w.sent.v[1].url, "/Calls.json"));
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 3);
    assert_non_null(strstr(w.sent.v[2].url, "/Messages.json"));
    world_clear(&w);
}

static void a_failure_report_after_an_ack_sends_no_page(void **state)
{
    struct world w;

    (void)state;
    setup(&w, PEOPLE("{receiver: sms}, {receiver: call, after: 3m}"));
    (void)incident_request(&w, newest(&w), "ack", "");
    deliver_all(&w);
    report(&w, &w, 0, "undelivered", "30003");
    deliver_all(&w);
    assert_int_equal(pages_to(&w, "https://api.twilio.com/2010-04-01/Accounts/AC1/Calls.json"), 0);
    world_clear(&w);
}

/* Twilio reports the failure to the node that did not send the page. */
static void a_report_is_replicated_to_the_paging_node(void **state)
{
    struct cluster_pair *p =
        pair_new(PEOPLE("{receiver: sms}, {receiver: call, after: 3m}") NODES, NULL);
    struct world *w = &p->v[0];

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_confirm_mirrors(p);
    pair_run(p, 100);
    assert_int_equal(w->sent.n + p->v[1].sent.n, 1);
    deliver_all(w);
    report(&p->v[1], w, 0, "undelivered", "30003");
    pair_run(p, 2 * MS_PER_S);
    assert_int_equal(w->sent.n, 2);
    assert_int_equal(p->v[1].sent.n, 0);
    /* An SMS reply that one node has processed is not processed again by the other node. */
    assert_answer(&p->v[1], TEXT(&p->v[1], "+491712", SM("1"), "1"), 200,
                  "no incidents to acknowledge");
    pair_run(p, 2 * MS_PER_S);
    assert_answer(w, TEXT(w, "+491712", SM("1"), "1"), 200, "already been processed");
    pair_free(p);
}

static size_t count_timeline_entries(struct world *w, const char *what)
{
    const struct incident *i = newest(w);
    size_t n = 0;

    for (size_t k = 0; k < i->timeline.n; k++)
        n += str_eq_c(timeline_read_entry(&i->timeline.v[k]).what, what);
    return n;
}

static void a_restart_does_not_process_a_report_again(void **state)
{
    struct cluster_pair *p =
        pair_new(PEOPLE("{receiver: sms}, {receiver: call, after: 3m}") NODES, NULL);
    struct world *w = &p->v[0];

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_confirm_mirrors(p);
    pair_run(p, 100);
    deliver_all(w);
    report(&p->v[1], w, 0, "undelivered", "30003");
    pair_run(p, 2 * MS_PER_S);
    pair_confirm_mirrors(p);
    edges_confirm_mirrors(w);
    assert_int_equal(count_timeline_entries(w, "not delivered"), 1);
    world_restart(w);
    edges_confirm_mirrors(w);
    assert_int_equal(count_timeline_entries(w, "not delivered"), 1);
    pair_free(p);
}

static void replies_work_with_the_longest_node_name(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "tocsin-global-0-observability-platform-production-eu-central-1a",
                      PEOPLE("{receiver: sms}"));
    assert_int_equal(strlen(w.options.node), IDENTITY_NAME_MAX);
    assert_answer(&w, TEXT(&w, "+491711", SM("1"), "1"), 200, "no incidents to acknowledge");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_undelivered_page_starts_the_next_contact_method),
        cmocka_unit_test(a_rejected_page_starts_the_next_contact_method),
        cmocka_unit_test(an_unanswered_call_starts_the_next_method_but_not_step),
        cmocka_unit_test(the_next_step_is_due_when_no_page_was_delivered),
        cmocka_unit_test(a_reminder_is_still_sent_after_a_failed_delivery),
        cmocka_unit_test(a_failure_report_after_an_ack_sends_no_page),
        cmocka_unit_test(a_report_is_replicated_to_the_paging_node),
        cmocka_unit_test(a_restart_does_not_process_a_report_again),
        cmocka_unit_test(replies_work_with_the_longest_node_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
