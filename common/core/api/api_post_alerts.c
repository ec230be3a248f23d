/* Parses POST /api/v2/alerts. The whole body is decoded first (errors give 400), then checked
 * against the schema (422), and then each alert is validated. The response is the same as
 * Alertmanager's, but an invalid alert does not cause the other alerts to be dropped. */
#include "common/core/api/api_v2_common.h"

#include "common/base/json/json_reader.h"
#include "common/base/text/time_text.h"
#include "common/base/utf8.h"
#include "common/base/vec.h"

#include <errno.h>
#include <stdarg.h>

/* For an alert without endsAt, a startsAt that is more than AHEAD_MS after the derived end is
 * attributed to a wrong clock. A startsAt that is more than AHEAD_MAX_MS in the future is
 * considered intentional. */
#define AHEAD_MS MS_PER_MIN
#define AHEAD_MAX_MS (26 * MS_PER_H)

/* Tiny values cost many times their size in memory and time, so their number is limited too. A pair
 * is a label or an annotation. */
#define POST_ALERTS_MAX 100000
#define POST_PAIRS_MAX 1000000
#define MAP_PAIRS_MAX 10000
#define REPAIR_GROWTH_MAX MIB(4)

/* One decoded element of the request body. */
struct posted {
    bool is_null;
    bool unreadable;
    bool has_labels;
    bool lacks_annotations; /* Some were skipped because of MAP_PAIRS_MAX. */
    struct label *labels, *annotations;
    size_t labels_n, annotations_n;
    struct str generator_url;
    int64_t starts_wall_ms, ends_wall_ms;
};

struct reader {
    struct arena *a;
    struct json_reader json;
    struct {
        struct label *v;
        size_t n, cap;
    } labels; /* pairs of the JSON object that is being decoded */
    struct {
        struct posted *v;
        size_t n, cap;
    } posted;
    struct {
        struct str text;
        int64_t wall_ms;
    } time[2]; /* cache of the last startsAt and endsAt, which often repeat within a request */
    size_t pairs; /* in all alerts so far */
    bool is_too_large;
    struct api_error *error;
};

/* Records an error and returns -EINVAL. Only the first error is reported. */
static int reject(struct reader *r, int status, int code, const char *fmt, ...) PRINTF_LIKE(4, 5);
static int reject(struct reader *r, int status, int code, const char *fmt, ...)
{
    struct buf b = BUF_UP_TO(KIB(4));
    va_list ap;

    if (r->error->status != 0)
        return -EINVAL;
    va_start(ap, fmt);
    buf_add_vfmt(&b, fmt, ap);
    va_end(ap);
    *r->error = (struct api_error){.status = status, .code = code, .message = buf_take(&b, r->a)};
    return -EINVAL;
}

#define NOT_DECODED "parsing alerts body from \"\" failed, because "

/* ---- decoding ---- */

/* Decodes a string. As in Go, null becomes "". The result points into the body or the arena. */
static int decode_text(struct reader *r, const char *key, struct str *ret)
{
    enum json_kind kind = json_reader_kind(&r->json);

    if (kind == JSON_STRING) {
        *ret = json_reader_str(&r->json, r->a);
        return 0;
    }
    *ret = STR_EMPTY;
    json_reader_skip(&r->json);
    if (kind != JSON_NULL && kind != JSON_END)
        return reject(r, 400, 400, NOT_DECODED "%s: expected a string", key);
    return 0;
}

static int decode_time(struct reader *r, const char *key, int64_t *ret)
{
    enum json_kind kind = json_reader_kind(&r->json);
    size_t which = key[0] == 'e';
    struct str text;
    struct err err;

    *ret = WALL_ABSENT;
    if (kind != JSON_STRING) {
        json_reader_skip(&r->json);
        if (kind != JSON_NULL && kind != JSON_END)
            return reject(r, 400, 400, NOT_DECODED "%s: expected a timestamp string", key);
        return 0;
    }
    text = json_reader_str(&r->json, NULL);
    if (r->json.fault != NULL)
        return 0;
    if (text.n > 0 && str_eq(text, r->time[which].text)) {
        *ret = r->time[which].wall_ms;
        return 0;
    }
    if (time_parse(text, ret, &err) < 0)
        return reject(r, 400, 400, NOT_DECODED "%s: %s", key, err.text);
    if (text.p != r->json.text.p) { /* do not cache a string in the reader's temporary buffer */
        r->time[which].text = text;
        r->time[which].wall_ms = *ret;
    }
    return 0;
}

