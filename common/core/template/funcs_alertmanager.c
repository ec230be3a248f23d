/* Implements the template functions that Alertmanager adds to Go's. */
#include "common/base/ascii_and_encodings.h"
#include "common/base/text/float_text.h"
#include "common/base/text/regex.h"
#include "common/base/text/time_text.h"
#include "common/base/utf8.h"
#include "common/core/template/data.h"
#include "common/core/template/exec.h"
#include "common/core/template/format.h"
#include "common/core/template/funcs.h"
#include "common/core/template/text/unicode.h"

#include <math.h>
#include <unicase.h>
#include <unictype.h>

/* Implements toLower (variant 0) and toUpper (variant 1). */
static int fn_change_case(struct tv_call *c)
{
    struct str s = c->args[0].s;

    while (s.n > 0) {
        uint32_t rune;
        size_t n = utf8_decode(s, &rune);

        utf8_encode(&c->text, c->variant == 0 ? uc_tolower(rune) : uc_toupper(rune));
        s = str_sub(s, n, s.n);
    }
    return exec_return_text(c);
}

static int fn_title(struct tv_call *c)
{
    struct str s = c->args[0].s;
    bool in_word = false; /* True once the current word's first letter has been capitalized. */

    while (s.n > 0) {
        uint32_t rune;
        size_t n = utf8_decode(s, &rune);

        s = str_sub(s, n, s.n);
        if (uc_is_property_cased(rune)) {
            utf8_encode(&c->text, in_word ? uc_tolower(rune) : uc_totitle(rune));
            in_word = true;
        } else {
            utf8_encode(&c->text, rune);
            in_word = in_word && unicode_in_word(rune);
        }
    }
    return exec_return_text(c);
}

static int fn_trim_space(struct tv_call *c)
{
    c->ret = tv_str(unicode_trim(c->args[0].s));
    return 0;
}

static int join(struct tv_call *c, struct str separator, struct tv list)
{
    for (size_t i = 0; i < list.list.n && !c->text.overflow; i++) {
        if (i > 0)
            buf_add_str(&c->text, separator);
        format_value(&c->text, list.list.v[i]);
    }
    return exec_return_text(c);
}

static int fn_join(struct tv_call *c)
{
    struct tv list = c->args[1];

    if (tv_is_nil(list))
        list = tv_list(TVT_LIST, NULL, 0);
    if (tv_kind(list) != TV_LIST)
        return tv_fail(c, "join expects a slice or array, got %s", tv_type_name(list));
    return join(c, c->args[0].s, list);
}

static int method_join(struct tv_call *c)
{
    return join(c, c->args[0].s, c->self);
}

#define REGEX_COMPILE_STEPS 500
#define REGEX_BYTES_PER_STEP 4

/* Compiles the first argument for a search in `text`. The result is cached, because templates often
 * match in a loop. */
static int compile_regex(struct tv_call *c, struct str text, struct regex **ret, struct err *err)
{
    struct exec *x = c->x;
    size_t slot = x->regexes_compiled % ARRAY_SIZE(x->regexes);

    exec_charge(x, text.n / REGEX_BYTES_PER_STEP);
    for (size_t i = 0; i < ARRAY_SIZE(x->regexes); i++) {
        *ret = x->regexes[i].compiled;
        if (*ret != NULL && str_eq(x->regexes[i].pattern, c->args[0].s))
            return 0;
    }
    if (regex_new_search(c->args[0].s, ret, err) < 0)
        return -EINVAL;
    if (x->regexes_compiled++ >= ARRAY_SIZE(x->regexes))
        exec_charge(x, REGEX_COMPILE_STEPS + c->args[0].s.n);
    regex_free(x->regexes[slot].compiled);
    x->regexes[slot].pattern = c->args[0].s;
    x->regexes[slot].compiled = *ret;
    return 0;
}

static int fn_match(struct tv_call *c)
{
    struct regex *r;
    struct err err = {0};

    if (compile_regex(c, c->args[1].s, &r, &err) < 0)
        return tv_fail(c, "error parsing regexp: %s", err.text);
    c->ret = tv_bool(regex_match(r, c->args[1].s));
    return 0;
}

static int fn_re_replace_all(struct tv_call *c)
{
    struct regex *r;
    struct err err = {0};

    if (compile_regex(c, c->args[2].s, &r, &err) < 0)
        return tv_fail(c, "regexp: Compile(`" STR_FMT "`): error parsing regexp: %s",
                       STR_ARG(str_sub(c->args[0].s, 0, 200)), err.text);
    regex_replace_all(r, c->args[2].s, c->args[1].s, &c->text);
    return exec_return_text(c);
}

static int fn_mark_safe(struct tv_call *c)
{
    c->ret = tv_str_as((enum tv_type)c->variant, c->args[0].s);
    return 0;
}

static int fn_url_unescape(struct tv_call *c)
{
    struct str s = c->args[0].s;
    size_t error_offset;

    if (url_unescape(&c->text, s, true, &error_offset))
        return exec_return_text(c);
    return tv_fail(c, "invalid URL escape \"" STR_FMT "\"",
                   STR_ARG(str_sub(s, error_offset, error_offset + 3)));
}

