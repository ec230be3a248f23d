#include "common/core/api/silence_json.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_output.h"
#include "common/core/api/misnamed_fields.h"

#include <stdarg.h>

struct reader {
    struct arena *a;
    struct api_error *error;
};

static int reject(struct reader *r, int status, int code, const char *fmt, ...) PRINTF_LIKE(4, 5);
static int reject(struct reader *r, int status, int code, const char *fmt, ...)
{
    struct buf b = BUF_UP_TO(KIB(4));
    va_list ap;

    va_start(ap, fmt);
    buf_add_vfmt(&b, fmt, ap);
    va_end(ap);
    *r->error = (struct api_error){.status = status, .code = code, .message = buf_take(&b, r->a)};
    return -EINVAL;
}

#define NOT_DECODED "parsing silence body from \"\" failed, because "

/* ---- decoding (type errors give 400 and are reported before missing fields) ---- */

struct matcher_in {
    bool is_null, has_name, has_value, has_regex, regex, equal;
    struct str name, value;
};

struct posted {
    struct str id, created_by, comment;
    bool has_created_by, has_comment, has_starts, has_ends, has_matchers;
    int64_t starts_wall_ms, ends_wall_ms;
    struct matcher_in *matchers;
    size_t matchers_n;
    struct labels annotations;
};

static int decode_text(struct reader *r, const struct json_view *o, const char *key,
                       struct str *ret, bool *ret_present)
{
    const struct json_view *v = json_view_find_nocase(o, key);

    if (v == NULL)
        return 0;
    if (!json_view_is(v, JSON_STRING))
        return reject(r, 400, 400, NOT_DECODED "%s: expected a string", key);
    *ret = arena_str(r->a, v->text);
    if (ret_present != NULL)
        *ret_present = true;
    return 0;
}

static int decode_time(struct reader *r, const struct json_view *o, const char *key, int64_t *ret,
                       bool *ret_present)
{
    struct str text = STR_EMPTY;
    bool present = false;
    struct err err;

    if (decode_text(r, o, key, &text, &present) < 0)
        return -EINVAL;
    if (present && time_parse(text, ret, &err) < 0)
        return reject(r, 400, 400, NOT_DECODED "%s: %s", key, err.text);
    *ret_present = present;
    return 0;
}

static int decode_bool(struct reader *r, const struct json_view *o, const char *key, bool *ret,
                       bool *ret_present)
{
    const struct json_view *v = json_view_find_nocase(o, key);

    if (v == NULL)
        return 0;
    if (!json_view_is(v, JSON_BOOL))
        return reject(r, 400, 400, NOT_DECODED "%s: expected true or false", key);
    *ret = v->truth;
    if (ret_present != NULL)
        *ret_present = true;
    return 0;
}

static int decode_annotations(struct reader *r, const struct json_view *o, struct labels *ret)
{
    const struct json_view *map = json_view_find_nocase(o, "annotations");
    struct label *v;
    size_t n = 0;

    if (map == NULL)
        return 0;
    if (!json_view_is(map, JSON_OBJECT))
        return reject(r, 400, 400,
                      NOT_DECODED "annotations: expected an object with string values");
    v = ARENA_ARRAY(r->a, struct label, json_view_count(map));
    JSON_VIEW_EACH (map, it) {
        if (it->kind != JSON_NULL && it->kind != JSON_STRING)
            return reject(r, 400, 400, NOT_DECODED "annotations: each value must be a string");
        v[n].name = arena_str(r->a, it->key);
        v[n++].value = it->kind != JSON_NULL ? arena_str(r->a, it->text) : STR_EMPTY;
    }
    *ret = (struct labels){.v = v, .n = labels_sort_all(v, n)};
    return 0;
}

static int decode_matcher(struct reader *r, const struct json_view *o, struct matcher_in *m)
{
    /* Ignoring a misspelled isEqual would silence the alerts that the client wants to exclude. */
    static const struct restricting_field is_equal = {"isEqual", JSON_BOOL, "equal equals",
                                                      .true_by_default = true};
    struct err err;

    *m = (struct matcher_in){.is_null = o == NULL, .equal = true};
    if (o != NULL && !json_view_is(o, JSON_OBJECT))
        return reject(r, 400, 400, NOT_DECODED "each matcher must be a JSON object");
    if (decode_text(r, o, "name", &m->name, &m->has_name) < 0 ||
        decode_text(r, o, "value", &m->value, &m->has_value) < 0 ||
        decode_bool(r, o, "isRegex", &m->regex, &m->has_regex) < 0 ||
        decode_bool(r, o, "isEqual", &m->equal, NULL) < 0)
        return -EINVAL;
    if (m->equal && misnamed_check(o, &is_equal, 1, &err) < 0)
        return reject(r, 400, 400, NOT_DECODED "%s", err.text);
    return 0;
}

