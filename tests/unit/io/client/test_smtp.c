/* Tests the SMTP client against a scripted server on loopback. */
#include "common/core/engine/engine.h"
#include "common/core/schema/http_config.h"
#include "common/io/client/smtp.h"
#include "common/io/client/smtp_auth.h"
#include "common/io/client/smtp_codec.h"
#include "common/io/sys/ip_networks.h"
#include "tests/lib/certs.h"
#include "tests/lib/smtp_server.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"
#include "tests/lib/test_client.h"

#include <stdlib.h>

struct fixture {
    struct test_client *asker;
    struct smtp_server *server;
    struct test_cert ca, cert;
    char *dir, *ca_file;
    struct tls_config tls;
    struct engine_mail mail;
    struct destinations destinations;
    char port[8];
};

static const struct str recipients[] = {STR_INIT("a@example.org"), STR_INIT("b@example.org")};

static int setup(void **state)
{
    struct fixture *f = xcalloc(1, sizeof(*f));
    struct client_options opt = {.destinations = &f->destinations};

    f->asker = test_client_new(&opt);
    f->dir = temp_dir_new();
    f->ca_file = temp_dir_file(f->dir, "ca.pem");
    test_cert_make(&(struct test_cert_options){.common_name = "ca", .ca = true}, NULL, &f->ca);
    test_cert_make(&(struct test_cert_options){.san = "IP:127.0.0.1,DNS:localhost"}, &f->ca,
                   &f->cert);
    test_cert_write(f->ca_file, &f->ca);
    f->tls.ca_file = str_from(f->ca_file);
    f->mail = (struct engine_mail){.host = STR("127.0.0.1"),
                                   .hello = STR("edge.example.org"),
                                   .tls = &f->tls,
                                   .from = STR("alerts@example.org"),
                                   .to = recipients,
                                   .to_n = 2};
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    smtp_server_free(f->server);
    test_client_free(f->asker);
    test_cert_clear(&f->ca);
    test_cert_clear(&f->cert);
    temp_dir_remove(f->dir);
    free(f->ca_file);
    destinations_clear(&f->destinations);
    free(f);
    return 0;
}

enum kind { CLEAR, IMPLICIT, STARTTLS };

static void start_server(struct fixture *f, enum kind kind)
{
    SSL_CTX *ctx = NULL;

    if (kind != CLEAR) {
        ctx = SSL_CTX_new(TLS_server_method());
        assert_int_equal(SSL_CTX_use_certificate(ctx, f->cert.cert), 1);
        assert_int_equal(SSL_CTX_use_PrivateKey(ctx, f->cert.key), 1);
    }
    smtp_server_free(f->server);
    f->server = smtp_server_new(loop_base(f->asker->loop), ctx, kind == IMPLICIT);
    (void)snprintf(f->port, sizeof(f->port), "%u", smtp_server_port(f->server));
    f->mail.port = str_from(f->port);
    f->mail.implicit_tls = kind == IMPLICIT;
    f->mail.require_tls = kind == STARTTLS;
}

static const struct test_client_result *mail(struct fixture *f, const char *text)
{
    return test_client_request(
        f->asker,
        (struct client_request){.receiver = true, .mail = &f->mail, .body = str_from(text)});
}

#define SEEN(f) smtp_server_seen((f)->server)->p
#define assert_sent(f, text) assert_non_null(strstr(SEEN(f), (text)))
#define assert_not_sent(f, text) assert_null(strstr(SEEN(f), (text)))

/* ---- SMTP commands and replies ---- */

static void email_is_delivered(void **state)
{
    struct fixture *f = *state;
    const struct test_client_result *got;

    start_server(f, CLEAR);
    got = mail(f, "Subject: x\r\n\r\n.\r\n..two\r\na.b\r\n");
    assert_int_equal(got->outcome, CLIENT_OK);
    assert_int_equal(got->status, 250);
    assert_string_equal(got->body, "taken as 42");
    while (strstr(SEEN(f), "QUIT") == NULL)
        loop_step(f->asker->loop);
    assert_string_equal(SEEN(f), "EHLO edge.example.org\n"
                                 "MAIL FROM:<alerts@example.org> BODY=8BITMIME\n"
                                 "RCPT TO:<a@example.org>\n"
                                 "RCPT TO:<b@example.org>\n"
                                 "DATA\n"
                                 "Subject: x\n\n..\n...two\na.b\n.\n"
                                 "QUIT\n");
}

