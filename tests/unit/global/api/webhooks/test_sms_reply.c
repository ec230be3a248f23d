/* Tests which text messages count as an acknowledgement, and which incident they apply to. */
#define PHONE_SETTINGS ", digest: false"
#include "global/core/incidents/paging/phone_opt_outs.h"
#include "tests/unit/global/phone_world.h"

#include "common/core/escalation/reopen.h"
#include "common/core/sms/reply.h"

#define CONFIG(rules) \
    PHONE_RECEIVERS \
    "- {name: push, webhook_configs: [{url: 'http://push/'}]}\n" \
    "users: [{name: ann, contacts: {phone: '" ANN "', home: '+49301'}, notify: [" rules "]}]\n" \
    "teams: [{name: root, escalation_policy: sre},\n" \
    "        {name: net, parent: root, owns: ['team=net'], escalation_policy: net}]\n" \
    "escalation_policies: [{name: sre, steps: [{notify: [{user: ann}], delay: 30m}]},\n" \
    "                      {name: net, steps: [{notify: [{receiver: push}], delay: 30m}]}]\n"

static void setup(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    deliver_all(w);
}

static void report(struct world *w, size_t n, const char *status)
{
    char query[1024];

    assert_int_equal(world_status(w, POST(w, report_query(w, n, query), {"MessageStatus", status})),
                     204);
}

static void common_replies_are_understood(void **state)
{
    static const struct {
        const char *text, *id; /* `id` is NULL if the text is not an acknowledgement. */
    } cases[] = {
        {"1", ""},
        {"ok", ""},
        {"Yes!", ""},
        {"OK, on it. Thanks", ""},
        {"Ack, on it", ""},
        {"1\r\n-- \r\nAnn Lee, SRE, 555 0100", ""},
        {"1 Sent from my phone", ""},
        {"ok\nSent from my phone", ""},
        {"ACK 4F1C0A9B looking", "4f1c0a9b"},
        {"4f1c0a9b.", "4f1c0a9b"},
        {"ok 4f1c0a9b", "4f1c0a9b"},
        {"", NULL},
        {"...", NULL},
        {"10", NULL},
        {"1:30", NULL},
        {"ack?", NULL},
        {"no", NULL},
        {"not ok", NULL},
        {"ok but I can't, call Bob", NULL},
        {"Yes I am on vacation", NULL},
        {"ack 4f1c", NULL},
        {"ack 4f1cOa9b", NULL},
        {"4f1c0a9b is not mine", NULL},
        {"ack 4f1c0a9b 77aa0a9b", NULL},
    };
    struct arena *a CLEARED_ARENA = arena_new(0);

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct str id;

        if (sms_reply_is_ack(str_from(cases[n].text), a, &id) != (cases[n].id != NULL))
            fail_msg("misread: %s", cases[n].text);
        if (cases[n].id != NULL)
            assert_str_eq(id, cases[n].id);
    }
}

static void snooze_replies_are_understood(void **state)
{
    static const struct {
        const char *text;
        int64_t duration_min, time_min;
        const char *id;
    } valid[] = {
        {"snooze 2h", 120, -1, ""},
        {"Snooze for 30 min.", 30, -1, ""},
        {"SNOOZE 1H30M\nSent from my phone", 90, -1, ""},
        {"Ack, snooze 2hours", 120, -1, ""},
        {"snooze 4F1C0A9B 1d", 1440, -1, "4f1c0a9b"},
        {"4f1c0a9b snooze 1 day", 1440, -1, "4f1c0a9b"},
        {"snooze until 9:05 4f1c0a9b", -1, 545, "4f1c0a9b"},
    };
    static const char *const invalid[] = {"snooze",
                                          "ack snooze",
                                          "snooze 30",
                                          "snooze 1:30",
                                          "snooze 1.5h",
                                          "snooze -1h",
                                          "snooze 2h 4f1c",
                                          "snooze 1h 2h",
                                          "snooze until 24:00",
                                          "snooze until 9:00 pm",
                                          "snooze until"};
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct sms_snooze s;

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(valid); n++) {
        if (!sms_reply_is_snooze(str_from(valid[n].text), a, &s) || !s.valid)
            fail_msg("misread: %s", valid[n].text);
        assert_int_equal(s.duration_ms, max_i64(-1, valid[n].duration_min * MS_PER_MIN));
        assert_int_equal(s.time_of_day_ms, max_i64(-1, valid[n].time_min * MS_PER_MIN));
        assert_str_eq(s.id, valid[n].id);
    }
    for (size_t n = 0; n < ARRAY_SIZE(invalid); n++) {
        if (!sms_reply_is_snooze(str_from(invalid[n]), a, &s) || s.valid)
            fail_msg("misread: %s", invalid[n]);
    }
    assert_false(sms_reply_is_snooze(STR("do not snooze 2h"), a, &s));
}

