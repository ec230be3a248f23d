#include "common/io/client/request_check.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"

bool client_has_control(struct str s, unsigned char lowest)
{
    for (size_t i = 0; i < s.n; i++) {
        unsigned char ch = (unsigned char)s.p[i];

        if ((ch < lowest && ch != '\t') || ch == 0x7f)
            return true;
    }
    return false;
}

bool client_is_ascii(struct str s)
{
    for (size_t i = 0; i < s.n; i++) {
        if ((unsigned char)s.p[i] >= 0x80)
            return false;
    }
    return true;
}

int client_check_header(const struct client_header *h, struct err *err)
{
    if (!ascii_is_token(h->name))
        return err_set(err, -EINVAL, "invalid HTTP header name");
    if (STR_IS_ONE_OF_NOCASE(h->name, "Content-Length", "Transfer-Encoding", "Expect",
                             "Connection"))
        return err_set(err, -EINVAL, "the " STR_FMT " header is reserved and cannot be set",
                       STR_ARG(h->name));
    if (client_has_control(h->value, 0x20))
        return err_set(err, -EINVAL,
                       "the value of the " STR_FMT " header contains control characters",
                       STR_ARG(h->name));
    return 0;
}

/* Splits the authority, which is host:port or [address]:port, into host and port. */
static int split_authority(struct client_origin *o, struct err *err)
{
    struct str a = o->authority;
    size_t colon = a.n;
    uint64_t port = o->https ? 443 : 80;

    while (colon > 0 && a.p[colon - 1] != ':' && a.p[colon - 1] != ']')
        colon--;
    if (colon > 0 && a.p[colon - 1] == ':') {
        o->host = str_sub(a, 0, colon - 1);
        if (colon < a.n && (!str_to_u64(str_sub(a, colon, a.n), &port) || port > 65535))
            return err_set(err, -EINVAL, "the URL has an invalid port");
    } else {
        o->host = a;
    }
    if (o->host.n > 2 && o->host.p[0] == '[' && o->host.p[o->host.n - 1] == ']')
        o->host = str_sub(o->host, 1, o->host.n - 1);
    o->port = (unsigned)port;
    return o->host.n > 0 ? 0 : err_set(err, -EINVAL, "the URL has no host");
}

int client_check_url(struct str url, struct client_origin *ret, struct err *err)
{
    struct str http = STR("http://"), https = STR("https://"), rest;
    size_t end;

    *ret = (struct client_origin){0};
    if (url.n > CLIENT_URL_BYTES_MAX)
        return err_set(err, -EINVAL, "the URL is too long (maximum %zu bytes)",
                       CLIENT_URL_BYTES_MAX);
    ret->https = str_starts_nocase(url, https);
    if (!ret->https && !str_starts_nocase(url, http))
        return err_set(err, -EINVAL, "the URL must start with http:// or https://");
    if (client_has_control(url, 0x21) || memchr(url.p, '\t', url.n) != NULL)
        return err_set(err, -EINVAL, "the URL contains whitespace or control characters");
    rest = str_sub(url, ret->https ? https.n : http.n, url.n);
    for (end = 0; end < rest.n && strchr("/?#", rest.p[end]) == NULL; end++)
        continue;
    rest.n = end;
    for (size_t i = rest.n; i > 0; i--) {
        if (rest.p[i - 1] == '@') {
            rest = str_sub(rest, i, rest.n);
            ret->user = true;
            break;
        }
    }
    ret->authority = rest;
    return split_authority(ret, err);
}

void client_escape_url(struct str url, struct buf *b)
{
    size_t from = str_find_char(url, ':') + strlen("://");

    while (from < url.n && strchr("/?#", url.p[from]) == NULL)
        from++;
    for (size_t i = 0; i < url.n; i++) {
        unsigned char ch = (unsigned char)url.p[i];

        if (i >= from && (ch >= 0x80 || (ch != '\0' && strchr(" \"<>\\^`{|}", ch) != NULL)))
            buf_add_fmt(b, "%%%02X", ch);
        else
            buf_add_char(b, (char)ch);
    }
}
