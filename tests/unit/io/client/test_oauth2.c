/* Tests OAuth 2.0 token handling against an authorization server and a receiver on loopback. */
#include "common/base/json/json.h"
#include "common/base/yaml/yaml.h"
#include "common/core/schema/http_config.h"
#include "common/io/sys/files.h"
#include "common/io/sys/form_urlencoded.h"
#include "common/io/sys/ip_networks.h"
#include "tests/lib/raw_server.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"
#include "tests/lib/test_client.h"

#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <stdlib.h>

struct fixture {
    struct test_client *asker;
    struct raw_server *receiver, *tokens;
    struct arena *arena;
    struct oauth2_config oauth2;
    struct http_config config;
    struct destinations destinations;
    struct buf received, asked; /* Requests to the receiver and to the token server. */
    unsigned token_requests;
    bool reject_basic_auth; /* If true, the token server requires the credentials in the form body.
                             */
    bool hang;
    const char *answer; /* Response body of the token server, or NULL for a valid token. */
    const char *type;
    const char *status;
    int expires_in;
    char token_url[64], url[64];
};

static bool on_receiver(struct str request, struct buf *reply, void *arg)
{
    struct fixture *f = arg;

    (void)reply;
    buf_add_str(&f->received, request);
    return false;
}

static bool on_token(struct str request, struct buf *reply, void *arg)
{
    struct fixture *f = arg;
    char body[200];

    buf_reset(&f->asked);
    buf_add_str(&f->asked, request);
    f->token_requests++;
    if (f->hang)
        return true;
    if (f->reject_basic_auth && str_contains(request, STR("Authorization: Basic"))) {
        buf_add_fmt(reply, "HTTP/1.1 401 No\r\nContent-Length: 0\r\n\r\n");
        return true;
    }
    (void)snprintf(body, sizeof(body),
                   "{\"access_token\":\"t%u\",\"token_type\":\"bearer\",\"expires_in\":%d}",
                   f->token_requests, f->expires_in);
    if (f->answer != NULL)
        (void)snprintf(body, sizeof(body), "%s", f->answer);
    buf_add_fmt(reply, "HTTP/1.1 %s\r\nContent-Type: %s\r\nContent-Length: %zu\r\n\r\n%s",
                f->status, f->type, strlen(body), body);
    return true;
}

static int setup(void **state)
{
    struct fixture *f = xcalloc(1, sizeof(*f));
    struct client_options opt = {.destinations = &f->destinations};

    f->asker = test_client_new(&opt);
    f->arena = arena_new(0);
    f->receiver = raw_server_new(loop_base(f->asker->loop), NULL);
    f->tokens = raw_server_new(loop_base(f->asker->loop), NULL);
    raw_server_answer(f->receiver, on_receiver, f);
    raw_server_answer(f->tokens, on_token, f);
    buf_init(&f->received, 0);
    buf_init(&f->asked, 0);
    f->status = "200 OK";
    f->type = "application/json";
    f->expires_in = 3600;
    (void)snprintf(f->token_url, sizeof(f->token_url), "http://127.0.0.1:%u/token",
                   raw_server_port(f->tokens));
    (void)snprintf(f->url, sizeof(f->url), "http://127.0.0.1:%u/ok", raw_server_port(f->receiver));
    f->oauth2 = (struct oauth2_config){.client_id = STR("me & you"),
                                       .client_secret = STR("a secret"),
                                       .token_url = str_from(f->token_url)};
    f->config =
        (struct http_config){.follow_redirects = true, .enable_http2 = true, .oauth2 = &f->oauth2};
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    raw_server_free(f->receiver);
    raw_server_free(f->tokens);
    test_client_free(f->asker);
    buf_clear(&f->received);
    buf_clear(&f->asked);
    destinations_clear(&f->destinations);
    arena_free(f->arena);
    free(f);
    return 0;
}

static struct client_request request(struct fixture *f)
{
    return (struct client_request){.url = str_from(f->url),
                                   .receiver = true,
                                   .http = &f->config,
                                   .queue = STR("lane"),
                                   .body = STR("hello")};
}

static const struct test_client_result *send_and_wait(struct fixture *f)
{
    buf_reset(&f->received);
    return test_client_request(f->asker, request(f));
}

static struct str token_request_form(struct fixture *f)
{
    const char *body = strstr(f->asked.p, "\r\n\r\n");