static void smtputf8_is_used_only_when_needed(void **state)
{
    static const struct {
        const char *from, *mail;
        bool needs;
    } cases[] = {
        {"alerts@example.org", "Subject: x\r\n\r\nx\r\n", false},
        {"al\xc3\xa9rtes@example.org", "Subject: x\r\n\r\nx\r\n", true},
        {"alerts@example.org", "To: r\xc3\xa9mi@example.org\r\n\r\nx\r\n", true},
    };
    struct fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        start_server(f, CLEAR);
        smtp_server_answer(f->server, "EHLO", "250-here\r\n250 SMTPUTF8");
        f->mail.from = str_from(cases[i].from);
        assert_int_equal(mail(f, cases[i].mail)->status, 250);
        if ((strstr(SEEN(f), "> SMTPUTF8\n") != NULL) != cases[i].needs)
            fail_msg("%s", SEEN(f));
    }
}

static void helo_is_used_if_ehlo_is_not_supported(void **state)
{
    struct fixture *f = *state;

    start_server(f, CLEAR);
    smtp_server_answer(f->server, "EHLO", "502 never heard of it");
    f->mail.hello = STR_EMPTY;
    assert_int_equal(mail(f, "x")->status, 250);
    assert_sent(f, "EHLO localhost\nHELO localhost\nMAIL FROM:<alerts@example.org>\n");
}

/* If a server rejects the name "localhost", the client greets it again with its IP address. Some
 * servers reject the name at HELO, but most do so only at RCPT TO. */
static void rejected_localhost_greeting_is_retried_with_the_ip(void **state)
{
    static const struct {
        const char *command, *answer;
        int status; /* Expected status of the second attempt. */
    } cases[] = {
        {"RCPT", "554 5.7.1 <localhost>: Helo command rejected: Access denied", 554},
        {"MAIL", "550 Access denied - Invalid HELO name", 550},
        {"HELO", "501 5.5.4 Invalid domain name", 250},
    };
    struct fixture *f = *state;

    f->mail.hello = STR("localhost");
    f->mail.username = f->mail.password = STR("me");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *second_greeting;

        start_server(f, CLEAR);
        smtp_server_answer(f->server, "EHLO", "501 no");
        smtp_server_answer(f->server, "EHLO [127.0.0.1]", "250-here\r\n250 AUTH PLAIN");
        smtp_server_answer(f->server, cases[i].command, cases[i].answer);
        assert_int_equal(mail(f, "x")->status, cases[i].status);
        second_greeting = strstr(SEEN(f), "EHLO [127.0.0.1]\n");
        assert_non_null(second_greeting);
        /* The client retries only once, even if it fails again. */
        assert_null(strstr(second_greeting + 1, "EHLO"));
    }
    f->mail.hello = STR("edge.example.org");
    start_server(f, CLEAR);
    smtp_server_answer(f->server, "MAIL", "550 Invalid HELO name");
    assert_int_equal(mail(f, "x")->status, 550);
    assert_not_sent(f, "EHLO [");
}

static void second_greeting_does_not_repeat_authentication(void **state)
{
    struct fixture *f = *state;

    f->mail.hello = STR("localhost");
    f->mail.username = f->mail.password = STR("me");
    start_server(f, CLEAR);
    smtp_server_answer(f->server, "EHLO", "250-here\r\n250 AUTH PLAIN");
    smtp_server_answer(f->server, "RCPT", "550 bad helo for mail from outside");
    assert_int_equal(mail(f, "x")->status, 550);
    assert_sent(f, "EHLO [127.0.0.1]\nMAIL");
}

