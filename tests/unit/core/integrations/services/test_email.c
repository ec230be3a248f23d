/* Tests the email integration: the envelope, headers and bodies that it hands to the mail server,
 * and how it classifies SMTP replies. */
#include "tests/lib/integration_asserts.h"

#include "common/base/rand.h"

#define GLOBAL \
    "{smtp_smarthost: 'mail.example.org:587', smtp_from: 'Alerts <alerts@example.org>', " \
    "smtp_auth_username: alerts, smtp_auth_password: secret}"
#define GLOBAL_AUTH \
    "{smtp_smarthost: 'm:25', smtp_from: f@z, smtp_auth_username: u, smtp_auth_identity: i, "
#define BOUNDARY "000000000000000000000000000000000000000000000000000000000000"
#define TEXT_HEAD \
    "--" BOUNDARY "\r\nContent-Transfer-Encoding: quoted-printable\r\n" \
    "Content-Type: text/plain; charset=UTF-8\r\n\r\n"
#define HTML_HEAD \
    "--" BOUNDARY "\r\nContent-Transfer-Encoding: quoted-printable\r\n" \
    "Content-Type: text/html; charset=UTF-8\r\n\r\n"
#define TAIL \
    "Message-Id: <1767226200000000000.0@edge.example.org>\r\n" \
    "Date: Thu, 01 Jan 2026 00:10:00 +0000\r\n" \
    "X-Tocsin: notification\r\n" \
    "Content-Type: multipart/alternative;  boundary=" BOUNDARY "\r\n" \
    "MIME-Version: 1.0\r\n\r\n"

static const char *mail_of(struct integration_case *c, enum case_notice which)
{
    if (case_build(c, case_notice(c, which)) != 0)
        fail_msg("%s", c->err.text);
    assert_non_null(c->send.mail);
    return arena_str(c->arena, c->send.body).p;
}

static void assert_mail(const char *entry, enum case_notice which, const char *want)
{
    struct integration_case *c = case_new("email", entry, GLOBAL);

    assert_string_equal(mail_of(c, which), want);
    case_free(c);
}

static void assert_build_fails(const char *entry, const char *want)
{
    struct integration_case *c = case_new("email", entry, GLOBAL);

    assert_true(case_build(c, case_notice(c, CASE_FIRING)) < 0);
    assert_string_equal(c->err.text, want);
    case_free(c);
}

static void assert_fallback_contains(const char *entry, const char *body)
{
    struct integration_case *c = case_new("email", entry, GLOBAL);

    assert_template_error_ignored(
        c, "template: :1:3: executing \"\" at <.No>: can't evaluate field No in type "
           "*template.Data");
    if (!str_contains(case_body(c), str_from(body)))
        fail_msg("%s\nlacks %s", case_body(c).p, body);
    case_free(c);
}

static void a_mail_has_headers_and_both_bodies(void **state)
{
    (void)state;
    assert_mail("{to: 'team@example.org', html: '<b>{{ .Status }}</b>', text: '{{ .Status }}'}",
                CASE_FIRING,
                "From: Alerts <alerts@example.org>\r\n"
                "Subject: [FIRING:1] HighLatency (web-1 checkout critical)\r\n"
                "To: team@example.org\r\n" TAIL TEXT_HEAD "firing\r\n" HTML_HEAD
                "<b>firing</b>\r\n--" BOUNDARY "--\r\n");
    assert_mail("{to: 'team@example.org', html: '', text: '{{ .Status }}'}", CASE_RESOLVED,
                "From: Alerts <alerts@example.org>\r\n"
                "Subject: [RESOLVED] HighLatency (web-1 checkout critical)\r\n"
                "To: team@example.org\r\n" TAIL TEXT_HEAD "resolved\r\n--" BOUNDARY "--\r\n");
    assert_mail("{to: 'team@example.org', html: ''}", CASE_BARE,
                "From: Alerts <alerts@example.org>\r\n"
                "Subject: [FIRING:1] Bare \r\n"
                "To: team@example.org\r\n" TAIL "\r\n--" BOUNDARY "--\r\n");
}