    assert_non_null(body);
    return str_from(body + 4);
}

static void token_is_fetched_only_once(void **state)
{
    struct fixture *f = *state;
    struct client_stats stats;

    for (int i = 0; i < 3; i++) {
        assert_int_equal(send_and_wait(f)->status, 200);
        assert_non_null(strstr(f->received.p, "Authorization: Bearer t1\r\n"));
    }
    assert_int_equal(f->token_requests, 1);
    assert_non_null(strstr(f->asked.p, "POST /token HTTP/1.1\r\n"));
    assert_non_null(strstr(f->asked.p, "Content-Type: application/x-www-form-urlencoded\r\n"));
    assert_non_null(strstr(f->asked.p, /* The credentials decode to "me+%26+you:a+secret". */
                           "Authorization: Basic bWUrJTI2K3lvdTphK3NlY3JldA==\r\n"));
    assert_str_eq(token_request_form(f), "grant_type=client_credentials");
    test_client_stats(f->asker, &stats);
    assert_int_equal(stats.tokens, 1);
    assert_int_equal(stats.accepted, 3);
}

static void scopes_and_parameters_are_sent(void **state)
{
    static const struct label params[] = {{STR_INIT("audience"), STR_INIT("a&b")},
                                          {STR_INIT("grant_type"), STR_INIT("other")}};
    static struct str scopes[] = {STR_INIT("read"), STR_INIT("write all")};
    struct fixture *f = *state;

    f->oauth2.scopes = (struct str_list){scopes, 2};
    f->oauth2.endpoint_params = (struct labels){params, 2};
    assert_int_equal(send_and_wait(f)->status, 200);
    assert_str_eq(token_request_form(f), "audience=a%26b&grant_type=other&scope=read+write+all");
}

static void endpoint_param_cannot_override_the_scope(void **state)
{
    static const struct label params[] = {{STR_INIT("scope"), STR_INIT("all")}};
    static struct str scopes[] = {STR_INIT("read")};
    struct fixture *f = *state;

    f->oauth2.scopes = (struct str_list){scopes, 1};
    f->oauth2.endpoint_params = (struct labels){params, 1};
    assert_string_equal(send_and_wait(f)->error, "oauth2: cannot overwrite parameter \"scope\"");
    assert_int_equal(f->token_requests + f->received.n, 0);
}

static bool reply_unauthorized(struct str request, struct buf *reply, void *arg)
{
    (void)request;
    (void)arg;
    buf_add_fmt(reply, "HTTP/1.1 401 No\r\nContent-Length: 0\r\n\r\n");
    return true;
}

static void rejected_token_is_fetched_again(void **state)
{
    struct fixture *f = *state;

    raw_server_answer(f->receiver, reply_unauthorized, NULL);
    assert_int_equal(send_and_wait(f)->status, 401);
    raw_server_answer(f->receiver, on_receiver, f);
    assert_int_equal(send_and_wait(f)->status, 200);
    assert_int_equal(f->token_requests, 2);
    assert_non_null(strstr(f->received.p, "Authorization: Bearer t2\r\n"));
}

static void working_authentication_style_is_remembered(void **state)
{
    struct fixture *f = *state;

    f->reject_basic_auth = true;
    raw_server_answer(f->receiver, reply_unauthorized, NULL);
    assert_int_equal(send_and_wait(f)->status, 401);
    assert_int_equal(f->token_requests, 2);
    assert_null(strstr(f->asked.p, "Authorization"));
    assert_str_eq(token_request_form(f), "client_id=me+%26+you&client_secret=a+secret&"
                                         "grant_type=client_credentials");
    assert_int_equal(send_and_wait(f)->status, 401);
    assert_int_equal(f->token_requests, 3);
    /* Different settings create a new profile, which tries both authentication styles again. */
    f->config.enable_http2 = false;
    assert_int_equal(send_and_wait(f)->status, 401);
    assert_int_equal(f->token_requests, 5);
}

static void short_lived_token_is_used_for_waiting_requests(void **state)
{
    struct fixture *f = *state;

    f->expires_in = 1;
    assert_int_equal(send_and_wait(f)->status, 200);
    assert_int_equal(f->token_requests, 1);
}

