#include "common/core/page_text/alert_links.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"

static bool consists_of(struct str s, const char *punctuation)
{
    for (size_t i = 0; i < s.n; i++) {
        if (!ascii_is_alnum(s.p[i]) && (s.p[i] == '\0' || strchr(punctuation, s.p[i]) == NULL))
            return false;
    }
    return s.n > 0;
}

/* Checking the port also rejects "user:password", which remains if the password has a slash. */
static bool is_host_and_port(struct str s)
{
    bool is_ipv6 = str_consume(&s, '[');
    size_t end = str_find_char(s, is_ipv6 ? ']' : ':');
    struct str rest = str_sub(s, end, s.n);
    uint64_t port;

    if (!consists_of(str_sub(s, 0, end), is_ipv6 ? ":." : "-._") ||
        (is_ipv6 && !str_consume(&rest, ']')))
        return false;
    return rest.n == 0 || (str_consume(&rest, ':') && str_to_u64(rest, &port));
}

struct str alert_link_url(struct arena *a, struct str text)
{
    struct str url = str_trim(text);
    struct str scheme = str_starts_nocase(url, STR("https")) ? STR("https://") : STR("http://");
    struct buf b CLEARED = BUF_EMPTY;

    /* An ellipsis shows that the text was truncated to fit a limit. */
    if (url.n > ALERT_URL_BYTES_MAX || !str_starts_nocase(url, scheme) || str_ends(url, STR("…")) ||
        str_find_any(url, 0, "\r\n") < url.n)
        return STR_EMPTY;
    size_t path = str_find_any(url, scheme.n, "/?#\\"), host = path;

    while (host > scheme.n && url.p[host - 1] != '@')
        host--;
    if (!is_host_and_port(str_sub(url, host, path)) || (path < url.n && url.p[path] == '\\'))
        return STR_EMPTY;
    buf_add_str(&b, scheme);
    buf_add_str(&b, str_sub(url, host, path));
    url_escape(&b, str_sub(url, path, url.n), "/?#%&=+:;,!$");
    return b.n <= ALERT_URL_BYTES_MAX ? buf_take(&b, a) : STR_EMPTY;
}

struct str alert_runbook_url(struct arena *a, struct labels annotations)
{
    struct str url = alert_link_url(a, labels_get(annotations, STR("runbook_url")));

    return url.n > 0 ? url : alert_link_url(a, labels_get(annotations, STR("runbook")));
}

struct str alert_graph_url(struct arena *a, struct str generator_url)
{
    return alert_link_url(a, generator_url);
}

static bool have_same_name(const struct notice_alert *x, const struct notice_alert *y)
{
    return str_eq(labels_get(x->labels, STR("alertname")), labels_get(y->labels, STR("alertname")));
}

struct str alerts_runbook_url(struct arena *a, const struct notice_alert *alerts, size_t n)
{
    struct str url = STR_EMPTY;

    for (size_t i = 0; i < n && url.n == 0; i++) {
        if (have_same_name(&alerts[0], &alerts[i]))
            url = alert_runbook_url(a, alerts[i].annotations);
    }
    return url;
}

struct str alerts_graph_url(struct arena *a, const struct notice_alert *alerts, size_t n)
{
    struct str url = STR_EMPTY;

    for (size_t i = 0; i < n && url.n == 0; i++) {
        if (have_same_name(&alerts[0], &alerts[i]))
            url = alert_graph_url(a, alerts[i].generator_url);
    }
    return url;
}
