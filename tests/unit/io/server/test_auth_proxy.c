/* Tests validation of the auth_proxy settings in the web configuration file, and which clients may
 * supply a user name. */
#include "common/io/server/http_server.h"
#include "common/io/server/web_config_parse.h"

#include "tests/lib/test.h"

#define PROXY "auth_proxy: {networks: [10.0.0.5, fd00::/64, unix], user_header: X-User"

struct fixture {
    struct arena *a;
    struct error_list m;
    struct web_file file;
};

static int load(struct fixture *f, const char *text)
{
    f->a = arena_new(0);
    error_list_init(&f->m);
    return web_file_parse(str_from(text), STR_EMPTY, f->a, &f->file, &f->m);
}

static void clear(struct fixture *f)
{
    error_list_clear(&f->m);
    arena_free(f->a);
}

static void settings_are_validated(void **state UNUSED)
{
    static const struct {
        const char *text, *error; /* Part of the expected error, or NULL if valid. */
    } cases[] = {
        {PROXY "}", NULL},
        {PROXY ", logout_url: /oauth2/sign_out}", NULL},
        {PROXY ", logout_url: \"https://login.example/logout?rd=/\"}", NULL},
        {"auth_proxy: {}", NULL},
        {"auth_proxy:", NULL},
        {"auth_proxy: x", "auth_proxy"},
        {PROXY ", nope: 1}", "nope"},
        {PROXY ", logout_url: \"javascript:alert(1)\"}", "logout_url"},
        {PROXY ", logout_url: //evil.example/}", "logout_url"},
        {PROXY ", logout_url: \"/a\\nb\"}", "logout_url"},
        {"auth_proxy: {networks: ['::1']}", "user_header"},
        {"auth_proxy: {networks: ['::1'], user_header: 'X User'}", "user_header"},
        {"auth_proxy: {networks: ['::1'], user_header: Authorization}", "user_header"},
        {"auth_proxy: {user_header: X-User}", "networks"},
        {"auth_proxy: {networks: [], user_header: X-User}", "networks"},
        {"auth_proxy: {networks: [proxy.example], user_header: X-User}",
         "invalid network \"proxy.example\""},
        {"auth_proxy: {networks: [10.0.0.0/33], user_header: X-User}", "invalid network"},
        {"auth_proxy: {networks: [0.0.0.0/0], user_header: X-User}", "impersonate any user"},
        {"auth_proxy: {networks: ['::/0'], user_header: X-User}", "impersonate any user"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct fixture f;
        int r = load(&f, cases[i].text);

        if ((r == 0) != (cases[i].error == NULL))
            fail_msg("%s: %d", cases[i].text, r);
        if (r < 0 && strstr(f.m.v[0].text, cases[i].error) == NULL)
            fail_msg("%s: %s", cases[i].text, f.m.v[0].text);
        clear(&f);
    }
}

static void user_header_is_trusted_only_from_the_proxy(void **state UNUSED)
{
    static const struct {
        const char *from; /* Client address, or NULL for a Unix socket. */
        const char *names[2];
        enum web_proxy_user want;
    } cases[] = {
        {"10.0.0.5", {"ann"}, WEB_PROXY_NAMED},
        {"fd00::17", {"ann"}, WEB_PROXY_NAMED},
        {"::ffff:10.0.0.5", {"ann"}, WEB_PROXY_NAMED},
        {NULL, {"ann"}, WEB_PROXY_NAMED},
        {"10.0.0.5", {"ann@example.org"}, WEB_PROXY_NAMED},
        {"10.0.0.5", {"J\303\266rg M"}, WEB_PROXY_NAMED},
        {"10.0.0.5", {NULL}, WEB_PROXY_NO_USER},
        {"10.0.0.5", {""}, WEB_PROXY_NO_USER},
        {"10.0.0.6", {""}, WEB_PROXY_NO_USER},
        {"10.0.0.6", {"ann"}, WEB_PROXY_IGNORED},
        {"10.0.0.6", {"ann", "bob"}, WEB_PROXY_IGNORED},
        {"fd00:0:0:1::17", {"ann"}, WEB_PROXY_IGNORED},
        {"127.0.0.1", {"ann"}, WEB_PROXY_IGNORED},
        /* A virtual machine socket, which does not count as "unix". */
        {"local", {"ann"}, WEB_PROXY_IGNORED},
        {"10.0.0.5", {"ann", "bob"}, WEB_PROXY_BAD},
        {"10.0.0.5", {"ann", ""}, WEB_PROXY_BAD},
        {"10.0.0.5", {"ann, bob"}, WEB_PROXY_BAD},
        {"10.0.0.5", {"ann\tbob"}, WEB_PROXY_BAD},
        {"10.0.0.5", {"ann\302\205"}, WEB_PROXY_BAD},
        {"10.0.0.5", {"ann\377"}, WEB_PROXY_BAD},
        {"10.0.0.5",
         {"1234567890123456789012345678901234567890123456789012345678901234"
          "12345678901234567890123456789012345678901234567890123456789012345"},
         WEB_PROXY_BAD},
    };
    struct fixture f;

    assert_int_equal(load(&f, PROXY "}"), 0);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct http_header headers[3] = {{STR("X-Userx"), STR("eve")}};
        struct http_request req = {.headers = headers, .headers_n = 1};
        const char *why = NULL;
        struct str name = STR_EMPTY;
        enum web_proxy_user got;

        req.peer.unix_socket = cases[i].from == NULL;
        req.peer.address = str_from(cases[i].from != NULL ? cases[i].from : "local");
        for (size_t k = 0; k < 2 && cases[i].names[k] != NULL; k++)
            headers[req.headers_n++] =
                (struct http_header){STR("x-user"), str_from(cases[i].names[k])};
        got = web_proxy_user(&f.file.proxy, &req, &name, &why);
        if (got != cases[i].want)
            fail_msg("%zu: %d %s", i, got, why != NULL ? why : "");
        assert_true((why != NULL) == (got == WEB_PROXY_BAD));
        if (got == WEB_PROXY_NAMED)
            assert_str_eq(name, cases[i].names[0]);
    }
    clear(&f);
}

static void user_header_is_ignored_without_a_proxy(void **state UNUSED)
{
    struct http_header header = {STR("X-User"), STR("ann")};
    struct http_request req = {
        .headers = &header, .headers_n = 1, .peer = {.address = STR("127.0.0.1")}};
    struct web_proxy none = {0};
    const char *why = NULL;
    struct str name;

    assert_false(web_proxy_is_trusted_peer(&none, &req));
    assert_int_equal(web_proxy_user(&none, &req, &name, &why), WEB_PROXY_NO_USER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(settings_are_validated),
        cmocka_unit_test(user_header_is_trusted_only_from_the_proxy),
        cmocka_unit_test(user_header_is_ignored_without_a_proxy),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
