/* Tests acknowledging by text message and by pressing a key during a call. */
#define PHONE_SETTINGS ", digest: false"
#include "global/core/api/webhooks/twilio_acks.h"
#include "tests/unit/global/phone_world.h"

#include "common/core/escalation/reopen.h"

static void setup(struct world *w)
{
    world_init_config(w, "g1", PHONES);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    deliver_all(w);
    assert_int_equal(w->sent.n, 2);
}

static void a_text_message_acknowledges_once(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    assert_answer(&w, TEXT(&w, ANN, SM("1"), " Ack. "), 200, "<Message>Acknowledged: A.</Message>");
    assert_true(incident_acked(newest(&w)));
    assert_string_equal(newest(&w)->facts.shared.acks.v[0].user, "ann");
    assert_string_equal(newest(&w)->facts.shared.acks.v[0].comment, "via text message " SM("1"));
    assert_answer(&w, TEXT(&w, ANN, SM("1"), " Ack. "), 200, "Acknowledged: A.");
    assert_answer(&w, TEXT(&w, ANN, SM("2"), "1"), 200, "A was already acknowledged by ann.");
    assert_int_equal(newest(&w)->facts.shared.acks.n, 1);
    /* A replayed request acknowledges nothing, even if its field boundaries are shifted. */
    (void)incident_request(&w, newest(&w), "unack", "");
    assert_answer(&w, TEXT(&w, ANN, SM("1"), " Ack. "), 200, "already been processed");
    assert_answer(&w, TEXT(&w, ANN, SM("1") "NumMedia0", " Ack. "), 400,
                  "no valid CallSid or MessageSid");
    assert_false(incident_acked(newest(&w)));
    world_clear(&w);
}

static void a_reply_with_its_code_confirms_a_test_page(void **state)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};
    const char *link = NULL;
    struct world w;
    char code[5];

    (void)state;
    setup(&w);
    in.request = (struct engine_request){.id = w.next_request++,
                                         .listener = LISTENER_WEB,
                                         .who = {.kind = PRINCIPAL_USER, .user = STR("ann")},
                                         .method = STR("POST"),
                                         .path = STR("/api/v1/test-page"),
                                         .content_type = STR("application/json"),
                                         .body = STR("{}")};
    world_step(&w, &in);
    for (size_t i = 2; i < w.sent.n && link == NULL; i++)
        link = strstr(w.sent.v[i].body, "%3Ft%3Dtest");
    assert_non_null(link);
    (void)snprintf(code, sizeof(code), "%.4s", link + strlen("%3Ft%3Dtest"));
    deliver_all(&w);
    assert_answer(&w, TEXT(&w, "+491712", SM("1"), code), 200, "This code was not recognized");
    assert_int_equal(world_metric(&w, "tocsin_global_test_pages_confirmed_total"), 0);
    assert_answer(&w, TEXT(&w, ANN, SM("2"), code), 200, "Your test page is confirmed.");
    assert_int_equal(world_metric(&w, "tocsin_global_test_pages_confirmed_total"), 1);
    assert_false(incident_acked(newest(&w)));
    world_clear(&w);
}

static void a_callback_requires_a_valid_signature(void **state)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};
    struct world w;

    (void)state;
    setup(&w);
    assert_answer(&w,
                  POST(&w, .fields = {"Body", "1", "From", ANN, "MessageSid", SM("1"), NULL},
                       .token = "guessed"),
                  403, "signature is missing or is not valid");
    in.request = (struct engine_request){.id = w.next_request++,
                                         .listener = LISTENER_WEB,
                                         .method = STR("POST"),
                                         .path = STR(PATH),
                                         .body = STR("Body=1&From=%2B491711&MessageSid=" SM("1"))};
    world_step(&w, &in);
    assert_answer(&w, in.request.id, 403, "signature is missing or is not valid");
    assert_answer(&w, web(&w, "GET", PATH, "", ""), 405, "only accepts POST");
    assert_false(incident_acked(newest(&w)));
    assert_int_equal(world_metric(&w, "tocsin_global_phone_answers_total{result=\"forged\"}"), 2);
    world_clear(&w);
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "1"), 404, "no receiver has answer_url set");
    world_clear(&w);
}