static void rejection_is_returned_with_its_reply_code(void **state)
{
    static const struct {
        const char *command, *answer;
        int status;
    } cases[] = {
        {"", "554 go away", 554},    {"", "421-too\r\n421 busy", 421}, {"MAIL", "452 full", 452},
        {"RCPT", "550 nobody", 550}, {"RCPT TO:<b", "421 bye", 421},   {"DATA", "451 later", 451},
        {".", "552 too long", 552},
    };
    struct fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct test_client_result *got;

        start_server(f, CLEAR);
        smtp_server_answer(f->server, cases[i].command, cases[i].answer);
        got = mail(f, "x");
        assert_int_equal(got->outcome, CLIENT_OK);
        assert_int_equal(got->status, cases[i].status);
    }
    start_server(f, CLEAR);
    smtp_server_answer(f->server, "EHLO", "550 no");
    smtp_server_answer(f->server, "HELO", "550 no");
    assert_int_equal(mail(f, "x")->status, 550);
}

static void hangup_after_ehlo_quotes_the_reply_and_names_the_setting(void **state)
{
    static const char *const replies[] = {"421 4.7.0 Try again later", "550 bad name"};
    struct fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(replies); i++) {
        const struct test_client_result *got;

        start_server(f, CLEAR);
        smtp_server_answer(f->server, "EHLO", replies[i]);
        smtp_server_answer(f->server, "HELO", SMTP_SERVER_CLOSE);
        got = mail(f, "x");
        assert_int_equal(got->outcome, CLIENT_CONNECT);
        assert_non_null(strstr(got->error, replies[i]));
        assert_non_null(strstr(got->error, "\"hello\" (now edge.example.org)"));
    }
}

static void xoauth2_needs_tls_and_answers_an_error_with_an_empty_line(void **state)
{
    const struct engine_mail m = {.host = STR("mail.example.org"), .username = STR("a")};
    static const char *const lines[] = {"AUTH XOAUTH2", "dXNlcj1hAWF1dGg9QmVhcmVyIHQBAQ==", ""};
    struct str token = STR("Bearer t");
    struct buf line CLEARED = BUF_EMPTY;
    struct smtp_auth auth;
    struct err err;

    (void)state;
    assert_true(smtp_auth_choose_token(&auth, &m, token, STR("XOAUTH2"), false, &err) < 0);
    assert_true(smtp_auth_choose_token(&auth, &m, token, STR("PLAIN LOGIN"), true, &err) < 0);
    assert_int_equal(smtp_auth_choose_token(&auth, &m, token, STR("LOGIN XOAUTH2"), true, &err), 0);
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
        buf_reset(&line);
        assert_int_equal(smtp_auth_next(&auth, STR_EMPTY, &line, &err), 0);
        assert_true(str_eq_c(buf_str(&line), lines[i]));
    }
    assert_true(smtp_auth_next(&auth, STR_EMPTY, &line, &err) < 0);
}

static void rejected_recipient_does_not_block_the_others(void **state)
{
    struct fixture *f = *state;
    const struct test_client_result *got;

    start_server(f, CLEAR);
    smtp_server_answer(f->server, "RCPT TO:<a", "550-5.1.1 \"a\"\r\n550 5.1.1 is nobody");
    got = mail(f, "x");
    assert_int_equal(got->outcome, CLIENT_OK);
    assert_int_equal(got->status, 250);
    assert_string_equal(got->body, "{\"refused\":[{\"to\":0,\"code\":550,\"text\":\"5.1.1 "
                                   "\\\"a\\\"\\n5.1.1 is nobody\"}],\"answer\":\"taken as 42\"}");
    assert_sent(f, "RCPT TO:<a@example.org>\nRCPT TO:<b@example.org>\nDATA\n");
    assert_int_equal(smtp_server_mails(f->server), 1);
    smtp_server_answer(f->server, "RCPT TO:<b", "553 what?");
    got = mail(f, "x");
    assert_int_equal(got->status, 553);
    assert_non_null(strstr(got->body, "{\"to\":1,\"code\":553,\"text\":\"what?\"}"));
    smtp_server_answer(f->server, "RCPT TO:<b", "552 too many");
    got = mail(f, "x");
    assert_int_equal(got->status, 452); /* RFC 5321 treats this 552 as the temporary error 452. */
    assert_non_null(strstr(got->body, "{\"to\":1,\"code\":452,\"text\":\"too many\"}"));
    assert_int_equal(smtp_server_mails(f->server), 1);
    smtp_server_answer(f->server, "RCPT TO:<a", "250 yes");
    assert_int_equal(mail(f, "x")->status, 250);
    assert_int_equal(smtp_server_mails(f->server), 2);
}

