#include "common/base/json/json_arena_tree.h"

#include "common/base/bytes.h"
#include "common/base/utf8.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>

#define STACK_INLINE_MAX 128

/* Parser state. Elements are collected on a stack until their array or object is closed, and are
 * then copied to the arena as one contiguous array. */
struct builder {
    struct json_reader r;
    struct arena *arena;
    char *copy; /* Copy of the input, in which strings are decoded in place. */
    struct json_view *stack, inline_stack[STACK_INLINE_MAX];
    size_t n, cap;
    size_t values_left;
    bool unique_keys;
};

static uint16_t key_tag(struct str key)
{
    return key.n > 0 ? (uint16_t)(key.n << 11 ^ (size_t)(uint8_t)key.p[0] << 5 ^
                                  (uint8_t)key.p[key.n - 1])
                     : 0;
}

/* Stores the string just read, with a NUL terminator, in the copy of the input. If it contained
 * escapes, the decoded string overwrites the original, which began at or after `from`. */
static struct str store_string(struct builder *b, struct str s, const char *from)
{
    char *to = b->copy + ((s.p == b->r.text.p ? from : s.p) - b->copy);

    if (to != s.p)
        memcpy(to, s.p, s.n);
    to[s.n] = '\0';
    return (struct str){to, s.n};
}

static void push(struct builder *b, const struct json_view *v)
{
    if (b->n == b->cap) {
        b->stack = xrealloc(b->stack != b->inline_stack ? b->stack : NULL, b->cap *= 2, sizeof(*v));
        if (b->n == STACK_INLINE_MAX)
            memcpy(b->stack, b->inline_stack, sizeof(b->inline_stack));
    }
    b->stack[b->n++] = *v;
}

static int by_key_and_position(const void *a, const void *b)
{
    const struct json_view *x = *(struct json_view *const *)a, *y = *(struct json_view *const *)b;
    int order = str_cmp(x->key, y->key);

    return order != 0 ? order : (x > y) - (x < y);
}

/* Moves the last value of each repeated key to the key's first position, and removes the other
 * members with that key. Returns the number of remaining members. */
static size_t merge_repeated_keys(struct json_view *v, size_t n)
{
    struct json_view **sorted = xcalloc(n, sizeof(struct json_view *));
    size_t kept = 0;

    for (size_t i = 0; i < n; i++)
        sorted[i] = &v[i];
    qsort(sorted, n, sizeof(struct json_view *), by_key_and_position);
    for (size_t first = 0, i = 1; i < n; i++) {
        if (str_eq(sorted[i]->key, sorted[first]->key)) {
            *sorted[first] = *sorted[i];
            sorted[i]->kind = JSON_END;
        } else {
            first = i;
        }
    }
    free(sorted);
    for (size_t i = 0; i < n; i++) {
        if (v[i].kind != JSON_END)
            v[kept++] = v[i];
    }
    return kept;
}

static void read_value(struct builder *b, struct json_view *ret);

static void read_elements(struct builder *b, struct json_view *ret)
{
    size_t from = b->n;

    json_reader_open(&b->r);
    for (;;) {
        const char *at = b->r.at;
        struct json_view v = {.key = STR_EMPTY};

        if (ret->kind == JSON_ARRAY ? !json_reader_more(&b->r) : !json_reader_key(&b->r, &v.key))
            break;
        if (ret->kind == JSON_OBJECT) {
            v.key = store_string(b, v.key, at + 1);
            v.tag = key_tag(v.key);
        }
        read_value(b, &v);
        push(b, &v);
    }
    ret->n = b->n - from;
    if (b->unique_keys && ret->kind == JSON_OBJECT && ret->n > 1)
        ret->n = merge_repeated_keys(b->stack + from, ret->n);
    ret->v = memcpy(arena_alloc_raw(b->arena, ret->n * sizeof(*ret)), b->stack + from,
                    ret->n * sizeof(*ret));
    b->n = from;
}

static void read_value(struct builder *b, struct json_view *ret)
{
    const char *at;

    if (b->values_left == 0)
        json_reader_fail(&b->r, "too many values");
    else
        b->values_left--;
    ret->kind = json_reader_kind(&b->r);
    switch (ret->kind) {
    case JSON_STRING:
        at = b->r.at;
        ret->text = json_reader_str(&b->r, NULL);
        if (b->r.fault == NULL)
            ret->text = store_string(b, ret->text, at);
        break;
    case JSON_ARRAY:
    case JSON_OBJECT:
        read_elements(b, ret);
        break;
    case JSON_BOOL:
        ret->truth = json_reader_bool(&b->r);
        break;
    case JSON_NUMBER:
        ret->text = json_reader_number(&b->r, &ret->truth);
        break;
    case JSON_NULL:
        json_reader_skip(&b->r);
        break;
    case JSON_END:
        break;
    }
}

