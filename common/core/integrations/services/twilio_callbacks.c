/* Builds the URLs for Twilio's callbacks and verifies their signatures (see twilio.h). */
#include "common/core/integrations/services/twilio.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "common/core/integrations/message_helpers.h"
#include "common/core/integrations/message_url.h"

#include <stdlib.h>

#define FIELDS_MAX 256 /* Twilio posts about 20 fields. */

static struct str decoded(struct str s, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    (void)url_unescape(&b, s, true, NULL);
    return buf_take(&b, a);
}

/* Appends the form's names and values for the signature, sorted by name and without separators.
 * Duplicate pairs are added once. Returns false if there are more than FIELDS_MAX fields, because
 * every field must be verified. */
static bool add_fields(struct buf *b, struct str form, struct arena *a)
{
    struct label *v = ARENA_ARRAY(a, struct label, FIELDS_MAX);
    struct str pair;
    size_t n = 0;

    while (n < FIELDS_MAX && str_split(&form, '&', &pair)) {
        size_t equals = str_find_char(pair, '=');

        v[n++] = (struct label){decoded(str_sub(pair, 0, equals), a),
                                decoded(str_sub(pair, equals + 1, pair.n), a)};
    }
    qsort(v, n, sizeof(*v), query_order);
    for (size_t i = 0; i < n; i++) {
        if (i > 0 && query_order(&v[i - 1], &v[i]) == 0)
            continue;
        buf_add_str(b, v[i].name);
        buf_add_str(b, v[i].value);
    }
    return form.n == 0;
}

/* Returns the URL without its port, or with the default port if it has none. Twilio may sign either
 * form, regardless of the URL that it was given. See
 * https://github.com/twilio/twilio-node/blob/main/src/webhooks/webhooks.ts */
static struct str toggle_port(struct str url, struct arena *a)
{
    size_t host = str_find_char(url, ':') + 3;
    size_t end = host + str_find_char(str_sub(url, host, url.n), '/'), digits = end;
    const char *port = str_starts(url, STR("https:")) ? ":443" : ":80";

    while (digits > host && ascii_is_digit(url.p[digits - 1]))
        digits--;
    if (digits > host && digits < end && url.p[digits - 1] == ':')
        return arena_fmt(a, STR_FMT STR_FMT, STR_ARG(str_sub(url, 0, digits - 1)),
                         STR_ARG(str_sub(url, end, url.n)));
    return arena_fmt(a, STR_FMT "%s" STR_FMT, STR_ARG(str_sub(url, 0, end)), port,
                     STR_ARG(str_sub(url, end, url.n)));
}

/* Inserts the query before the URL's fragment. The fragment is kept because Twilio reads options
 * such as the retry count from it. See
 * https://www.twilio.com/docs/usage/webhooks/webhooks-connection-overrides */
static struct str with_query(struct str url, struct str query, struct arena *a)
{
    size_t fragment = str_find_char(url, '#');

    return arena_fmt(a, STR_FMT "%s" STR_FMT STR_FMT, STR_ARG(str_sub(url, 0, fragment)),
                     query.n > 0 ? "?" : "", STR_ARG(query),
                     STR_ARG(str_sub(url, fragment, url.n)));
}

static bool signature_matches(struct str signature, struct str token, struct str url,
                              struct str fields)
{
    struct buf text CLEARED = BUF_EMPTY, want CLEARED = BUF_EMPTY;
    uint8_t digest[SHA1_BYTES];

    buf_add_str(&text, url);
    buf_add_str(&text, fields); /* A field can contain a NUL, at which STR_FMT would stop. */
    if (!hmac_sha1(token, buf_str(&text), digest))
        return false;
    base64_add(&want, (struct str){(const char *)digest, sizeof(digest)}, false);
    return signature.n == want.n && bytes_eq_const_time(signature.p, want.p, want.n);
}

bool twilio_signature_is_valid(const struct twilio_config *c, const struct secret_files *files,
                               const struct twilio_callback *p, struct arena *a)
{
    bool has_auth_token = c->auth_token.n > 0 || c->auth_token_file.n > 0;
    /* Twilio does not document whether it signs the fragment, so both forms are accepted. */
    struct str bare = str_sub(c->answer_url, 0, str_find_char(c->answer_url, '#'));
    const struct str urls[] = {bare, toggle_port(bare, a), c->answer_url,
                               toggle_port(c->answer_url, a)};
    const struct integration_env env = {.files = files};
    const struct integration_call call = {.env = &env};
    struct buf fields CLEARED = BUF_EMPTY;
    struct str token = STR_EMPTY;
    struct err err;

    if (message_secret(&call, has_auth_token ? c->auth_token : c->secret,
                       has_auth_token ? c->auth_token_file : c->secret_file, &token, &err) < 0 ||
        token.n == 0 || !add_fields(&fields, p->body, a))
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(urls); i++) {
        struct str url = with_query(urls[i], p->query, a);

        if (signature_matches(p->signature, token, url, buf_str(&fields)))
            return true;
    }
    return false;
}

struct str twilio_answer_url(const struct twilio_config *c, struct str incident, struct str user,
                             struct arena *a)
{
    struct buf query CLEARED = BUF_EMPTY;

    query_add(&query, "incident", incident);
    query_add(&query, "user", user);
    return with_query(c->answer_url, buf_str(&query), a);
}

struct str twilio_report_url(const struct twilio_config *c, const struct notice_page *page,
                             struct arena *a)
{
    struct buf query CLEARED = BUF_EMPTY;

    query_add(&query, "incident", page->incident);
    query_add(&query, "target", page->target);
    query_add(&query, "reason", page->reason);
    query_add(&query, TWILIO_REPORT_OF, page->dedup_key);
    return with_query(c->answer_url, buf_str(&query), a);
}
