#include "common/core/schema/scalar.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/float_text.h"
#include "common/base/utf8.h"

#include <errno.h>
#include <math.h>
#include <stdckdint.h>

#define SHOWN_BYTES_MAX 60 /* Maximum length of a value quoted in an error message. */

struct str config_truncate_for_error(struct str s)
{
    return str_sub(s, 0, utf8_truncated_length(s, SHOWN_BYTES_MAX));
}

/* ---- numbers ---- */

bool scalar_to_i64(struct str s, int64_t *ret)
{
    bool negative = s.n > 0 && s.p[0] == '-';
    unsigned base = 10, digits = 0;
    int64_t v = 0;

    if (s.n > 0 && (s.p[0] == '-' || s.p[0] == '+'))
        s = str_sub(s, 1, s.n);
    if (s.n > 1 && s.p[0] == '0') {
        base = s.p[1] == 'x' ? 16 : s.p[1] == 'b' ? 2 : 8;
        s = str_sub(s, s.p[1] == 'x' || s.p[1] == 'b' || s.p[1] == 'o' ? 2 : 1, s.n);
    }
    for (size_t i = 0; i < s.n; i++) {
        char c = s.p[i];
        /* For a non-digit, -1 converts to a value that exceeds every base. */
        unsigned d = (unsigned)hex_digit(c);

        if (c == '_')
            continue;
        if (d >= base || ckd_mul(&v, v, base) || ckd_add(&v, v, d))
            return false;
        digits++;
    }
    if (digits == 0)
        return false;
    *ret = negative ? -v : v;
    return true;
}

static bool is_special_float(struct str s, double *ret)
{
    struct str bare = s.n > 0 && (s.p[0] == '+' || s.p[0] == '-') ? str_sub(s, 1, s.n) : s;

    if (str_eq_c(s, ".nan") || str_eq_c(s, ".NaN") || str_eq_c(s, ".NAN"))
        *ret = NAN;
    else if (str_eq_c(bare, ".inf") || str_eq_c(bare, ".Inf") || str_eq_c(bare, ".INF"))
        *ret = s.p[0] == '-' ? -INFINITY : INFINITY;
    else
        return false;
    return true;
}

bool scalar_to_float(struct str s, double *ret)
{
    char digits[64];
    size_t n = 0;

    if (is_special_float(s, ret))
        return true;
    for (size_t i = 0; i < s.n; i++) {
        char c = s.p[i];
        bool fits = ascii_is_digit(c) || c == '+' || c == '-' || c == '.' || c == 'e' || c == 'E';

        if (c == '_')
            continue;
        if (!fits || n == sizeof(digits))
            return false;
        digits[n++] = c;
    }
    return n > 0 && float_parse((struct str){.p = digits, .n = n}, ret);
}

bool scalar_to_integer(struct str s, int64_t *ret)
{
    double v;

    if (scalar_to_i64(s, ret))
        return true;
    if (!scalar_to_float(s, &v) || !(v > -9.2e18 && v < 9.2e18))
        return false;
    *ret = (int64_t)v;
    return true;
}

/* ---- URLs ---- */

/* Returns an error message if the URL has a control character or an invalid percent escape, or NULL
 * otherwise. Like Go, it does not check escapes in the query. */
static const char *check_url_bytes(struct str s)
{
    size_t fragment = str_find_char(s, '#');
    size_t query = str_find_char(str_sub(s, 0, fragment), '?');

    for (size_t i = 0; i < s.n; i++) {
        if ((uint8_t)s.p[i] < 0x20 || s.p[i] == 0x7F)
            return "invalid control character in URL";
        if (s.p[i] == '%' && (i < query || i > fragment) &&
            (i + 2 >= s.n || hex_digit(s.p[i + 1]) < 0 || hex_digit(s.p[i + 2]) < 0))
            return "invalid URL escape";
    }
    return NULL;
}

static const char *check_authority(struct str authority, struct str *ret_host)
{
    struct str host = authority;
    size_t at = host.n;

    for (size_t i = 0; i < host.n; i++)
        at = host.p[i] == '@' ? i : at;
    if (at < host.n)
        host = str_sub(host, at + 1, host.n);

    size_t bracket = host.n > 0 && host.p[0] == '[' ? str_find_char(host, ']') : 0;

    if (bracket > 0 && bracket == host.n)
        return "missing ']' in host";

    struct str tail = str_sub(host, bracket, host.n);
    size_t colon = str_find_char(tail, ':');

    for (size_t i = colon + 1; i < tail.n; i++) {
        if (tail.p[i] < '0' || tail.p[i] > '9')
            return "invalid port after host";
    }
    *ret_host = str_sub(host, 0, bracket + colon);
    for (size_t i = 0; i < ret_host->n; i++) {
        if (strchr(" <>\"\\^`{|}", ret_host->p[i]) != NULL)
            return "invalid character in host name";
    }
    return NULL;
}