/* Another user has acknowledged and asked for help. The responder's reply stops the calls. */
static void a_responder_can_acknowledge_by_call_or_text(void **state)
{
    (void)state;
    for (int by_call = 0; by_call < 2; by_call++) {
        struct world w;
        char query[64];

        setup(&w);
        (void)incident_request(&w, newest(&w), "ack", "");
        (void)incident_request(&w, newest(&w), "responders", "{\"user\":\"ann\"}");
        deliver_all(&w);
        assert_true(requests_wait(&newest(&w)->facts));
        (void)snprintf(query, sizeof(query), "incident=%s&user=ann", newest(&w)->id);
        assert_answer(&w,
                      by_call ? POST(&w, query, {"CallSid", CA("1"), "Digits", "1", NULL})
                              : TEXT(&w, ANN, SM("1"), "1"),
                      200, "Acknowledged: A.");
        assert_false(requests_wait(&newest(&w)->facts));
        assert_answer(&w, TEXT(&w, ANN, SM("2"), "1"), 200, "was already acknowledged");
        world_clear(&w);
    }
}

static void the_response_explains_why_nothing_was_acknowledged(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    assert_answer(&w, TEXT(&w, "+4917199", SM("1"), "1"), 200,
                  "This phone number is not registered to receive pages.");
    assert_answer(&w, TEXT(&w, "+491712", SM("2"), "1"), 200,
                  "You have no incidents to acknowledge.");
    assert_answer(&w, TEXT(&w, ANN, SM("3"), "who is this?"), 200, "Reply 1 to acknowledge.");
    assert_false(incident_acked(newest(&w)));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    advance_with_duty(&w, fra_e1, UUID_A, RESOLVED_DELAY_MS);
    assert_answer(&w, TEXT(&w, ANN, SM("4"), "1"), 200, "A is already resolved.");
    world_clear(&w);
}

static void a_reply_needs_an_id_if_several_incidents_are_open(void **state)
{
    struct world w;
    char id[9], instruction[64];

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
    deliver_all(&w);
    (void)snprintf(id, sizeof(id), "%s", newest(&w)->id);
    (void)snprintf(instruction, sizeof(instruction), "Reply+%s+to+acknowledge.", id);
    assert_non_null(strstr(w.sent.v[2].body, instruction));
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "1"), 200, "You have 2 unacknowledged incidents.");
    assert_answer(&w, TEXT(&w, ANN, SM("4"), "1"), 200, id);
    assert_false(incident_acked(newest(&w)));
    assert_answer(&w, TEXT(&w, ANN, SM("2"), id), 200, "Acknowledged: B.");
    /* Replaying the earlier ambiguous reply does not acknowledge the remaining incident. */
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "1"), 200, "already been processed");
    assert_true(incident_acked(newest(&w)));
    assert_answer(&w, TEXT(&w, ANN, SM("3"), "1"), 200, "Acknowledged: A.");
    world_clear(&w);
}

static void a_keypress_acknowledges_the_incident_of_the_call(void **state)
{
    struct world w;
    char query[64];

    (void)state;
    setup(&w);
    (void)snprintf(query, sizeof(query), "incident=%s&user=ann", newest(&w)->id);
    assert_non_null(strstr(w.sent.v[0].body, "Reply+1+to+acknowledge."));
    assert_non_null(strstr(w.sent.v[1].body, "%3CGather+numDigits%3D%221%22"));
    assert_non_null(strstr(w.sent.v[1].body, newest(&w)->id));
    /* A different key may be an accident, so the call prompts again. */
    assert_answer(&w, POST(&w, query, {"CallSid", CA("1"), "Digits", "3", NULL}), 200,
                  "<Gather numDigits=\"1\" timeout=\"10\"><Say language=\"en-GB\">The incident was "
                  "not acknowledged.");
    assert_false(incident_acked(newest(&w)));
    assert_answer(&w, POST(&w, query, {"CallSid", CA("1"), "Digits", "1", NULL}), 200,
                  "<Say language=\"en-GB\">Acknowledged: A.</Say>");
    assert_string_equal(newest(&w)->facts.shared.acks.v[0].user, "ann");
    assert_answer(&w, POST(&w, "incident=0&user=ann", {"CallSid", CA("2"), "Digits", "1", NULL}),
                  200, "could not be found");
    world_clear(&w);
}