static void unexpected_or_malformed_reply_is_a_failure(void **state)
{
    static const char *const cases[][2] = {
        {"DATA", "250 taken"}, {"MAIL", "354 go"},         {"RCPT", "220 hm"},
        {"", "250 hello"},     {"EHLO", "garbage"},        {"MAIL", "2500 no"},
        {"RCPT", "25x what"},  {"MAIL", "250-a\r\n251 b"},
    };
    struct fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct test_client_result *got;

        start_server(f, CLEAR);
        smtp_server_answer(f->server, cases[i][0], cases[i][1]);
        got = mail(f, "x");
        assert_int_equal(got->outcome, CLIENT_FAILED);
        assert_int_equal(got->status, 0);
        assert_int_equal(smtp_server_mails(f->server), 0);
    }
}

static void disconnect_is_possibly_delivered_only_after_data(void **state)
{
    static const struct {
        const char *command;
        enum client_outcome want;
    } cases[] = {
        {"", CLIENT_CONNECT},     {"EHLO", CLIENT_CONNECT},   {"RCPT", CLIENT_CONNECT},
        {"DATA", CLIENT_CONNECT}, {".", CLIENT_SENT_UNKNOWN},
    };
    struct fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        start_server(f, CLEAR);
        smtp_server_answer(f->server, cases[i].command, SMTP_SERVER_CLOSE);
        assert_int_equal(mail(f, "x")->outcome, cases[i].want);
    }
    f->mail.port = STR("1");
    assert_int_equal(mail(f, "x")->outcome, CLIENT_CONNECT);
}

static void request_timeout_applies_at_every_step(void **state)
{
    static const struct {
        const char *command;
        enum client_outcome want;
    } cases[] = {{"", CLIENT_TIMEOUT}, {"MAIL", CLIENT_TIMEOUT}, {".", CLIENT_SENT_UNKNOWN}};
    struct fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct test_client_result *got;

        start_server(f, CLEAR);
        smtp_server_answer(f->server, cases[i].command, SMTP_SERVER_HANG);
        got = test_client_request(f->asker, (struct client_request){.receiver = true,
                                                                    .mail = &f->mail,
                                                                    .body = STR("x"),
                                                                    .timeout_ms = 1000});
        assert_int_equal(got->outcome, cases[i].want);
        assert_true(got->timed_out);
    }
}

static void each_step_has_its_own_timeout(void **state)
{
    static const char *const cases[] = {"", "RCPT TO:<b", "DATA"};
    struct fixture *f = *state;

    f->mail.step_ms = 500;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        start_server(f, CLEAR);
        smtp_server_answer(f->server, cases[i], SMTP_SERVER_HANG);
        assert_int_equal(mail(f, "x")->outcome, CLIENT_TIMEOUT);
        assert_non_null(strstr(f->asker->results[0].error, "timed out waiting for "));
    }
}

static void on_timer_expired(void *arg)
{
    *(bool *)arg = true;
}

/* The wait for the final reply is longer than for other steps, because retrying while the server is
 * still processing the email would deliver it twice. */
static void final_reply_has_a_longer_timeout(void **state)
{
    struct fixture *f = *state;
    struct loop_timer timer;
    bool expired = false;

    start_server(f, CLEAR);
    smtp_server_answer(f->server, ".", SMTP_SERVER_HANG);
    f->mail.step_ms = 1000;
    test_client_send(f->asker,
                     (struct client_request){.receiver = true, .mail = &f->mail, .body = STR("x")});
    while (smtp_server_mails(f->server) == 0)
        loop_step(f->asker->loop);
    loop_timer_init(&timer, f->asker->loop, on_timer_expired, &expired);
    loop_timer_set(&timer, loop_enter(f->asker->loop).mono_ms + f->mail.step_ms * 3 / 2);
    while (!expired)
        loop_step(f->asker->loop);
    assert_int_equal(f->asker->n, 0);
    f->mail.end_ms = 100;
    assert_int_equal(mail(f, "x")->outcome, CLIENT_SENT_UNKNOWN);
    assert_string_equal(f->asker->results[0].error,
                        "smtp: timed out waiting for the server to accept the message");
}

