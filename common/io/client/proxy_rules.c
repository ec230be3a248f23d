#include "common/io/client/proxy_rules.h"

#include "common/base/text/search.h"
#include "common/io/sys/ip_networks.h"

#include <curl/curl.h>
#include <unistd.h>

/* Supported proxy schemes, with their libcurl names and default ports. As in Alertmanager, both
 * socks5 and socks5h let the proxy resolve host names. */
static const struct {
    const char *scheme, *curl, *port;
} schemes[] = {
    {"http", "http", "80"},
    {"https", "https", "443"},
    {"socks5", "socks5h", "1080"},
    {"socks5h", "socks5h", "1080"},
};

static const char *url_part(CURLU *u, CURLUPart what, unsigned flags, struct arena *a)
{
    char *text = NULL;
    const char *ret = NULL;

    if (curl_url_get(u, what, &text, flags) == CURLUE_OK)
        ret = arena_str(a, str_from(text)).p;
    curl_free(text);
    return ret;
}

static void parse_url(CURLU *u, struct proxy *ret, struct str url, struct arena *a)
{
    const char *scheme, *host, *port;
    size_t i = 0;

    ret->error = "invalid proxy URL";
    if (curl_url_set(u, CURLUPART_URL, arena_str(a, url).p, CURLU_NON_SUPPORT_SCHEME) != CURLUE_OK)
        return;
    scheme = url_part(u, CURLUPART_SCHEME, 0, a);
    host = url_part(u, CURLUPART_HOST, 0, a);
    port = url_part(u, CURLUPART_PORT, 0, a);
    if (scheme == NULL || host == NULL)
        return;
    while (i < ARRAY_SIZE(schemes) && strcmp(scheme, schemes[i].scheme) != 0)
        i++;
    if (i == ARRAY_SIZE(schemes)) {
        ret->error = "unsupported proxy URL scheme; use http, https, socks5 or socks5h";
        return;
    }
    ret->error = NULL;
    ret->url =
        arena_fmt(a, "%s://%s:%s", schemes[i].curl, host, port != NULL ? port : schemes[i].port).p;
    ret->user = url_part(u, CURLUPART_USER, CURLU_URLDECODE, a);
    ret->password = url_part(u, CURLUPART_PASSWORD, CURLU_URLDECODE, a);
    if (ret->user != NULL && ret->password == NULL)
        ret->password = "";
}

static void read_url(struct proxy *ret, struct str url, struct arena *a)
{
    CURLU *u;

    *ret = (struct proxy){0};
    if (url.n == 0)
        return;
    u = curl_url();
    if (u == NULL)
        ret->error = "failed to create a libcurl URL handle";
    else
        parse_url(u, ret, url, a);
    curl_url_cleanup(u);
}

static struct str find_variable(const char *const *environment, const char *upper,
                                const char *lower)
{
    const char *names[] = {upper, lower};

    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        size_t n = strlen(names[i]);

        for (size_t j = 0; environment[j] != NULL; j++) {
            if (strncmp(environment[j], names[i], n) == 0 && environment[j][n] == '=' &&
                environment[j][n + 1] != '\0')
                return str_from(environment[j] + n + 1);
        }
    }
    return STR_EMPTY;
}

/* Adds "http://" if the URL has no scheme, which is allowed in the environment variables. */
static struct str with_scheme(struct str url, struct arena *a)
{
    if (url.n == 0 || str_contains(url, STR("://")))
        return url;
    return arena_fmt(a, "http://" STR_FMT, STR_ARG(url));
}

void proxy_rules_from_environment(struct proxy_rules *ret, const char *const *environment,
                                  struct arena *a)
{
    bool cgi = find_variable(environment, "REQUEST_METHOD", "REQUEST_METHOD").n > 0;

