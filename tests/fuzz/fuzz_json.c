/* Fuzzes the JSON parser, the JSON view and the JSON writer, and compares the parser with
 * json-c. */
#include "tests/fuzz/fuzz.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json.h"
#include "common/base/json/json_arena_tree.h"
#include "common/base/utf8.h"

static void check_value(struct json_object *o, unsigned depth)
{
    assert(depth <= JSON_DEPTH_MAX);
    switch (json_object_get_type(o)) {
    case json_type_string:
        assert(utf8_valid(json_str(o)));
        break;
    case json_type_array:
        for (size_t i = 0; i < json_object_array_length(o); i++)
            check_value(json_object_array_get_idx(o, i), depth + 1);
        break;
    case json_type_object: {
        json_object_object_foreach(o, key, value)
        {
            assert(utf8_valid(str_from(key)));
            check_value(value, depth + 1);
        }
        break;
    }
    default:
        break;
    }
}

/* Checks that accepted input, serialized by json-c, parses again to an equal value. */
static void check_parse(struct str text, struct json_opt opt)
{
    struct json_object *o = NULL, *again = NULL;
    struct err err = {0};

    if (json_parse(text, opt, &o, &err) < 0) {
        assert(err.text[0] != '\0' && utf8_valid(str_from(err.text)));
        return;
    }
    check_value(o, 0);
    if (o != NULL) {
        const char *written = json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN);

        assert(json_parse(str_from(written), (struct json_opt){0}, &again, &err) == 0);
        assert(json_object_equal(o, again));
        json_object_put(again);
    }
    json_object_put(o);
}

/* Returns whether the input triggers a bug in json-c 0.16. That version decodes an escaped
 * surrogate pair as U+FFFD if the lower 16 bits of the character look like a surrogate, as in
 * U+1DA42. */
static bool json_c_misreads(struct str text)
{
    for (size_t i = 0; i + 6 <= text.n; i++) {
        char hex[5] = {text.p[i + 2], text.p[i + 3], text.p[i + 4], text.p[i + 5]};
        unsigned long half = strtoul(hex, NULL, 16);

        if (text.p[i] == '\\' && (half & 0xFC00) == 0xD800 && (half & 0x3E) == 0x36)
            return true;
    }
    return false;
}

static bool has_long_number(struct str text)
{
    size_t digits = 0;

    for (size_t i = 0; i < text.n && digits < 19; i++)
        digits = ascii_is_digit(text.p[i]) ? digits + 1 : 0;
    return digits == 19;
}

static struct json_object *parse_with_json_c(struct json_tokener *tok, struct str text, int flags)
{
    struct json_object *ret;

    json_tokener_reset(tok);
    json_tokener_set_flags(tok, flags);
    ret = json_tokener_parse_ex(tok, text.p, (int)text.n);
    return json_tokener_get_error(tok) == json_tokener_continue ? json_tokener_parse_ex(tok, "", 1)
                                                                : ret;
}

/* Checks that json-c accepts any input that tocsin's parser accepts, and produces the same
 * value. */
static void check_against_json_c(struct str text)
{
    struct json_tokener *tok;
    struct json_object *ours = NULL, *theirs;

    if (json_c_misreads(text) || str_starts(text, STR("\xEF\xBB\xBF")))
        return; /* json-c also rejects a byte order mark. */
    tok = json_tokener_new_ex(JSON_DEPTH_MAX + 2);
    if (json_parse(text, (struct json_opt){0}, &ours, NULL) == 0) {
        theirs = parse_with_json_c(tok, text, JSON_TOKENER_STRICT);
        /* Since version 0.17, strict mode rejects an integer that does not fit into 64 bits. */
        if (json_tokener_get_error(tok) == json_tokener_error_parse_number && has_long_number(text))
            theirs = parse_with_json_c(tok, text, 0);
        assert(json_tokener_get_error(tok) == json_tokener_success);
        assert(json_object_equal(ours, theirs));
        json_object_put(theirs);
        json_object_put(ours);
    }
    json_tokener_free(tok);
}

static void check_same(const struct json_view *v, struct json_object *o)
{
    static const enum json_kind kinds[] = {
        [json_type_null] = JSON_NULL,     [json_type_boolean] = JSON_BOOL,
        [json_type_double] = JSON_NUMBER, [json_type_int] = JSON_NUMBER,
        [json_type_object] = JSON_OBJECT, [json_type_array] = JSON_ARRAY,
        [json_type_string] = JSON_STRING};
    size_t n = 0;

    assert(v->kind == kinds[json_object_get_type(o)]);
    assert(json_view_is_integer(v) == (json_object_get_type(o) == json_type_int));
    if (v->kind == JSON_STRING)
        assert(str_eq(v->text, json_str(o)) && v->text.p[v->text.n] == '\0');
    if (v->kind == JSON_BOOL)
        assert(v->truth == json_object_get_boolean(o));
    if (json_view_is_integer(v)) {
        assert(json_view_clamped_i64(v) == json_object_get_int64(o));
        assert(json_view_clamped_u64(v) == json_object_get_uint64(o));
    }
    if (v->kind == JSON_ARRAY) {
        assert(v->n == json_object_array_length(o));
        JSON_VIEW_EACH (v, it)
            check_same(it, json_object_array_get_idx(o, n++));
    }
    if (v->kind == JSON_OBJECT) {
        assert(v->n == (size_t)json_object_object_length(o));
        json_object_object_foreach(o, key, value)
        {
            assert(str_eq_c(v->v[n].key, key) && json_view_member(v, str_from(key)) == &v->v[n]);
            check_same(&v->v[n++], value);
        }
    }
}

/* Checks that a view with unique keys has the same members as json-c's tree, in the same order. */
static void check_view(struct str text)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct err ours = {0}, theirs = {0};
    const struct json_view *v = NULL;
    struct json_object *o = NULL;
    int r = json_view_parse_with(text, (struct json_opt){.unique_keys = true}, a, &v, &ours);

    assert(r == json_parse(text, (struct json_opt){0}, &o, &theirs));
    assert(strcmp(ours.text, theirs.text) == 0);
    if (r == 0)
        check_same(v, o);
    json_object_put(o);
}

static void check_writer(struct str text)
{
    struct json_object *o = NULL;
    struct buf repaired, out;
    struct json_writer w;

    buf_init(&out, 0);
    buf_init(&repaired, 0);
    json_writer_init(&w, &out);
    json_add_str(&w, text);
    utf8_add_repaired(&repaired, text);
    assert(json_parse(buf_str(&out), (struct json_opt){0}, &o, NULL) == 0);
    assert(str_eq(json_str(o), buf_str(&repaired)));
    check_view(buf_str(&out));
    json_object_put(o);
    buf_clear(&out);
    buf_clear(&repaired);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str text = fuzz_text(data, size);

    for (unsigned bits = 0; bits < 4; bits++)
        check_parse(text, (struct json_opt){.repair_utf8 = bits & 1, .ignore_trailing = bits & 2});
    check_against_json_c(text);
    check_view(text);
    check_writer(text);
    return 0;
}