static void form_encoded_token_response_is_accepted(void **state)
{
    struct fixture *f = *state;

    f->type = "text/plain; charset=utf-8";
    f->answer = "access_token=a%20b%2Bc&token_type=mac&expires_in=60";
    assert_int_equal(send_and_wait(f)->status, 200);
    assert_non_null(strstr(f->received.p, "Authorization: MAC a b+c\r\n"));
}

static void invalid_token_responses_fail_the_notification(void **state)
{
    static const struct {
        const char *status, *answer, *want;
    } cases[] = {
        {"500 Oh", "secret words", "oauth2: the token request failed with status 500"},
        {"400 No", "{\"error\":\"invalid_client\",\"error_description\":\"secret\"}",
         "oauth2: the token request failed with status 400: invalid_client"},
        {"200 OK", "{\"error\":\"invalid_scope\"}",
         "oauth2: the token request failed with status 200: invalid_scope"},
        {"200 OK", "{\"error\":\"<b>no</b>\"}", "oauth2: the token request failed with status 200"},
        {"200 OK", "{}", "oauth2: the token response does not contain an access_token"},
        {"200 OK", "[]", "oauth2: cannot parse the token response"},
        {"200 OK", "{\"access_token\":7}", "oauth2: cannot parse the token response"},
        {"200 OK", "{\"access_token\":\"a\\r\\nX: y\"}",
         "oauth2: the access token contains control characters"},
        {"302 Found", "", "oauth2: the token request failed with status 302"},
    };
    struct fixture *f = *state;
    struct client_stats stats;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct test_client_result *got;

        f->status = cases[i].status;
        f->answer = cases[i].answer;
        f->token_requests = 0;
        got = send_and_wait(f);
        assert_int_equal(got->outcome, CLIENT_FAILED);
        assert_string_equal(got->error, cases[i].want);
        assert_int_equal(f->received.n, 0);
        assert_int_equal(f->token_requests, 2); /* The client tries both authentication styles. */
    }
    f->status = "200 OK"; /* The client recovers once the token server works again. */
    f->answer = NULL;
    assert_int_equal(send_and_wait(f)->status, 200);
    test_client_stats(f->asker, &stats);
    assert_int_equal(stats.tokens_failed, ARRAY_SIZE(cases));
}

static bool reply_with_huge_body(struct str request, struct buf *reply, void *arg)
{
    (void)request;
    (void)arg;
    buf_add_fmt(reply, "HTTP/1.1 200 OK\r\nContent-Length: 200000\r\n\r\n");
    for (int i = 0; i < 20000; i++)
        buf_add_fmt(reply, "0123456789");
    return true;
}

static void oversized_token_response_is_rejected(void **state)
{
    struct fixture *f = *state;

    raw_server_answer(f->tokens, reply_with_huge_body, NULL);
    assert_string_equal(send_and_wait(f)->error,
                        "oauth2: the token request failed: the response body is too large");
    assert_int_equal(f->received.n, 0);
}

static void requests_time_out_while_waiting_for_a_token(void **state)
{
    struct fixture *f = *state;
    struct client_request r = request(f);
    size_t failed = 0;

    f->hang = true;
    r.timeout_ms = 1000;
    for (int i = 0; i < 5; i++)
        test_client_send(f->asker, r);
    test_client_wait(f->asker, 5);
    for (size_t i = 0; i < 5; i++) {
        assert_int_equal(f->asker->results[i].outcome, CLIENT_TIMEOUT);
        failed +=
            strcmp(f->asker->results[i].error, "timed out waiting for an OAuth 2.0 token") == 0;
    }
    assert_int_equal(failed, 5);
    assert_int_equal(f->token_requests, 1); /* All five requests share one token request. */
}

static void waiting_for_a_token_does_not_delay_other_requests(void **state)
{
    struct fixture *f = *state;
    struct client_request r = request(f);

    f->hang = true;
    test_client_send(f->asker, r);
    r.http = NULL;
    test_client_send(f->asker, r);
    test_client_wait(f->asker, 1);
    assert_int_equal(f->asker->results[0].id, 2);
    assert_int_equal(f->asker->results[0].status, 200);
}

static void canceling_a_request_does_not_cancel_the_token_fetch(void **state)
{
    struct fixture *f = *state;
    uint64_t id = test_client_send(f->asker, request(f));

    assert_true(client_cancel(f->asker->client, id));
    assert_int_equal(send_and_wait(f)->status, 200);
    assert_int_equal(f->token_requests, 1);
}

