/* Tests which integrations send digests, and which of them share a provider's rate limit. */
#include "tests/lib/config_text.h"
#include "tests/lib/test.h"

#include "common/core/notify/pacer.h"
#include "global/core/config/config.h"

#define TEAMS \
    "teams: [{name: root, escalation_policy: p}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{receiver: r}]}]}]\n"
#define TWILIO(more) "twilio_configs: [{account_sid: AC1, secret: s, to: '+2', " more "}]"
#define SLACK(channel) "slack_configs: [{api_url: 'http://s/', channel: '" channel "'}]"
#define TELEGRAM(chat) "telegram_configs: [{bot_token: t, chat_id: " chat "}]"
#define WEBHOOK "webhook_configs: [{url: 'http://w/'}]"
#define PAGERDUTY "pagerduty_configs: [{routing_key: k}]"

/* Loads a receiver with the given settings. Returns its errors, or "" if there are none. */
static const char *load(const char *settings, struct message_limits *ret, struct arena *a)
{
    struct config_report report;
    struct global_config *c = NULL;
    const char *errors;

    config_report_init(&report, STR("global.yml"));
    if (global_config_parse(arena_fmt(a, TEAMS "receivers: [{name: r, %s}]", settings),
                            MATCHER_FALLBACK, &c, &report) == 0) {
        *ret = c->receivers.v[0].v[0].limits;
        global_config_unref(c);
    }
    errors = config_errors_text(a, &report.errors);
    config_report_clear(&report);
    return errors;
}

static struct message_limits limits_of(const char *settings)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct message_limits ret = {0};

    assert_string_equal(load(settings, &ret, a), "");
    return ret;
}

static void digests_are_the_default_only_for_people(void **state)
{
    static const struct {
        const char *settings;
        enum digest_mode want;
    } cases[] = {
        {TWILIO("from: '+1'"), DIGEST_ALWAYS},
        {TWILIO("from: '+1'") ", digest: false", DIGEST_NEVER},
        {"pushover_configs: [{user_key: u, token: t}]", DIGEST_ALWAYS},
        {"email_configs: [{to: a@b.org, from: c@b.org, smarthost: 'm:25'}]", DIGEST_FOR_USER},
        {SLACK("#ops"), DIGEST_NEVER},
        {SLACK("#ops") ", digest: true", DIGEST_ALWAYS},
        {SLACK("{{ .User.slack }}"), DIGEST_FOR_USER},
        {SLACK("{{ .User.slack }}{{ .CommonLabels.team }}"), DIGEST_NEVER},
        {TELEGRAM("7"), DIGEST_FOR_USER},
        {TELEGRAM("-7"), DIGEST_NEVER},
        {WEBHOOK, DIGEST_NEVER},
        {WEBHOOK ", digest: true", DIGEST_ALWAYS},
        {PAGERDUTY, DIGEST_NEVER},
    };

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        if (limits_of(cases[n].settings).digest != cases[n].want)
            fail_msg("wrong digest mode for %s", cases[n].settings);
    }
}

static void digests_are_rejected_where_they_would_lose_an_incident(void **state)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct message_limits unused;

    (void)state;
    assert_contains(load(PAGERDUTY ", digest: true", &unused, a), "each incident separately");
    assert_contains(load(SLACK("{{ .CommonLabels.team }}") ", digest: true", &unused, a),
                    "depends on the incident");
}

static void each_provider_has_its_own_kind_of_account(void **state)
{
    (void)state;
    assert_int_equal(limits_of(TWILIO("from: '+1', way: call")).rate.account,
                     limits_of(TWILIO("from: '+3', way: call")).rate.account);
    assert_int_not_equal(limits_of(TWILIO("from: '+1'")).rate.account,
                         limits_of(TWILIO("from: '+3'")).rate.account);
    assert_int_not_equal(limits_of(TWILIO("from: '+1'")).rate.account,
                         limits_of(TWILIO("from: '+1', way: call")).rate.account);
    assert_int_equal(limits_of(TWILIO("from: '+1', send_interval: 3s")).rate.interval_ms, 3000);
    assert_int_equal(limits_of(TELEGRAM("7")).rate.account, limits_of(TELEGRAM("8")).rate.account);
    assert_int_not_equal(limits_of(TELEGRAM("-7")).rate.account,
                         limits_of(TELEGRAM("-8")).rate.account);
    assert_int_equal(limits_of(WEBHOOK).rate.interval_ms, 0);
}

static void notices_leave_part_of_the_burst_to_pages(void **state)
{
    const struct account_rate rate = limits_of(TWILIO("from: '+1'")).rate;
    const struct now now = {.mono_ms = 5000};
    struct pacer pacer = {0};
    int sent = 0;

    (void)state;
    for (int is_page = 0; is_page < 2; is_page++) {
        for (; pacer_next_ms(&pacer, &rate, STR("ann"), is_page) <= now.mono_ms; sent++)
            pacer_count_request(&pacer, &rate, STR("ann"), now);
        assert_int_equal(sent, is_page ? 5 : 3);
    }
    assert_int_equal(pacer_next_ms(&pacer, &rate, STR("bob"), true), now.mono_ms + MS_PER_S);
    pacer_clear(&pacer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(digests_are_the_default_only_for_people),
        cmocka_unit_test(digests_are_rejected_where_they_would_lose_an_incident),
        cmocka_unit_test(each_provider_has_its_own_kind_of_account),
        cmocka_unit_test(notices_leave_part_of_the_burst_to_pages),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
