/* Tests the Twilio integration: SMS messages, voice calls, and the signatures of Twilio's
 * callbacks. */
#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "common/core/integrations/services/twilio.h"
#include "tests/lib/integration_asserts.h"
#include "tests/lib/test.h"

#include <errno.h>

#define ACCOUNT "{account_sid: AC1, secret: s, from: '+1 415 555 0100', to: '+49 (0)171 5550100'"
#define REQUEST(what, login) \
    "POST https://api.twilio.com/2010-04-01/Accounts/AC1/" what ".json\n" \
    "Content-Type: application/x-www-form-urlencoded\nAuthorization: Basic " login \
    "\nUser-Agent: Alertmanager/0.34.0\n\nTo=%2B491715550100&"
#define SERVICE "MG0123456789abcdef0123456789ABCDEF"
#define FROM "From=%2B14155550100&"
#define SMS(body) REQUEST("Messages", "QUMxOnM=") FROM "Body=" body
#define CALL_SAYS(attributes, text) \
    REQUEST("Calls", "QUMxOnM=") \
    FROM "Twiml=%3CResponse%3E%3CPause+length%3D%221%22%2F%3E%3CSay" attributes \
         "+loop%3D%222%22%3E" text "%3C%2FSay%3E%3C%2FResponse%3E"

