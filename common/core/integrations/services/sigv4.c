#include "common/core/integrations/services/sigv4.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/buf.h"
#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/integrations/message_url.h"
#include "common/core/template/gotime.h"

#include <stdlib.h>

/* ---- canonical request ---- */

struct pairs {
    struct label *v;
    size_t n, cap;
};

static void sort_pairs(struct pairs *p)
{
    if (p->n > 1)
        qsort(p->v, p->n, sizeof(*p->v), query_order);
}

/* Appends the canonical path. It is escaped a second time, as all AWS services except S3
 * require. */
static void add_path(struct buf *b, struct str path)
{
    if (path.n == 0)
        buf_add_char(b, '/');
    url_escape(b, path, "/");
}

static void add_query(struct buf *b, struct str query)
{
    struct pairs p = {0};
    struct str part;

    while (query.n > 0 && str_split(&query, '&', &part)) {
        size_t eq = str_find_char(part, '=');

        if (part.n > 0)
            *VEC_PUSH(&p) = (struct label){str_sub(part, 0, eq), str_sub(part, eq + 1, part.n)};
    }
    sort_pairs(&p);
    for (size_t i = 0; i < p.n; i++)
        buf_add_fmt(b, "%s" STR_FMT "=" STR_FMT, i > 0 ? "&" : "", STR_ARG(p.v[i].name),
                    STR_ARG(p.v[i].value));
    VEC_CLEAR(&p);
}

/* Trims a header value and collapses each run of spaces into one space. */
static struct str collapse_spaces(struct arena *a, struct str value)
{
    struct buf b = BUF_EMPTY;

    value = str_trim(value);
    for (size_t i = 0; i < value.n; i++) {
        if (value.p[i] != ' ' || value.p[i - 1] != ' ')
            buf_add_char(&b, value.p[i]);
    }
    return buf_take(&b, a);
}

static struct pairs signed_headers(struct arena *a, const struct sigv4_request *r,
                                   const struct aws_keys *keys, struct str date)
{
    struct pairs p = {0};

    for (size_t i = 0; i < r->headers_n; i++)
        *VEC_PUSH(&p) = (struct label){ascii_lower_copy(str_from(r->headers[i].name), a),
                                       collapse_spaces(a, r->headers[i].value)};
    *VEC_PUSH(&p) = (struct label){STR("x-amz-date"), date};
    if (keys->session_token.n > 0)
        *VEC_PUSH(&p) = (struct label){STR("x-amz-security-token"), keys->session_token};
    sort_pairs(&p);
    return p;
}

static struct str names_of(struct arena *a, const struct pairs *p)
{
    struct buf b = BUF_EMPTY;

    for (size_t i = 0; i < p->n; i++)
        buf_add_fmt(&b, "%s" STR_FMT, i > 0 ? ";" : "", STR_ARG(p->v[i].name));
    return buf_take(&b, a);
}

/* Computes the hash of the canonical request, which is signed together with the time and the
 * scope. */
static void hash_request(const struct sigv4_request *r, const struct pairs *headers,
                         struct str names, char ret[2 * SHA256_BYTES + 1])
{
    char body[2 * SHA256_BYTES + 1];
    struct buf b CLEARED = BUF_EMPTY;

    sha256_hex(r->body.p, r->body.n, body);
    buf_add_fmt(&b, "%s\n", r->method);
    add_path(&b, r->path);
    buf_add_char(&b, '\n');
    add_query(&b, r->query);
    buf_add_char(&b, '\n');
    for (size_t i = 0; i < headers->n; i++)
        buf_add_fmt(&b, STR_FMT ":" STR_FMT "\n", STR_ARG(headers->v[i].name),
                    STR_ARG(headers->v[i].value));
    buf_add_fmt(&b, "\n" STR_FMT "\n%s", STR_ARG(names), body);
    sha256_hex(b.p, b.n, ret);
}

/* ---- signature ---- */

static struct str bytes(const uint8_t key[SHA256_BYTES])
{
    return (struct str){(const char *)key, SHA256_BYTES};
}

static void derive_key(struct arena *a, const struct sigv4_request *r, const struct aws_keys *keys,
                       struct str day, uint8_t ret[SHA256_BYTES])
{
    struct str first = arena_fmt(a, "AWS4" STR_FMT, STR_ARG(keys->secret_key));

    hmac_sha256(first, day, ret);
    hmac_sha256(bytes(ret), r->region, ret);
    hmac_sha256(bytes(ret), r->service, ret);
    hmac_sha256(bytes(ret), STR("aws4_request"), ret);
}

struct sigv4_signature sigv4_sign(struct arena *a, const struct sigv4_request *r,
                                  const struct aws_keys *keys)
{
    struct sigv4_signature s;
    char hash[2 * SHA256_BYTES + 1], hex[2 * SHA256_BYTES + 1];
    uint8_t key[SHA256_BYTES], signature[SHA256_BYTES];
    struct pairs headers;
    struct str names, day, scope;
    struct buf b = BUF_EMPTY;

    go_time_format(&b, STR("20060102T150405Z"), go_time_from_ms(r->wall_ms));
    s.date = buf_take(&b, a);
    day = str_sub(s.date, 0, 8);
    scope = arena_fmt(a, STR_FMT "/" STR_FMT "/" STR_FMT "/aws4_request", STR_ARG(day),
                      STR_ARG(r->region), STR_ARG(r->service));
    headers = signed_headers(a, r, keys, s.date);
    names = names_of(a, &headers);
    hash_request(r, &headers, names, hash);
    VEC_CLEAR(&headers);
    derive_key(a, r, keys, day, key);
    hmac_sha256(bytes(key),
                arena_fmt(a, "AWS4-HMAC-SHA256\n" STR_FMT "\n" STR_FMT "\n%s", STR_ARG(s.date),
                          STR_ARG(scope), hash),
                signature);
    hex_text(signature, sizeof(signature), hex);
    s.authorization = arena_fmt(a,
                                "AWS4-HMAC-SHA256 Credential=" STR_FMT "/" STR_FMT
                                ", SignedHeaders=" STR_FMT ", Signature=%s",
                                STR_ARG(keys->access_key), STR_ARG(scope), STR_ARG(names), hex);
    return s;
}