static int fn_route_labels(struct tv_call *c)
{
    struct str text = STR_EMPTY;
    int rc = exec_route_label(c, c->args[0].s, &text);

    c->ret = tv_str(text);
    return rc;
}

static int fn_date(struct tv_call *c)
{
    go_time_format(&c->text, c->args[0].s, *c->args[1].time);
    return exec_return_text(c);
}

static int fn_tz(struct tv_call *c)
{
    struct go_time t = *c->args[1].time;
    int rc = exec_locate(c, c->args[0].s, &t);

    c->ret = tv_time(c->arena, t);
    return rc;
}

static int fn_now(struct tv_call *c)
{
    struct go_time t = go_time_from_ms(c->x->env->now.wall_ms);
    int rc = exec_locate(c, STR("Local"), &t);

    c->ret = tv_time(c->arena, t);
    return rc;
}

static int fn_since(struct tv_call *c)
{
    struct go_time now = go_time_from_ms(c->x->env->now.wall_ms);

    c->ret = tv_int_as(TVT_DURATION, go_time_sub(now, *c->args[0].time));
    return 0;
}

/* Implements addDuration, which returns the sum in Unix milliseconds. The time and the duration can
 * be passed in either order. */
static int fn_add_duration(struct tv_call *c)
{
    bool time_first = tv_kind(c->args[0]) == TV_TIME;
    struct tv time = c->args[time_first ? 0 : 1], duration = c->args[time_first ? 1 : 0];
    struct err err = {0};
    int64_t ms;

    if (tv_kind(time) != TV_TIME || duration.type != TVT_STRING)
        return tv_fail(c, "addDuration expects a duration such as \"-30m\" and a time");
    if (go_duration_parse(duration.s, &ms, &err) < 0)
        return tv_fail(c, "%s", err.text);
    c->ret = tv_int_as(TVT_INT64, (int64_t)((uint64_t)time.time->sec * MS_PER_S +
                                            (uint64_t)(time.time->nsec / 1000000 + ms)));
    return 0;
}

/* Implements toDate (variant 0), which returns the zero time on an error, and mustToDate (variant
 * 1). */
static int fn_to_date(struct tv_call *c)
{
    struct err err = {0};
    struct go_time t = go_time_zero();

    if (go_time_parse(&t, c->args[0].s, c->args[1].s, &err) < 0 && c->variant == 1)
        return tv_fail(c, "%s", err.text);
    c->ret = tv_time(c->arena, t);
    return 0;
}

static int to_float(struct tv_call *c, struct tv v, double *ret)
{
    switch (tv_kind(v)) {
    case TV_FLOAT:
        *ret = v.f;
        return 0;
    case TV_INT:
        *ret = v.type == TVT_DURATION ? (double)v.i / 1e9 : (double)v.i;
        return 0;
    case TV_STRING:
        if (v.type == TVT_STRING && float_parse(v.s, ret))
            return 0;
        if (v.type == TVT_STRING)
            return tv_fail(c, "strconv.ParseFloat: parsing \"" STR_FMT "\": invalid syntax",
                           STR_ARG(v.s));
        break;
    default:
        break;
    }
    return tv_fail(c, "can't convert %s to float", tv_type_name(v));
}

static void humanize(struct buf *b, double v)
{
    static const char *const small[] = {"m", "u", "n", "p", "f", "a", "z", "y"};
    double size = v < 0 ? -v : v;
    const char *prefix = "";
    uint64_t s;

    if (isnan(v) || isinf(v)) {
        format_float(b, v);
        return;
    }
    if (size == 0) {
        buf_add_str(b, STR("0s"));
        return;
    }
    if (size < 60) {
        for (size_t i = 0; i < ARRAY_SIZE(small) && size < 1; i++) {
            prefix = small[i];
            size *= 1000;
        }
        /* %.4g gives the same output in C as in Go. */
        buf_add_fmt(b, "%.4g%ss", v < 0 ? -size : size, prefix);
        return;
    }
    s = size < 9e18 ? (uint64_t)size : UINT64_C(9000000000000000000);
    if (v < 0)
        buf_add_char(b, '-');
    if (s >= 86400)
        buf_add_fmt(b, "%llud ", (unsigned long long)(s / 86400));
    if (s >= 3600)
        buf_add_fmt(b, "%lluh ", (unsigned long long)(s / 3600 % 24));
    buf_add_fmt(b, "%llum %llus", (unsigned long long)(s / 60 % 60), (unsigned long long)(s % 60));
}

static int fn_humanize_duration(struct tv_call *c)
{
    double v = 0;
    int rc = to_float(c, c->args[0], &v);

    if (rc < 0)
        return rc;
    humanize(&c->text, v);
    return exec_return_text(c);
}

static int fn_to_json(struct tv_call *c)
{
    return format_json(&c->text, c->args[0]) ? exec_return_text(c)
                                             : tv_fail(c, "json: unsupported value");
}