static void client_does_not_wait_for_the_reply_to_quit(void **state)
{
    struct fixture *f = *state;

    start_server(f, CLEAR);
    smtp_server_answer(f->server, "QUIT", SMTP_SERVER_HANG);
    for (int i = 0; i < 20; i++)
        assert_int_equal(mail(f, "x")->status, 250);
    /* Teardown then frees the client with the QUIT replies still pending. */
    assert_int_equal(smtp_server_mails(f->server), 20);
}

static void oversized_reply_is_rejected(void **state)
{
    static char lines[KIB(70)], line[KIB(10)];
    struct fixture *f = *state;
    size_t n = 0;

    while (n + 20 < sizeof(lines))
        n += (size_t)snprintf(lines + n, sizeof(lines) - n, "250-more\r\n");
    start_server(f, CLEAR);
    smtp_server_answer(f->server, "EHLO", lines);
    assert_int_equal(mail(f, "x")->outcome, CLIENT_FAILED);
    memset(line, '2', sizeof(line) - 1);
    start_server(f, CLEAR);
    smtp_server_answer(f->server, "EHLO", line);
    assert_int_equal(mail(f, "x")->outcome, CLIENT_FAILED);
}

static void email_can_be_canceled(void **state)
{
    struct fixture *f = *state;
    uint64_t id;

    start_server(f, CLEAR);
    smtp_server_answer(f->server, "MAIL", SMTP_SERVER_HANG);
    id = test_client_send(
        f->asker, (struct client_request){.receiver = true, .mail = &f->mail, .body = STR("x")});
    while (strstr(SEEN(f), "MAIL") == NULL)
        loop_step(f->asker->loop);
    assert_true(client_cancel(f->asker->client, id));
    smtp_server_answer(f->server, "MAIL", "250 yes");
    assert_int_equal(mail(f, "x")->status, 250);
}

/* ---- TLS ---- */

static void implicit_tls_and_starttls_verify_the_server(void **state)
{
    static const enum kind kinds[] = {IMPLICIT, STARTTLS};
    struct fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        const struct test_client_result *got;

        start_server(f, kinds[i]);
        got = mail(f, "x");
        assert_int_equal(got->outcome, CLIENT_OK);
        assert_int_equal(got->status, 250);
        assert_not_sent(f, "clear: MAIL");
        assert_sent(f, "EHLO edge.example.org\nMAIL");
        f->tls.ca_file = STR_EMPTY; /* The system does not trust the test CA. */
        got = mail(f, "x");
        assert_int_equal(got->outcome, CLIENT_TLS);
        assert_non_null(strstr(got->error, "certificate"));
        f->tls.insecure_skip_verify = true;
        assert_int_equal(mail(f, "x")->status, 250);
        f->tls = (struct tls_config){.ca_file = str_from(f->ca_file),
                                     .server_name = STR("mail.example")};
        assert_int_equal(mail(f, "x")->outcome, CLIENT_TLS);
        f->tls.server_name = STR("localhost");
        assert_int_equal(mail(f, "x")->status, 250);
        f->tls.server_name = STR_EMPTY;
        f->mail.host = STR("localhost");
        assert_int_equal(mail(f, "x")->status, 250);
        f->mail.host = STR("127.0.0.1");
        assert_int_equal(smtp_server_mails(f->server), 4);
    }
}

static void implicit_tls_is_tried_if_the_server_sends_no_greeting(void **state)
{
    struct fixture *f = *state;

    start_server(f, IMPLICIT);
    f->mail.implicit_tls = false;
    f->mail.step_ms = 500;
    assert_int_equal(mail(f, "x")->status, 250);
    assert_not_sent(f, "clear: ");
    /* The next email must start TLS without waiting for a greeting. */
    f->mail.step_ms = TEST_CLIENT_TIMEOUT_MS;
    assert_int_equal(mail(f, "x")->status, 250);
}

/* A server that used implicit TLS can be replaced by a plaintext server on the same port. The
 * client must switch back after one failed attempt. */
static void client_stops_using_implicit_tls_after_it_fails(void **state)
{
    struct fixture *f = *state;

    start_server(f, IMPLICIT);
    f->mail.implicit_tls = false;
    f->mail.step_ms = 500;
    assert_int_equal(mail(f, "x")->status, 250);
    smtp_server_use_starttls(f->server);
    assert_int_equal(mail(f, "x")->outcome, CLIENT_TLS);
    assert_int_equal(mail(f, "x")->status, 250);
}

