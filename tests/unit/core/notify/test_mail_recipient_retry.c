/* Tests retrying an email for recipients that the server has deferred: which recipients are
 * retried, when, and for how long. */
#include "common/core/notify/mail_recipient_retry.h"

#include "common/core/schema/http_config.h"
#include "tests/lib/test.h"

#include <stdlib.h>

struct fixture {
    struct engine engine;
    struct mail_retries *mails;
    struct arena *arena;
    struct engine_output o; /* Output of the last step. */
    int64_t now_ms;
    void (*act)(struct fixture *f, struct out *out);
    struct engine_delivery answer;
    struct integration_result j;
    struct engine_send rest;
};

static int64_t step(struct engine *e, const struct engine_input *in, struct out *out)
{
    struct fixture *f = (struct fixture *)(void *)e; /* The engine is the first member. */

    (void)in;
    f->act(f, out);
    return mail_retry_next_ms(f->mails);
}

static struct now at(const struct fixture *f)
{
    return (struct now){.mono_ms = f->now_ms, .wall_ms = f->now_ms};
}

static void do_step(struct fixture *f, void (*act)(struct fixture *f, struct out *out))
{
    struct engine_input in = {.kind = ENGINE_TICK, .now = at(f)};

    f->act = act;
    f->o = engine_step(&f->engine, &in, f->arena);
}

static void record_sent(struct fixture *f, struct out *out)
{
    mail_retry_sent(f->mails, STR("group"), STR("team/email[0]"), &f->j, &f->rest, at(f), out);
}

static void tick(struct fixture *f, struct out *out)
{
    mail_retry_tick(f->mails, at(f), out);
}

static void deliver(struct fixture *f, struct out *out)
{
    assert_true(mail_retry_delivered(f->mails, &f->answer, at(f), out));
}

static int setup(void **state)
{
    static const struct engine_ops ops = {.step = step};
    static const struct str to[] = {STR_INIT("b@y"), STR_INIT("c@z")};
    static const struct engine_mail mail = {.host = STR_INIT("m"), .to = to, .to_n = 2};
    struct fixture *f = xcalloc(1, sizeof(*f));

    f->engine = (struct engine){.ops = &ops, .next_txn = 1, .next_send_id = 1};
    f->mails = mail_retry_new("notify");
    f->arena = arena_new(0);
    f->now_ms = 1000;
    f->rest = (struct engine_send){.method = "MAIL", .mail = &mail, .body = STR("hello")};
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    mail_retry_free(f->mails);
    arena_free(f->arena);
    free(f);
    return 0;
}

/* Advances the clock to the next retry and returns the email that is sent. */
static const struct engine_send *next_mail(struct fixture *f)
{
    assert_true(f->o.wake_mono_ms > f->now_ms && f->o.wake_mono_ms < TIME_NEVER);
    f->now_ms = f->o.wake_mono_ms;
    do_step(f, tick);
    assert_int_equal(f->o.sends_n, 1);
    return &f->o.sends[0];
}

static void respond(struct fixture *f, int status, const char *body)
{
    f->answer = (struct engine_delivery){.send_id = f->o.sends[0].id,
                                         .outcome = status > 0 ? SEND_ANSWERED : SEND_NOT_SENT,
                                         .status = status,
                                         .content_type = str_from(body[0] == '{' ? "a/json" : ""),
                                         .body = str_from(body)};
    do_step(f, deliver);
}

static void only_deferred_recipients_are_retried(void **state)
{
    struct fixture *f = *state;
    const struct engine_send *s;

    do_step(f, record_sent);
    s = next_mail(f);
    assert_str_eq(s->body, "hello");
    assert_str_eq(s->queue, "team/email[0]");
    assert_int_equal(s->mail->to_n, 2);
    /* Retries use the longest SMTP reply timeout. */
    assert_int_equal(s->mail->step_ms, 5 * MS_PER_MIN);
    respond(f, 250, "{\"refused\":[{\"to\":0,\"code\":451,\"text\":\"later\"}]}");
    s = next_mail(f);
    assert_int_equal(s->mail->to_n, 1);
    assert_str_eq(s->mail->to[0], "b@y");
    respond(f, 0, ""); /* The connection fails. */
    assert_int_equal(next_mail(f)->mail->to_n, 1);
    respond(f, 250, "taken");
    assert_int_equal(f->o.wake_mono_ms, TIME_NEVER);
    assert_int_equal(f->o.logs_n, 0);
}

static void permanent_rejection_is_logged(void **state)
{
    struct fixture *f = *state;

    f->j.partial_failure = STR("a@x: 550 nobody");
    do_step(f, record_sent);
    assert_int_equal(f->o.logs_n, 2);
    assert_string_equal(f->o.logs[0].msg, "message was not delivered to some recipients");
    (void)next_mail(f);
    respond(f, 550,
            "{\"refused\":[{\"to\":0,\"code\":550,\"text\":\"\"},{\"to\":1,\"code\":550,\"text\":"
            "\"\"}]}");
    assert_int_equal(f->o.logs_n, 1);
    assert_int_equal(f->o.wake_mono_ms, TIME_NEVER);
}

static void retries_stop_after_an_hour(void **state)
{
    struct fixture *f = *state;
    int n = 0;

    do_step(f, record_sent);
    for (; f->o.wake_mono_ms != TIME_NEVER; n++) {
        (void)next_mail(f);
        respond(f, 450, "not yet");
    }
    assert_int_equal(n, 7);
    assert_in_range(f->now_ms, 30 * MS_PER_MIN, 61 * MS_PER_MIN);
    assert_int_equal(f->o.logs_n, 1);
}

/* A newer message cancels the retry, because a firing notification that arrives after the resolved
 * notification would mislead the recipient. */
static void newer_message_cancels_the_retry(void **state)
{
    struct fixture *f = *state;

    do_step(f, record_sent);
    (void)next_mail(f);
    f->rest.mail = NULL;
    do_step(f, record_sent);
    assert_int_equal(f->o.sends_n, 1);
    assert_true(f->o.sends[0].cancel);
    assert_int_equal(f->o.wake_mono_ms, TIME_NEVER);
}

static void send_and_cancel(struct fixture *f, struct out *out)
{
    tick(f, out);
    mail_retry_cancel(f->mails, STR("group"), out);
}

static void sent_email_stays_valid_after_the_retry_is_canceled(void **state)
{
    static const struct tls_config tls = {.server_name = STR_INIT("mail.example")};
    struct fixture *f = *state;
    struct engine_mail mail = *f->rest.mail;

    mail.tls = &tls;
    f->rest.mail = &mail;
    do_step(f, record_sent);
    f->now_ms = f->o.wake_mono_ms;
    do_step(f, send_and_cancel);
    assert_int_equal(f->o.sends_n, 2); /* The email and its cancellation. */
    assert_str_eq(f->o.sends[0].mail->tls->server_name, "mail.example");
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(only_deferred_recipients_are_retried),
        TEST(permanent_rejection_is_logged),
        TEST(retries_stop_after_an_hour),
        TEST(newer_message_cancels_the_retry),
        TEST(sent_email_stays_valid_after_the_retry_is_canceled),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