/* The test starts at 22:13 UTC. */
static void a_reply_snoozes_the_incident(void **state)
{
    char text[40];
    struct world w;

    (void)state;
    setup(&w, CONFIG("{receiver: sms}"));
    assert_answer(&w, TEXT(&w, ANN, SM("2"), "ack, snooze"), 200, "Reply with a duration");
    assert_answer(&w, TEXT(&w, ANN, SM("3"), "snooze 1y"), 200, "maximum 7 days");
    assert_false(incident_acked(newest(&w)));
    for (int retry = 0; retry < 2; retry++)
        assert_answer(&w, TEXT(&w, ANN, SM("4"), "snooze 2h"), 200,
                      "Acknowledged: A. Snoozed until 15 Nov 00:13 UTC. The snooze ends if the "
                      "incident resolves.");
    assert_int_equal(newest(&w)->facts.shared.acks.n, 1);
    assert_answer(&w, TEXT(&w, ANN, SM("5"), "snooze until 9:00"), 200, "15 Nov 09:00 UTC");

    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
    deliver_all(&w);
    assert_answer(&w, TEXT(&w, ANN, SM("6"), "snooze 1h"), 200, "ID in your reply");
    assert_false(incident_acked(newest(&w)));
    (void)snprintf(text, sizeof(text), "snooze %.8s 1h", newest(&w)->id);
    assert_answer(&w, TEXT(&w, ANN, SM("7"), text), 200, "B. Snoozed until 14 Nov 23:13 UTC");
    world_clear(&w);
}

static void yes_acknowledges_even_if_twilio_calls_it_a_keyword(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG("{receiver: sms}"));
    assert_answer(&w,
                  POST(&w, .fields = {"Body", "Yes", "From", ANN, "MessageSid", SM("1"),
                                      "OptOutType", "START"}),
                  200, "Acknowledged: A.");
    world_clear(&w);
}

static void a_reply_does_not_apply_to_an_undelivered_message(void **state)
{
    struct world w;
    char id[9];

    (void)state;
    setup(&w, CONFIG("{receiver: sms}"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .fp = 2, .episode = 2, .name = "B");
    deliver_all(&w);
    report(&w, 1, "undelivered");
    (void)snprintf(id, sizeof(id), "%s", newest(&w)->id);
    advance_with_duty(&w, fra_e1, UUID_A, RESOLVED_DELAY_MS);
    world_restart(&w);
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "1"), 200,
                  "A is already resolved. Nothing was acknowledged.");
    assert_answer(&w, TEXT(&w, ANN, SM("2"), "1"), 200, id);
    assert_false(incident_acked(incident_find(global_of_world(&w), str_from(id))));
    assert_answer(&w, TEXT(&w, ANN, SM("3"), id), 200, "Acknowledged: B.");
    world_clear(&w);
}

static void a_reply_does_not_apply_to_other_methods_or_phones(void **state)
{
    static const struct {
        const char *config, *from;
    } cases[] = {
        {CONFIG("{receiver: push}, {receiver: sms, after: 5m}"), ANN},
        {CONFIG("{receiver: call}"), ANN},
        {CONFIG("{receiver: sms}"), "+49301"},
    };

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        setup(&w, cases[n].config);
        assert_answer(&w, TEXT(&w, cases[n].from, SM("1"), "1"), 200, "Nothing was acknowledged.");
        assert_false(incident_acked(newest(&w)));
        world_clear(&w);
    }
}

static void an_undelivered_message_does_not_make_a_reply_ambiguous(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG("{receiver: sms}"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
    report(&w, 1, "undelivered"); /* The report arrives before Twilio's response to the send. */
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "ok"), 200, "Acknowledged: A.");
    world_clear(&w);
}

static void one_delivered_message_is_enough(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG("{receiver: sms}, {receiver: sms, after: 1m}"));
    advance_with_duty(&w, fra_e1, UUID_A, 65 * MS_PER_S);
    deliver_all(&w);
    report(&w, 1, "undelivered");
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "1"), 200, "Acknowledged: A.");
    world_clear(&w);
}