static void nothing_is_sent_if_required_tls_is_unavailable(void **state)
{
    struct fixture *f = *state;
    const struct test_client_result *got;

    start_server(f, CLEAR);
    f->mail.require_tls = true;
    smtp_server_answer(f->server, "EHLO", "250-here\r\n250 8BITMIME");
    got = mail(f, "x");
    assert_int_equal(got->outcome, CLIENT_TLS);
    assert_string_equal(got->error,
                        "smtp: TLS is required, but the server does not offer STARTTLS");
    smtp_server_answer(f->server, "EHLO", "250-here\r\n250 STARTTLS");
    smtp_server_answer(f->server, "STARTTLS", "454 not now");
    assert_int_equal(mail(f, "x")->status, 454);
    assert_not_sent(f, "MAIL");
}

static void plaintext_injected_after_starttls_is_rejected(void **state)
{
    struct fixture *f = *state;

    start_server(f, CLEAR);
    f->mail.require_tls = true;
    smtp_server_answer(f->server, "STARTTLS", "220 go\r\n250 injected");
    assert_string_equal(mail(f, "x")->error,
                        "smtp: the server sent unencrypted data after STARTTLS");
}

static void starttls_is_used_only_if_required(void **state)
{
    struct fixture *f = *state;

    start_server(f, STARTTLS);
    f->mail.require_tls = false;
    assert_int_equal(mail(f, "x")->status, 250);
    assert_not_sent(f, "STARTTLS");
}

/* ---- Authentication ---- */

static void first_usable_auth_mechanism_of_the_server_is_chosen(void **state)
{
    static const struct {
        const char *offer, *want; /* `want` is NULL if the client must not send AUTH. */
    } cases[] = {
        {"250-here\r\n250 AUTH PLAIN LOGIN CRAM-MD5", "AUTH PLAIN AG1lAHNlc2FtZQ==\n"},
        {"250-here\r\n250 AUTH LOGIN PLAIN", "AUTH LOGIN\n"},
        {"250-here\r\n250 AUTH XOAUTH2 CRAM-MD5 PLAIN", "AUTH CRAM-MD5\n"},
        {"250-here\r\n250 SIZE 1", NULL},
    };
    struct fixture *f = *state;

    f->mail.username = STR("me");
    f->mail.password = STR("sesame");
    f->mail.secret = STR("open");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        start_server(f, CLEAR);
        smtp_server_answer(f->server, "EHLO", cases[i].offer);
        assert_int_equal(mail(f, "x")->status, 250);
        if (cases[i].want != NULL)
            assert_sent(f, cases[i].want);
        else
            assert_not_sent(f, "AUTH");
    }
}

static void login_plain_and_cram_md5_authenticate(void **state)
{
    struct fixture *f = *state;

    f->mail.username = STR("me");
    f->mail.password = STR("sesame");
    f->mail.identity = STR("boss");
    start_server(f, CLEAR);
    smtp_server_answer(f->server, "EHLO", "250-here\r\n250 AUTH LOGIN");
    smtp_server_answer(f->server, "AUTH LOGIN", "334 dXNlcm5hbWU6"); /* "username:" */
    smtp_server_answer(f->server, "bWU=", "334 UGFzc3dvcmQ6");       /* "Password:" */
    smtp_server_answer(f->server, "c2VzYW1l", "235 yes");
    assert_int_equal(mail(f, "x")->status, 250);
    assert_sent(f, "AUTH LOGIN\nbWU=\nc2VzYW1l\nMAIL");
    /* Some servers prompt with "User Name" and "Password", each followed by a NUL byte. */
    start_server(f, CLEAR);
    smtp_server_answer(f->server, "EHLO", "250-here\r\n250 AUTH LOGIN");
    smtp_server_answer(f->server, "AUTH LOGIN", "334 VXNlciBOYW1lAA==");
    smtp_server_answer(f->server, "bWU=", "334 UGFzc3dvcmQA");
    smtp_server_answer(f->server, "c2VzYW1l", "235 yes");
    assert_int_equal(mail(f, "x")->status, 250);
    start_server(f, CLEAR);
    smtp_server_answer(f->server, "EHLO", "250-here\r\n250 AUTH PLAIN");
    assert_int_equal(mail(f, "x")->status, 250);
    assert_sent(f, "AUTH PLAIN Ym9zcwBtZQBzZXNhbWU=\n");
    start_server(f, CLEAR); /* The following exchange is the example in RFC 2195. */
    f->mail.username = STR("tim");
    f->mail.secret = STR("tanstaaftanstaaf");
    smtp_server_answer(f->server, "EHLO", "250-here\r\n250 AUTH CRAM-MD5");
    smtp_server_answer(f->server, "AUTH CRAM-MD5",
                       "334 PDE4OTYuNjk3MTcwOTUyQHBvc3RvZmZpY2UucmVzdG9uLm1jaS5uZXQ+");
    smtp_server_answer(f->server, "dGltIGI5MTNhNjAyYzdlZGE3YTQ5NWI0ZTZlNzMzNGQzODkw", "235 yes");
    assert_int_equal(mail(f, "x")->status, 250);
}

