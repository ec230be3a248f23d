#include "common/base/json/json_arena_tree.h"

#include "common/base/bytes.h"
#include "common/base/json/json.h"

#include <errno.h>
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
    ret->v = memcpy(arena_alloc_raw(b->arena, ret->n * sizeof(*ret)), b->stack + from,
                    ret->n * sizeof(*ret));
    b->n = from;
}

static void read_value(struct builder *b, struct json_view *ret)
{
    const char *at;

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

int json_view_parse(struct str text, struct arena *a, const struct json_view **ret, struct err *err)
{
    struct json_view *root = ARENA_ARRAY(a, struct json_view, 1);
    struct builder b;
    int r = json_check_text(text, err);

    if (r < 0)
        return r;
    b.arena = a;
    b.copy = arena_alloc_raw(a, text.n);
    b.stack = b.inline_stack;
    b.n = 0;
    b.cap = STACK_INLINE_MAX;
    (void)bytes_put(b.copy, text);
    json_reader_init(&b.r, (struct str){b.copy, text.n}, false);
    read_value(&b, root);
    if (b.r.fault == NULL && json_reader_has_more(&b.r))
        json_reader_fail(&b.r, "unexpected data after the top-level value");
    json_reader_clear(&b.r);
    if (b.stack != b.inline_stack)
        free(b.stack);
    if (b.r.fault != NULL)
        return json_fault(&b.r, b.copy, err);
    *ret = root;
    return 0;
}

int json_view_parse_object(struct str text, struct arena *a, const struct json_view **ret,
                           struct err *err)
{
    const struct json_view *v = NULL;
    int r = json_view_parse(text, a, &v, err);

    if (r < 0)
        return r;
    if (!json_view_is(v, JSON_OBJECT))
        return err_set(err, -EINVAL, "expected a JSON object");
    *ret = v;
    return 0;
}

const struct json_view *json_view_find(const struct json_view *o, struct str name)
{
    uint16_t tag = key_tag(name);

    if (!json_view_is(o, JSON_OBJECT))
        return NULL;
    for (const struct json_view *v = o->v + o->n; v > o->v;) {
        v--;
        if (v->tag == tag && bytes_eq_str(v->key, name))
            return v->kind != JSON_NULL ? v : NULL;
    }
    return NULL;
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
