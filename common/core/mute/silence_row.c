#include "common/core/mute/silence_row.h"

#include "common/base/arrays.h"
#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_fields.h"
#include "common/base/utf8.h"
#include "common/core/model/labels_json.h"

#include <errno.h>

#define ROW_VERSION 1

static const struct json_field fields[] = {
    JSON_FIELD(struct silence, "starts_ms", starts_wall_ms),
    JSON_FIELD(struct silence, "ends_ms", ends_wall_ms),
    JSON_FIELD(struct silence, "updated_us", updated_wall_us),
    JSON_FIELD(struct silence, "expires_ms", expires_wall_ms),
    JSON_FIELD(struct silence, "created_by", created_by),
    JSON_FIELD(struct silence, "comment", comment),
};

/* ---- writing ---- */

void silence_sets_write(struct json_writer *w, const char *key, const struct matchers *sets,
                        size_t n)
{
    json_key_array(w, key);
    for (size_t i = 0; i < n; i++) {
        json_open_array(w);
        for (size_t k = 0; k < sets[i].n; k++) {
            const struct matcher *m = &sets[i].v[k];

            json_open_array(w);
            json_add_str(w, str_from(matcher_op_text(m->op)));
            json_add_str(w, m->name);
            json_add_str(w, m->value);
            json_close_array(w);
        }
        json_close_array(w);
    }
    json_close_array(w);
}

static void write_hex(struct json_writer *w, const char *key, struct str bytes)
{
    struct buf b CLEARED = BUF_EMPTY;

    hex_add(&b, bytes);
    json_put_str(w, key, buf_str(&b));
}

void silence_row_write(struct json_writer *w, const struct silence *s)
{
    JSON_PUT(w, KV("v", ROW_VERSION), KV("id", s->id));
    silence_sets_write(w, "sets", s->sets, s->sets_n);
    JSON_PUT_FIELDS(w, fields, s);
    if (s->latest_end_wall_ms > s->ends_wall_ms)
        json_put_i64(w, "latest_end_ms", s->latest_end_wall_ms);
    labels_put_json(w, "annotations", s->annotations);
    if (s->preserved_fields.n > 0)
        write_hex(w, "unread", s->preserved_fields);
}

void silence_row_add(struct buf *b, const struct silence *s)
{
    struct json_writer w = {.out = b};

    json_open_object(&w);
    silence_row_write(&w, s);
    json_close_object(&w);
}

/* ---- reading (with a streaming parser, because startup reads every row) ---- */

static bool read_op(struct str text, enum matcher_op *ret)
{
    static const enum matcher_op ops[] = {MATCH_EQ, MATCH_NE, MATCH_RE, MATCH_NRE};

    for (size_t i = 0; i < ARRAY_SIZE(ops); i++) {
        if (str_eq_c(text, matcher_op_text(ops[i]))) {
            *ret = ops[i];
            return true;
        }
    }
    return false;
}

static bool open_list(struct json_reader *r, const char *fault)
{
    bool is_list = json_reader_kind(r) == JSON_ARRAY;

    if (is_list)
        json_reader_open(r);
    else
        json_reader_fail(r, fault);
    return is_list;
}

static struct matcher read_matcher(struct json_reader *r, struct arena *a)
{
    struct str part[3] = {STR_EMPTY, STR_EMPTY, STR_EMPTY};
    struct matcher m = {0};
    size_t n = 0;

    if (!open_list(r, "a matcher must be an array"))
        return m;
    while (json_reader_more(r)) {
        if (n == ARRAY_SIZE(part) || !json_reader_get_str(r, a, &part[n++]))
            json_reader_fail(r, "a matcher must consist of three strings");
    }
    m.name = part[1];
    m.value = part[2];
    if (n != ARRAY_SIZE(part) || !read_op(part[0], &m.op))
        json_reader_fail(r, "a matcher must have a valid operator, a name and a value");
    return m;
}

static void read_sets(struct json_reader *r, struct arena *a, struct matchers **ret, size_t *ret_n)
{
    struct matchers *v = NULL;
    size_t n = 0;

    if (!open_list(r, "the matcher sets must be an array"))
        return;
    while (json_reader_more(r)) {
        if ((n & (n - 1)) == 0) { /* The array is full when n is zero or a power of two. */
            struct matchers *more = ARENA_ARRAY(a, struct matchers, n != 0 ? 2 * n : 1);

            if (n != 0)
                memcpy(more, v, n * sizeof(*v));
            v = more;
        }
        if (open_list(r, "a matcher set must be an array")) {
            while (json_reader_more(r))
                matchers_add(&v[n], read_matcher(r, a), a);
        }
        n++;
    }
    *ret = v;
    *ret_n = n;
}