static void authentication_failures_give_descriptive_errors(void **state)
{
    static const struct {
        /* `want` is NULL if the expected result is status 535. */
        const char *offer, *answer, *want;
    } cases[] = {
        {"250-here\r\n250 AUTH CRAM-MD5 GSSAPI", NULL,
         "smtp: find auth mechanism: missing secret for CRAM-MD5 auth mechanism; unknown auth "
         "mechanism: GSSAPI"},
        {"250-here\r\n250 AUTH LOGIN",
         "334 d2hhdD8=", "smtp: unexpected server challenge during LOGIN authentication"},
        {"250-here\r\n250 AUTH LOGIN", "334 ???",
         "smtp: the server's authentication challenge is not valid base64"},
        {"250-here\r\n250 AUTH PLAIN", "334 more",
         "smtp: the server sent too many authentication challenges"},
        {"250-here\r\n250 AUTH PLAIN", "535 no", NULL},
    };
    struct fixture *f = *state;

    f->mail.username = STR("me");
    f->mail.password = STR("sesame");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct test_client_result *got;

        start_server(f, CLEAR);
        smtp_server_answer(f->server, "EHLO", cases[i].offer);
        if (cases[i].answer != NULL)
            smtp_server_answer(f->server, "AUTH", cases[i].answer);
        got = mail(f, "x");
        assert_int_equal(got->status, cases[i].want == NULL ? 535 : 0);
        assert_string_equal(got->error, cases[i].want != NULL ? cases[i].want : "");
        assert_not_sent(f, "MAIL");
    }
}

static void plain_auth_requires_tls_or_localhost(void **state)
{
    struct engine_mail m = {.username = STR("me"), .password = STR("sesame")};
    struct smtp_auth a;
    struct err err;

    (void)state;
    m.host = STR("mail.example.org");
    assert_int_equal(smtp_auth_choose(&a, &m, STR("PLAIN LOGIN"), false, &err), -EACCES);
    assert_int_equal(smtp_auth_choose(&a, &m, STR("PLAIN LOGIN"), true, &err), 0);
    assert_int_equal(a.mechanism, SMTP_PLAIN);
    assert_int_equal(smtp_auth_choose(&a, &m, STR("LOGIN PLAIN"), false, &err), 0);
    m.host = STR("127.0.0.1");
    assert_int_equal(smtp_auth_choose(&a, &m, STR("PLAIN"), false, &err), 0);
}

/* ---- Injection and denied destinations ---- */

