/* Loads scalar configuration values for schema fields, and provides the helpers and error reporting
 * for custom parsers. */
#include "common/core/schema/schema_scalar_load.h"

#include "common/base/arrays.h"
#include "common/base/text/confusables.h"
#include "common/base/text/time_text.h"
#include "common/core/schema/scalar.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define NS_PER_MS INT64_C(1000000)

void config_error(struct config_loader *l, int line, const char *fmt, ...)
{
    char text[sizeof(((struct error_entry *)0)->text)];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    error_list_add(l->errors, line, "%s", text);
}

void config_warn(struct config_loader *l, int line, const char *fmt, ...)
{
    char text[sizeof(((struct error_entry *)0)->text)];
    va_list ap;

    if (l->warnings == NULL)
        return;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    error_list_add(l->warnings, line, "%s", text);
}

void config_note(struct config_loader *l, int line, const char *fmt, ...)
{
    char text[sizeof(((struct error_entry *)0)->text)];
    va_list ap;

    if (l->warnings == NULL)
        return;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    error_list_add_note(l->warnings, line, "%s", text);
}

static const char *kind_text(enum yaml_kind kind)
{
    static const char *const texts[] = {[YAML_NULL] = "null",
                                        [YAML_SCALAR] = "a single value",
                                        [YAML_LIST] = "a list",
                                        [YAML_MAP] = "a map"};

    return texts[kind];
}

static bool is_null(const struct yaml_node *n)
{
    return n == NULL || n->kind == YAML_NULL;
}

/* Returns whether `n` is of this kind. Any other kind except null is an error. */
static bool has_kind(struct config_loader *l, const struct yaml_node *n, enum yaml_kind kind,
                     const char *what)
{
    const char *odd;

    if (is_null(n) || n->kind == kind)
        return !is_null(n);
    /* Name any look-alike character. For example, a no-break space after a key's colon makes YAML
     * read the whole line as a scalar. */
    odd = n->kind == YAML_SCALAR ? confusable_name(n->text) : NULL;
    config_error(l, n->line, "%s must be %s, not %s%s%s", what, kind_text(kind), kind_text(n->kind),
                 odd != NULL ? " containing " : "", odd != NULL ? odd : "");
    return false;
}

bool config_is_list(struct config_loader *l, const struct yaml_node *n, const char *what)
{
    return has_kind(l, n, YAML_LIST, what);
}

bool config_is_map(struct config_loader *l, const struct yaml_node *n, const char *what)
{
    return has_kind(l, n, YAML_MAP, what);
}

struct str config_str(struct config_loader *l, const struct yaml_node *n, const char *what)
{
    if (!has_kind(l, n, YAML_SCALAR, what))
        return STR_EMPTY;
    return arena_str(l->arena, n->text);
}

struct str_list config_str_list(struct config_loader *l, const struct yaml_node *n,
                                const char *what)
{
    struct str_list list = {0};

    if (!config_is_list(l, n, what))
        return list;
    list.v = ARENA_ARRAY(l->arena, struct str, n->n);
    for (size_t i = 0; i < n->n; i++)
        list.v[list.n++] = config_str(l, n->items[i], what);
    return list;
}

struct labels config_pairs(struct config_loader *l, const struct yaml_node *n, const char *what)
{
    struct label *v;

    if (!config_is_map(l, n, what))
        return (struct labels){0};
    v = ARENA_ARRAY(l->arena, struct label, n->n);
    for (size_t i = 0; i < n->n; i++)
        v[i] = (struct label){.name = arena_str(l->arena, n->keys[i]),
                              .value = config_str(l, n->items[i], what)};
    if (n->n > 1) /* Map keys are unique, so the sort need not be stable. */
        qsort(v, n->n, sizeof(*v), order_by_str);
    return (struct labels){.v = v, .n = n->n};
}

struct str config_path(struct config_loader *l, struct str written)
{
    if (written.n == 0 || written.p[0] == '/' || l->directory.n == 0)
        return arena_str(l->arena, written);
    return arena_fmt(l->arena, STR_FMT STR_FMT, STR_ARG(l->directory), STR_ARG(written));
}

bool config_bool(struct config_loader *l, const struct yaml_node *n, const char *what)
{
    if (!has_kind(l, n, YAML_SCALAR, what))
        return false;
    if (!yaml_is_bool(n))
        config_error(l, n->line, "%s must be true or false, not \"" STR_FMT "\"", what,
                     STR_ARG(config_truncate_for_error(n->text)));
    return yaml_is_true(n);
}