static void sms_and_call_requests_follow_the_configuration(void **state)
{
    static const struct {
        const char *entry, *want;
    } cases[] = {
        {ACCOUNT "}", SMS("%5BFIRING%3A1%5D+HighLatency+%28web-1+checkout+critical%29%0A"
                          "Latency+is+high")},
        {ACCOUNT ", text: ' a&To=b+ü '}", SMS("a%26To%3Db%2B%C3%BC")},
        {ACCOUNT ", text: ' '}", SMS("%5BFIRING%3A1%5D+HighLatency+%28web-1+checkout+critical%29")},
        {"{account_sid: AC1, api_key: SK1, secret_file: f, from: " SERVICE
         ", to: '+491715550100', text: x}",
         REQUEST("Messages", "U0sxOnRvcA==") "MessagingServiceSid=" SERVICE "&Body=x"},
        {"{account_sid: AC1, secret: s, from: MGM Alerts, to: '+491715550100', text: x}",
         REQUEST("Messages", "QUMxOnM=") "From=MGM+Alerts&Body=x"},
        {ACCOUNT ", way: call, speech: 'a < b & \"c\"'}",
         CALL_SAYS("", "a+%26lt%3B+b+%26amp%3B+%26%2334%3Bc%26%2334%3B")},
        {ACCOUNT ", way: call, speech: x, language: de-DE, voice: Polly.Vicki}",
         CALL_SAYS("+language%3D%22de-DE%22+voice%3D%22Polly.Vicki%22", "x")},
        {ACCOUNT ", way: call}", CALL_SAYS("", "On-call+alert.+HighLatency+%28web-"
                                               "1+checkout+critical%29.+Latency+is+high")},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_sends(&(struct sending){"twilio", cases[i].entry, NULL, "top\n"}, CASE_FIRING,
                     cases[i].want);
}

/* A long message is shortened in the middle, because it ends with the link to the incident. */
static void long_message_is_shortened_in_the_middle(void **state)
{
    struct integration_case *c = case_new(
        "twilio", ACCOUNT ", text: \"{{ .CommonAnnotations.summary }}\\nhttps://t/i/1\"}", NULL);
    static const struct str end = STR_INIT("%E2%80%A6%0Ahttps%3A%2F%2Ft%2Fi%2F1");
    struct str body;

    (void)state;
    assert_int_equal(case_build(c, case_notice(c, CASE_LONG)), 0);
    body = case_body(c);
    assert_true(str_ends(body, end));
    assert_in_range(body.n, 1150, 1700);
    case_free(c);
}

static void escaped_speech_fits_the_twiml_limit(void **state)
{
    static const char *const pairs[] = {"x", "&&&&&&&&&&&&&&&&&&&&", NULL};
    struct integration_case *c =
        case_new("twilio",
                 ACCOUNT ", way: call, speech: '{{ range $i := (stringSlice \"1\" \"2\" \"3\" "
                         "\"4\" \"5\" \"6\" \"7\") }}{{ range $k := (stringSlice \"1\" \"2\" \"3\" "
                         "\"4\" \"5\") }}{{ $.CommonLabels.x }}{{ end }}{{ end }}'}",
                 NULL);
    size_t n = 0;
    struct str body;

    (void)state;
    assert_int_equal(case_build(c, notice_of(c, pairs)), 0);
    body = case_body(c);
    /* Count the length after URL decoding, in which each %XX is one byte. */
    for (size_t i = 0; i < body.n; i++)
        n += body.p[i] == '%' ? (size_t)-1 : 1;
    assert_in_range(n, 2800, 4000);
    case_free(c);
}

static void calls_are_not_used_for_follow_ups(void **state)
{
    static const struct {
        const char *entry;
        bool sends_follow_ups;
    } cases[] = {
        {ACCOUNT "}", true},
        {ACCOUNT ", way: call}", false},
        {ACCOUNT ", way: call, send_resolved: true, send_acknowledged: true}", false},
        {ACCOUNT ", send_resolved: false, send_acknowledged: false}", false},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = case_new("twilio", cases[i].entry, NULL);

        assert_int_equal(c->to->send_resolved, cases[i].sends_follow_ups);
        assert_int_equal(c->to->send_acknowledged, cases[i].sends_follow_ups);
        case_free(c);
    }
}

static void build_errors_are_reported(void **state)
{
    static const struct {
        struct sending s;
        int code;
        const char *error;
    } cases[] = {
        {{"twilio", "{account_sid: a, secret_file: f, to: x, from: y}", NULL, NULL},
         -ENOENT,
         "secret_file: could not read f: no such file"},
        {{"twilio", "{account_sid: a, secret: s, to: '{{ .CommonLabels.phone }}', from: y}", NULL,
          NULL},
         -EINVAL,
         "the \"to\" phone number is empty"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_request_not_built(&cases[i].s, cases[i].code, cases[i].error);
}

#define ERROR(code, error) "{\"code\": " code ", \"message\": \"" error "\", \"status\": 400}"
#define ERROR_TEXT(status, code, error) \
    "unexpected status code " status ": " error " (Twilio error " code ")"

static void responses_are_classified(void **state)
{
    static const struct sending g = {"twilio", ACCOUNT "}", NULL, NULL};
    static const struct response_row cases[] = {
        {201, "{\"sid\":\"SM1\",\"status\":\"queued\",\"error_code\":null}", VERDICT_SENT},
        {201, "", VERDICT_SENT},
        {400, ERROR("21211", "Invalid 'To' Phone Number"), VERDICT_GIVE_UP, "clientError",
         ERROR_TEXT("400", "21211", "Invalid 'To' Phone Number")},
        {400, ERROR("21610", "unsubscribed"), VERDICT_GIVE_UP, "clientError",
         ERROR_TEXT("400", "21610", "unsubscribed")},
        {401, ERROR("20003", "Authenticate"), VERDICT_GIVE_UP, "authError",
         ERROR_TEXT("401", "20003", "Authenticate")},
        {400, ERROR("21611", "queue"), VERDICT_RETRY, "clientError",
         ERROR_TEXT("400", "21611", "queue")},
        {400, ERROR("22005", "queue"), VERDICT_RETRY, "clientError",
         ERROR_TEXT("400", "22005", "queue")},
        {403, ERROR("10004", "calls"), VERDICT_RETRY, "authError",
         ERROR_TEXT("403", "10004", "calls")},
        {429, ERROR("20429", "Too Many Requests"), VERDICT_RETRY, "rateLimited",
         ERROR_TEXT("429", "20429", "Too Many Requests"), NULL, 3, 3000},
        {503, "oops", VERDICT_RETRY, "serverError", "unexpected status code 503: oops"},
        {400, "oops", VERDICT_GIVE_UP, "clientError", "unexpected status code 400: oops"},
    };

    (void)state;
    assert_responses(&g, cases, ARRAY_SIZE(cases));
}

static void message_rejected_as_too_long_is_resent_shorter(void **state)
{
    struct integration_case *c =
        case_new("twilio", ACCOUNT ", text: '{{ .CommonAnnotations.summary }}'}", NULL);
    size_t before;

    (void)state;
    assert_int_equal(case_build(c, case_notice(c, CASE_LONG)), 0);
    before = case_body(c).n;
    assert_int_equal(case_answer(c, 400, "", ERROR("21617", "too long")).verdict, VERDICT_NEXT);
    assert_true(case_body(c).n < before);
    case_free(c);
}

static struct str many_fields(struct str before, struct arena *a)
{
    char *p = arena_alloc(a, before.n + 301);

    memcpy(p, before.p, before.n);
    memset(p + before.n, '&', 300);
    return arena_fmt(a, "%sDigits=1", p);
}

/* Uses the example from https://www.twilio.com/docs/usage/security#validating-requests */
static void callback_signatures_are_verified(void **state)
{
    static const struct twilio_config c = {.answer_url =
                                               STR_INIT("https://mycompany.com/myapp.php"),
                                           .secret = STR_INIT("not this"),
                                           .auth_token = STR_INIT("12345")};
    struct twilio_callback p = {.query = STR("foo=1&bar=2"),
                                .body = STR("To=%2B18005551212&Digits=1234&Caller=%2B12349013030&"
                                            "From=%2B12349013030&CallSid=CA1234567890ABCDE"),
                                .signature = STR("0/KCTR6DLpKmkAf8muzZqo1nDgQ=")};
    struct arena *a = arena_new(0);

    (void)state;
    assert_true(twilio_signature_is_valid(&c, NULL, &p, a));
    p.query = STR("foo=1&bar=3");
    assert_false(twilio_signature_is_valid(&c, NULL, &p, a));
    p.query = STR("foo=1&bar=2");
    /* A form with too many fields is rejected, because the last ones would not be verified. */
    p.body = many_fields(p.body, a);
    assert_false(twilio_signature_is_valid(&c, NULL, &p, a));
    p.signature = STR_EMPTY;
    assert_false(twilio_signature_is_valid(&c, NULL, &p, a));
    arena_free(a);
}

static void fields_after_a_nul_are_verified(void **state)
{
    const struct twilio_config c = {.answer_url = STR("https://t/a"), .secret = STR("12345")};
    struct twilio_callback p = {.body = STR("A=1")};
    struct buf signature CLEARED = BUF_EMPTY;
    struct arena *a CLEARED_ARENA = arena_new(0);
    uint8_t digest[SHA1_BYTES];

    (void)state;
    assert_true(hmac_sha1(c.secret, STR("https://t/aA1"), digest));
    base64_add(&signature, (struct str){(const char *)digest, sizeof(digest)}, false);
    p.signature = buf_str(&signature);
    assert_true(twilio_signature_is_valid(&c, NULL, &p, a));
    p.body = STR("A=1%00&Body=ack");
    assert_false(twilio_signature_is_valid(&c, NULL, &p, a));
}

/* A signature is valid whether Twilio computed it for the URL with or without the port. */
static void signature_is_valid_with_or_without_the_port(void **state)
{
    static const struct {
        const char *configured, *signed_for;
        bool valid;
    } cases[] = {
        {"https://t/a", "https://t/a", true},
        {"https://t/a", "https://t:443/a", true},
        {"https://t:8443/a", "https://t:8443/a", true},
        {"https://t:8443/a", "https://t/a", true},
        {"http://t", "http://t:80", true},
        {"http://[::1]/a", "http://[::1]:80/a", true},
        {"https://t/a", "https://t:8443/a", false},
        {"https://t1/a", "https://t/a", false},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct twilio_config c = {.answer_url = str_from(cases[i].configured),
                                        .secret = STR_INIT("12345")};
        /* A duplicate pair is signed only once. */
        struct twilio_callback p = {.body = STR("b=2&a=1&b=2")};
        struct arena *a = arena_new(0);
        struct buf signature CLEARED = BUF_EMPTY;
        uint8_t digest[SHA1_BYTES];

        assert_true(hmac_sha1(c.secret, arena_fmt(a, "%sa1b2", cases[i].signed_for), digest));
        base64_add(&signature, (struct str){(const char *)digest, sizeof(digest)}, false);
        p.signature = buf_str(&signature);
        assert_int_equal(twilio_signature_is_valid(&c, NULL, &p, a), cases[i].valid);
        arena_free(a);
    }
}

/* A page requests a delivery status callback. If Twilio rejects the callback URL, the page is
 * resent without it. */
static void page_requests_a_status_callback_if_possible(void **state)
{
    struct integration_case *c = case_new("twilio", ACCOUNT ", answer_url: 'https://t/a'}", NULL);
    struct notice_page page = {.event = NOTICE_PAGE,
                               .incident = STR("4f1c"),
                               .target = STR("ann/sms"),
                               .reason = STR("step"),
                               .dedup_key = STR("9f86")};
    struct notice n = *case_notice(c, CASE_FIRING);
    static const struct str callback =
        STR_INIT("&StatusCallback=https%3A%2F%2Ft%2Fa%3Fincident%3D4f1c%26target%3Dann%252Fsms%26"
                 "reason%3Dstep%26page%3D9f86");

    (void)state;
    n.page = &page;
    assert_int_equal(case_build(c, &n), 0);
    assert_true(str_ends(case_body(c), callback));
    assert_true(str_contains(case_body(c), STR("&ValidityPeriod=3600&")));
    assert_true(str_contains(case_body(c), STR("Reply+1+to+acknowledge.")));
    assert_int_equal(case_answer(c, 400, "", ERROR("21609", "Invalid URL")).verdict, VERDICT_NEXT);
    assert_false(str_contains(case_body(c), STR("StatusCallback")));
    assert_true(str_contains(case_answer(c, 201, "", "{}").config_warning, STR("21609")));
    page.event = NOTICE_ACKNOWLEDGED;
    assert_int_equal(case_build(c, &n), 0);
    assert_false(str_contains(case_body(c), STR("StatusCallback")));
    case_free(c);
}

/* An SMS from an alphanumeric sender ID does not ask for a reply, because it cannot receive one.
 * This also applies if the ID contains digits or resembles a service SID. */
static void alphanumeric_sender_does_not_ask_for_a_reply(void **state)
{
    static const struct {
        const char *from;
        bool asks;
    } cases[] = {
        {"Example", false},   {"MGM Alerts", false},       {"3M Alerts", false}, {SERVICE, true},
        {SERVICE "0", false}, {"'+1 415 555 0100'", true}, {"'12345'", true},
    };
    struct notice_page page = {.event = NOTICE_PAGE, .incident = STR("4f1c")};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char entry[200];
        struct integration_case *c;
        struct notice n;

        (void)snprintf(entry, sizeof(entry),
                       "{account_sid: AC1, secret: s, from: %s, to: '+49171', "
                       "answer_url: 'https://t/a'}",
                       cases[i].from);
        c = case_new("twilio", entry, NULL);
        n = *case_notice(c, CASE_FIRING);
        n.page = &page;
        assert_int_equal(case_build(c, &n), 0);
        assert_int_equal(str_contains(case_body(c), STR("Reply+1")), cases[i].asks);
        assert_true(str_contains(case_body(c), STR("StatusCallback")));
        case_free(c);
    }
}

static void the_query_goes_before_the_fragment(void **state)
{
    static const struct twilio_config c = {.answer_url = STR_INIT("https://t/a#rc=3&rp=all"),
                                           .secret = STR_INIT("token")};
    static const char *const signed_texts[] = {"https://t/a?user=annDigits1",
                                               "https://t:443/a?user=annDigits1",
                                               "https://t/a?user=ann#rc=3&rp=allDigits1"};
    struct notice_page page = {.incident = STR("4f1c"), .dedup_key = STR("9f86")};
    struct arena *a CLEARED_ARENA = arena_new(0);

    (void)state;
    assert_str_eq(twilio_answer_url(&c, STR("4f1c"), STR("ann"), a),
                  "https://t/a?incident=4f1c&user=ann#rc=3&rp=all");
    assert_true(str_ends(twilio_report_url(&c, &page, a), STR("&page=9f86#rc=3&rp=all")));
    for (size_t i = 0; i < ARRAY_SIZE(signed_texts); i++) {
        struct twilio_callback posted = {.query = STR("user=ann"), .body = STR("Digits=1")};
        struct buf signature CLEARED = BUF_EMPTY;
        uint8_t digest[SHA1_BYTES];

        assert_true(hmac_sha1(c.secret, str_from(signed_texts[i]), digest));
        base64_add(&signature, (struct str){(const char *)digest, sizeof(digest)}, false);
        posted.signature = buf_str(&signature);
        assert_true(twilio_signature_is_valid(&c, NULL, &posted, a));
        posted.query = STR("user=bob");
        assert_false(twilio_signature_is_valid(&c, NULL, &posted, a));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sms_and_call_requests_follow_the_configuration),
        cmocka_unit_test(long_message_is_shortened_in_the_middle),
        cmocka_unit_test(escaped_speech_fits_the_twiml_limit),
        cmocka_unit_test(calls_are_not_used_for_follow_ups),
        cmocka_unit_test(build_errors_are_reported),
        cmocka_unit_test(responses_are_classified),
        cmocka_unit_test(message_rejected_as_too_long_is_resent_shorter),
        cmocka_unit_test(callback_signatures_are_verified),
        cmocka_unit_test(fields_after_a_nul_are_verified),
        cmocka_unit_test(signature_is_valid_with_or_without_the_port),
        cmocka_unit_test(page_requests_a_status_callback_if_possible),
        cmocka_unit_test(alphanumeric_sender_does_not_ask_for_a_reply),
        cmocka_unit_test(the_query_goes_before_the_fragment),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