/* Copies a key if it is in the reader's temporary buffer, which reading the value would
 * overwrite. */
static struct str copy_key(struct reader *r, struct str key)
{
    return key.p == r->json.text.p ? arena_str(r->a, key) : key;
}

static void decode_plain_pairs(struct reader *r)
{
    size_t n;

    _Static_assert(sizeof(struct label) == 2 * sizeof(struct str),
                   "struct label must consist of exactly two strings");
    do {
        r->labels.v = vec_grow(r->labels.v, r->labels.n, &r->labels.cap, sizeof(*r->labels.v));
        n = json_reader_plain_pairs(&r->json, (struct str *)(void *)(r->labels.v + r->labels.n),
                                    r->labels.cap - r->labels.n);
        r->labels.n += n;
    } while (r->labels.n == r->labels.cap && r->labels.n <= MAP_PAIRS_MAX);
}

/* Stops the decoding. The alerts that are complete are still accepted. */
static void stop_at_limit(struct reader *r)
{
    r->is_too_large = true;
    json_reader_fail(&r->json, "too many values");
}

/* Returns -E2BIG, without recording an error, if it has kept only the first MAP_PAIRS_MAX pairs. */
static int decode_map(struct reader *r, const char *name, struct label **ret, size_t *ret_n,
                      bool *ret_present)
{
    enum json_kind kind = json_reader_kind(&r->json);
    struct str key;
    int result = 0;

    *ret_n = 0;
    *ret_present = kind == JSON_OBJECT;
    if (kind != JSON_OBJECT) {
        json_reader_skip(&r->json);
        if (kind != JSON_NULL && kind != JSON_END)
            return reject(r, 400, 400, NOT_DECODED "%s: expected an object with string values",
                          name);
        return 0;
    }
    r->labels.n = 0;
    json_reader_open(&r->json);
    while (decode_plain_pairs(r), json_reader_key(&r->json, &key)) {
        struct label *l = VEC_PUSH(&r->labels);

        l->name = copy_key(r, key);
        if (decode_text(r, name, &l->value) < 0)
            result = -EINVAL;
        if (r->labels.n > MAP_PAIRS_MAX) {
            while (json_reader_key(&r->json, &key))
                json_reader_skip(&r->json);
            break;
        }
    }
    if (r->labels.n > MAP_PAIRS_MAX) {
        r->labels.n = MAP_PAIRS_MAX;
        result = result < 0 ? result : -E2BIG;
    }
    r->pairs += r->labels.n;
    if (r->pairs > POST_PAIRS_MAX)
        stop_at_limit(r);
    *ret_n = r->labels.n;
    *ret = arena_alloc_raw(r->a, r->labels.n * sizeof(struct label));
    if (r->labels.n > 0)
        memcpy(*ret, r->labels.v, r->labels.n * sizeof(struct label));
    return result;
}

static inline bool is_key(struct str key, struct str name)
{
    return key.n == name.n && (bytes_eq(key.p, name.p, name.n) || str_eq_nocase(key, name));
}

static int decode_member(struct reader *r, struct str key, struct posted *p)
{
    bool present;
    int rc;

    if (is_key(key, STR("labels"))) {
        rc = decode_map(r, "labels", &p->labels, &p->labels_n, &p->has_labels);
        return rc == -E2BIG
                   ? reject(r, 400, 400, "an alert has too many labels (maximum %d)", MAP_PAIRS_MAX)
                   : rc;
    }
    if (is_key(key, STR("annotations"))) {
        rc = decode_map(r, "annotations", &p->annotations, &p->annotations_n, &present);
        p->lacks_annotations = rc == -E2BIG;
        return p->lacks_annotations ? 0 : rc;
    }
    if (is_key(key, STR("startsAt")))
        return decode_time(r, "startsAt", &p->starts_wall_ms);
    if (is_key(key, STR("endsAt")))
        return decode_time(r, "endsAt", &p->ends_wall_ms);
    if (is_key(key, STR("generatorURL")))
        return decode_text(r, "generatorURL", &p->generator_url);
    json_reader_skip(&r->json);
    return 0;
}

