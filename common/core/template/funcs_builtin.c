/* Implements the built-in functions of Go's templates. */
#include "common/base/arrays.h"
#include "common/base/ascii_and_encodings.h"
#include "common/base/utf8.h"
#include "common/core/template/exec.h"
#include "common/core/template/format.h"
#include "common/core/template/funcs.h"

static int fn_not(struct tv_call *c)
{
    c->ret = tv_bool(!tv_truth(c->args[0]));
    return 0;
}

static bool basic(struct tv v)
{
    enum tv_kind kind = tv_kind(v);

    return kind == TV_BOOL || kind == TV_INT || kind == TV_FLOAT || kind == TV_STRING;
}

static int not_comparable(const struct tv_call *c, struct tv v)
{
    return tv_fail(c, "non-comparable type: %s", tv_type_name(v));
}

static bool comparable_struct(struct tv v)
{
    return v.type == TVT_PAIR || v.type == TVT_TIME || v.type == TVT_DATA;
}

static bool same_struct(struct tv a, struct tv b)
{
    switch (a.type) {
    case TVT_PAIR:
        return str_eq(a.fields[0].s, b.fields[0].s) && str_eq(a.fields[1].s, b.fields[1].s);
    case TVT_TIME:
        return go_time_cmp(*a.time, *b.time) == 0 && a.time->offset_s == b.time->offset_s &&
               str_eq(a.time->zone, b.time->zone);
    default: /* *template.Data is compared by pointer. */
        return a.fields == b.fields;
    }
}

static void unify_numbers(const struct tv_call *c, struct tv *a, struct tv *b)
{
    if (!c->x->env->mixed_numbers)
        return;
    if (tv_kind(*a) == TV_INT && tv_kind(*b) == TV_FLOAT)
        *a = tv_float((double)a->i);
    else if (tv_kind(*a) == TV_FLOAT && tv_kind(*b) == TV_INT)
        *b = tv_float((double)b->i);
}

static int incompatible(const struct tv_call *c, struct tv a, struct tv b)
{
    return tv_fail(c, "incompatible types for comparison: %s and %s", tv_type_name(a),
                   tv_type_name(b));
}

/* Compares two basic values of the same kind. As in Go's templates, a comparison with NaN gives
 * "greater". */
static int order_of(struct tv a, struct tv b)
{
    switch (tv_kind(a)) {
    case TV_BOOL:
        return COMPARE(a.b, b.b);
    case TV_INT:
        return COMPARE(a.i, b.i);
    case TV_FLOAT:
        return a.f < b.f ? -1 : a.f != b.f;
    default:
        return str_cmp(a.s, b.s);
    }
}

static int equal(struct tv_call *c, struct tv a, struct tv b, bool *ret)
{
    unify_numbers(c, &a, &b);
    if (tv_is_nil(a) || tv_is_nil(b)) {
        *ret = tv_is_nil(a) && tv_is_nil(b);
        return 0;
    }
    if (!basic(a) && !comparable_struct(a))
        return not_comparable(c, a);
    if (!basic(b) && !comparable_struct(b))
        return not_comparable(c, b);
    if (basic(a) ? tv_kind(a) != tv_kind(b) : a.type != b.type)
        return incompatible(c, a, b);
    *ret = basic(a) ? order_of(a, b) == 0 : same_struct(a, b);
    return 0;
}

static int fn_eq(struct tv_call *c)
{
    bool same = false;

    if (!tv_is_nil(c->args[0]) && !basic(c->args[0]) && !comparable_struct(c->args[0]) &&
        !(c->n > 1 && tv_is_nil(c->args[1])))
        return not_comparable(c, c->args[0]);
    if (c->n < 2)
        return tv_fail(c, "missing argument for comparison");
    for (size_t i = 1; i < c->n && !same; i++) {
        int rc = equal(c, c->args[0], c->args[i], &same);

        if (rc < 0)
            return rc;
    }
    c->ret = tv_bool(same);
    return 0;
}

static int fn_ne(struct tv_call *c)
{
    bool same = false;
    int rc = equal(c, c->args[0], c->args[1], &same);

    c->ret = tv_bool(!same);
    return rc;
}

/* Implements lt, le, gt and ge. */
static int fn_order(struct tv_call *c)
{
    struct tv a = c->args[0], b = c->args[1];
    int order;

    unify_numbers(c, &a, &b);
    if (!basic(a) || !basic(b))
        return tv_fail(c, "invalid type for comparison");
    if (tv_kind(a) != tv_kind(b))
        return incompatible(c, a, b);
    if (tv_kind(a) == TV_BOOL)
        return tv_fail(c, "invalid type for comparison");
    order = order_of(a, b);
    c->ret = tv_bool((c->variant & (order < 0    ? ORDER_LESS
                                    : order == 0 ? ORDER_EQUAL
                                                 : ORDER_GREATER)) != 0);
    return 0;
}