static void headers_are_rendered_and_sorted(void **state)
{
    (void)state;
    assert_mail(
        "{to: '{{ .CommonLabels.service }}@example.org', from: 'edge@example.org', html: '',"
        " headers: {subject: '{{ .Status }}', x-team: '{{ .CommonLabels.service }}',"
        " To: 'Team <x@y>', reply-to: 'r@example.org'}}",
        CASE_FIRING,
        "From: edge@example.org\r\nReply-To: r@example.org\r\nSubject: firing\r\n"
        "To: Team <x@y>\r\nX-Team: checkout\r\n" TAIL "\r\n--" BOUNDARY "--\r\n");
    assert_mail("{to: 'a@x', html: '', headers: {message-id: '<own@x>', Date: 'today',"
                " mime-version: '9', content-type: text/plain}}",
                CASE_FIRING,
                "Date: today\r\nFrom: Alerts <alerts@example.org>\r\nMessage-Id: <own@x>\r\n"
                "Subject: [FIRING:1] HighLatency (web-1 checkout critical)\r\nTo: a@x\r\n"
                "X-Tocsin: notification\r\n"
                "Content-Type: multipart/alternative;  boundary=" BOUNDARY "\r\n"
                "MIME-Version: 1.0\r\n\r\n\r\n--" BOUNDARY "--\r\n");
}

static void unicode_is_encoded_and_html_is_escaped(void **state)
{
    static const char summary[] = "{{ .CommonAnnotations.summary }}";
    struct integration_case *c;
    const char *mail;
    struct str entry;
    struct arena *a = arena_new(0);

    (void)state;
    entry = arena_fmt(a, "{to: 'a@x', html: '<p>%s', text: '%s', headers: {Subject: '%s'}}",
                      summary, summary, summary);
    c = case_new("email", entry.p, GLOBAL);
    mail = mail_of(c, CASE_UNICODE);
    assert_contains(mail, "Subject: =?utf-8?q?=E5=BB=B6=E8=BF=9F_=E8=BF=87=E9=AB=98_=F0=9F=94=A5_e"
                          "=CC=81_=FF_?= =?utf-8?q?<b>&\"'?=\r\n");
    assert_contains(mail, TEXT_HEAD "=E5=BB=B6=E8=BF=9F =E8=BF=87=E9=AB=98 =F0=9F=94=A5 e=CC=81 "
                                    "=FF <b>&\"'\r\n");
    assert_contains(
        mail,
        HTML_HEAD "<p>=E5=BB=B6=E8=BF=9F =E8=BF=87=E9=AB=98 =F0=9F=94=A5 e=CC=81 =FF &lt;b&gt;=\r\n"
                  "&amp;&#34;&#39;\r\n");
    case_free(c);
    arena_free(a);
}

static void display_names_are_encoded_separately(void **state)
{
    (void)state;
    assert_mail("{to: \"a@x,\\nB\xc3\xb6 <b@y>\\n\", from: '\"\xc3\x9c"
                "berwachung fra1\" <alerts@example.com>', html: '', headers: {Subject: s, "
                "Reply-To: 'B\xc3\xb6 <b@y>', X-To: 'B\xc3\xb6 <b@y>'}}",
                CASE_FIRING,
                "From: =?utf-8?q?=C3=9Cberwachung_fra1?= <alerts@example.com>\r\n"
                "Reply-To: =?utf-8?q?B=C3=B6?= <b@y>\r\nSubject: s\r\n"
                "To: a@x, =?utf-8?q?B=C3=B6?= <b@y>\r\nX-To: =?utf-8?q?B=C3=B6_<b@y>?=\r\n" TAIL
                "\r\n--" BOUNDARY "--\r\n");
}