int config_check_url(struct str url, struct err *err)
{
    const char *error = check_url_bytes(url);
    size_t colon = str_find_char(url, ':');
    struct str scheme = str_sub(url, 0, colon < url.n ? colon : 0);
    struct str rest = str_sub(url, colon + 1, url.n), host = STR_EMPTY;

    if (error == NULL && url.n == 0)
        return err_set(err, -EINVAL, "unsupported scheme \"\" for URL");
    if (error == NULL && !str_eq_nocase(scheme, STR("http")) &&
        !str_eq_nocase(scheme, STR("https")))
        return err_set(err, -EINVAL, "unsupported scheme \"" STR_FMT "\" for URL",
                       STR_ARG(config_truncate_for_error(scheme)));
    if (error == NULL && str_starts(rest, STR("//"))) {
        size_t end = 2;

        while (end < rest.n && rest.p[end] != '/' && rest.p[end] != '?' && rest.p[end] != '#')
            end++;
        error = check_authority(str_sub(rest, 2, end), &host);
    }
    if (error != NULL) /* Leave the URL out of the message because it may contain a secret. */
        return err_set(err, -EINVAL, "parse URL: %s", error);
    if (host.n == 0)
        return err_set(err, -EINVAL, "missing host for URL");
    return 0;
}

/* Sets *ret to the length of the URL's scheme, or 0 if there is none. Returns an error message, or
 * NULL on success. */
static const char *find_scheme(struct str url, size_t *ret)
{
    *ret = 0;
    for (size_t i = 0; i < url.n; i++) {
        char c = url.p[i];

        if (ascii_is_letter(c))
            continue;
        if (ascii_is_digit(c) || c == '+' || c == '-' || c == '.') {
            if (i == 0)
                return NULL;
            continue;
        }
        if (c == ':' && i == 0)
            return "missing protocol scheme";
        if (c == ':')
            *ret = i;
        return NULL;
    }
    return NULL;
}

int config_check_proxy_url(struct str url, struct err *err)
{
    const char *error = check_url_bytes(url);
    size_t scheme = 0, end = 0;
    struct str rest = url, host;

    if (error == NULL)
        error = find_scheme(url, &scheme);
    if (scheme > 0)
        rest = str_sub(url, scheme + 1, url.n);
    while (end < rest.n && rest.p[end] != '/' && rest.p[end] != '?' && rest.p[end] != '#')
        end++;
    if (error == NULL && scheme == 0 && str_find_char(str_sub(rest, 0, end), ':') < end)
        error = "first path segment in URL cannot contain colon";
    if (error == NULL && str_starts(rest, STR("//"))) {
        for (end = 2; end < rest.n && rest.p[end] != '/' && rest.p[end] != '?'; end++)
            ;
        error = check_authority(str_sub(rest, 2, end), &host);
    }
    if (error != NULL)
        return err_set(err, -EINVAL, "parse URL: %s", error);
    return 0;
}

struct str url_with_slash(struct arena *a, struct str url)
{
    size_t path_end = 0;

    while (path_end < url.n && url.p[path_end] != '?' && url.p[path_end] != '#')
        path_end++;
    if (url.n == 0 || str_eq_c(url, "<secret>") || (path_end > 0 && url.p[path_end - 1] == '/'))
        return url;
    return arena_fmt(a, STR_FMT "/" STR_FMT, STR_ARG(str_sub(url, 0, path_end)),
                     STR_ARG(str_sub(url, path_end, url.n)));
}

/* ---- addresses ---- */

int config_check_hostport(struct str address, struct err *err)
{
    struct str shown = config_truncate_for_error(address);
    size_t host_end = str_starts(address, STR("[")) ? str_find_char(address, ']') + 1 : 0;
    struct str tail = str_sub(address, host_end, address.n);
    size_t colon = str_find_char(tail, ':');
    const char *error = NULL;

    if (host_end > address.n)
        error = "missing ']' in address";
    else if (colon == tail.n || (host_end > 0 && colon > 0))
        error = "missing port in address";
    else if (str_contains(str_sub(tail, colon + 1, tail.n), STR(":")))
        error = "too many colons in address";
    else if (str_find_char(tail, '[') < colon || str_find_char(tail, ']') < colon)
        error = "unexpected bracket in address";
    else if (colon + 1 == tail.n)
        return err_set(err, -EINVAL, "address \"" STR_FMT "\": port cannot be empty",
                       STR_ARG(shown));
    return error != NULL ? err_set(err, -EINVAL, "address " STR_FMT ": %s", STR_ARG(shown), error)
                         : 0;
}

/* ---- headers ---- */

struct str header_canonical(struct arena *a, struct str name)
{
    char *p = arena_alloc(a, name.n + 1);
    bool first = true;

    if (name.n > 0 && !ascii_is_token(name))
        return arena_str(a, name);
    for (size_t i = 0; i < name.n; i++) {
        p[i] = (char)(first && ascii_is_letter(name.p[i]) ? name.p[i] & ~0x20
                                                          : ascii_lower(name.p[i]));
        first = p[i] == '-';
    }
    return (struct str){.p = p, .n = name.n};
}