static int decode_matchers(struct reader *r, const struct json_view *o, struct posted *p)
{
    const struct json_view *list = json_view_find_nocase(o, "matchers");

    if (list == NULL)
        return 0;
    if (!json_view_is(list, JSON_ARRAY))
        return reject(r, 400, 400, NOT_DECODED "matchers: expected an array");
    p->has_matchers = true;
    p->matchers_n = json_view_count(list);
    p->matchers = ARENA_ARRAY(r->a, struct matcher_in, p->matchers_n);
    for (size_t i = 0; i < p->matchers_n; i++) {
        if (decode_matcher(r, json_view_nonnull(&list->v[i]), &p->matchers[i]) < 0)
            return -EINVAL;
    }
    return 0;
}

static int decode(struct reader *r, const struct json_view *o, struct posted *p)
{
    if (o != NULL && !json_view_is(o, JSON_OBJECT))
        return reject(r, 400, 400, NOT_DECODED "the silence must be a JSON object");
    if (decode_annotations(r, o, &p->annotations) < 0 ||
        decode_text(r, o, "comment", &p->comment, &p->has_comment) < 0 ||
        decode_text(r, o, "createdBy", &p->created_by, &p->has_created_by) < 0 ||
        decode_time(r, o, "endsAt", &p->ends_wall_ms, &p->has_ends) < 0 ||
        decode_text(r, o, "id", &p->id, NULL) < 0 || decode_matchers(r, o, p) < 0 ||
        decode_time(r, o, "startsAt", &p->starts_wall_ms, &p->has_starts) < 0)
        return -EINVAL;
    return 0;
}

/* ---- schema validation (reports the first missing field, in Alertmanager's order) ---- */

static int check_matchers(struct reader *r, const struct posted *p)
{
    if (!p->has_matchers)
        return reject(r, 422, 602, "matchers in body is required");
    if (p->matchers_n == 0)
        return reject(r, 422, 612, "matchers in body should have at least 1 items");
    for (size_t i = 0; i < p->matchers_n; i++) {
        const struct matcher_in *m = &p->matchers[i];

        if (m->is_null) /* Alertmanager's handler crashes on a null matcher */
            return reject(r, 422, 602, "matchers.%zu in body is required", i);
        if (!m->has_regex)
            return reject(r, 422, 602, "matchers.%zu.isRegex in body is required", i);
        if (!m->has_name)
            return reject(r, 422, 602, "matchers.%zu.name in body is required", i);
        if (!m->has_value)
            return reject(r, 422, 602, "matchers.%zu.value in body is required", i);
    }
    return 0;
}

static int check_schema(struct reader *r, const struct posted *p)
{
    if (!p->has_comment)
        return reject(r, 422, 602, "comment in body is required");
    if (!p->has_created_by)
        return reject(r, 422, 602, "createdBy in body is required");
    if (!p->has_ends)
        return reject(r, 422, 602, "endsAt in body is required");
    if (check_matchers(r, p) < 0)
        return -EINVAL;
    if (!p->has_starts)
        return reject(r, 422, 602, "startsAt in body is required");
    return 0;
}

static struct silence to_silence(const struct posted *p, struct arena *a)
{
    struct matchers *set = ARENA_NEW(a, struct matchers);

    for (size_t i = 0; i < p->matchers_n; i++) {
        const struct matcher_in *in = &p->matchers[i];
        struct matcher m = {.name = in->name, .value = in->value};

        if (in->regex)
            m.op = in->equal ? MATCH_RE : MATCH_NRE;
        else
            m.op = in->equal ? MATCH_EQ : MATCH_NE;
        matchers_add(set, m, a);
    }
    return (struct silence){.id = p->id,
                            .sets = set,
                            .sets_n = 1,
                            .starts_wall_ms = p->starts_wall_ms,
                            .ends_wall_ms = p->ends_wall_ms,
                            .expires_wall_ms = WALL_ABSENT,
                            .created_by = p->created_by,
                            .comment = p->comment,
                            .annotations = p->annotations,
                            .preserved_fields = STR_EMPTY};
}

int api_silence_parse(const struct engine_request *r, struct arena *a, struct silence *ret,
                      struct api_error *ret_error)
{
    static const struct json_opt opt = {.repair_utf8 = true,
                                        .ignore_trailing = true,
                                        .unique_keys = true,
                                        .values_max = SILENCE_JSON_VALUES_MAX};
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct reader reader = {.a = a, .error = ret_error};
    struct posted p = {.starts_wall_ms = WALL_ABSENT, .ends_wall_ms = WALL_ABSENT};
    const struct json_view *o = NULL;
    struct err err;
    int rc;