static int fn_base64_encode(struct tv_call *c)
{
    base64_add(&c->text, c->args[0].s, true);
    return exec_return_text(c);
}

static int fn_base64_decode(struct tv_call *c)
{
    size_t error_offset;

    if (base64_read(&c->text, c->args[0].s, true, &error_offset))
        return exec_return_text(c);
    return tv_fail(c, "illegal base64 data at input byte %zu", error_offset);
}

static int fn_list(struct tv_call *c)
{
    c->ret = tv_list((enum tv_type)c->variant, c->args, c->n);
    return 0;
}

static int fn_append(struct tv_call *c)
{
    struct tv to = c->args[0];
    const struct tv *v = exec_grow(c->x, &c->x->lists, to.list.v, to.list.n, c->args + 1, c->n - 1,
                                   sizeof(struct tv));

    c->ret = tv_list(TVT_LIST, v, to.list.n + c->n - 1);
    return 0;
}

static int fn_dict(struct tv_call *c)
{
    struct tv_entry *v = ARENA_ARRAY(c->arena, struct tv_entry, c->n / 2);

    if (c->n % 2 != 0)
        return tv_fail(c, "dict requires an even number of arguments");
    for (size_t i = 0; i < c->n / 2; i++) {
        if (c->args[2 * i].type != TVT_STRING)
            return tv_fail(c, "dict keys must be strings");
        v[i] = (struct tv_entry){.key = c->args[2 * i].s, .value = c->args[2 * i + 1]};
    }
    c->ret = (struct tv){.type = TVT_DICT, .map = {.v = v, .n = tv_map_sort(v, c->n / 2)}};
    return 0;
}

/* Implements __tocsin_page, which is true if its argument is the data of a page or follow-up. It is
 * meant for the default templates (defaults/defaults.h). User templates test .Incident instead. */
static int fn_page(struct tv_call *c)
{
    const struct tv v = c->args[0];

    c->ret = tv_bool(v.type == TVT_DATA && tv_truth(v.fields[DATA_FIELDS]));
    return 0;
}

/* Implements __tocsin_lines, which splits a text into its lines and drops the empty ones. */
static int fn_lines(struct tv_call *c)
{
    struct str rest = c->args[0].s, line;
    size_t n = 1;
    struct tv *v;

    for (size_t i = 0; i < rest.n; i++)
        n += rest.p[i] == '\n';
    v = ARENA_ARRAY(c->arena, struct tv, n);
    for (n = 0; str_split(&rest, '\n', &line);) {
        if (line.n > 0)
            v[n++] = tv_str(line);
    }
    c->ret = tv_list(TVT_STRINGS, v, n);
    return 0;
}

#define S PARAM_STRING

const struct tv_func funcs_alertmanager[] = {
    {"toUpper", {S}, 1, false, fn_change_case, 1},
    {"toLower", {S}, 1, false, fn_change_case, 0},
    {"title", {S}, 1, false, fn_title},
    {"trimSpace", {S}, 1, false, fn_trim_space},
    {"join", {S, PARAM_ANY}, 2, false, fn_join},
    {"match", {S, S}, 2, false, fn_match},
    {"reReplaceAll", {S, S, S}, 3, false, fn_re_replace_all},
    {"safeHtml", {S}, 1, false, fn_mark_safe, TVT_HTML},
    {"safeUrl", {S}, 1, false, fn_mark_safe, TVT_URL},
    {"urlUnescape", {S}, 1, false, fn_url_unescape},
    {"stringSlice", {S}, 1, true, fn_list, TVT_STRING_LIST},
    {"routeLabels", {S}, 1, false, fn_route_labels},
    {"date", {S, PARAM_TIME}, 2, false, fn_date},
    {"tz", {S, PARAM_TIME}, 2, false, fn_tz},
    {"now", {0}, 0, false, fn_now},
    {"since", {PARAM_TIME}, 1, false, fn_since},
    {"addDuration", {PARAM_ANY, PARAM_ANY}, 2, false, fn_add_duration},
    {"humanizeDuration", {PARAM_ANY}, 1, false, fn_humanize_duration},
    {"toDate", {S, S}, 2, false, fn_to_date, 0},
    {"mustToDate", {S, S}, 2, false, fn_to_date, 1},
    {"toJson", {PARAM_ANY}, 1, false, fn_to_json},
    {"base64encode", {S}, 1, false, fn_base64_encode},
    {"base64decode", {S}, 1, false, fn_base64_decode},
    {"list", {PARAM_ANY}, 1, true, fn_list, TVT_LIST},
    {"append", {PARAM_LIST, PARAM_ANY}, 2, true, fn_append},
    {"dict", {PARAM_ANY}, 1, true, fn_dict},
    {"__tocsin_page", {PARAM_ANY}, 1, false, fn_page},
    {"__tocsin_lines", {S}, 1, false, fn_lines},
    {"__tocsin_include", {S, PARAM_ANY}, 2, false, exec_include},
    {0},
};

const struct tv_func methods_strings[] = {{"Join", {S}, 1, false, method_join}, {0}};