/* A value in any header cannot end that header or inject another one. */
static void values_cannot_inject_headers(void **state)
{
    static const char entry[] =
        "{to: 'a@x', from: 'b@y', html: '', text: 't', headers: {"
        "Subject: \"s\\r\\nBcc: c@z\", X-One: \"v\\nX-Two: w\", To: \"a@x\\r\\n\\r\\nbody\"}}";

    (void)state;
    assert_mail(entry, CASE_FIRING,
                "From: b@y\r\nSubject: =?utf-8?q?s=0D=0ABcc:_c@z?=\r\n"
                "To: a@x    body\r\n"
                "X-One: =?utf-8?q?v=0AX-Two:_w?=\r\n" TAIL TEXT_HEAD "t\r\n--" BOUNDARY "--\r\n");
    assert_mail("{to: \"a@x (c\\r\\nBcc: d@z)\", from: 'b@y', html: '', headers: {Subject: s}}",
                CASE_FIRING,
                "From: b@y\r\nSubject: s\r\nTo: a@x (c  Bcc: d@z)\r\n" TAIL "\r\n--" BOUNDARY
                "--\r\n");
    assert_build_fails("{to: \"a@x\\r\\nBcc: c@z\"}", "parse 'to' addresses: mail: expected comma");
    assert_build_fails("{to: 'a@x', from: \"b@y\\nX: z\"}",
                       "parse 'from' addresses: mail: expected comma");
    assert_build_fails("{to: 'a@x', headers: {\"X\\r\\nBcc\": v}}", "invalid header name \"X\r\n"
                                                                    "Bcc\"");
    assert_build_fails("{to: 'a@x', headers: {\"X:\": v}}", "invalid header name \"X:\"");
}

static void emails_about_a_group_form_a_thread(void **state)
{
    static const struct {
        const char *by, *day;
    } cases[] = {{"daily", "2026-01-01"}, {"none", ""}};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct arena *a = arena_new(0);
        struct integration_case *c = case_new(
            "email",
            arena_fmt(a, "{to: 'a@x', html: '', threading: {enabled: true, thread_by_date: %s}}",
                      cases[i].by)
                .p,
            GLOBAL);
        const char *mail = mail_of(c, CASE_FIRING);
        struct str hash = str_sub(message_group_hash(&c->call), 0, 16);

        assert_contains(mail, arena_fmt(a,
                                        "References: <alert-" STR_FMT "-%s@alertmanager>\r\n"
                                        "In-Reply-To: <alert-" STR_FMT "-%s@alertmanager>\r\n",
                                        STR_ARG(hash), cases[i].day, STR_ARG(hash), cases[i].day)
                                  .p);
        case_free(c);
        arena_free(a);
    }
}

static bool fake_local_zone(struct str location, int64_t epoch_s, int *ret_offset_s,
                            struct str *ret_zone, void *arg)
{
    (void)epoch_s;
    (void)arg;
    *ret_offset_s = -5400;
    *ret_zone = STR("XYZ");
    return str_eq_c(location, "Local");
}

static void dates_are_local(void **state)
{
    struct integration_case *c = case_new(
        "email", "{to: 'a@x', html: '', threading: {enabled: true, thread_by_date: daily}}",
        GLOBAL);
    const char *mail;

    (void)state;
    c->env.zones.at = fake_local_zone;
    mail = mail_of(c, CASE_FIRING);
    assert_contains(mail, "Date: Wed, 31 Dec 2025 22:40:00 -0130\r\n");
    assert_contains(mail, "-2025-12-31@alertmanager>");
    case_free(c);
}

static void message_id_is_unique_per_email_and_stable_per_page(void **state)
{
    struct integration_case *c = case_new("email", "{to: 'a@x', html: ''}", GLOBAL);
    struct notice_page page = {.dedup_key = STR("incident/step")};
    struct notice n;
    struct rand r;
    const char *first, *second;

    (void)state;
    rand_seed(&r, 7);
    c->env.rand = &r;
    first = strstr(mail_of(c, CASE_FIRING), "Message-Id: ");
    second = strstr(mail_of(c, CASE_FIRING), "Message-Id: ");
    assert_string_not_equal(first, second);

    n = *case_notice(c, CASE_FIRING);
    n.page = &page;
    assert_int_equal(case_build(c, &n), 0);
    first = strstr(arena_str(c->arena, c->send.body).p, "Message-Id: ");
    assert_int_equal(case_answer(c, 554, "", "no\r\n").verdict, VERDICT_GIVE_UP);
    assert_int_equal(case_answer(c, 451, "", "later\r\n").verdict, VERDICT_RETRY);
    c->env.host = STR("other");
    assert_int_equal(case_build(c, &n), 0);
    second = strstr(arena_str(c->arena, c->send.body).p, "Message-Id: ");
    assert_memory_equal(first, "Message-Id: <page-", strlen("Message-Id: <page-"));
    assert_memory_equal(first, second, strlen("Message-Id: <page-") + 32);
    case_free(c);
}

