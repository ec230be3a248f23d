/* Tests IP networks, the allow and deny lists for destinations, and proxy selection. */
#include "common/io/client/proxy_rules.h"
#include "common/io/sys/ip_networks.h"
#include "tests/lib/test.h"

#include <arpa/inet.h>
#include <netinet/in.h>

static void network_contains_the_expected_addresses(void **state)
{
    static const struct {
        const char *network, *ip;
        bool want;
    } cases[] = {
        {"10.0.0.0/8", "10.255.0.1", true},
        {"10.0.0.0/8", "11.0.0.1", false},
        {"10.0.0.0/9", "10.127.255.255", true},
        {"10.0.0.0/9", "10.128.0.0", false},
        {"0.0.0.0/0", "203.0.113.9", true},
        {"0.0.0.0/0", "2001:db8::1", false},
        {"::/0", "203.0.113.9", false},
        {"::/0", "2001:db8::1", true},
        {"192.0.2.7", "192.0.2.7", true},
        {"192.0.2.7", "192.0.2.8", false},
        {"2001:db8::/33", "2001:db8:7fff::1", true},
        {"2001:db8::/33", "2001:db8:8000::1", false},
        {"fe80::1", "fe80::1", true},
        {"127.0.0.0/8", "0.0.0.0", true}, /* Linux treats a connection to 0.0.0.0 as loopback. */
        {"::1", "::", true},
        {"10.0.0.0/8", "::ffff:10.1.1.1", true},
        {"10.0.0.0/8", "64:ff9b::10.1.1.1", true},
        {"::ffff:10.0.0.0/104", "10.1.1.1", true},
        {"::ffff:10.0.0.0/104", "11.1.1.1", false},
        {"10.0.0.0/8", "[::ffff:10.1.1.1]", true},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct network n;
        struct ip ip;

        assert_true(network_parse(&n, str_from(cases[i].network)));
        assert_true(ip_from_text(&ip, str_from(cases[i].ip)));
        if (network_contains(&n, &ip) != cases[i].want)
            fail_msg("%s and %s", cases[i].network, cases[i].ip);
    }
}

static void invalid_networks_are_rejected(void **state)
{
    static const char *const bad[] = {"10.0.0.0/33", "::/129",       "10.0.0/8",    "example.org",
                                      "10.0.0.0/",   "/8",           "10.0.0.0/8x", "fe80::1%eth0",
                                      "10.0.0.0/-1", "10.0.0.0/8/8", " ",           "[::1]/8"};
    struct err err;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
        struct networks n = {0};

        assert_int_equal(networks_parse(&n, str_from(bad[i]), &err), -EINVAL);
        networks_clear(&n);
    }
}

static void deny_list_takes_precedence_over_allow_list(void **state)
{
    struct destinations d = {0};
    struct err err;
    struct ip ip;

    (void)state;
    assert_true(ip_from_text(&ip, STR("10.1.1.1")));
    assert_int_equal(destinations_check(&d, &ip, &err), 0);
    assert_int_equal(networks_parse(&d.allow, STR("10.1.0.0/16 , 192.0.2.0/24"), &err), 0);
    assert_int_equal(destinations_check(&d, &ip, &err), 0);
    assert_int_equal(networks_parse(&d.deny, STR("10.1.1.0/24"), &err), 0);
    assert_int_equal(destinations_check(&d, &ip, &err), -EACCES);
    assert_true(ip_from_text(&ip, STR("10.1.2.1")));
    assert_int_equal(destinations_check(&d, &ip, &err), 0);
    assert_true(ip_from_text(&ip, STR("10.2.2.1")));
    assert_int_equal(destinations_check(&d, &ip, &err), -EACCES);
    destinations_clear(&d);
}

static void addresses_are_converted_from_sockaddr(void **state)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(0x0a010203)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    struct sockaddr local = {.sa_family = AF_UNIX};
    char text[IP_TEXT_BYTES];
    struct ip ip;

    (void)state;
    assert_true(ip_from_sockaddr(&ip, (struct sockaddr *)&v4));
    assert_string_equal(ip_text(&ip, text), "10.1.2.3");
    assert_int_equal(inet_pton(AF_INET6, "::ffff:10.1.2.4", &v6.sin6_addr), 1);
    assert_true(ip_from_sockaddr(&ip, (struct sockaddr *)&v6));
    assert_string_equal(ip_text(&ip, text), "10.1.2.4");
    assert_false(ip_from_sockaddr(&ip, &local));
}

