#include "common/daemon/request_identity.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json.h"
#include "common/daemon/daemon_internal.h"

/* Returns the principal for a client certificate. The user name is the last segment of the URI SAN,
 * or else the common name. Machines have certificates from the same CA as people and must not act
 * as users, so a SPIFFE ID only counts as a user if it is a user ID in this trust domain. */
static struct principal cert_principal(const struct daemon *d, const struct tls_peer *cert)
{
    const char *domain = d->program->federation_tls.trust_domain;
    struct principal who = {.kind = PRINCIPAL_USER, .by = LOGIN_CERTIFICATE};
    struct str uri = str_from(cert->uri_san), name = uri;
    size_t slash;

    if (cert->spiffe && (identity_parse(uri, str_from(domain != NULL ? domain : d->trust_domain),
                                        &who.identity, NULL) < 0 ||
                         who.identity.kind != IDENTITY_USER)) {
        who.kind = PRINCIPAL_PEER;
        return who;
    }
    while ((slash = str_find_char(name, '/')) < name.n)
        name = str_sub(name, slash + 1, name.n);
    who.user = name.n > 0 ? name : str_from(cert->common_name);
    if (who.user.n == 0)
        who.kind = PRINCIPAL_NONE;
    return who;
}

struct principal login_principal(const struct daemon *d, const struct http_request *req)
{
    const struct web_proxy *proxy = web_config_proxy(d->web);
    struct str name;
    const char *why;

    if (web_proxy_user(proxy, req, &name, &why) == WEB_PROXY_NAMED)
        return (struct principal){.kind = PRINCIPAL_USER, .user = name, .by = LOGIN_PROXY};
    if (req->user.n > 0)
        return (struct principal){.kind = PRINCIPAL_USER, .by = LOGIN_PASSWORD, .user = req->user};
    /* A proxy's certificate identifies the proxy, not the user behind it. If the node has
     * passwords, a certificate is not enough to log in. */
    if (req->peer.cert != NULL && req->peer.cert->verified &&
        web_config_logins(d->web)->users_n == 0 && !web_proxy_is_trusted_peer(proxy, req))
        return cert_principal(d, req->peer.cert);
    return (struct principal){.kind = PRINCIPAL_NONE};
}

struct str login_sender_key(struct str header, struct buf *b)
{
    size_t space = str_find_char(header, ' '), colon;
    struct str value = str_trim(str_sub(header, space, header.n));

    if (!str_eq_nocase(str_sub(header, 0, space), STR("Basic")))
        return value;
    if (!base64_read(b, value, false, NULL))
        return STR_EMPTY;
    value = buf_str(b);
    colon = str_find_char(value, ':');
    return colon + 1 < value.n ? str_sub(value, colon + 1, value.n) : str_sub(value, 0, colon);
}

bool login_is_logout_user(const struct http_request *req)
{
    static const char user[] = LOGOUT_USER ":";
    struct str header = http_request_header(req, "Authorization");
    struct buf text CLEARED = BUF_UP_TO(KIB(1));

    return str_eq_nocase(str_sub(header, 0, 6), STR("Basic ")) &&
           base64_read(&text, str_trim(str_sub(header, 6, header.n)), false, NULL) &&
           str_starts(buf_str(&text), str_from(user));
}

void login_logout_json(const struct http_request *req, struct buf *b)
{
    bool logged_out = login_is_logout_user(req) || http_request_header(req, "Authorization").n == 0;
    struct json_writer w = {.out = b};

    JSON_OBJECT(&w, KV("v", 1), kv_bool("over", logged_out));
}