/* Pages have an Auto-Submitted header so that they do not trigger out-of-office replies. */
static void pages_suppress_automatic_replies(void **state)
{
    static const struct {
        const char *headers;
        bool page;
        const char *want; /* NULL if the header must be absent. */
    } cases[] = {
        {"", true, "Auto-Submitted: auto-generated\r\n"},
        {", headers: {auto-submitted: 'no'}", true, "Auto-Submitted: no\r\n"},
        {"", false, NULL}, /* Plain notifications omit it, as in Alertmanager. */
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct notice_page page = {.dedup_key = STR("incident/step")};
        struct integration_case *c;
        struct notice n;
        const char *mail, *at;
        char entry[100];

        (void)snprintf(entry, sizeof(entry), "{to: 'a@x', html: ''%s}", cases[i].headers);
        c = case_new("email", entry, GLOBAL);
        n = *case_notice(c, CASE_FIRING);
        n.page = cases[i].page ? &page : NULL;
        assert_int_equal(case_build(c, &n), 0);
        mail = arena_str(c->arena, c->send.body).p;
        at = strstr(mail, "Auto-Submitted:");
        assert_int_equal(at != NULL, cases[i].want != NULL);
        if (at != NULL) {
            assert_memory_equal(at, cases[i].want, strlen(cases[i].want));
            assert_null(strstr(at + 1, "Auto-Submitted:"));
        }
        case_free(c);
    }
}

static void the_default_body_shows_every_alert(void **state)
{
    struct integration_case *c = case_new("email", "{to: 'a@x'}", GLOBAL);
    const char *mail = mail_of(c, CASE_MANY);
    size_t longest = 0;

    (void)state;
    assert_contains(mail, "120 alert");
    assert_contains(mail, "web-119");
    mail = mail_of(c, CASE_LONG);
    for (const char *p = strstr(mail, HTML_HEAD) + strlen(HTML_HEAD), *e;
         (e = strstr(p, "\r\n")) != NULL; p = e + 2)
        longest = (size_t)(e - p) > longest ? (size_t)(e - p) : longest;
    assert_int_equal(longest, 76);
    case_free(c);
}

static void assert_envelope(const char *entry, const char *global, const char *want)
{
    struct integration_case *c = case_new("email", entry, global);
    const struct engine_mail *m;
    struct buf b;

    (void)mail_of(c, CASE_FIRING);
    m = c->send.mail;
    buf_init(&b, 0);
    buf_add_fmt(&b, STR_FMT " " STR_FMT " " STR_FMT "%s%s " STR_FMT ">", STR_ARG(m->host),
                STR_ARG(m->port), STR_ARG(m->hello), m->implicit_tls ? " tls" : "",
                m->require_tls ? " starttls" : "", STR_ARG(m->from));
    for (size_t i = 0; i < m->to_n; i++)
        buf_add_fmt(&b, " " STR_FMT, STR_ARG(m->to[i]));
    assert_string_equal(b.p, want);
    assert_non_null(m->tls);
    buf_clear(&b);
    case_free(c);
}

