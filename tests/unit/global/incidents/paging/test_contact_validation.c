/* Tests that unusable contact methods are reported in the on-call list and when an override is
 * created. */
#include "tests/unit/global/cluster_pair.h"
#include "tests/unit/global/phone_world.h"

#define CONFIG(phone) \
    PHONE_RECEIVERS \
    "- {name: mail, email_configs: [{to: '{{ .User.email }}', from: t@x.org, smarthost: " \
    "'x.org:25'}]}\n" \
    "users:\n" \
    "- {name: ann, contacts: {phone: '" phone \
    "'}, notify: [{receiver: sms}, {receiver: call, after: 5m}]}\n" \
    "- {name: bob, notify: [{receiver: sms}, {receiver: sms, after: 1m}]}\n" \
    "- {name: cleo, contacts: {phone: '+49 0171 3', email: cleo}, notify: [{receiver: " \
    "call}, {receiver: mail}]}\n" \
    "schedules: [{name: week, time_zone: UTC, layers: [{users: [ann]}]}]\n" \
    "teams: [{name: root, escalation_policy: sre, roles: {primary: week}}]\n" \
    "escalation_policies: [{name: sre, steps: [{notify: [{role: primary}], delay: 30m}]}]\n"
#define NODES \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"
#define STOPPED \
    "ann cannot be reached via sms (the recipient opted out by replying STOP and must reply " \
    "START to opt back in)"

static void reload(struct world *w, const char *config)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};

    w->config_text = config;
    in.global_config = world_config(w);
    world_step(w, &in);
    tick(w);
}

static void assert_opted_out(struct world *w, bool stopped)
{
    const struct incident *i;
    size_t open = 0;

    assert_answer(w, web(w, "GET", "/api/v1/oncall", "", ""), 200,
                  stopped ? STOPPED : "\"users\":[\"ann\"]}");
    for (i = incident_first(global_of_world(w)); i != NULL; i = incident_next(i))
        open += !i->facts.resolved && strcmp(i->title, "TocsinContactUnreachable ann") == 0;
    assert_int_equal(open, stopped);
}

static void stop_reply_opens_an_incident_until_start_reply(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(ANN));
    assert_opted_out(&w, false);
    (void)TEXT(&w, ANN, SM("1"), "STOP");
    assert_opted_out(&w, true);
    world_restart(&w);
    assert_opted_out(&w, true);
    (void)TEXT(&w, ANN, SM("2"), "START");
    assert_opted_out(&w, false);
    (void)TEXT(&w, ANN, SM("1"), "STOP"); /* Twilio retries its earlier request. */
    assert_opted_out(&w, false);
    world_clear(&w);
}

static void changing_the_number_resolves_the_incident(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(ANN));
    (void)TEXT(&w, ANN, SM("1"), "STOP");
    reload(&w, CONFIG("+491719"));
    assert_opted_out(&w, false);
    world_clear(&w);
}

static void stop_and_start_may_arrive_at_different_nodes(void **state)
{
    struct cluster_pair *p = pair_new(CONFIG(ANN) NODES, NULL);

    (void)state;
    (void)TEXT(&p->v[0], ANN, SM("1"), "STOP");
    pair_run(p, 2 * MS_PER_S);
    assert_opted_out(&p->v[1], true);
    (void)TEXT(&p->v[1], ANN, SM("2"), "START");
    pair_run(p, 2 * MS_PER_S);
    assert_opted_out(&p->v[0], false);
    assert_opted_out(&p->v[1], false);
    pair_free(p);
}

static void delivery_reports_set_and_clear_the_opt_out(void **state)
{
    struct world w;
    char query[1024];

    (void)state;
    world_init_config(&w, "g1", CONFIG(ANN));
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    (void)POST(&w, report_query(&w, 0, query),
               {"ErrorCode", "21610", "MessageStatus", "failed", "To", ANN});
    assert_opted_out(&w, true);
    (void)POST(&w, query, {"MessageStatus", "delivered", "To", ANN});
    assert_opted_out(&w, false);
    world_clear(&w);
}

static void reject_page(int code, const char *description, bool opted_out)
{
    struct engine_input in = {.kind = ENGINE_DELIVERED};
    struct world w;
    char body[400];

    (void)snprintf(body, sizeof(body), "{\"code\": %d, \"message\": \"%s\"}", code, description);
    world_init_config(&w, "g1", CONFIG(ANN));
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    in.delivery = (struct engine_delivery){
        .send_id = w.sent.v[0].id, .outcome = SEND_ANSWERED, .status = 400, .body = str_from(body)};
    world_step(&w, &in);
    assert_opted_out(&w, opted_out);
    world_clear(&w);
}

static void a_rejected_page_records_the_opt_out(void **state)
{
    char long_description[300] = "";

    (void)state;
    memset(long_description, 'x', sizeof(long_description) - 1);
    reject_page(21610, "Unsubscribed recipient", true);
    reject_page(21610, long_description, true);
    reject_page(21211, "Invalid number (not error 21610)", false);
}

static uint64_t override(struct world *w, const char *body)
{
    return web(w, "POST", "/api/v1/schedules/week/overrides", "", body);
}

static void an_override_warns_about_an_unreachable_substitute(void **state)
{
    static const char missing[] = "\"warning\":\"bob has no usable contact method: sms (the "
                                  "contact field \\\"phone\\\" is not set)\"";
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(ANN));
    assert_answer(
        &w, override(&w, "{\"user\":\"ann\",\"instead_of\":\"cleo\",\"swap\":true,\"for\":\"1h\"}"),
        200,
        "cleo has no usable contact method: call (the phone number has a 0 after the country code "
        "that must be removed), mail (the email address is invalid)");
    assert_answer(&w, override(&w, "{\"user\":\"bob\",\"for\":\"1h\"}"), 200, missing);
    assert_answer(&w, web(&w, "GET", "/api/v1/oncall", "", ""), 200, missing);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stop_reply_opens_an_incident_until_start_reply),
        cmocka_unit_test(changing_the_number_resolves_the_incident),
        cmocka_unit_test(stop_and_start_may_arrive_at_different_nodes),
        cmocka_unit_test(delivery_reports_set_and_clear_the_opt_out),
        cmocka_unit_test(a_rejected_page_records_the_opt_out),
        cmocka_unit_test(an_override_warns_about_an_unreachable_substitute),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