    *ret = (struct proxy_rules){
        .no_proxy = arena_str(a, find_variable(environment, "NO_PROXY", "no_proxy"))};
    /* Ignore HTTP_PROXY under CGI, where a client can set it by sending a Proxy header. */
    if (!cgi)
        read_url(&ret->http, with_scheme(find_variable(environment, "HTTP_PROXY", "http_proxy"), a),
                 a);
    read_url(&ret->https, with_scheme(find_variable(environment, "HTTPS_PROXY", "https_proxy"), a),
             a);
}

void proxy_rules_init(struct proxy_rules *ret, const struct proxy_config *c, struct arena *a)
{
    if (c->from_environment) {
        proxy_rules_from_environment(ret, (const char *const *)environ, a);
        return;
    }
    *ret =
        (struct proxy_rules){.always = c->no_proxy.n == 0, .no_proxy = arena_str(a, c->no_proxy)};
    read_url(&ret->http, c->url, a);
    ret->https = ret->http;
}

/* ---- no_proxy ---- */

/* Returns true if a no_proxy rule matches the host. "domain" matches the domain and its subdomains.
 * ".domain" and "*.domain" match only subdomains. */
static bool domain_matches(struct str rule, struct str host)
{
    if (str_starts(rule, STR("*.")))
        rule = str_sub(rule, 1, rule.n);
    if (rule.n > 0 && rule.p[0] == '.')
        return str_ends_nocase(host, rule);
    if (str_eq_nocase(host, rule))
        return true;
    return host.n > rule.n && host.p[host.n - rule.n - 1] == '.' && str_ends_nocase(host, rule);
}

/* Removes a ":port" suffix from *rule and stores the port, or 0 if there is none. Returns false if
 * the suffix is not a number. */
static bool strip_port(struct str *rule, uint64_t *ret_port)
{
    size_t i = rule->n;

    *ret_port = 0;
    if (rule->n > 0 && rule->p[0] == '[' && rule->p[rule->n - 1] == ']')
        return true;
    while (i > 0 && rule->p[i - 1] != ':')
        i--;
    if (i == 0)
        return true;
    if (!str_to_u64(str_sub(*rule, i, rule->n), ret_port))
        return false;
    *rule = str_sub(*rule, 0, i - 1);
    return true;
}

static bool rule_matches(struct str rule, struct str host, const struct ip *ip, unsigned port)
{
    struct network network;
    struct ip rule_ip;
    uint64_t rule_port;

    if (str_eq_c(rule, "*"))
        return true;
    if (network_parse(&network, rule))
        return ip != NULL && network_contains(&network, ip);
    if (!strip_port(&rule, &rule_port) || (rule_port != 0 && rule_port != port))
        return false;
    if (ip_from_text(&rule_ip, rule))
        return ip != NULL && ip->v4 == rule_ip.v4 && memcmp(ip->bytes, rule_ip.bytes, 16) == 0;
    return rule.n > 0 && domain_matches(rule, host);
}

static bool bypasses_proxy(const struct proxy_rules *r, struct str host, unsigned port)
{
    struct str rest = r->no_proxy, rule;
    struct ip ip;
    bool is_ip = ip_from_text(&ip, host);

    if (str_eq_nocase(host, STR("localhost")) || (is_ip && ip_is_loopback(&ip)))
        return true;
    while (rest.n > 0 && str_split(&rest, ',', &rule)) {
        rule = str_trim(rule);
        if (rule.n > 0 && rule_matches(rule, host, is_ip ? &ip : NULL, port))
            return true;
    }
    return false;
}

int proxy_for(const struct proxy_rules *r, bool https, struct str host, unsigned port,
              struct proxy *ret, struct err *err)
{
    const struct proxy *p = https ? &r->https : &r->http;

    *ret = (struct proxy){0};
    if (p->url == NULL && p->error == NULL)
        return 0;
    if (!r->always && bypasses_proxy(r, host, port))
        return 0;
    if (p->error != NULL)
        return err_set(err, -EINVAL, "%s", p->error);
    *ret = *p;
    return 0;
}