bool config_u64(struct config_loader *l, const struct yaml_node *n, const char *what, uint64_t *ret)
{
    int64_t v = -1;

    if (!has_kind(l, n, YAML_SCALAR, what))
        return false;
    if (n->quoted || !scalar_to_integer(n->text, &v) || v < 0) {
        config_error(l, n->line, "%s must be a whole number, not \"" STR_FMT "\"", what,
                     STR_ARG(config_truncate_for_error(n->text)));
        return false;
    }
    *ret = (uint64_t)v;
    return true;
}

static void add_bound(struct buf *b, enum config_kind kind, int64_t v)
{
    if (kind == CONFIG_DURATION || kind == CONFIG_GO_DURATION)
        duration_add(b, v);
    else
        buf_add_i64(b, v);
}

void config_add_bounds(struct buf *b, const struct config_field *f)
{
    add_bound(b, f->kind, f->min);
    buf_add_str(b, STR(" to "));
    add_bound(b, f->kind, f->max);
}

static bool in_bounds(struct config_loader *l, const struct config_field *f, int line, int64_t v)
{
    bool bounded = f->min != 0 || f->max != 0;
    struct buf b CLEARED = BUF_EMPTY;

    if (!bounded && (f->kind == CONFIG_GO_DURATION || f->kind == CONFIG_GO_TEXT))
        return true;
    if (bounded ? v >= f->min && v <= f->max : v >= 0)
        return true;
    if (bounded && f->min == f->max) {
        buf_add_fmt(&b, "%s must be ", f->name);
        add_bound(&b, f->kind, f->min);
    } else if (bounded) {
        buf_add_fmt(&b, "%s must be in the range ", f->name);
        config_add_bounds(&b, f);
    } else {
        buf_add_fmt(&b, "%s must not be negative", f->name);
    }
    config_error(l, line, STR_FMT, STR_ARG(buf_str(&b)));
    return false;
}

/* Parses a Go duration into milliseconds. Go treats a bare number as nanoseconds, but "timeout: 10"
 * almost certainly means seconds, and a timeout of 10 ns would resend every notification endlessly.
 * Bare numbers below 1,000,000 are therefore read as seconds. A positive duration below 1 ms is
 * rounded up to 1 ms. */
static int parse_go_duration(struct config_loader *l, const struct config_field *f,
                             const struct yaml_node *n, int64_t *ret, struct err *err)
{
    int64_t v;

    if (f->kind == CONFIG_GO_DURATION && !n->quoted && scalar_to_integer(n->text, &v)) {
        *ret = v > 0 && v < NS_PER_MS ? v * MS_PER_S : v / NS_PER_MS;
        if (v > 0 && v < NS_PER_MS)
            config_note(l, n->line, "%s: %lld has no unit, so it is interpreted as seconds",
                        f->name, (long long)v);
    } else if (go_duration_parse(n->text, ret, err) < 0) {
        return err->code;
    } else if (*ret == 0 && !str_starts(n->text, STR("-")) &&
               str_find_any(n->text, 0, "123456789") < n->text.n) {
        *ret = 1;
    }
    return 0;
}

static void set_number(struct config_loader *l, const struct config_field *f,
                       const struct yaml_node *n, void *to)
{
    struct err err = {0};
    int64_t v = 0;
    uint64_t size = 0;
    int rc = 0;

    if (f->kind == CONFIG_DURATION)
        rc = duration_parse(n->text, &v, &err);
    else if (f->kind == CONFIG_GO_DURATION || f->kind == CONFIG_GO_TEXT)
        rc = parse_go_duration(l, f, n, &v, &err);
    else if (f->kind == CONFIG_SIZE)
        rc = size_parse(n->text, &size, &err);
    else if (n->quoted || !scalar_to_integer(n->text, &v))
        rc = err_set(&err, -EINVAL, "must be a whole number, not \"" STR_FMT "\"",
                     STR_ARG(config_truncate_for_error(n->text)));
    if (f->kind == CONFIG_SIZE && rc == 0) {
        if (size > INT64_MAX)
            rc = err_set(&err, -ERANGE, "size is out of range");
        v = (int64_t)size;
    }
    if (rc < 0)
        config_error(l, n->line, "%s: %s", f->name, err.text);
    else if (in_bounds(l, f, n->line, v))
        memcpy(to, &v, sizeof(v)); /* The member is an int64_t or a uint64_t. */
}