static void envelope_follows_the_configuration(void **state)
{
    (void)state;
    assert_envelope("{to: 'a@x, B <b@y>'}", GLOBAL,
                    "mail.example.org 587 localhost starttls alerts@example.org> a@x b@y");
    assert_envelope("{to: 'a@x', smarthost: 'm:465', hello: edge, require_tls: false}", GLOBAL,
                    "m 465 edge tls alerts@example.org> a@x");
    assert_envelope("{to: 'a@x', smarthost: 'm:465', force_implicit_tls: false}", GLOBAL,
                    "m 465 localhost starttls alerts@example.org> a@x");
    assert_envelope("{to: 'a@x', smarthost: '[::1]:25', force_implicit_tls: true}", GLOBAL,
                    "::1 25 localhost tls starttls alerts@example.org> a@x");
    assert_envelope("{to: 'a@x'}",
                    "{smtp_smarthost: 'g:26', smtp_from: g@z, smtp_hello: us, smtp_require_tls: "
                    "false, smtp_force_implicit_tls: true}",
                    "g 26 us tls g@z> a@x");
    assert_envelope("{to: 'a@x', smarthost: ':25', from: f@z, require_tls: false}", GLOBAL,
                    "localhost 25 localhost f@z> a@x");
}

static void assert_credentials_of(const char *entry, const char *global, const char *file,
                                  const char *want)
{
    struct integration_case *c = case_new("email", entry, global);
    const struct engine_mail *m;

    if (file != NULL)
        case_set_file(c, "f", file);
    (void)mail_of(c, CASE_FIRING);
    m = c->send.mail;
    assert_string_equal(arena_fmt(c->arena, STR_FMT "/" STR_FMT "/" STR_FMT "/" STR_FMT,
                                  STR_ARG(m->username), STR_ARG(m->identity), STR_ARG(m->password),
                                  STR_ARG(m->secret))
                            .p,
                        want);
    case_free(c);
}

static void assert_credentials(const char *entry, const char *file, const char *want)
{
    assert_credentials_of(entry, GLOBAL, file, want);
}

static void tls_config_overrides_the_global_one(void **state)
{
    static const char global[] = "{smtp_smarthost: 'm:25', smtp_from: f@z, smtp_tls_config: "
                                 "{server_name: global, ca_file: /ca.pem}}";
    struct integration_case *c = case_new("email", "{to: 'a@x'}", global);

    (void)state;
    (void)mail_of(c, CASE_FIRING);
    assert_str_eq(c->send.mail->tls->server_name, "global");
    assert_str_eq(c->send.mail->tls->ca_file, "/ca.pem");
    case_free(c);
    /* The integration's tls_config replaces the global one entirely. */
    c = case_new("email",
                 "{to: 'a@x', tls_config: {server_name: own, insecure_skip_verify: true, "
                 "min_version: TLS13, cert_file: /c.pem, key_file: /k.pem}}",
                 global);
    (void)mail_of(c, CASE_FIRING);
    assert_str_eq(c->send.mail->tls->server_name, "own");
    assert_true(c->send.mail->tls->insecure_skip_verify);
    assert_str_eq(c->send.mail->tls->min_version, "TLS13");
    assert_str_eq(c->send.mail->tls->cert_file, "/c.pem");
    assert_str_eq(c->send.mail->tls->key_file, "/k.pem");
    assert_str_eq(c->send.mail->tls->ca_file, "");
    case_free(c);
}

static void credentials_can_be_inline_or_in_a_file(void **state)
{
    struct integration_case *c;

    (void)state;
    assert_credentials("{to: 'a@x'}", NULL, "alerts//secret/");
    assert_credentials("{to: 'a@x', auth_username: u, auth_identity: i, auth_password: p}", NULL,
                       "u/i/p/");
    assert_credentials("{to: 'a@x', auth_password_file: f}", " p \n", "alerts//p/");
    assert_credentials("{to: 'a@x', auth_secret: ' s '}", NULL, "alerts//secret/ s ");
    assert_credentials("{to: 'a@x', auth_secret_file: f}", " s \n", "alerts//secret/ s ");
    assert_credentials("{to: 'a@x', auth_secret_file: f}", "s\r\n", "alerts//secret/s");
    assert_credentials_of("{to: 'a@x'}", GLOBAL_AUTH "smtp_auth_password: p, smtp_auth_secret: s}",
                          NULL, "u/i/p/s");
    assert_credentials_of("{to: 'a@x'}", GLOBAL_AUTH "smtp_auth_password_file: f}", "p\n",
                          "u/i/p/");
    assert_credentials_of("{to: 'a@x'}", GLOBAL_AUTH "smtp_auth_secret_file: f}", "s\n", "u/i//s");
    c = case_new("email", "{to: 'a@x', auth_secret_file: f}", GLOBAL);
    case_set_file(c, "f", NULL);
    assert_true(case_build(c, case_notice(c, CASE_FIRING)) < 0);
    assert_non_null(strstr(c->err.text, "no such file"));
    case_free(c);
}

