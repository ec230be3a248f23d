#include "common/io/server/auth_proxy.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/utf8.h"
#include "common/core/schema/schema.h"
#include "common/io/server/http_server.h"

#define HEADER_BYTES_MAX 64
#define URL_BYTES_MAX 2000

struct raw {
    struct str_list networks;
    struct str user_header, logout_url;
};

#define KEYS_OF struct raw
static const struct config_field fields[] = {
    KEY(networks, STR_LIST, ""),
    KEY(user_header, STR, ""),
    KEY(logout_url, STR, ""),
};
static const struct config_section section = {"auth_proxy", KEYS(fields)};

static bool has_controls(struct str s)
{
    for (size_t i = 0; i < s.n; i++) {
        unsigned char c = (unsigned char)s.p[i];

        if (c < 0x20 || c == 0x7f)
            return true;
        /* C1 control characters, U+0080 to U+009F. */
        if (c == 0xc2 && i + 1 < s.n && (unsigned char)s.p[i + 1] < 0xa0)
            return true;
    }
    return false;
}

static void networks_load(struct config_loader *l, int line, const struct str_list *list,
                          struct web_proxy *ret)
{
    struct network *v = ARENA_ARRAY(l->arena, struct network, list->n);

    if (list->n == 0 || list->n > NETWORKS_MAX)
        error_list_add(l->errors, line, "auth_proxy: networks must have between 1 and %d entries",
                       NETWORKS_MAX);
    for (size_t i = 0; i < list->n && i < NETWORKS_MAX; i++) {
        if (str_eq_c(list->v[i], "unix")) {
            ret->unix_sockets = true;
        } else if (!network_parse(&v[ret->networks_n], list->v[i])) {
            error_list_add(l->errors, line,
                           "auth_proxy: invalid network \"" STR_FMT
                           "\"; use CIDR notation, such as 10.0.0.0/8, or \"unix\"",
                           STR_ARG(str_sub(list->v[i], 0, 60)));
        } else if (v[ret->networks_n].bits == 0) {
            error_list_add(
                l->errors, line,
                "auth_proxy: the network \"" STR_FMT
                "\" would let any client impersonate any user; list only the proxy's addresses",
                STR_ARG(list->v[i]));
        } else {
            ret->networks_n++;
        }
    }
    ret->networks = v;
}

/* Returns true if url is an absolute path on this host or an HTTP or HTTPS URL. */
static bool is_valid_logout_url(struct str url)
{
    bool path =
        str_starts(url, STR("/")) && !str_starts(url, STR("//")) && !str_starts(url, STR("/\\"));

    return url.n <= URL_BYTES_MAX && !has_controls(url) && utf8_valid(url) &&
           (path || str_starts(url, STR("https://")) || str_starts(url, STR("http://")));
}

void web_proxy_load(struct config_loader *l, const struct yaml_node *n, struct web_proxy *ret)
{
    struct raw raw = {0};

    config_load(l, n, &section, &raw);
    networks_load(l, n->line, &raw.networks, ret);
    if (raw.user_header.n > HEADER_BYTES_MAX || !ascii_is_token(raw.user_header) ||
        str_eq_nocase(raw.user_header, STR("Authorization")))
        error_list_add(l->errors, n->line,
                       "auth_proxy: user_header must be a valid header name other than "
                       "Authorization, such as X-Forwarded-User");
    if (raw.logout_url.n > 0 && !is_valid_logout_url(raw.logout_url))
        error_list_add(l->errors, n->line,
                       "auth_proxy: logout_url must be a path, such as /oauth2/sign_out, or an "
                       "http or https URL");
    ret->user_header = arena_str(l->arena, raw.user_header).p;
    ret->logout_url = arena_str(l->arena, raw.logout_url);
}

bool web_proxy_is_trusted_peer(const struct web_proxy *p, const struct http_request *req)
{
    struct ip ip;

    if (p->user_header == NULL)
        return false;
    if (req->peer.unix_socket)
        return p->unix_sockets;
    if (!ip_from_text(&ip, req->peer.address))
        return false;
    for (size_t i = 0; i < p->networks_n; i++) {
        if (network_contains(&p->networks[i], &ip))
            return true;
    }
    return false;
}

/* Returns the reason why the user name is invalid, or NULL if it is valid. Commas are rejected
 * because some proxies use them to merge repeated headers. */
static const char *user_name_error(struct str name)
{
    if (name.n > WEB_PROXY_USER_BYTES_MAX)
        return "the username is too long (maximum 128 bytes)";
    if (has_controls(name) || !utf8_valid(name))
        return "the username contains control characters or is not valid UTF-8";
    if (str_find_char(name, ',') < name.n)
        return "the header contains more than one username";
    return NULL;
}

enum web_proxy_user web_proxy_user(const struct web_proxy *p, const struct http_request *req,
                                   struct str *ret, const char **ret_why)
{
    struct str want = str_from(p->user_header), name = STR_EMPTY;
    size_t found = 0;

    for (size_t i = 0; i < req->headers_n && want.n > 0; i++) {
        if (!str_eq_nocase(req->headers[i].name, want))
            continue;
        found++;
        name = req->headers[i].value;
    }
    /* Some proxies send an empty header instead of omitting it. */
    if (found == 0 || (found == 1 && name.n == 0))
        return WEB_PROXY_NO_USER;
    if (!web_proxy_is_trusted_peer(p, req))
        return WEB_PROXY_IGNORED;
    *ret_why = found > 1 ? "the header appears more than once" : user_name_error(name);
    if (*ret_why != NULL)
        return WEB_PROXY_BAD;
    *ret = name;
    return WEB_PROXY_NAMED;
}