int json_check_text(struct str text, struct err *err)
{
    size_t valid;

    if (text.n > INT_MAX / 3)
        return err_set(err, -EFBIG, "the JSON document is too large (%zu bytes)", text.n);
    valid = utf8_valid_run(text);
    return valid == text.n
               ? 0
               : err_set(err, -EILSEQ, "invalid JSON at byte %zu: invalid UTF-8", valid);
}

static int parse_document(struct str text, struct json_opt opt, struct arena *a,
                          const struct json_view **ret, struct err *err)
{
    struct json_view *root = ARENA_ARRAY(a, struct json_view, 1);
    struct builder b;

    b.arena = a;
    b.copy = arena_alloc_raw(a, text.n);
    b.stack = b.inline_stack;
    b.n = 0;
    b.cap = STACK_INLINE_MAX;
    b.values_left = opt.values_max > 0 ? opt.values_max : SIZE_MAX;
    b.unique_keys = opt.unique_keys;
    (void)bytes_put(b.copy, text);
    json_reader_init(&b.r, (struct str){b.copy, text.n}, opt.repair_utf8);
    read_value(&b, root);
    if (b.r.fault == NULL && !opt.ignore_trailing && json_reader_has_more(&b.r))
        json_reader_fail(&b.r, "unexpected data after the top-level value");
    json_reader_clear(&b.r);
    if (b.stack != b.inline_stack)
        free(b.stack);
    if (b.r.fault != NULL)
        return err_set(err, b.r.fault == json_too_deep ? -E2BIG : -EINVAL,
                       "invalid JSON at byte %zu: %s", (size_t)(b.r.at - b.copy), b.r.fault);
    *ret = root;
    return 0;
}

int json_view_parse_with(struct str text, struct json_opt opt, struct arena *a,
                         const struct json_view **ret, struct err *err)
{
    struct buf repaired;
    int r = json_check_text(text, opt.repair_utf8 ? NULL : err);

    if (r == 0)
        return parse_document(text, opt, a, ret, err);
    if (!opt.repair_utf8)
        return r;
    if (r != -EILSEQ)
        return json_check_text(text, err);
    buf_init(&repaired, 3 * text.n);
    utf8_add_repaired(&repaired, text);
    r = parse_document(buf_str(&repaired), opt, a, ret, err);
    buf_clear(&repaired);
    return r;
}

int json_view_parse(struct str text, struct arena *a, const struct json_view **ret, struct err *err)
{
    return json_view_parse_with(text, (struct json_opt){0}, a, ret, err);
}

static int parse_object(struct str text, struct json_opt opt, struct arena *a,
                        const struct json_view **ret, struct err *err)
{
    const struct json_view *v = NULL;
    int r = json_view_parse_with(text, opt, a, &v, err);

    if (r < 0)
        return r;
    if (!json_view_is(v, JSON_OBJECT))
        return err_set(err, -EINVAL, "expected a JSON object");
    *ret = v;
    return 0;
}

int json_view_parse_object(struct str text, struct arena *a, const struct json_view **ret,
                           struct err *err)
{
    return parse_object(text, (struct json_opt){0}, a, ret, err);
}

int json_view_parse_unique(struct str text, struct arena *a, const struct json_view **ret,
                           struct err *err)
{
    return parse_object(text, (struct json_opt){.unique_keys = true}, a, ret, err);
}

static inline const struct json_view *last_member(const struct json_view *o, struct str name)
{
    uint16_t tag = key_tag(name);

    if (!json_view_is(o, JSON_OBJECT))
        return NULL;
    for (const struct json_view *v = o->v + o->n; v > o->v;) {
        v--;
        if (v->tag == tag && bytes_eq_str(v->key, name))
            return v;
    }
    return NULL;
}

const struct json_view *json_view_member(const struct json_view *o, struct str name)
{
    return last_member(o, name);
}

const struct json_view *json_view_find(const struct json_view *o, struct str name)
{
    return json_view_nonnull(last_member(o, name));
}

const struct json_view *json_view_find_nocase(const struct json_view *o, const char *name)
{
    struct str key = str_from(name);
    const struct json_view *found = last_member(o, key);

    if (found == NULL && json_view_is(o, JSON_OBJECT)) {
        JSON_VIEW_EACH (o, it) {
            if (str_eq_nocase(it->key, key))
                found = it;
        }
    }
    return json_view_nonnull(found);
}

bool json_view_i64(const struct json_view *v, int64_t *ret)
{
    return json_view_is(v, JSON_NUMBER) && str_to_i64(v->text, ret);
}

bool json_view_u64(const struct json_view *v, uint64_t *ret)
{
    return json_view_is(v, JSON_NUMBER) &&
           str_to_u64(str_eq(v->text, STR("-0")) ? STR("0") : v->text, ret);
}

struct str json_view_text(const struct json_view *o, const char *name)
{
    const struct json_view *v = json_view_find(o, str_from(name));

    return json_view_is(v, JSON_STRING) ? v->text : STR_EMPTY;
}