static void no_proxy_rules_bypass_the_proxy(void **state)
{
    static const struct {
        const char *no_proxy, *host;
        unsigned port;
        bool proxied;
    } cases[] = {
        {"example.org", "example.org", 443, false},
        {"example.org", "a.EXAMPLE.org", 443, false},
        {"example.org", "notexample.org", 443, true},
        {".example.org", "a.example.org", 443, false},
        {".example.org", "example.org", 443, true},
        {"*.example.org", "a.example.org", 443, false},
        {"*.example.org", "example.org", 443, true},
        {"example.org:8443", "example.org", 443, true},
        {"example.org:8443", "example.org", 8443, false},
        {"*", "anything.example", 443, false},
        {"10.0.0.0/8", "10.1.2.3", 80, false},
        {"10.0.0.0/8", "11.1.2.3", 80, true},
        {"10.0.0.0/8", "ten.example", 80, true},
        {"10.1.2.3:81", "10.1.2.3", 80, true},
        {"10.1.2.3:81", "10.1.2.3", 81, false},
        {"2001:db8::1", "2001:db8::1", 80, false},
        {"[2001:db8::1]:81", "2001:db8::1", 81, false},
        {"a.example , b.example", "b.example", 80, false},
        {"x", "localhost", 80, false},
        {"x", "127.0.0.9", 80, false},
        {"x", "::1", 80, false},
        {"x:", "x", 80, true},
        {",, ,", "x", 80, true},
    };
    struct arena *a = arena_new(0);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct proxy_config c = {.url = STR("http://p.example:3128"),
                                 .no_proxy = str_from(cases[i].no_proxy)};
        struct proxy_rules r;
        struct proxy p;
        struct err err;

        proxy_rules_init(&r, &c, a);
        assert_int_equal(proxy_for(&r, true, str_from(cases[i].host), cases[i].port, &p, &err), 0);
        if ((p.url != NULL) != cases[i].proxied)
            fail_msg("%s with %s", cases[i].host, cases[i].no_proxy);
    }
    arena_free(a);
}

static void proxy_url_is_split_into_address_and_credentials(void **state)
{
    static const struct {
        const char *url, *want, *user, *password;
    } cases[] = {
        {"http://p.example", "http://p.example:80", NULL, NULL},
        {"https://p.example", "https://p.example:443", NULL, NULL},
        {"socks5://p.example", "socks5h://p.example:1080", NULL, NULL},
        {"socks5h://[::1]:9", "socks5h://[::1]:9", NULL, NULL},
        {"http://u:p%40q@p.example:1", "http://p.example:1", "u", "p@q"},
        {"http://u@p.example:1", "http://p.example:1", "u", ""},
    };
    struct arena *a = arena_new(0);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct proxy_config c = {.url = str_from(cases[i].url)};
        struct proxy_rules r;
        struct proxy p;
        struct err err;

        proxy_rules_init(&r, &c, a);
        assert_int_equal(proxy_for(&r, false, STR("127.0.0.1"), 80, &p, &err), 0);
        assert_string_equal(p.url, cases[i].want);
        assert_str_eq(str_from(p.user), cases[i].user);
        assert_str_eq(str_from(p.password), cases[i].password);
    }
    arena_free(a);
}

static void proxies_are_read_from_the_environment(void **state)
{
    static const char *const plain[] = {"PATH=/",
                                        "http_proxy=p.example:1",
                                        "HTTPS_PROXY=",
                                        "https_proxy=https://q.example",
                                        "NO_PROXY=n.example",
                                        NULL};
    static const char *const cgi[] = {"REQUEST_METHOD=GET", "HTTP_PROXY=http://evil.example",
                                      "HTTPS_PROXY=http://q.example", NULL};
    struct arena *a = arena_new(0);
    struct proxy_rules r;
    struct proxy p;
    struct err err;

    (void)state;
    proxy_rules_from_environment(&r, plain, a);
    assert_int_equal(proxy_for(&r, false, STR("a.example"), 80, &p, &err), 0);
    assert_string_equal(p.url, "http://p.example:1");
    assert_int_equal(proxy_for(&r, true, STR("a.example"), 443, &p, &err), 0);
    assert_string_equal(p.url, "https://q.example:443");
    assert_int_equal(proxy_for(&r, true, STR("n.example"), 443, &p, &err), 0);
    assert_null(p.url);
    assert_int_equal(proxy_for(&r, true, STR("localhost"), 443, &p, &err), 0);
    assert_null(p.url);
    proxy_rules_from_environment(&r, cgi, a);
    assert_int_equal(proxy_for(&r, false, STR("a.example"), 80, &p, &err), 0);
    assert_null(p.url);
    assert_int_equal(proxy_for(&r, true, STR("a.example"), 80, &p, &err), 0);
    assert_string_equal(p.url, "http://q.example:80");
    arena_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(network_contains_the_expected_addresses),
        cmocka_unit_test(invalid_networks_are_rejected),
        cmocka_unit_test(deny_list_takes_precedence_over_allow_list),
        cmocka_unit_test(addresses_are_converted_from_sockaddr),
        cmocka_unit_test(no_proxy_rules_bypass_the_proxy),
        cmocka_unit_test(proxy_url_is_split_into_address_and_credentials),
        cmocka_unit_test(proxies_are_read_from_the_environment),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