static int fn_len(struct tv_call *c)
{
    enum tv_kind kind = tv_kind(c->args[0]);

    if (tv_is_nil(c->args[0]))
        return tv_fail(c, "len of nil pointer");
    if (kind != TV_STRING && kind != TV_LIST && kind != TV_MAP)
        return tv_fail(c, "len of type %s", tv_type_name(c->args[0]));
    c->ret = tv_int((int64_t)tv_len(c->args[0]));
    return 0;
}

static int check_index(struct tv_call *c, struct tv index, size_t max, size_t *ret)
{
    if (tv_is_nil(index))
        return tv_fail(c, "cannot index slice/array with nil");
    if (tv_kind(index) != TV_INT)
        return tv_fail(c, "cannot index slice/array with type %s", tv_type_name(index));
    if (index.i < 0 || (uint64_t)index.i > max)
        return tv_fail(c, "index out of range: %lld", (long long)index.i);
    *ret = (size_t)index.i;
    return 0;
}

static int index_one(struct tv_call *c, struct tv on, struct tv key, struct tv *ret)
{
    const struct tv *entry;
    size_t i = 0;
    int rc;

    if (tv_is_nil(on))
        return tv_fail(c, "index of untyped nil");
    switch (tv_kind(on)) {
    case TV_LIST:
    case TV_STRING:
        if (tv_len(on) == 0 && tv_kind(key) == TV_INT)
            return tv_fail(c, "index out of range: %lld", (long long)key.i);
        rc = check_index(c, key, tv_len(on) > 0 ? tv_len(on) - 1 : 0, &i);
        if (rc < 0)
            return rc;
        *ret =
            tv_kind(on) == TV_LIST ? on.list.v[i] : tv_int_as(TVT_UINT8, (unsigned char)on.s.p[i]);
        return 0;
    case TV_MAP:
        if (tv_is_nil(key))
            return tv_fail(c, "value is nil; should be of type string");
        if (key.type != TVT_STRING)
            return tv_fail(c, "value has type %s; should be string", tv_type_name(key));
        entry = tv_map_find(on, key.s);
        if (entry != NULL)
            *ret = *entry;
        else
            *ret = tv_absent(on.type, c->x->env->absent);
        return 0;
    default:
        return tv_fail(c, "can't index item of type %s", tv_type_name(on));
    }
}

static int fn_index(struct tv_call *c)
{
    struct tv v = c->args[0];

    if (tv_is_nil(v))
        return tv_fail(c, "index of untyped nil");
    for (size_t i = 1; i < c->n; i++) {
        int rc = index_one(c, v, c->args[i], &v);

        if (rc < 0)
            return rc;
    }
    c->ret = v;
    return 0;
}

static int fn_slice(struct tv_call *c)
{
    struct tv v = c->args[0];
    size_t bounds[3] = {0, tv_len(v), tv_len(v)};

    if (tv_is_nil(v))
        return tv_fail(c, "slice of untyped nil");
    if (c->n > 4)
        return tv_fail(c, "too many slice indexes: %zu", c->n - 1);
    if (tv_kind(v) == TV_STRING && c->n == 4)
        return tv_fail(c, "cannot 3-index slice a string");
    if (tv_kind(v) != TV_STRING && tv_kind(v) != TV_LIST)
        return tv_fail(c, "can't slice item of type %s", tv_type_name(v));
    for (size_t i = 1; i < c->n; i++) {
        int rc = check_index(c, c->args[i], tv_len(v), &bounds[i - 1]);

        if (rc < 0)
            return rc;
    }
    if (bounds[0] > bounds[1])
        return tv_fail(c, "invalid slice index: %zu > %zu", bounds[0], bounds[1]);
    if (bounds[1] > bounds[2])
        return tv_fail(c, "invalid slice index: %zu > %zu", bounds[1], bounds[2]);
    c->ret = v;
    if (tv_kind(v) == TV_STRING)
        c->ret.s = str_sub(v.s, bounds[0], bounds[1]);
    else if (v.list.n > 0)
        c->ret = tv_list(v.type, v.list.v + bounds[0], bounds[1] - bounds[0]);
    return 0;
}

int fn_print(struct tv_call *c)
{
    format_print(&c->text, c->args, c->n);
    return exec_return_text(c);
}

static int fn_println(struct tv_call *c)
{
    format_println(&c->text, c->args, c->n);
    return exec_return_text(c);
}

static int fn_printf(struct tv_call *c)
{
    format_printf(&c->text, c->args[0].s, c->args + 1, c->n - 1);
    return exec_return_text(c);
}

/* Formats the arguments of html, js or urlquery into `b`. The format is that of `print`, except
 * that a missing value becomes "<no value>". */
