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

int client_check_url(struct str url, struct arena *a, struct url_parts *ret, struct err *err)
{
    if (url.n > CLIENT_URL_BYTES_MAX)
        return err_set(err, -EINVAL, "the URL is too long (maximum %zu bytes)",
                       CLIENT_URL_BYTES_MAX);
    if (client_has_control(url, 0x21) || str_find_char(url, '\t') < url.n)
        return err_set(err, -EINVAL, "the URL contains whitespace or control characters");
    return url_split(url, a, ret, err);
}

void client_escape_url(struct str url, struct buf *b)
{
    size_t from = str_find_char(url, ':') + strlen("://"), user_end = 0;

    for (; from < url.n && strchr("/?#", url.p[from]) == NULL; from++)
        user_end = url.p[from] == '@' ? from : user_end;
    for (size_t i = 0; i < url.n; i++) {
        unsigned char ch = (unsigned char)url.p[i];

        if ((i < user_end && ch == '@') ||
            (i >= from && (ch >= 0x80 || (ch != '\0' && strchr(" \"<>\\^`{|}", ch) != NULL))))
            buf_add_fmt(b, "%%%02X", ch);
        else
            buf_add_char(b, (char)ch);
    }
}
