/* Tests the rules for delivery attempts (timeouts, retries and logging) with mock integrations. */
#include "common/core/notify/delivery_attempt.h"
#include "tests/lib/test.h"

#include <errno.h>

#define SERVICE_ALERTS_MAX 3 /* Maximum number of alerts that the mock service accepts. */

struct fixture {
    struct engine engine;
    struct attempts all;
    struct attempt a;
    struct integration_call call;
    struct integration_env env;
    struct notice notice;
    struct rand rand;
    struct arena *arena;
    struct engine_output o; /* Output of the last step. */
    struct engine_delivery answer;
    struct now now;
    enum attempt_state state;
    void (*act)(struct fixture *f, struct out *out);
};

/* The number of alerts in the last request, and the number of calls to build(). */
static size_t sent_n, built_n;
static int64_t step_ms;    /* SMTP reply timeout of the last email. */
static int64_t timeout_ms; /* Response timeout of the last request. */

static int build(struct integration_call *c, struct engine_send *ret, struct err *err)
{
    built_n++;
    if (c->notice->alerts_n > SERVICE_ALERTS_MAX)
        return err_set(err, -E2BIG, "too large");
    sent_n = c->notice->alerts_n;
    *ret = (struct engine_send){.url = STR("http://r/"), .body = STR("{}")};
    return 0;
}

static struct integration_result classify_response(struct integration_call *c,
                                                   const struct engine_delivery *d,
                                                   struct engine_send *next)
{
    (void)c, (void)next;
    return (struct integration_result){.verdict = d->status == 200   ? VERDICT_SENT
                                                  : d->status == 503 ? VERDICT_RETRY
                                                                     : VERDICT_GIVE_UP,
                                       .reason = "serverError"};
}

static bool is_final_unanswered(const struct integration_call *c)
{
    (void)c;
    return true;
}

static const struct integration service = {.name = "test",
                                           .build = build,
                                           .handle_response = classify_response,
                                           .is_final_unanswered = is_final_unanswered};
static const struct receiver_integration entry = {.integration = &service};

static const struct integration retrying_service = {
    .name = "test", .build = build, .handle_response = classify_response};
static const struct receiver_integration retrying_entry = {.integration = &retrying_service};

static int build_mail(struct integration_call *c, struct engine_send *ret, struct err *err)
{
    static const struct engine_mail mail = {.host = STR_INIT("m"), .step_ms = 30 * MS_PER_S};

    (void)c, (void)err;
    *ret = (struct engine_send){.method = "MAIL", .mail = &mail};
    return 0;
}

static const struct integration mail_service = {
    .name = "mail", .build = build_mail, .handle_response = classify_response};
static const struct receiver_integration mail_entry = {.integration = &mail_service};

static int64_t step(struct engine *e, const struct engine_input *in, struct out *out)
{
    struct fixture *f = (struct fixture *)(void *)e; /* The engine is the first member. */

    (void)in;
    f->act(f, out);
    return TIME_NEVER;
}

static void do_step(struct fixture *f, void (*act)(struct fixture *f, struct out *out))
{
    struct engine_input in = {.kind = ENGINE_TICK, .now = f->now};

    arena_reset(f->arena);
    f->act = act;
    f->o = engine_step(&f->engine, &in, f->arena);
}

static void begin(struct fixture *f, struct out *out)
{
    assert_true(attempt_request_slot(&f->all, &f->a, f->now));
    f->state = attempt_begin(&f->all, &f->a, f->now, out);
}

static void deliver_response(struct fixture *f, struct out *out)
{
    struct attempt *attempt;

    f->state = attempts_delivered(&f->all, &f->answer, &attempt, f->now, out);
    assert_ptr_equal(attempt, &f->a);
}

/* Sends one request, delivers the given response and returns the attempt's new state. */
static enum attempt_state try_once(struct fixture *f, enum send_outcome outcome, int status)
{
    f->now.mono_ms += MS_PER_S;
    do_step(f, begin);
    assert_int_equal(f->state, ATTEMPT_IN_FLIGHT);
    step_ms = f->o.sends[0].mail != NULL ? f->o.sends[0].mail->step_ms : 0;
    timeout_ms = f->o.sends[0].timeout_ms;
    f->answer = (struct engine_delivery){
        .send_id = f->o.sends[0].id, .outcome = outcome, .status = status, .retry_after_ms = -1};
    do_step(f, deliver_response);
    return f->state;
}

static int setup(void **state)
{
    static const struct engine_ops ops = {.step = step};
    static const struct notice_alert alerts[10];
    struct fixture *f = xcalloc(1, sizeof(*f));

    f->engine = (struct engine){.ops = &ops, .next_txn = 1, .next_send_id = 1};
    f->arena = arena_new(0);
    f->now.mono_ms = MS_PER_MIN;
    rand_seed(&f->rand, 1);
    attempts_init(&f->all, "notify", "group_key", &f->rand);
    f->notice = (struct notice){.alerts = alerts, .alerts_n = 2};
    f->call =
        (struct integration_call){.notice = &f->notice, .env = &f->env, .arena = arena_new(0)};
    f->a = (struct attempt){.to = &entry,
                            .call = &f->call,
                            .env = &f->env,
                            .entry = STR("r/test[0]"),
                            .about = STR("group"),
                            .answer_ms = 30 * MS_PER_S,
                            .deadline_mono_ms = TIME_NEVER};
    *state = f;
    return 0;
}