static void decode_one(struct reader *r)
{
    enum json_kind kind = json_reader_kind(&r->json);
    struct posted *p = VEC_PUSH(&r->posted);
    struct str key;

    *p = (struct posted){.is_null = kind != JSON_OBJECT,
                         .starts_wall_ms = WALL_ABSENT,
                         .ends_wall_ms = WALL_ABSENT,
                         .generator_url = STR_EMPTY};
    if (kind != JSON_OBJECT) {
        json_reader_skip(&r->json);
        if (kind != JSON_NULL && kind != JSON_END)
            (void)reject(r, 400, 400, NOT_DECODED "each alert must be a JSON object");
        return;
    }
    for (json_reader_open(&r->json); json_reader_key(&r->json, &key);) {
        if (decode_member(r, key, p) < 0)
            p->unreadable = true;
    }
    p->unreadable |= r->json.fault != NULL;
}

/* Replaces each invalid byte with U+FFFD, as Go does. That can triple the size, so once the
 * body has grown by REPAIR_GROWTH_MAX, question marks replace the non-ASCII bytes in the rest of an
 * invalid string. */
static struct str repair_utf8(struct str body, struct arena *a)
{
    size_t spare = 2 * body.n < REPAIR_GROWTH_MAX ? 2 * body.n : REPAIR_GROWTH_MAX;
    char *start = arena_alloc_raw(a, body.n + spare), *to = start;

    for (;;) {
        size_t at = utf8_valid_run(body);

        to = mempcpy(to, body.p, at);
        if (at == body.n)
            return (struct str){start, (size_t)(to - start)};
        if (spare >= 2) {
            to = mempcpy(to, "\xEF\xBF\xBD", 3);
            spare -= 2;
            at++;
        } else {
            for (; at < body.n && body.p[at] != '"'; at++)
                *to++ = (uint8_t)body.p[at] < 0x80 ? body.p[at] : '?';
        }
        body = str_sub(body, at, body.n);
    }
}

/* Decodes the list of alerts. Like Alertmanager, it ignores anything after the list. Returns
 * -EINVAL if the body is not a list. */
static int decode(struct reader *r, struct str body)
{
    enum json_kind kind;

    if (!utf8_valid(body))
        body = repair_utf8(body, r->a);
    json_reader_init(&r->json, body, true);
    kind = json_reader_kind(&r->json);
    if (kind != JSON_ARRAY) {
        json_reader_skip(&r->json);
        if (kind != JSON_NULL && kind != JSON_END)
            return reject(r, 400, 400, NOT_DECODED "the body must be a JSON array of alerts");
    } else {
        for (json_reader_open(&r->json); json_reader_more(&r->json);) {
            if (r->posted.n < POST_ALERTS_MAX)
                decode_one(r);
            else
                stop_at_limit(r);
        }
    }
    if (r->is_too_large) {
        *r->error = (struct api_error){0}; /* The loss of alerts matters most. */
        (void)reject(r, 413, 413,
                     "only the first alerts were accepted; send at most %d alerts with %d labels "
                     "and annotations in one request",
                     POST_ALERTS_MAX, POST_PAIRS_MAX);
    }
    if (r->json.fault != NULL)
        (void)reject(r, 400, 400, NOT_DECODED "invalid JSON at byte %zu: %s",
                     (size_t)(r->json.at - body.p), r->json.fault);
    return kind == JSON_ARRAY || r->error->status == 0 ? 0 : -EINVAL;
}

/* ---- schema validation ---- */

static bool is_scheme(struct str s)
{
    for (size_t i = 0; i < s.n; i++) {
        char c = s.p[i];
        bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        bool other = (c >= '0' && c <= '9') || c == '+' || c == '-' || c == '.';

        if (!letter && (i == 0 || !other))
            return false;
    }
    return s.n > 0;
}

static bool is_hex(char c)
{
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
}

static bool is_control(char c)
{
    return (unsigned char)c < 0x20 || c == 0x7f;
}

static bool has_control(struct str s)
{
    unsigned char found = 0;
    size_t i = 0;

    /* The inner loop has a fixed length and no early exit, so the compiler vectorizes it. */
    for (; s.n - i >= 16; i += 16) {
        for (size_t k = 0; k < 16; k++)
            found |= is_control(s.p[i + k]);
    }
    for (; i < s.n; i++)
        found |= is_control(s.p[i]);
    return found != 0;
}