static void read_annotations(struct json_reader *r, struct arena *a, struct labels *ret)
{
    struct label *v;

    if (!labels_read_text(r, a, ret)) {
        json_reader_fail(r, "annotations must be an object with string values");
        return;
    }
    v = arena_copy(a, ret->v, ret->n * sizeof(*v));
    *ret = (struct labels){.v = v, .n = labels_sort_all(v, ret->n)};
}

static void read_unread(struct json_reader *r, struct arena *a, struct str *ret)
{
    struct str hex;

    if (!json_reader_get_str(r, a, &hex) || hex_read(hex, a, ret, NULL) < 0)
        json_reader_fail(r, "the \"unread\" field must be a hexadecimal string");
}

static bool read_field(struct json_reader *r, struct str key, struct arena *a, struct silence *s)
{
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++) {
        const struct json_field *f = &fields[i];
        void *into = (char *)s + f->offset;

        if (str_eq(key, (struct str){f->name, f->name_n}))
            return f->type == FIELD_STR ? json_reader_get_str(r, a, into)
                                        : json_reader_get_i64(r, into);
    }
    json_reader_skip(r);
    return true;
}

static void read_member(struct json_reader *r, struct str key, struct arena *a, struct silence *s,
                        int64_t *version)
{
    bool good = true;

    if (json_reader_kind(r) == JSON_NULL)
        json_reader_skip(r);
    else if (str_eq_c(key, "v"))
        good = json_reader_get_i64(r, version) && *version == ROW_VERSION;
    else if (str_eq_c(key, "id"))
        good = json_reader_get_str(r, a, &s->id);
    else if (str_eq_c(key, "sets"))
        read_sets(r, a, &s->sets, &s->sets_n);
    else if (str_eq_c(key, "annotations"))
        read_annotations(r, a, &s->annotations);
    else if (str_eq_c(key, "latest_end_ms"))
        good = json_reader_get_i64(r, &s->latest_end_wall_ms);
    else if (str_eq_c(key, "unread"))
        read_unread(r, a, &s->preserved_fields);
    else
        good = read_field(r, key, a, s);
    if (!good && r->fault == NULL)
        json_reader_fail(r, "a field has the wrong type or an unsupported value");
}

/* Initializes the reader and enters the top-level object. Returns false if the input is not a UTF-8
 * JSON object. */
static bool begin_object(struct json_reader *r, struct str object)
{
    bool valid = utf8_valid(object);

    json_reader_init(r, valid ? object : STR_EMPTY, false);
    if (json_reader_kind(r) == JSON_OBJECT)
        json_reader_open(r);
    else
        json_reader_fail(r, valid ? "expected a JSON object" : "invalid UTF-8");
    return r->fault == NULL;
}

static int end_object(struct json_reader *r, struct err *err)
{
    int rc = 0;

    if (r->fault == NULL && json_reader_has_more(r))
        json_reader_fail(r, "unexpected data after the JSON object");
    if (r->fault != NULL)
        rc = err_set(err, -EINVAL, "cannot decode silence: %s", r->fault);
    json_reader_clear(r);
    return rc;
}

int silence_sets_read(struct str object, const char *name, struct arena *a, struct matchers **ret,
                      size_t *ret_n, struct err *err)
{
    struct matchers *v = NULL;
    struct json_reader r;
    struct str key;
    size_t n = 0;
    int rc;

    for (bool good = begin_object(&r, object); good && json_reader_key(&r, &key);) {
        if (str_eq_c(key, name) && json_reader_kind(&r) != JSON_NULL)
            read_sets(&r, a, &v, &n);
        else
            json_reader_skip(&r);
    }
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < v[i].n; k++) {
            v[i].v[k].name = arena_str(a, v[i].v[k].name);
            v[i].v[k].value = arena_str(a, v[i].v[k].value);
        }
    }
    rc = end_object(&r, err);
    if (rc == 0 && v != NULL) {
        *ret = v;
        *ret_n = n;
    }
    return rc;
}

int silence_row_parse(struct str value, struct arena *a, struct silence *ret, struct err *err)
{
    struct silence s = {.id = STR_EMPTY,
                        .starts_wall_ms = WALL_ABSENT,
                        .ends_wall_ms = WALL_ABSENT,
                        .expires_wall_ms = WALL_ABSENT,
                        .created_by = STR_EMPTY,
                        .comment = STR_EMPTY,
                        .preserved_fields = STR_EMPTY};
    int64_t version = 0;
    struct json_reader r;
    struct str key;
    int rc;

    for (bool good = begin_object(&r, value); good && json_reader_key(&r, &key);)
        read_member(&r, key, a, &s, &version);
    if (r.fault == NULL && version != ROW_VERSION)
        json_reader_fail(&r, "the format version is missing or unsupported");
    rc = end_object(&r, err);
    if (rc == 0)
        *ret = s;
    return rc;
}
