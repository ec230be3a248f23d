#include "common/io/sys/url_parts.h"

#include "common/base/text/search.h"

#include <curl/curl.h>
#include <errno.h>
#include <stdlib.h>

/* Returns a string whose pointer is NULL if the URL does not have the part. */
static struct str get_part(CURLU *u, CURLUPart part, struct arena *a)
{
    struct str ret = {0};
    char *text;

    if (curl_url_get(u, part, &text, 0) == CURLUE_OK) {
        ret = arena_str(a, str_from(text));
        curl_free(text);
    }
    return ret;
}

static struct url_parts get_parts(CURLU *u, bool https, struct arena *a)
{
    struct str host = get_part(u, CURLUPART_HOST, a), port = get_part(u, CURLUPART_PORT, a);
    struct str query = get_part(u, CURLUPART_QUERY, a);
    uint64_t number = https ? 443 : 80;
    bool has_port = port.n > 0 && str_to_u64(port, &number);

    return (struct url_parts){
        .https = https,
        .has_user = get_part(u, CURLUPART_USER, a).p != NULL,
        .authority = has_port ? arena_fmt(a, "%s:%s", host.p, port.p) : host,
        .host = str_starts(host, STR("[")) ? str_sub(host, 1, host.n - 1) : host,
        .port = (unsigned)number,
        .path = get_part(u, CURLUPART_PATH, a),
        .query = query.n > 0 ? query : STR_EMPTY,
    };
}

int url_split(struct str url, struct arena *a, struct url_parts *ret, struct err *err)
{
    bool https = str_starts_nocase(url, STR("https://"));
    struct str scheme = https ? STR("https://") : STR("http://");
    unsigned flags = CURLU_PATH_AS_IS | CURLU_ALLOW_SPACE;
    CURLUcode code;
    CURLU *u;

    if (!str_starts_nocase(url, scheme))
        return err_set(err, -EINVAL, "the URL must start with http:// or https://");
    /* libcurl would skip a third slash and use the start of the path as the host. */
    if (url.n > scheme.n && url.p[scheme.n] == '/')
        return err_set(err, -EINVAL, "the URL has no host");
    u = curl_url();
    if (u == NULL)
        abort(); /* Out of memory. */
    code = curl_url_set(u, CURLUPART_URL, arena_str(a, url).p, flags);
    if (code == CURLUE_OK)
        *ret = get_parts(u, https, a);
    curl_url_cleanup(u);
    if (code != CURLUE_OK)
        return err_set(err, -EINVAL, "the URL is invalid: %s", curl_url_strerror(code));
    return 0;
}