#define OWN_NUMBER(name) \
    "- {name: " name ", twilio_configs: [{account_sid: AC1, secret: token, from: '+1', " \
    "to: '+49 171 1', answer_url: '" URL "'}]}\n"

static void assert_reply_acknowledges(const char *config)
{
    struct world w;

    world_init_config(&w, "g1", config);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    (void)TEXT(&w, ANN, SM("1"), "1");
    assert_true(incident_acked(newest(&w)));
    world_clear(&w);
}

/* The phone number can be set in a receiver instead of a user's contacts. That receiver may belong
 * to a user, or be one of many team receivers with the same number. */
static void a_reply_from_a_number_set_in_a_receiver_is_accepted(void **state)
{
    struct buf b CLEARED = BUF_EMPTY;

    (void)state;
    assert_reply_acknowledges("receivers:\n" OWN_NUMBER(
        "ann-sms") "users: [{name: ann, notify: [{receiver: ann-sms}]}]\n"
                   "teams: [{name: root, escalation_policy: sre}]\n"
                   "escalation_policies: [{name: sre, steps: [{notify: [{user: ann}]}]}]\n");
    buf_add_str(&b, STR("receivers:\n"));
    for (int i = 1; i <= 40; i++)
        buf_add_fmt(&b, OWN_NUMBER("team%d"), i);
    buf_add_str(&b, STR("teams: [{name: root, escalation_policy: sre}]\n"
                        "escalation_policies: [{name: sre, steps: [{notify: [{receiver: "
                        "team40}]}]}]\n"));
    assert_reply_acknowledges(b.p);
}

/* Twilio has delivered the message, but its API response has not arrived yet. */
static void a_reply_may_arrive_before_twilios_response(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", PHONES);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_int_equal(newest(&w)->facts.paged.n, 0);
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "1"), 200, "Acknowledged: A.");
    world_clear(&w);
}

/* A replayed Twilio request cannot acknowledge an alert that fires later. */
static void a_reply_is_processed_once_across_a_restart(void **state)
{
    struct world w;
    char query[1024];

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    advance_with_duty(&w, fra_e1, UUID_A, RESOLVED_DELAY_MS);
    deliver_all(&w);
    advance(&w, MS_PER_S);
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "1"), 200, "A is already resolved.");
    world_restart(&w);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .fp = 2, .episode = 2, .name = "B");
    deliver_all(&w);
    for (size_t n = 0; n < w.sent.n; n++) {
        if (strstr(w.sent.v[n].url, "/Messages.json") != NULL &&
            report_query(&w, n, query)[0] != '\0')
            (void)POST(&w, query, {"MessageStatus", "delivered"});
    }
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "1"), 200, "already been processed");
    assert_false(incident_acked(newest(&w)));
    assert_answer(&w, TEXT(&w, ANN, SM("2"), "1"), 200, "Acknowledged: B.");
    world_clear(&w);
}

/* Twilio replies to opt-out messages itself and would reject a reply from tocsin. */
static void an_opt_out_gets_no_response_message(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    assert_answer(&w, TEXT(&w, ANN, SM("1"), " Stop "), 200, "<Response></Response>");
    assert_answer(&w,
                  POST(&w, .fields = {"Body", "Arret", "From", ANN, "MessageSid", SM("2"),
                                      "OptOutType", "STOP", NULL}),
                  200, "<Response></Response>");
    assert_int_equal(world_metric(&w, "tocsin_global_phone_answers_total{result=\"stopped\"}"), 2);
    world_clear(&w);
}

/* Twilio has already replied to these keywords. */
static void a_twilio_keyword_gets_no_second_response(void **state)
{
    static const char *const types[] = {"START", "HELP"};
    struct world w;

    (void)state;
    setup(&w);
    for (size_t i = 0; i < ARRAY_SIZE(types); i++)
        assert_answer(&w,
                      POST(&w, .fields = {"Body", "Hilfe", "From", ANN, "MessageSid", SM("1"),
                                          "OptOutType", types[i], NULL}),
                      200, "<Response></Response>");
    assert_int_equal(world_metric(&w, "tocsin_global_phone_answers_total{result=\"keyword\"}"), 2);
    assert_int_equal(world_metric(&w, "tocsin_global_phone_answers_total{result=\"unclear\"}"), 0);
    /* The keyword is also recognized without the OptOutType field of a messaging service. */
    assert_answer(&w, TEXT(&w, ANN, SM("2"), "START"), 200, "<Response></Response>");
    world_clear(&w);
}

