/* Tests the generic `request` integration, which sends a user-defined HTTP request. */
#include "tests/lib/integration_asserts.h"
#include "tests/lib/test.h"

#include <errno.h>

#define AGENT "User-Agent: Alertmanager/0.34.0\n\n"
#define FORM "Content-Type: application/x-www-form-urlencoded\n"
#define JSON "Content-Type: application/json\n"

static void request_follows_the_configuration(void **state)
{
    static const struct {
        const char *entry, *want;
    } cases[] = {
        {"{url: 'http://g/sms', form: {to: '+49 171', text: '{{ .Status }} a&b=c'}}",
         "POST http://g/sms\n" FORM AGENT "text=firing+a%26b%3Dc&to=%2B49+171"},
        {"{url: 'http://g/sms?v=1', method: GET, form: {text: 'a&b'}, secret: s3, "
         "secret_field: key}",
         "GET http://g/sms?v=1&text=a%26b&key=s3\n" AGENT},
        {"{url: 'http://g/sms', secret_file: f, secret_field: key}",
         "POST http://g/sms\n" FORM AGENT "key=top"},
        {"{url: 'http://g/', json: {n: 5, yes: true, to: ['{{ \"007\" }}', 'a: {{ .Status }}']}}",
         "POST http://g/\n" JSON AGENT "{\"n\":5,\"to\":[\"007\",\"a: firing\"],\"yes\":true}\n"},
        {"{url: 'http://g/{{ .Status }}', method: '{{ if eq .Status \"firing\" }}PUT{{ end }}', "
         "body: '<a>{{ \"<b>\" | html }}</a>', content_type: 'text/{{ \"xml\" }}'}",
         "PUT http://g/firing\nContent-Type: text/xml\n" AGENT "<a>&lt;b&gt;</a>"},
        {"{url: 'http://g/', method: DELETE, headers: {X-A: \"a\\r\\nX-B: b\", X-C: ''}}",
         "DELETE http://g/\nX-A: a  X-B: b\n" AGENT},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_sends(&(struct sending){"request", cases[i].entry, NULL, "top\n"}, CASE_FIRING,
                     cases[i].want);
}

static void hostile_values_cannot_change_the_request(void **state)
{
    (void)state;
    assert_hostile_strings_escaped(
        &(struct sending){"request",
                          "{url: 'http://g/', json: {a: '{{ .CommonAnnotations.evil "
                          "}}', b: [x]}}",
                          NULL, NULL},
        NULL);
}

static void build_errors_are_reported(void **state)
{
    static const struct {
        struct sending s;
        int code;
        const char *words;
    } cases[] = {
        {{"request", "{url: '{{ .Status }}'}", NULL, NULL},
         -EINVAL,
         "the rendered url is not a valid HTTP or HTTPS URL"},
        {{"request", "{url: 'http://g/', method: 'A B'}", NULL, NULL},
         -EINVAL,
         "the rendered method is not a valid HTTP method"},
        {{"request", "{url: 'http://g/', secret_file: f, secret_field: k}", NULL, NULL},
         -ENOENT,
         "secret_file: could not read f: no such file"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_request_not_built(&cases[i].s, cases[i].code, cases[i].words);
}

static void accepted_option_requires_text_in_the_response(void **state)
{
    static const struct sending plain = {"request", "{url: 'http://g/'}", NULL, NULL};
    static const struct sending strict = {"request", "{url: 'http://g/', accepted: 'OK:'}", NULL,
                                          NULL};
    static const struct response_row cases[] = {
        {200, "OK: 17", VERDICT_SENT},
        {200, "ERR: busy", VERDICT_RETRY, "other",
         "the response does not contain the expected text \"OK:\": ERR: busy"},
        {400, "OK: no", VERDICT_GIVE_UP, "clientError", "unexpected status code 400: OK: no"},
    };

    (void)state;
    assert_default_responses(&plain, "");
    assert_responses(&strict, cases, ARRAY_SIZE(cases));
}

static void accepted_matches_whole_words_and_rejections_are_final(void **state)
{
    static const struct sending word = {"request", "{url: 'http://g/', accepted: OK}", NULL, NULL};
    static const struct sending code = {"request", "{url: 'http://g/', accepted: '100'}", NULL,
                                        NULL};
#define REJECTED(body) \
    { \
        200, body, VERDICT_GIVE_UP, "clientError", "the service rejected the request: " body \
    }
    static const struct response_row words[] = {
        {200, "OK", VERDICT_SENT},
        {200, "{\"status\":\"OK\",\"invalid\":0}", VERDICT_SENT},
        {200, "OK4711", VERDICT_SENT},
        {200, "KNOT OK", VERDICT_SENT},
        {200, "BROKEN", VERDICT_RETRY, "other",
         "the response does not contain the expected text \"OK\": BROKEN"},
        {200, "", VERDICT_RETRY, "other",
         "the response does not contain the expected text \"OK\": "},
        REJECTED("NOT OK"),
        REJECTED("status=not_OK"),
        REJECTED("{\"OK\": false}"),
        REJECTED("{\"OK\":0}"),
        REJECTED("OK=0"),
        REJECTED("<OK>false</OK>"),
        REJECTED("<OK>0</OK>"),
        REJECTED("{\"ok\":false}"),
        REJECTED("OK: False"),
        REJECTED("not ok"),
        REJECTED("NOK"),
        {200, "OK: 0; queued", VERDICT_SENT},
        {200, "OK=0.05", VERDICT_SENT},
        {200, "OK=0171", VERDICT_SENT},
        {200, "<OK>true</OK>", VERDICT_SENT},
        {200, "ok", VERDICT_RETRY, "other",
         "the response does not contain the expected text \"OK\": ok"},
        REJECTED("INVALID TOKEN"),
        REJECTED("Access denied"),
    };
    static const struct response_row codes[] = {
        {200, "100\n7", VERDICT_SENT},
        {200, "1001", VERDICT_RETRY, "other",
         "the response does not contain the expected text \"100\": 1001"},
    };

    (void)state;
    assert_responses(&word, words, ARRAY_SIZE(words));
    assert_responses(&code, codes, ARRAY_SIZE(codes));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(request_follows_the_configuration),
        cmocka_unit_test(hostile_values_cannot_change_the_request),
        cmocka_unit_test(build_errors_are_reported),
        cmocka_unit_test(accepted_option_requires_text_in_the_response),
        cmocka_unit_test(accepted_matches_whole_words_and_rejections_are_final),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