static void escaper_text(struct tv_call *c, struct buf *b)
{
    for (size_t i = 0; i < c->n; i++) {
        struct tv v = tv_is_nil(c->args[i]) ? tv_str(STR("<no value>")) : c->args[i];

        if (i > 0 && tv_kind(v) != TV_STRING && tv_kind(c->args[i - 1]) != TV_STRING &&
            !tv_is_nil(c->args[i - 1]))
            buf_add_char(b, ' ');
        format_value(b, v);
    }
}

static int fn_html(struct tv_call *c)
{
    static const char *const escapes[] = {
        ['<'] = "&lt;",  ['>'] = "&gt;",   ['&'] = "&amp;",
        ['"'] = "&#34;", ['\''] = "&#39;", ['\0'] = "\xef\xbf\xbd"};
    struct buf text CLEARED = BUF_UP_TO(c->text.max);

    escaper_text(c, &text);
    for (size_t i = 0; i < text.n; i++) {
        unsigned char ch = (unsigned char)text.p[i];

        if (ch < ARRAY_SIZE(escapes) && escapes[ch] != NULL)
            buf_add_str(&c->text, str_from(escapes[ch]));
        else
            buf_add_char(&c->text, text.p[i]);
    }
    return exec_return_text(c);
}

static int fn_js(struct tv_call *c)
{
    struct buf text CLEARED = BUF_UP_TO(c->text.max);
    struct str s;

    escaper_text(c, &text);
    for (s = buf_str(&text); s.n > 0;) {
        uint32_t rune;
        size_t n = utf8_decode(s, &rune);

        if (rune == '\\' || rune == '\'' || rune == '"')
            buf_add_fmt(&c->text, "\\%c", (char)rune);
        else if (rune < ' ' || rune == '<' || rune == '>' || rune == '&' || rune == '=' ||
                 (rune >= 0x80 && !utf8_printable(rune)))
            buf_add_fmt(&c->text, "\\u%04X", rune);
        else
            buf_add(&c->text, s.p, n);
        s = str_sub(s, n, s.n);
    }
    return exec_return_text(c);
}

static int fn_urlquery(struct tv_call *c)
{
    struct buf text CLEARED = BUF_UP_TO(c->text.max);

    escaper_text(c, &text);
    url_escape(&c->text, buf_str(&text), " ");
    return exec_return_text(c);
}

static int fn_call(struct tv_call *c)
{
    if (tv_is_nil(c->args[0]))
        return tv_fail(c, "call of nil");
    return tv_fail(c, "non-function of type %s", tv_type_name(c->args[0]));
}

#define ANY PARAM_ANY

const struct tv_func funcs_builtin[] = {
    /* `and` and `or` have no function here, because eval_expressions.c short-circuits them. */
    {"and", {ANY, ANY}, 2, true, NULL},
    {"or", {ANY, ANY}, 2, true, NULL},
    {"not", {ANY}, 1, false, fn_not},
    {"eq", {ANY, ANY}, 2, true, fn_eq},
    {"ne", {ANY, ANY}, 2, false, fn_ne},
    {"lt", {ANY, ANY}, 2, false, fn_order, ORDER_LESS},
    {"le", {ANY, ANY}, 2, false, fn_order, ORDER_LESS | ORDER_EQUAL},
    {"gt", {ANY, ANY}, 2, false, fn_order, ORDER_GREATER},
    {"ge", {ANY, ANY}, 2, false, fn_order, ORDER_GREATER | ORDER_EQUAL},
    {"len", {ANY}, 1, false, fn_len},
    {"index", {ANY, ANY}, 2, true, fn_index},
    {"slice", {ANY, ANY}, 2, true, fn_slice},
    {"print", {ANY}, 1, true, fn_print},
    {"println", {ANY}, 1, true, fn_println},
    {"printf", {PARAM_STRING, ANY}, 2, true, fn_printf},
    {"html", {ANY}, 1, true, fn_html},
    {"js", {ANY}, 1, true, fn_js},
    {"urlquery", {ANY}, 1, true, fn_urlquery},
    {"call", {ANY, ANY}, 2, true, fn_call},
    {0},
};

static const struct tv_func *find_in(const struct tv_func *f, struct str name)
{
    for (; f->name != NULL; f++) {
        if (str_eq_c(name, f->name))
            return f;
    }
    return NULL;
}

bool funcs_is_builtin(const struct tv_func *f)
{
    return find_in(funcs_builtin, str_from(f->name)) == f;
}

const struct tv_func *funcs_find(struct str name)
{
    const struct tv_func *f = find_in(funcs_builtin, name);

    if (f == NULL)
        f = find_in(funcs_alertmanager, name);
    return f != NULL ? f : find_in(funcs_messages, name);
}