/* Replying every time would cause an endless loop with an auto-responder. */
static void an_auto_reply_is_answered_only_once(void **state)
{
    static const char auto_reply[] = "I am on holiday until Monday.";
    struct world w;
    char from[20];

    (void)state;
    setup(&w);
    assert_answer(&w, TEXT(&w, ANN, SM("1"), auto_reply), 200, "Reply 1 to acknowledge.");
    assert_answer(&w, TEXT(&w, ANN, SM("2"), auto_reply), 200, "<Response></Response>");
    assert_answer(&w, TEXT(&w, "+4917199", SM("3"), auto_reply), 200,
                  "This phone number is not registered to receive pages.");
    assert_answer(&w, TEXT(&w, "+4917199", SM("4"), auto_reply), 200, "<Response></Response>");
    assert_answer(&w, TEXT(&w, "+491712", SM("5"), auto_reply), 200, "Reply 1 to acknowledge.");
    assert_int_equal(world_metric(&w, "tocsin_global_phone_answers_total{result=\"unclear\"}"), 3);
    assert_int_equal(world_metric(&w, "tocsin_global_phone_answers_total{result=\"unknown\"}"), 2);
    /* A valid ack always gets a reply. */
    assert_answer(&w, TEXT(&w, ANN, SM("9"), "1"), 200, "Acknowledged: A.");
    assert_answer(&w, TEXT(&w, ANN, SM("a"), "1"), 200, "was already acknowledged");
    advance(&w, PHONE_HINT_EVERY_MS);
    assert_answer(&w, TEXT(&w, ANN, SM("6"), auto_reply), 200, "Reply 1 to acknowledge.");
    /* The list of recently answered numbers is limited, so Ann's number is evicted. */
    for (int i = 0; i < PHONE_HINTS_MAX; i++) {
        (void)snprintf(from, sizeof(from), "+4930%d", i);
        assert_answer(&w, TEXT(&w, from, SM("7"), auto_reply), 200,
                      "This phone number is not registered to receive pages.");
        assert_answer(&w, TEXT(&w, from, SM("7"), auto_reply), 200, "<Response></Response>");
    }
    assert_answer(&w, TEXT(&w, ANN, SM("8"), auto_reply), 200, "Reply 1 to acknowledge.");
    world_clear(&w);
}

static void an_ack_that_cannot_be_stored_is_reported_as_failed(void **state)
{
    struct world w;
    uint64_t request;

    (void)state;
    setup(&w);
    w.manual_commit = true;
    request = TEXT(&w, ANN, SM("1"), "1");
    assert_null(world_answer(&w, request));
    world_fail(&w, STORE_FULL);
    assert_answer(&w, request, 200, "Not acknowledged: A.");
    assert_false(incident_acked(newest(&w)));
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_text_message_acknowledges_once),
        cmocka_unit_test(a_callback_requires_a_valid_signature),
        cmocka_unit_test(a_responder_can_acknowledge_by_call_or_text),
        cmocka_unit_test(the_response_explains_why_nothing_was_acknowledged),
        cmocka_unit_test(a_reply_needs_an_id_if_several_incidents_are_open),
        cmocka_unit_test(a_keypress_acknowledges_the_incident_of_the_call),
        cmocka_unit_test(a_reply_from_a_number_set_in_a_receiver_is_accepted),
        cmocka_unit_test(a_reply_may_arrive_before_twilios_response),
        cmocka_unit_test(a_reply_is_processed_once_across_a_restart),
        cmocka_unit_test(a_reply_with_its_code_confirms_a_test_page),
        cmocka_unit_test(an_opt_out_gets_no_response_message),
        cmocka_unit_test(a_twilio_keyword_gets_no_second_response),
        cmocka_unit_test(an_auto_reply_is_answered_only_once),
        cmocka_unit_test(an_ack_that_cannot_be_stored_is_reported_as_failed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