static void email_without_valid_addresses_is_not_sent(void **state)
{
    (void)state;
    assert_build_fails(
        "{to: '{{ .No }}'}",
        "execute 'to' template: template: :1:3: executing \"\" at <.No>: can't evaluate "
        "field No in type *template.Data");
    assert_build_fails("{to: 'a@x', from: '{{ .No }}'}",
                       "execute 'from' template: template: :1:3: executing \"\" at <.No>: can't "
                       "evaluate field No in type *template.Data");
    assert_build_fails("{to: '{{ .CommonLabels.nobody }}'}",
                       "parse 'to' addresses: mail: no address");
    assert_build_fails("{to: 'nobody:;'}", "the 'to' setting contains no email address");
    assert_build_fails("{to: 'a@x', from: 'b@y, c@z'}",
                       "must be exactly one 'from' address (got: 2)");
}

/* If a template fails, the email is still sent. A fallback body lists the alerts and describes the
 * template error. */
static void failed_template_does_not_prevent_sending(void **state)
{
    (void)state;
    assert_fallback_contains("{to: 'a@x', html: '', headers: {x: '{{ .No }}'}}", "\r\nX: \r\n");
    assert_fallback_contains("{to: 'a@x', html: '', text: '{{ .No }}'}",
                             "[firing] alertname=3DHighLatency");
    assert_fallback_contains("{to: 'a@x', html: '', text: '{{ .No }}'}",
                             "Template error in this receiver:");
    assert_fallback_contains("{to: 'a@x', html: '{{ .No }}'}", "<pre>[firing] alertname=3DHigh");
}

static void responses_are_classified(void **state)
{
    static const struct {
        int status;
        enum verdict want;
        const char *error;
    } cases[] = {{250, VERDICT_SENT, ""},
                 {251, VERDICT_SENT, ""},
                 {354, VERDICT_RETRY, "the SMTP server responded with code 354"},
                 {421, VERDICT_RETRY, "the SMTP server responded with code 421: later"},
                 {450, VERDICT_RETRY, "the SMTP server responded with code 450: later"},
                 {535, VERDICT_RETRY, "the SMTP server responded with code 535: later"},
                 {550, VERDICT_RETRY, "the SMTP server responded with code 550: later"},
                 {554, VERDICT_RETRY, "the SMTP server responded with code 554: later"}};
    struct integration_case *c = case_new("email", "{to: 'a@x'}", GLOBAL);
    struct integration_result j;

    (void)state;
    (void)mail_of(c, CASE_FIRING);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        j = case_answer(c, cases[i].status, "", cases[i].status > 400 ? "later\r\n" : "");
        assert_int_equal(j.verdict, cases[i].want);
        assert_str_eq(j.error, cases[i].error);
    }
    j = case_connect_failure(c);
    assert_int_equal(j.verdict, VERDICT_RETRY);
    assert_str_eq(j.error, "connection refused");
    case_free(c);
}

#define REJECTED(list) "{\"refused\":[" list "],\"answer\":\"ok\"}"
#define TO(i, code, text) "{\"to\":" #i ",\"code\":" #code ",\"text\":\"" text "\"}"

static void assert_recipients(struct integration_case *c, const char *body, const char *rejected,
                              const char *deferred)
{
    struct engine_delivery d = {.outcome = SEND_ANSWERED,
                                .status = 250,
                                .content_type = STR("application/json"),
                                .body = str_from(body)};
    struct engine_send rest;
    struct integration_result j =
        integration_handle_response(c->to->integration, &c->call, &d, &rest);
    struct buf b;

    assert_int_equal(j.verdict, VERDICT_SENT);
    assert_str_eq(j.partial_failure, rejected);
    buf_init(&b, 0);
    buf_add_str(&b, STR(""));
    for (size_t i = 0; rest.mail != NULL && i < rest.mail->to_n; i++)
        buf_add_fmt(&b, STR_FMT " ", STR_ARG(rest.mail->to[i]));
    assert_str_eq(buf_str(&b), deferred);
    buf_clear(&b);
}