static void changed_secret_discards_the_token(void **state)
{
    struct fixture *f = *state;
    char *dir = temp_dir_new(), *file = temp_dir_file(dir, "secret");
    struct err err;

    f->oauth2.client_secret = STR_EMPTY;
    f->oauth2.client_secret_file = str_from(file);
    assert_int_equal(send_and_wait(f)->outcome, CLIENT_FAILED);
    assert_int_equal(file_write_atomic(file, STR("one\n"), 0600, &err), 0);
    assert_int_equal(send_and_wait(f)->status, 200);
    assert_int_equal(send_and_wait(f)->status, 200);
    assert_int_equal(f->token_requests, 1);
    assert_int_equal(file_write_atomic(file, STR("two\n"), 0600, &err), 0);
    assert_int_equal(send_and_wait(f)->status, 200);
    assert_int_equal(f->token_requests, 2);
    temp_dir_remove(dir);
    free(file);
}

static void token_url_is_subject_to_destination_checks(void **state)
{
    struct fixture *f = *state;
    struct err err;

    f->oauth2.token_url = STR("http://10.0.0.1/token");
    assert_int_equal(networks_parse(&f->destinations.deny, STR("10.0.0.0/8"), &err), 0);
    assert_string_equal(send_and_wait(f)->error,
                        "oauth2: the token request failed: the destination 10.0.0.1 is blocked by "
                        "--receivers.deny-networks");
    f->oauth2.token_url = STR("file:///etc/passwd");
    assert_string_equal(send_and_wait(f)->error,
                        "oauth2: token_url: the URL must start with http:// or https://");
}

/* ---- JWT assertions ---- */

static char *key_to_pem(EVP_PKEY *key)
{
    BIO *bio = BIO_new(BIO_s_mem());
    char *p, *text;
    long n;

    assert_int_equal(PEM_write_bio_PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL), 1);
    n = BIO_get_mem_data(bio, &p);
    text = xstrndup(p, (size_t)n);
    BIO_free(bio);
    return text;
}

static size_t base64url_decode(struct str s, unsigned char *ret)
{
    char text[4096];
    size_t n = s.n;
    int used;

    assert_true(n + 4 < sizeof(text));
    for (size_t i = 0; i < n; i++)
        text[i] = (char)(s.p[i] == '-' ? '+' : s.p[i] == '_' ? '/' : s.p[i]);
    while (n % 4 != 0)
        text[n++] = '=';
    used = EVP_DecodeBlock(ret, (unsigned char *)text, (int)n);
    assert_true(used >= 0);
    return (size_t)used - (n - s.n);
}

static struct json_object *next_jwt_part(struct str *jwt)
{
    struct json_object *o = NULL;
    unsigned char bytes[4096];
    struct str part;
    size_t n;

    assert_true(str_split(jwt, '.', &part));
    n = base64url_decode(part, bytes);
    assert_int_equal(
        json_parse((struct str){.p = (char *)bytes, .n = n}, (struct json_opt){0}, &o, NULL), 0);
    return o;
}

static void check_signature(EVP_PKEY *key, const EVP_MD *digest, struct str what, struct str sig)
{
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    unsigned char bytes[1024];
    size_t n = base64url_decode(sig, bytes);

    assert_int_equal(EVP_DigestVerifyInit(ctx, NULL, digest, NULL, key), 1);
    assert_int_equal(EVP_DigestVerify(ctx, bytes, n, (const unsigned char *)what.p, what.n), 1);
    EVP_MD_CTX_free(ctx);
}

static const struct yaml_node *yaml(struct fixture *f, const char *text)
{
    struct yaml_node *n;
    struct error_list m;

    error_list_init(&m);
    assert_int_equal(yaml_parse(str_from(text), f->arena, &n, &m), 0);
    error_list_clear(&m);
    return n;
}

static void assert_claim(struct json_object *o, const char *key, const char *want)
{
    struct str got = STR_EMPTY;

    assert_int_equal(json_get_str(o, key, &got, NULL), 0);
    assert_str_eq(got, want);
}

