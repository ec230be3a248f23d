/* Fuzzes the parsers that determine where an outgoing request goes. These handle URLs, IP networks,
 * no_proxy, and the form-encoded response of an authorization server. */
#include "tests/fuzz/fuzz.h"

#include "common/io/client/proxy_rules.h"
#include "common/io/client/request_check.h"
#include "common/io/sys/form_urlencoded.h"
#include "common/io/sys/ip_networks.h"

static void check_url(struct str url, struct arena *a)
{
    struct url_parts o;
    struct proxy_config config = {.url = STR("http://p.example"), .no_proxy = url};
    struct proxy_rules rules;
    struct proxy p;
    struct buf b;

    proxy_rules_init(&rules, &config, a);
    buf_init(&b, 0);
    client_escape_url(url, &b);
    if (client_check_url(buf_str(&b), a, &o, NULL) == 0) {
        assert(o.host.n > 0 && o.authority.n >= o.host.n && o.port <= 65535);
        assert(!client_has_control(buf_str(&b), 0x21));
        assert(str_starts(o.path, STR("/")));
        (void)!proxy_for(&rules, o.https, o.host, o.port, &p, NULL);
    }
    buf_clear(&b);
}

static void check_networks(struct str text)
{
    struct networks n = {0};
    struct ip ip;

    if (networks_parse(&n, text, NULL) == 0) {
        for (size_t i = 0; i < n.n; i++)
            assert(n.v[i].bits <= (n.v[i].base.v4 ? 32 : 128) &&
                   network_contains(&n.v[i], &n.v[i].base));
    }
    if (ip_from_text(&ip, text)) {
        struct network all = {.base = ip, .bits = ip.v4 ? 32 : 128};
        char again[IP_TEXT_BYTES];
        struct ip same;

        assert(network_contains(&all, &ip));
        assert(ip_from_text(&same, str_from(ip_text(&ip, again))));
        assert(same.v4 == ip.v4 && memcmp(same.bytes, ip.bytes, 16) == 0);
    }
    networks_clear(&n);
}

static void check_form(struct str text, struct arena *a)
{
    struct str value = form_find(text, STR("a"), a), escaped;
    struct buf b;

    escaped = form_escape(value, a);
    buf_init(&b, 0);
    buf_add_fmt(&b, "x=1&a=" STR_FMT, STR_ARG(escaped));
    assert(str_eq(form_find(buf_str(&b), STR("a"), a), value));
    buf_clear(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a = arena_new(0);
    struct str text = fuzz_text(data, size);

    check_url(text, a);
    check_networks(text);
    check_form(text, a);
    arena_free(a);
    return 0;
}
