/* Tests AWS Signature Version 4 against the examples in AWS's test suite and documentation. */
#include "common/core/integrations/services/sigv4.h"

#include "tests/lib/test.h"

#define SUITE_WALL_MS INT64_C(1440938160000) /* 2015-08-30T12:36:00Z */
#define SUITE_TOKEN \
    "AQoDYXdzEPT//////////" \
    "wEXAMPLEtc764bNrC9SAPBSM22wDOk4x4HIZ8j4FZTwdQWLWsKWHGBuFqwAeMicRXmxfpSPf" \
    "IeoIYRqTflfKD8YUuwthAx7mSEI/qkPpKPi/" \
    "kMcGdQrmGdeehM4IC1NtBmUpp2wUE8phUZampKsburEDy0KPkyQDYwT7WZ0" \
    "wq5VSXDvp75YU9HFvlRd8Tx6q6fE8YQcHNVXAkiY9q6d+xo0rKwT38xVqr7ZD0u0iPPkUL64lIZbqBAz+" \
    "scqKmlzm8FDrypN" \
    "C9Yjc8fPOLn9FX9KSYvKTr4rvx3iSIlTJabIQwj2ICCR/oLxBA=="

static void assert_signature(const char *method, const char *path, const char *query,
                             const struct sigv4_header *headers, size_t n, const char *body,
                             const char *token, const char *names, const char *want)
{
    struct arena *a = arena_new(0);
    struct aws_keys keys = {STR("AKIDEXAMPLE"), STR("wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"),
                            str_from(token)};
    struct sigv4_request r = {.method = method,
                              .path = str_from(path),
                              .query = str_from(query),
                              .headers = headers,
                              .headers_n = n,
                              .body = str_from(body),
                              .region = STR("us-east-1"),
                              .service = STR("service"),
                              .wall_ms = SUITE_WALL_MS};
    struct sigv4_signature s = sigv4_sign(a, &r, &keys);

    assert_str_eq(s.date, "20150830T123600Z");
    assert_str_eq(s.authorization,
                  arena_fmt(a,
                            "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/service/"
                            "aws4_request, SignedHeaders=%s, Signature=%s",
                            names, want)
                      .p);
    arena_free(a);
}

#define HOST \
    { \
        "Host", STR_INIT("example.amazonaws.com") \
    }

static void signatures_match_the_aws_test_suite(void **state)
{
    static const struct sigv4_header host[] = {HOST};
    static const struct sigv4_header form[] = {
        {"Content-Type", STR_INIT("application/x-www-form-urlencoded")}, HOST};
    static const struct sigv4_header trim[] = {
        HOST, {"My-Header1", STR_INIT(" value1")}, {"My-Header2", STR_INIT(" \"a   b   c\"")}};

    (void)state;
    assert_signature("GET", "/", "", host, 1, "", NULL, "host;x-amz-date",
                     "5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31");
    assert_signature("GET", "", "", host, 1, "", NULL, "host;x-amz-date",
                     "5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31");
    assert_signature("POST", "/", "", host, 1, "", NULL, "host;x-amz-date",
                     "5da7c1a2acd57cee7505fc6676e4e544621c30862966e37dddb68e92efbe5d6b");
    assert_signature("POST", "/", "", form, 2, "Param1=value1", NULL,
                     "content-type;host;x-amz-date",
                     "ff11897932ad3f4e8b18135d722051e5ac45fc38421b1da7b9d196a0fe09473a");
    assert_signature("GET", "/", "Param2=value2&Param1=value1", host, 1, "", NULL,
                     "host;x-amz-date",
                     "b97d918cfa904a5beff61c982a1b6f458b799221646efd99d3219ec94cdf2500");
    assert_signature("GET", "/", "Param1=value2&Param1=value1", host, 1, "", NULL,
                     "host;x-amz-date",
                     "5772eed61e12b33fae39ee5e7012498b51d56abc0abb7c60486157bd471c4694");
    assert_signature("GET", "/", "Param1=value1", host, 1, "", NULL, "host;x-amz-date",
                     "a67d582fa61cc504c4bae71f336f98b97f1ea3c7a6bfe1b6e45aec72011b9aeb");
    assert_signature("GET", "/", "Param1", host, 1, "", NULL, "host;x-amz-date",
                     "506693d22b79f51760ff2217fe207bb63f86e8f316bf6c217a3c65d33d15410a");
    assert_signature("GET", "/\xe1\x88\xb4", "", host, 1, "", NULL, "host;x-amz-date",
                     "8318018e0b0f223aa2bbf98705b62bb787dc9c0e678f255a891fd03141be5d85");
    assert_signature("GET", "/", "", trim, 3, "", NULL, "host;my-header1;my-header2;x-amz-date",
                     "acc3ed3afb60bb290fc8d2dd0098b9911fcaa05412b367055dee359757a9c736");
    assert_signature("POST", "/", "", host, 1, "", SUITE_TOKEN,
                     "host;x-amz-date;x-amz-security-token",
                     "85d96828115b5dc0cfc3bd16ad9e210dd772bbebba041836c64533a82be05ead");
}

/* The IAM ListUsers example from the AWS documentation. */
static void signature_matches_the_aws_documentation_example(void **state)
{
    static const struct sigv4_header headers[] = {
        {"content-type", STR_INIT("application/x-www-form-urlencoded; charset=utf-8")},
        {"host", STR_INIT("iam.amazonaws.com")}};
    struct arena *a = arena_new(0);
    struct aws_keys keys = {STR("AKIDEXAMPLE"), STR("wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"),
                            STR_EMPTY};
    struct sigv4_request r = {.method = "GET",
                              .path = STR("/"),
                              .query = STR("Action=ListUsers&Version=2010-05-08"),
                              .headers = headers,
                              .headers_n = 2,
                              .body = STR_EMPTY,
                              .region = STR("us-east-1"),
                              .service = STR("iam"),
                              .wall_ms = SUITE_WALL_MS};

    (void)state;
    assert_str_eq(sigv4_sign(a, &r, &keys).authorization,
                  "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/iam/aws4_request, "
                  "SignedHeaders=content-type;host;x-amz-date, "
                  "Signature=5d672d79c15b13162d9279b0855cfba6789a8edb4c82c400e06b5924a6f2b5d7");
    arena_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(signatures_match_the_aws_test_suite),
        cmocka_unit_test(signature_matches_the_aws_documentation_example),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