static void set_word(struct config_loader *l, const struct config_field *f,
                     const struct yaml_node *n, void *to)
{
    struct buf b CLEARED = BUF_EMPTY;
    unsigned i = 0;

    for (; i < ARRAY_SIZE(f->words) && f->words[i] != NULL; i++) {
        if (str_eq_c(n->text, f->words[i]))
            break;
        buf_add_fmt(&b, "%s%s", i > 0 ? " or " : "", f->words[i]);
    }
    if (i == ARRAY_SIZE(f->words) || f->words[i] == NULL)
        config_error(l, n->line, "%s must be " STR_FMT, f->name, STR_ARG(buf_str(&b)));
    else if (f->size == sizeof(bool))
        *(bool *)to = i > 0;
    else
        *(unsigned *)to = i;
}

static void set_float(struct config_loader *l, const struct config_field *f,
                      const struct yaml_node *n, double *to)
{
    int64_t whole;
    double v = 0;

    if (!n->quoted && scalar_to_i64(n->text, &whole))
        *to = (double)whole;
    else if (!n->quoted && scalar_to_float(n->text, &v))
        *to = v;
    else
        config_error(l, n->line, "%s must be a number, not \"" STR_FMT "\"", f->name,
                     STR_ARG(config_truncate_for_error(n->text)));
}

/* Returns true, with a warning, if a secret URL is the placeholder <secret>. The placeholder is
 * accepted so that a dumped configuration can be loaded again. */
static bool is_placeholder(struct config_loader *l, const struct config_field *f,
                           const struct yaml_node *n)
{
    if (f->kind == CONFIG_URL || !str_eq(n->text, STR("<secret>")))
        return false;
    config_warn(l, n->line,
                "%s is set to the placeholder <secret>, so sending to it will fail; replace it "
                "with the real URL",
                f->name);
    return true;
}

static void set_url(struct config_loader *l, const struct config_field *f,
                    const struct yaml_node *n, struct str *to)
{
    struct err err = {0};

    *to = arena_str(l->arena, n->text);
    if (is_placeholder(l, f, n) || (n->text.n == 0 && f->kind == CONFIG_TEMPLATE_URL))
        return;
    if (f->kind == CONFIG_TEMPLATE_URL && str_contains(n->text, STR("{{")))
        return; /* The URL is a template, which the integration parses later. */
    if (config_check_url(n->text, &err) < 0)
        config_error(l, n->line, "%s: %s%s", f->name,
                     f->kind == CONFIG_TEMPLATE_URL ? "invalid URL: " : "", err.text);
}

static void set_checked(struct config_loader *l, const struct config_field *f,
                        const struct yaml_node *n, struct str *to,
                        int (*check)(struct str, struct err *))
{
    struct err err = {0};

    if (n->text.n > 0 && check(n->text, &err) < 0)
        config_error(l, n->line, "%s: %s", f->name, err.text);
    *to = arena_str(l->arena, n->text);
}

void config_set_value(struct config_loader *l, const struct config_field *f,
                      const struct yaml_node *n, void *to)
{
    if (!has_kind(l, n, YAML_SCALAR, f->name))
        return;
    if (l->resolve_path != NULL && (f->kind == CONFIG_PATH || f->kind == CONFIG_FILE)) {
        *(struct str *)to = l->resolve_path(l, n->line, n->text);
        return;
    }
    switch (f->kind) {
    case CONFIG_BOOL:
        *(bool *)to = config_bool(l, n, f->name);
        break;
    case CONFIG_MAYBE:
        *(enum config_maybe *)to = config_bool(l, n, f->name) ? CONFIG_YES : CONFIG_NO;
        break;
    case CONFIG_WORD:
        set_word(l, f, n, to);
        break;
    case CONFIG_FLOAT:
        set_float(l, f, n, to);
        break;
    case CONFIG_URL:
    case CONFIG_SECRET_URL:
    case CONFIG_TEMPLATE_URL:
        set_url(l, f, n, to);
        break;
    case CONFIG_PROXY_URL:
        set_checked(l, f, n, to, config_check_proxy_url);
        break;
    case CONFIG_HOSTPORT:
        set_checked(l, f, n, to, config_check_hostport);
        break;
    case CONFIG_PATH:
        *(struct str *)to = config_path(l, n->text);
        break;
    case CONFIG_STR:
    case CONFIG_SECRET:
    case CONFIG_FILE:
        *(struct str *)to = arena_str(l->arena, n->text);
        break;
    default:
        set_number(l, f, n, to);
    }
}