static void assert_id_is_needed(struct world *w)
{
    const struct incident *i;
    char id[9];

    for (i = incident_first(global_of_world(w)); i != NULL; i = incident_next(i)) {
        if (!i->facts.resolved)
            break;
    }
    assert_non_null(i);
    (void)snprintf(id, sizeof(id), "%s", i->id);
    assert_answer(w, TEXT(w, ANN, SM("1"), "ok thanks"), 200, id);
    assert_false(incident_acked(i));
    assert_answer(w, TEXT(w, ANN, SM("2"), id), 200, "Acknowledged: ");
}

static void a_reply_after_a_reassignment_needs_the_incident_id(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG("{receiver: sms}"));
    (void)incident_request(&w, newest(&w), "reassign", "{\"team\":\"net\"}");
    assert_id_is_needed(&w);
    world_clear(&w);
}

static void a_reply_to_a_notice_acknowledges_nothing(void **state)
{
    struct world w;

    (void)state;
    setup(&w, CONFIG("{receiver: sms}"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
    deliver_all(&w);
    report(&w, 1, "delivered");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .state = "resolved");
    advance_with_duty(&w, fra_e1, UUID_A, 20 * MS_PER_S);
    deliver_all(&w);
    assert_int_equal(w.sent.n, 3);
    world_restart(&w);
    assert_id_is_needed(&w);
    world_clear(&w);
}

static void a_reply_needs_an_id_if_the_latest_message_is_unconfirmed(void **state)
{
    enum { UNCONFIRMED, CONFIRMED, LONG_AGO, ANSWERED, CASES };

    (void)state;
    for (int n = 0; n < CASES; n++) {
        struct world w;

        setup(&w, CONFIG("{receiver: sms}"));
        if (n == ANSWERED)
            assert_answer(&w, TEXT(&w, ANN, SM("0"), "1"), 200, "Acknowledged: A.");
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
        for (int minutes = 0; n == LONG_AGO && minutes < 20; minutes++) {
            advance_with_duty(&w, fra_e1, UUID_A, 20 * MS_PER_S);
            deliver_all(&w);
            advance_with_duty(&w, fra_e1, UUID_A, 40 * MS_PER_S);
        }
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .fp = 2, .episode = 2, .name = "B");
        if (n == CONFIRMED)
            report(&w, 1, "delivered");
        deliver_all(&w);
        advance_with_duty(&w, fra_e1, UUID_A, RESOLVED_DELAY_MS);
        if (n == UNCONFIRMED)
            assert_id_is_needed(&w);
        else
            assert_answer(&w, TEXT(&w, ANN, SM("1"), "1"), 200, "Acknowledged: B.");
        world_clear(&w);
    }
}

static void yes_after_stop_only_opts_in(void **state)
{
    struct world w;
    const struct incident *i;

    (void)state;
    setup(&w, CONFIG("{receiver: sms}"));
    i = newest(&w);
    (void)TEXT(&w, ANN, SM("1"), "STOP");
    assert_true(opt_out_applies(global_of_world(&w), STR("ann"), STR(ANN)));
    assert_answer(&w, TEXT(&w, ANN, SM("2"), "YES"), 200, "<Response></Response>");
    assert_false(opt_out_applies(global_of_world(&w), STR("ann"), STR(ANN)));
    assert_false(incident_acked(i));
    world_clear(&w);
}

static void the_response_warns_if_a_site_has_not_received_the_ack(void **state)
{
    struct world w;
    uint64_t request;
    char id[9];

    (void)state;
    setup(&w, CONFIG("{receiver: sms}"));
    (void)snprintf(id, sizeof(id), "%s", newest(&w)->id);
    advance(&w, 10 * MS_PER_MIN);
    request = TEXT(&w, ANN, SM("1"), id);
    advance(&w, 10 * MS_PER_S);
    assert_answer(&w, request, 200, "Acknowledged: A. One of the sites has not confirmed");
    world_clear(&w);
}

static void a_reply_renews_the_ack_of_a_reopened_incident(void **state UNUSED)
{
    struct world w;
    char id[9];

    setup(&w, CONFIG("{receiver: sms}"));
    (void)snprintf(id, sizeof(id), "%s", newest(&w)->id);
    assert_answer(&w, TEXT(&w, ANN, SM("1"), id), 200, "Acknowledged: A.");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    advance_with_duty(&w, fra_e1, UUID_A, 2 * MS_PER_MIN);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 2);
    assert_answer(&w, TEXT(&w, ANN, SM("2"), id), 200, "Acknowledged: A.");
    assert_answer(&w, TEXT(&w, ANN, SM("3"), id), 200, "already acknowledged");
    advance_with_duty(&w, fra_e1, UUID_A, 6 * MS_PER_MIN);
    assert_true(incident_acked(incident_find(global_of_world(&w), str_from(id))));
    world_clear(&w);
}