static bool escapes_valid(struct str s)
{
    for (size_t i = str_find_char(s, '%'); i < s.n; i++) {
        if (s.p[i] == '%' && (i + 2 >= s.n || !is_hex(s.p[i + 1]) || !is_hex(s.p[i + 2])))
            return false;
    }
    return true;
}

/* Approximates Go's url.ParseRequestURI. A URI must be an absolute path or have a scheme, and must
 * have no control characters or incomplete percent escapes. Escapes are not checked in the query,
 * or after a scheme that is not followed by a slash. */
static bool is_uri(struct str s)
{
    struct str rest = str_sub(s, 0, str_find_char(s, '?'));

    if (has_control(s))
        return false;
    if (!str_starts(rest, STR("/"))) {
        size_t colon = str_find_char(rest, ':');

        if (colon == rest.n || !is_scheme(str_sub(rest, 0, colon)))
            return str_eq_c(s, "*");
        rest = str_sub(rest, colon + 1, rest.n);
    }
    return !str_starts(rest, STR("/")) || escapes_valid(rest);
}

/* Checks the required fields and generatorURL. An alert with an invalid generatorURL is kept
 * without the URL. */
static void check_schema(struct reader *r, struct posted *v, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        struct str url = v[i].generator_url;
        /* Consecutive alerts of one rule have the same URL, so check it only once. */
        bool checked = i > 0 && str_eq(url, v[i - 1].generator_url);

        if (v[i].is_null)
            (void)reject(r, 422, 602, "%zu in body is required", i);
        if (url.n > 0 && !checked && !is_uri(url)) {
            (void)reject(r, 422, 601,
                         "%zu.generatorURL in body must be of type uri: \"" STR_FMT "\"", i,
                         STR_ARG(url));
            v[i].generator_url = STR_EMPTY;
        }
        if (!v[i].is_null && !v[i].has_labels)
            (void)reject(r, 422, 602, "%zu.labels in body is required", i);
    }
}

/* ---- alert validation ---- */

/* Returns the first label with an invalid name, or NULL. UTF-8 is not checked again because the
 * reader only returns valid UTF-8. */
static const struct label *bad_name(struct labels l, bool classic_names)
{
    LABELS_EACH (&l, it) {
        if (it->name.n == 0 || (classic_names && !label_name_valid_classic(it->name)))
            return it;
    }
    return NULL;
}

static bool names_valid(struct labels l, const char *what, bool classic_names, struct buf *errors)
{
    const struct label *bad = bad_name(l, classic_names);

    if (bad == NULL)
        return true;
    buf_add_fmt(errors, "invalid %s: invalid name ", what);
    go_quote(errors, bad->name);
    return false;
}

/* Validates an alert. If it is invalid, appends the reason to `errors` and returns false. */
static bool check_rules(const struct alert_input *in, bool fits, bool classic_names,
                        struct buf *errors)
{
    if (errors->n > 0)
        buf_add_char(errors, '\n'); /* the caller removes this newline if the alert is valid */
    if (in->ends_wall_ms < in->starts_wall_ms)
        buf_add_str(errors, STR("start time must be before end time"));
    else if (in->labels.n == 0)
        buf_add_str(errors, STR("at least one label pair required"));
    else if (!names_valid(in->labels, "label set", classic_names, errors))
        return false;
    else if (!fits)
        buf_add_fmt(errors, "label names are too long (maximum %d bytes in total)",
                    API_LABELS_BYTES_MAX);
    else
        return names_valid(in->annotations, "annotations", classic_names, errors);
    return false;
}

/* Returns true if invalid annotation names are the alert's only problem, and removes those
 * annotations so that the alert is not lost. */
static bool drop_invalid_annotations(struct alert_input *in, bool fits, bool classic_names,
                                     struct arena *a)
{
    struct label *v;
    size_t n = 0;

    if (in->ends_wall_ms < in->starts_wall_ms || in->labels.n == 0 || !fits ||
        bad_name(in->labels, classic_names) != NULL)
        return false;
    v = ARENA_ARRAY(a, struct label, in->annotations.n);
    LABELS_EACH (&in->annotations, it) {
        if (bad_name((struct labels){.v = it, .n = 1}, classic_names) == NULL)
            v[n++] = *it;
    }
    in->annotations = (struct labels){.v = v, .n = n};
    return true;
}

