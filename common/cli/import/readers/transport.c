/* Sends a reader's requests. The API key goes only to the configured URL, because redirects are not
 * followed and the URL of each page is built locally instead of being taken from a response. */
#include "common/cli/import/readers/reader.h"
#include "common/cli/lib/http_client.h"

#include <unistd.h>

#define RATE_LIMIT_RETRIES 10
#define ERROR_RETRIES 3
#define BACKOFF_S_MAX 60
#define RETRY_AFTER_S_MAX 900

/* Copies the body without the API key, which someone may have pasted into a name or description. */
static struct str without_key(const struct reader *r, struct str body)
{
    struct buf b = BUF_EMPTY;
    const char *found;

    while ((found = memmem(body.p, body.n, r->key.p, r->key.n)) != NULL) {
        size_t at = (size_t)(found - body.p);

        buf_add_str(&b, str_sub(body, 0, at));
        buf_add_str(&b, STR("<secret>"));
        body = str_sub(body, at + r->key.n, body.n);
    }
    buf_add_str(&b, body);
    return buf_take(&b, r->a->arena);
}

long transport_get(struct reader *r, struct str *ret_body)
{
    for (int limits = 0, errors = 0;;) {
        struct cli_response response;
        struct err err;
        int rc = cli_http_call(r->http, "GET", r->path, NULL, &response, &err);
        long status = rc == 0 ? response.status : 0;
        int64_t wait_s = response.retry_after_s >= 0
                             ? response.retry_after_s
                             : min_i64(INT64_C(1) << (limits + errors), BACKOFF_S_MAX);
        bool retry = status == 429 ? limits++ < RATE_LIMIT_RETRIES
                                   : (status == 0 || status >= 500) && errors++ < ERROR_RETRIES;

        if (response.body.overflow)
            reader_fail(r, "the response is larger than %zu MiB", response.body.max / MIB(1));
        else if (status == 0 && !retry)
            reader_fail(r, "%s", err.text);
        else if (status / 100 == 2)
            *ret_body = without_key(r, buf_str(&response.body));
        cli_response_clear(&response);
        if (!retry || wait_s > RETRY_AFTER_S_MAX || r->err.code != 0)
            return status;
        fprintf(stderr, "%s; retrying in %llds\n",
                status == 429 ? "The rate limit was reached" : "A request failed",
                (long long)wait_s);
        (void)sleep((unsigned)wait_s);
    }
}