static bool merge_opt_out(struct world *w, int version, bool stopped)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    char text[128];

    (void)snprintf(
        text, sizeof(text),
        "{\"opt_outs\":[{\"name\":\"ann\",\"checksum\":1,\"version\":%d,\"stopped\":%s}]}", version,
        stopped ? "true" : "false");
    assert_int_equal(json_view_parse_object(str_from(text), a, &o, NULL), 0);
    return opt_outs_merge(global_of_world(w), json_view_find(o, STR("opt_outs")));
}

static void an_older_stop_from_another_node_does_not_undo_a_start(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", TWO_NODE_CONFIG);
    assert_true(merge_opt_out(&w, 1, true));
    assert_true(merge_opt_out(&w, 2, false));
    assert_false(merge_opt_out(&w, 1, true));
    assert_true(merge_opt_out(&w, 2, true)); /* STOP wins a tie. */
    assert_false(merge_opt_out(&w, 2, false));
    world_clear(&w);
}

static void pass_minutes(struct world *w, int minutes)
{
    for (int n = 0; n < 3 * minutes; n++) {
        advance_with_duty(w, fra_e1, UUID_A, 20 * MS_PER_S);
        deliver_all(w);
    }
}

static void a_command_ignores_the_resolve_of_an_answered_or_old_page(void **state UNUSED)
{
    enum { RECENT, ANSWERED, OLD, CASES };

    for (int n = 0; n < CASES; n++) {
        struct world w;

        setup(&w, CONFIG("{receiver: sms}"));
        if (n == ANSWERED)
            assert_answer(&w, TEXT(&w, ANN, SM("0"), "1"), 200, "Acknowledged: A.");
        pass_minutes(&w, n == OLD ? 15 : 13);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .name = "B");
        deliver_all(&w);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .state = "resolved");
        pass_minutes(&w, 1);
        assert_answer(&w, TEXT(&w, ANN, SM("1"), "ok thanks"), 200, "reply with its ID");
        assert_answer(&w, TEXT(&w, ANN, SM("2"), "1"), 200,
                      n == RECENT ? "reply with its ID" : "Acknowledged: B.");
        world_clear(&w);
    }
}

static void a_reply_ignores_the_old_page_of_a_silenced_incident(void **state UNUSED)
{
    static const struct {
        int minutes;
        bool is_silenced, has_second;
        const char *response;
    } cases[] = {{16, true, true, "Acknowledged: B."},
                 {14, true, true, "reply with its ID"},
                 {16, false, true, "reply with its ID"},
                 {16, true, false, "Acknowledged: A."}};

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        setup(&w, CONFIG("{receiver: sms}"));
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2,
                   .suppressed = cases[n].is_silenced ? "silenced" : "");
        pass_minutes(&w, cases[n].minutes);
        if (cases[n].has_second)
            SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .fp = 2, .episode = 2, .name = "B");
        deliver_all(&w);
        assert_answer(&w, TEXT(&w, ANN, SM("1"), "1"), 200, cases[n].response);
        world_clear(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(common_replies_are_understood),
        cmocka_unit_test(snooze_replies_are_understood),
        cmocka_unit_test(a_reply_snoozes_the_incident),
        cmocka_unit_test(yes_acknowledges_even_if_twilio_calls_it_a_keyword),
        cmocka_unit_test(a_reply_does_not_apply_to_an_undelivered_message),
        cmocka_unit_test(a_reply_does_not_apply_to_other_methods_or_phones),
        cmocka_unit_test(an_undelivered_message_does_not_make_a_reply_ambiguous),
        cmocka_unit_test(one_delivered_message_is_enough),
        cmocka_unit_test(a_reply_after_a_reassignment_needs_the_incident_id),
        cmocka_unit_test(a_reply_to_a_notice_acknowledges_nothing),
        cmocka_unit_test(a_reply_needs_an_id_if_the_latest_message_is_unconfirmed),
        cmocka_unit_test(a_reply_renews_the_ack_of_a_reopened_incident),
        cmocka_unit_test(yes_after_stop_only_opts_in),
        cmocka_unit_test(the_response_warns_if_a_site_has_not_received_the_ack),
        cmocka_unit_test(an_older_stop_from_another_node_does_not_undo_a_start),
        cmocka_unit_test(a_command_ignores_the_resolve_of_an_answered_or_old_page),
        cmocka_unit_test(a_reply_ignores_the_old_page_of_a_silenced_incident),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