static struct alert_input to_input(struct posted *p, int64_t resolve_timeout_ms, struct now now)
{
    struct alert_input in = {.generator_url = p->generator_url,
                             .starts_wall_ms = p->starts_wall_ms,
                             .ends_wall_ms = p->ends_wall_ms};

    if (in.starts_wall_ms == WALL_ABSENT)
        in.starts_wall_ms = p->ends_wall_ms != WALL_ABSENT ? p->ends_wall_ms : now.wall_ms;
    if (in.ends_wall_ms == WALL_ABSENT) {
        in.timeout = true;
        in.ends_wall_ms = now.wall_ms + resolve_timeout_ms;
        if (in.starts_wall_ms > in.ends_wall_ms + AHEAD_MS &&
            in.starts_wall_ms < now.wall_ms + AHEAD_MAX_MS)
            in.starts_wall_ms = now.wall_ms;
    }
    in.labels = (struct labels){.v = p->labels, .n = labels_sort(p->labels, p->labels_n)};
    in.annotations = (struct labels){.v = p->annotations,
                                     .n = labels_sort_all(p->annotations, p->annotations_n)};
    return in;
}

static void fingerprint_all(struct alert_input *v, size_t n)
{
    size_t i = 0;

    for (; n - i >= LABELS_BATCH_SIZE; i += LABELS_BATCH_SIZE) {
        struct labels l[LABELS_BATCH_SIZE];
        uint64_t fps[LABELS_BATCH_SIZE];

        for (size_t k = 0; k < LABELS_BATCH_SIZE; k++)
            l[k] = v[i + k].labels;
        labels_fingerprints(l, fps);
        for (size_t k = 0; k < LABELS_BATCH_SIZE; k++)
            v[i + k].fp = fps[k];
    }
    for (; i < n; i++)
        v[i].fp = labels_fingerprint(v[i].labels);
}

static void apply_rules(struct posted *v, size_t n, const struct api_post_rules *rules,
                        struct now now, struct arena *a, struct api_post *ret)
{
    struct buf errors CLEARED = BUF_UP_TO(MIB(1));

    ret->v = arena_alloc_raw(a, n * sizeof(*ret->v));
    for (size_t i = 0; i < n; i++) {
        struct alert_input in;
        size_t before = errors.n;
        bool cut = false, fits;

        if (v[i].is_null || v[i].unreadable || !v[i].has_labels)
            continue;
        in = to_input(&v[i], rules->resolve_timeout_ms, now);
        fits = api_truncate_alert(&in, a, &cut);
        ret->cut += cut || v[i].lacks_annotations;
        if (in.ends_wall_ms > now.wall_ms)
            ret->received_firing++;
        else
            ret->received_resolved++;
        if (check_rules(&in, fits, rules->classic_names, &errors)) {
            errors.n = before;
            ret->v[ret->n++] = in;
        } else {
            ret->invalid++;
            if (drop_invalid_annotations(&in, fits, rules->classic_names, a))
                ret->v[ret->n++] = in;
        }
    }
    ret->errors = arena_str(a, buf_str(&errors));
    fingerprint_all(ret->v, ret->n);
}

int api_post_parse(const struct engine_request *r, const struct api_post_rules *rules,
                   struct now now, struct arena *a, struct api_post *ret,
                   struct api_error *ret_error)
{
    struct reader reader = {.a = a, .error = ret_error};
    int result;

    *ret = (struct api_post){.errors = STR_EMPTY};
    *ret_error = (struct api_error){0};
    if (api_check_media(r, a, ret_error) < 0)
        return -EINVAL;
    if (http_body_blank(r->body))
        return reject(&reader, 422, 602, "alerts in body is required");
    result = decode(&reader, r->body);
    if (result == 0) {
        check_schema(&reader, reader.posted.v, reader.posted.n);
        apply_rules(reader.posted.v, reader.posted.n, rules, now, a, ret);
        ret->error = *ret_error;
    }
    json_reader_clear(&reader.json);
    VEC_CLEAR(&reader.labels);
    VEC_CLEAR(&reader.posted);
    return result;
}