    if (api_check_media(r, a, ret_error) < 0)
        return -EINVAL;
    if (http_body_blank(r->body))
        return reject(&reader, 422, 602, "silence in body is required");
    if (json_view_parse_with(r->body, opt, scratch, &o, &err) < 0)
        return reject(&reader, 400, 400, NOT_DECODED "%s", err.text);
    rc = decode(&reader, json_view_nonnull(o), &p);
    if (rc == 0)
        rc = check_schema(&reader, &p);
    if (rc == 0)
        *ret = to_silence(&p, a);
    return rc;
}

/* Returns true if a regular expression has an unmatched ")". Only new silences are checked, so that
 * stored and replicated ones keep their effect. */
static bool has_unbalanced_regex(const struct silence *s)
{
    for (size_t i = 0; i < s->sets_n; i++) {
        for (size_t k = 0; k < s->sets[i].n; k++) {
            const struct matcher *m = &s->sets[i].v[k];

            if ((m->op == MATCH_RE || m->op == MATCH_NRE) && regex_escapes_anchors(m->value))
                return true;
        }
    }
    return false;
}

const char *api_silence_validate(const struct silence *s, struct now now)
{
    if (s->starts_wall_ms >= s->ends_wall_ms)
        return "Failed to create silence: start time must be before end time";
    if (s->ends_wall_ms < now.wall_ms)
        return "Failed to create silence: end time can't be in the past";
    if (has_unbalanced_regex(s))
        return "invalid silence: invalid regular expression: unexpected ) with no matching (";
    return NULL;
}

int api_silence_error_status(int rc)
{
    return rc == -ENOENT ? 404 : 400;
}

/* ---- responses ---- */

struct str api_silence_created_json(struct str id, struct str warning, struct arena *a)
{
    struct json_writer *w = json_start(a);

    json_put_str(w, "silenceID", id);
    json_put_nonempty(w, "warning", warning);
    return json_finish(w);
}

static void write_set(struct json_writer *w, const struct matchers *set)
{
    json_open_array(w);
    for (size_t i = 0; i < set->n; i++) {
        const struct matcher *m = &set->v[i];

        JSON_OBJECT(w, kv_bool("isEqual", m->op == MATCH_EQ || m->op == MATCH_RE),
                    kv_bool("isRegex", m->op == MATCH_RE || m->op == MATCH_NRE),
                    KV("name", m->name), KV("value", m->value));
    }
    json_close_array(w);
}

static int64_t us_to_ms(int64_t us)
{
    return us / 1000 - (us % 1000 < 0);
}

void api_silence_write(struct json_writer *w, const struct silence *s, struct now now)
{
    json_open_object(w);
    json_put_str(w, "id", s->id);
    json_key(w, "status");
    JSON_OBJECT(w, KV("state", str_from(silence_state_text(silence_state(s, now)))));
    JSON_PUT(w, KV_TIME("updatedAt", us_to_ms(s->updated_wall_us)), KV("comment", s->comment),
             KV("createdBy", s->created_by), KV_TIME("endsAt", s->ends_wall_ms));
    json_key(w, "matchers");
    write_set(w, &s->sets[0]);
    json_put_time(w, "startsAt", s->starts_wall_ms);
    if (s->annotations.n > 0)
        labels_put_json(w, "annotations", s->annotations);
    if (s->sets_n > 1) {
        json_key_array(w, "matcherSets");
        for (size_t i = 0; i < s->sets_n; i++)
            write_set(w, &s->sets[i]);
        json_close_array(w);
    }
    json_close_object(w);
}

void api_silence_reply(const struct silence *s, const struct engine_request *r, struct now now,
                       struct out *out)
{
    struct buf b CLEARED = BUF_EMPTY;

    if (s != NULL)
        api_silence_write(&(struct json_writer){.out = &b}, s, now);
    api_reply(out, r, s != NULL ? 200 : 404, buf_str(&b));
}

/* ---- parameters ---- */

unsigned api_silence_states(const struct http_params *q)
{
    unsigned states = 0;

    if (http_param_bool(q, "active", true))
        states |= BIT(SILENCE_ACTIVE);
    if (http_param_bool(q, "pending", true))
        states |= BIT(SILENCE_PENDING);
    if (http_param_bool(q, "expired", true))
        states |= BIT(SILENCE_EXPIRED);
    return states;
}

bool api_silence_id_valid(struct str id)
{
    bool dashed;

    if (id.n == 45 && str_eq_nocase(str_sub(id, 0, 9), STR("urn:uuid:")))
        id = str_sub(id, 9, id.n);
    else if (id.n == 38 && id.p[0] == '{' && id.p[37] == '}')
        id = str_sub(id, 1, 37);
    dashed = id.n == 36;
    if (!dashed && id.n != 32)
        return false;
    for (size_t i = 0; i < id.n; i++) {
        bool dash = dashed && (i == 8 || i == 13 || i == 18 || i == 23);

        if (dash ? id.p[i] != '-' : hex_digit(id.p[i]) < 0)
            return false;
    }
    return true;
}