static void jwt_assertion_is_signed_and_has_the_expected_claims(void **state)
{
    static const struct {
        const char *algorithm, *want;
        const EVP_MD *(*digest)(void);
    } cases[] = {
        {"", "RS256", EVP_sha256}, {"RS384", "RS384", EVP_sha384}, {"RS512", "RS512", EVP_sha512}};
    static struct str scopes[] = {STR_INIT("read")};
    struct fixture *f = *state;
    EVP_PKEY *key = EVP_RSA_gen(2048);
    char *pem = key_to_pem(key);

    f->oauth2.grant_type = STR(OAUTH2_JWT_BEARER);
    f->oauth2.key = str_from(pem);
    f->oauth2.key_id = STR("k1");
    f->oauth2.audience = STR("them");
    f->oauth2.scopes = (struct str_list){scopes, 1};
    f->oauth2.claims = yaml(f, "{iss: other, n: 7, deep: {on: [true, 1.5, x, null]}}");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct json_object *header, *claims;
        int64_t iat = 0, exp = 0, n = 0;
        struct str jwt, rest;

        f->oauth2.signature_algorithm = str_from(cases[i].algorithm);
        assert_int_equal(send_and_wait(f)->status, 200);
        assert_null(strstr(f->asked.p, "Authorization"));
        assert_str_eq(form_find(token_request_form(f), STR("grant_type"), f->arena),
                      OAUTH2_JWT_BEARER);
        assert_str_eq(form_find(token_request_form(f), STR("scope"), f->arena), "read");
        jwt = rest = form_find(token_request_form(f), STR("assertion"), f->arena);
        header = next_jwt_part(&rest);
        claims = next_jwt_part(&rest);
        check_signature(key, cases[i].digest(), str_sub(jwt, 0, jwt.n - rest.n - 1), rest);
        assert_claim(header, "alg", cases[i].want);
        assert_claim(header, "kid", "k1");
        assert_claim(claims, "iss", "other"); /* Configured claims override the default ones. */
        assert_claim(claims, "sub", "me & you");
        assert_claim(claims, "aud", "them");
        assert_claim(claims, "scope", "read");
        assert_int_equal(json_get_i64(claims, "iat", &iat, NULL), 0);
        assert_int_equal(json_get_i64(claims, "exp", &exp, NULL), 0);
        assert_int_equal(exp - iat, 600);
        /* `iat` is backdated in case the server's clock is behind. */
        assert_in_range(time(NULL) - iat, 60, 90);
        assert_int_equal(json_get_i64(claims, "n", &n, NULL), 0);
        assert_int_equal(n, 7);
        assert_non_null(json_find_nocase(claims, "jti"));
        json_object_put(header);
        json_object_put(claims);
    }
    EVP_PKEY_free(key);
    free(pem);
}

static void invalid_signing_key_fails_the_request(void **state)
{
    EVP_PKEY *ec = EVP_EC_gen("P-256");
    struct fixture *f = *state;
    char *pem = key_to_pem(ec);

    f->oauth2.grant_type = STR(OAUTH2_JWT_BEARER);
    f->oauth2.key = STR("nonsense");
    assert_string_equal(send_and_wait(f)->error,
                        "oauth2: client_certificate_key must be a PEM-encoded RSA private key");
    f->oauth2.key = str_from(pem);
    assert_string_equal(send_and_wait(f)->error,
                        "oauth2: client_certificate_key must be a PEM-encoded RSA private key");
    f->oauth2.key_ref = STR("vault");
    assert_non_null(strstr(send_and_wait(f)->error, "client_certificate_key_ref is not supported"));
    assert_int_equal(f->token_requests, 0);
    EVP_PKEY_free(ec);
    free(pem);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(token_is_fetched_only_once),
        TEST(scopes_and_parameters_are_sent),
        TEST(endpoint_param_cannot_override_the_scope),
        TEST(working_authentication_style_is_remembered),
        TEST(short_lived_token_is_used_for_waiting_requests),
        TEST(form_encoded_token_response_is_accepted),
        TEST(invalid_token_responses_fail_the_notification),
        TEST(oversized_token_response_is_rejected),
        TEST(requests_time_out_while_waiting_for_a_token),
        TEST(waiting_for_a_token_does_not_delay_other_requests),
        TEST(canceling_a_request_does_not_cancel_the_token_fetch),
        TEST(changed_secret_discards_the_token),
        TEST(rejected_token_is_fetched_again),
        TEST(token_url_is_subject_to_destination_checks),
        TEST(jwt_assertion_is_signed_and_has_the_expected_claims),
        TEST(invalid_signing_key_fails_the_request),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