static void rejected_recipients_are_reported_or_deferred(void **state)
{
    struct integration_case *c = case_new("email", "{to: 'a@x, b@y, c@z'}", GLOBAL);
    struct integration_result j;

    (void)state;
    (void)mail_of(c, CASE_FIRING);
    assert_recipients(c, REJECTED(TO(1, 550, "nobody")), "b@y: 550 nobody", "");
    assert_recipients(c, REJECTED(TO(0, 451, "later") "," TO(2, 452, "too many")), "", "a@x c@z ");
    assert_recipients(c, REJECTED(TO(0, 553, "no") "," TO(1, 450, "full") "," TO(2, 550, "who?")),
                      "a@x: 553 no; c@z: 550 who?", "b@y ");
    assert_recipients(c, REJECTED(TO(9, 550, "") "," TO(1, 250, "") ",7"), "", "");
    j = case_answer(c, 550, "application/json",
                    REJECTED(TO(0, 550, "") "," TO(1, 550, "") "," TO(2, 550, "")));
    assert_int_equal(j.verdict, VERDICT_GIVE_UP);
    assert_str_eq(j.error, "the SMTP server responded with code 550: ok");
    j = case_answer(c, 550, "application/json",
                    REJECTED(TO(0, 550, "") "," TO(1, 450, "") "," TO(2, 550, "")));
    assert_int_equal(j.verdict, VERDICT_RETRY);
    case_free(c);
}

static void oversized_email_is_resent_with_fewer_alerts(void **state)
{
    struct integration_case *c = case_new("email", "{to: 'a@x'}", GLOBAL);
    size_t whole;

    (void)state;
    (void)mail_of(c, CASE_MANY);
    whole = c->send.body.n;
    assert_int_equal(case_answer(c, 552, "", "5.3.4 Message size exceeds fixed limit").verdict,
                     VERDICT_NEXT);
    assert_true(c->send.body.n < whole * 2 / 3 && c->call.omitted_alerts > 0);
    assert_int_equal(case_answer(c, 552, "", "5.2.2 Mailbox full").verdict, VERDICT_RETRY);
    /* An IP address in the reply must not be mistaken for an enhanced status code. */
    assert_int_equal(case_answer(c, 451, "", "4.7.1 Greylisted [10.5.3.4]").verdict, VERDICT_RETRY);
    assert_int_equal(case_answer(c, 451, "", "4.7.1 Greylisted 5.2.3.9").verdict, VERDICT_RETRY);
    case_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mail_has_headers_and_both_bodies),
        cmocka_unit_test(headers_are_rendered_and_sorted),
        cmocka_unit_test(unicode_is_encoded_and_html_is_escaped),
        cmocka_unit_test(display_names_are_encoded_separately),
        cmocka_unit_test(values_cannot_inject_headers),
        cmocka_unit_test(emails_about_a_group_form_a_thread),
        cmocka_unit_test(dates_are_local),
        cmocka_unit_test(message_id_is_unique_per_email_and_stable_per_page),
        cmocka_unit_test(pages_suppress_automatic_replies),
        cmocka_unit_test(the_default_body_shows_every_alert),
        cmocka_unit_test(envelope_follows_the_configuration),
        cmocka_unit_test(tls_config_overrides_the_global_one),
        cmocka_unit_test(credentials_can_be_inline_or_in_a_file),
        cmocka_unit_test(email_without_valid_addresses_is_not_sent),
        cmocka_unit_test(failed_template_does_not_prevent_sending),
        cmocka_unit_test(responses_are_classified),
        cmocka_unit_test(rejected_recipients_are_reported_or_deferred),
        cmocka_unit_test(oversized_email_is_resent_with_fewer_alerts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