static void stop(struct fixture *f, struct out *out)
{
    (void)attempt_stop(&f->all, &f->a, out);
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    do_step(f, stop);
    attempts_clear(&f->all);
    arena_free(f->call.arena);
    arena_free(f->arena);
    free(f);
    return 0;
}

static void oversized_message_stays_reduced_on_retry(void **state)
{
    struct fixture *f = *state;

    f->notice.alerts_n = 10;
    assert_int_equal(try_once(f, SEND_ANSWERED, 503), ATTEMPT_FAILED);
    assert_in_range(sent_n, 1, SERVICE_ALERTS_MAX);
    built_n = 0;
    f->notice.alerts_n = 9; /* A page's alerts can change between tries. */
    assert_int_equal(try_once(f, SEND_ANSWERED, 503), ATTEMPT_FAILED);
    assert_in_range(sent_n, 1, SERVICE_ALERTS_MAX);
    assert_int_equal(built_n, 1);
    assert_int_equal(f->call.omitted_alerts, 9 - sent_n);
    f->notice.alerts_n = 1;
    assert_int_equal(try_once(f, SEND_ANSWERED, 200), ATTEMPT_ACCEPTED);
    assert_int_equal(sent_n, 1);
    assert_int_equal(f->call.omitted_alerts, 0);
}

static void deadline_limits_the_response_timeout(void **state)
{
    struct fixture *f = *state;

    do_step(f, begin);
    assert_int_equal(f->o.sends[0].timeout_ms, 30 * MS_PER_S);
    do_step(f, stop);
    assert_true(f->o.sends[0].cancel);
    f->a.deadline_mono_ms = f->now.mono_ms + 700;
    do_step(f, begin);
    assert_int_equal(f->o.sends[0].timeout_ms, 700);
}

/* A request without a response is retried, because another server behind the same address may
 * respond. The timeout doubles each time, so a receiver that is merely slow does not get a
 * duplicate every minute. */
static void unanswered_request_is_retried_with_a_longer_timeout(void **state)
{
    static const int64_t expected_s[] = {60, 120, 240, 480};
    struct fixture *f = *state;

    f->a.answer_ms = TIME_NEVER;
    f->a.to = &retrying_entry;
    for (size_t i = 0; i < ARRAY_SIZE(expected_s); i++) {
        assert_int_equal(try_once(f, SEND_AMBIGUOUS, 0), ATTEMPT_FAILED);
        assert_int_equal(timeout_ms, expected_s[i] * MS_PER_S);
    }
    /* This integration must not resend an unanswered request, so the request has no timeout. */
    f->a.to = &entry;
    assert_int_equal(try_once(f, SEND_AMBIGUOUS, 0), ATTEMPT_REJECTED);
    assert_int_equal(timeout_ms, TIME_NEVER);
}

/* A mail server may need a minute or more for each reply, for example if its DNS server is down. */
static void smtp_timeout_grows_with_each_retry(void **state)
{
    static const int64_t expected_s[] = {30, 60, 120, 240, 300, 300};
    struct fixture *f = *state;

    f->a.to = &mail_entry;
    for (size_t i = 0; i < ARRAY_SIZE(expected_s); i++) {
        assert_int_equal(try_once(f, SEND_ANSWERED, 503), ATTEMPT_FAILED);
        assert_int_equal(step_ms, expected_s[i] * MS_PER_S);
    }
}

static void must_arrive_forces_a_retry_without_a_response(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(try_once(f, SEND_AMBIGUOUS, 0), ATTEMPT_REJECTED);
    assert_true(f->a.unanswered);
    f->a.must_arrive = true;
    assert_int_equal(try_once(f, SEND_AMBIGUOUS, 0), ATTEMPT_FAILED);
    assert_int_equal(try_once(f, SEND_ANSWERED, 400), ATTEMPT_REJECTED);
    assert_false(f->a.unanswered);
}

/* Error logging is rate limited per integration, even if the errors differ and belong to different
 * messages. */
static void failure_logging_is_rate_limited(void **state)
{
    struct fixture *f = *state;
    size_t lines = 0;

    for (int i = 0; i < 40; i++) {
        assert_int_equal(try_once(f, SEND_ANSWERED, i % 2 == 0 ? 503 : 400),
                         i % 2 == 0 ? ATTEMPT_FAILED : ATTEMPT_REJECTED);
        lines += f->o.logs_n;
        f->a.logged_error[0] = '\0'; /* Simulate a different message. */
    }
    assert_int_equal(lines, 10);
    f->now.mono_ms += MS_PER_MIN;
    (void)try_once(f, SEND_ANSWERED, 503);
    assert_int_equal(f->o.logs_n, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(oversized_message_stays_reduced_on_retry, setup, teardown),
        cmocka_unit_test_setup_teardown(deadline_limits_the_response_timeout, setup, teardown),
        cmocka_unit_test_setup_teardown(unanswered_request_is_retried_with_a_longer_timeout, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(smtp_timeout_grows_with_each_retry, setup, teardown),
        cmocka_unit_test_setup_teardown(must_arrive_forces_a_retry_without_a_response, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(failure_logging_is_rate_limited, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