static void line_endings_are_normalized_and_dots_are_escaped(void **state)
{
    static const struct {
        const char *mail, *want;
    } cases[] = {
        {"", ".\r\n"},
        {"a", "a\r\n.\r\n"},
        {"a\r\n", "a\r\n.\r\n"},
        {"a\n.\nMAIL FROM:<b>\n", "a\r\n..\r\nMAIL FROM:<b>\r\n.\r\n"},
        {"a\r.\rb", "a\r\n..\r\nb\r\n.\r\n"},
        {"a\r\n.\n.\r\n", "a\r\n..\r\n..\r\n.\r\n"},
        {"\n\r\n\r", "\r\n\r\n\r\n.\r\n"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct buf b;

        buf_init(&b, 0);
        smtp_put_data(str_from(cases[i].mail), &b);
        assert_str_eq(buf_str(&b), cases[i].want);
        buf_clear(&b);
    }
}

static void malicious_addresses_are_rejected_immediately(void **state)
{
    static const struct str bad[] = {STR_INIT("a>\r\nRCPT TO:<b"), STR_INIT("a b@c"),
                                     STR_INIT("a> SIZE=1"), STR_INIT("")};
    struct fixture *f = *state;
    struct engine_mail good, m;
    struct client_request r = {.id = 1, .receiver = true, .timeout_ms = 1000, .mail = &m};
    struct err err;

    start_server(f, CLEAR);
    good = m = f->mail;
    m.to_n = 1;
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
        m.to = &bad[i];
        assert_int_equal(client_send(f->asker->client, &r, &err), -EINVAL);
    }
    m = good;
    m.from = STR("a>\r\nDATA");
    assert_int_equal(client_send(f->asker->client, &r, &err), -EINVAL);
    m = good;
    m.hello = STR("a\r\nMAIL FROM:<x>");
    assert_int_equal(client_send(f->asker->client, &r, &err), -EINVAL);
    m = good;
    m.host = STR("127.0.0.1:1/@mail.example");
    assert_int_equal(client_send(f->asker->client, &r, &err), -EINVAL);
    m = good;
    m.host = STR("");
    assert_int_equal(client_send(f->asker->client, &r, &err), -EINVAL);
    m = good;
    m.port = STR("25/x");
    assert_int_equal(client_send(f->asker->client, &r, &err), -EINVAL);
    m = good;
    r.receiver = false;
    assert_int_equal(client_send(f->asker->client, &r, &err), -EINVAL);
}

static void smarthost_is_subject_to_destination_checks(void **state)
{
    struct fixture *f = *state;
    struct err err;

    start_server(f, CLEAR);
    assert_int_equal(networks_parse(&f->destinations.deny, STR("127.0.0.0/8"), &err), 0);
    assert_string_equal(mail(f, "x")->error,
                        "the destination 127.0.0.1 is blocked by --receivers.deny-networks");
    assert_int_equal(smtp_server_seen(f->server)->n, 0);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(email_is_delivered),
        TEST(smtputf8_is_used_only_when_needed),
        TEST(helo_is_used_if_ehlo_is_not_supported),
        TEST(rejected_localhost_greeting_is_retried_with_the_ip),
        TEST(second_greeting_does_not_repeat_authentication),
        TEST(rejection_is_returned_with_its_reply_code),
        TEST(hangup_after_ehlo_quotes_the_reply_and_names_the_setting),
        TEST(xoauth2_needs_tls_and_answers_an_error_with_an_empty_line),
        TEST(rejected_recipient_does_not_block_the_others),
        TEST(unexpected_or_malformed_reply_is_a_failure),
        TEST(disconnect_is_possibly_delivered_only_after_data),
        TEST(request_timeout_applies_at_every_step),
        TEST(each_step_has_its_own_timeout),
        TEST(final_reply_has_a_longer_timeout),
        TEST(client_does_not_wait_for_the_reply_to_quit),
        TEST(oversized_reply_is_rejected),
        TEST(email_can_be_canceled),
        TEST(implicit_tls_and_starttls_verify_the_server),
        TEST(implicit_tls_is_tried_if_the_server_sends_no_greeting),
        TEST(client_stops_using_implicit_tls_after_it_fails),
        TEST(nothing_is_sent_if_required_tls_is_unavailable),
        TEST(plaintext_injected_after_starttls_is_rejected),
        TEST(starttls_is_used_only_if_required),
        TEST(first_usable_auth_mechanism_of_the_server_is_chosen),
        TEST(login_plain_and_cram_md5_authenticate),
        TEST(authentication_failures_give_descriptive_errors),
        TEST(plain_auth_requires_tls_or_localhost),
        TEST(line_endings_are_normalized_and_dots_are_escaped),
        TEST(malicious_addresses_are_rejected_immediately),
        TEST(smarthost_is_subject_to_destination_checks),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
