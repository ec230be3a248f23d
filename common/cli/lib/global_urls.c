#include "common/cli/lib/global_urls.h"

#define READY_TIMEOUT_MS (3 * MS_PER_S)

struct str global_urls_next(struct str *list)
{
    struct str all = *list;

    for (size_t i = 0; i < all.n; i++) {
        if (all.p[i] != ',')
            continue;
        *list = str_trim(str_sub(all, i + 1, all.n));
        if (str_starts(*list, STR("http://")) || str_starts(*list, STR("https://")))
            return str_trim(str_sub(all, 0, i));
    }
    *list = STR_EMPTY;
    return all;
}

/* The request has no password or token, so a node that asks for them counts as ready. */
static bool is_ready(const struct cli_http *h, const char *url)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct cli_http node = {.arena = h->arena,
                            .url = url,
                            .tls = h->tls,
                            .verbose = h->verbose,
                            .timeout_ms = min_i64(h->timeout_ms, READY_TIMEOUT_MS)};

    return cli_http_call(&node, "GET", "/-/ready", NULL, &response, NULL) == 0 &&
           response.status < 500;
}

static void warn_of_switch(const char *from, const char *to)
{
    cli_warn("the global node at %s is not available, so the command uses %s", from, to);
}

int global_urls_choose(struct cli_http *h, struct str list, struct err *err)
{
    const struct cli_http settings = *h;

    if (cli_http_set_url(h, global_urls_next(&list), err) < 0)
        return -EINVAL;
    if (list.n == 0 || is_ready(h, h->url))
        return 0;
    while (list.n > 0) {
        struct cli_http other = settings;

        if (cli_http_set_url(&other, global_urls_next(&list), err) < 0)
            return -EINVAL;
        if (is_ready(&other, other.url)) {
            warn_of_switch(h->url, other.url);
            *h = other;
            break;
        }
    }
    return 0;
}

void global_urls_choose_in_session(const struct cli_args *a, struct cli_http *h)
{
    if (cli_has_option(a, "global.url") && cli_get_given(a, "global.url") != NULL)
        return;
    if (h->session == NULL || h->session->urls_n < 2 || is_ready(h, h->url))
        return;
    for (size_t i = 0; i < h->session->urls_n; i++) {
        struct str url = h->session->urls[i];

        if (str_eq_c(url, h->url) || !cli_http_is_safe_url(h, url))
            continue;
        if (is_ready(h, url.p)) {
            warn_of_switch(h->url, url.p);
            h->url = url.p;
            return;
        }
    }
}
