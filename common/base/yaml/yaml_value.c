#include "common/base/yaml/yaml_value.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/buf.h"
#include "common/base/text/float_text.h"

#include <math.h>
#include <stdckdint.h>

#define TAG_PREFIX "tag:yaml.org,2002:"

static const struct {
    const char *text;
    struct yaml_value value;
} words[] = {
    {"", {.type = YAML_IS_NULL}},
    {"~", {.type = YAML_IS_NULL}},
    {"null", {.type = YAML_IS_NULL}},
    {"Null", {.type = YAML_IS_NULL}},
    {"NULL", {.type = YAML_IS_NULL}},
    {"y", {.type = YAML_IS_BOOL, .b = true}},
    {"Y", {.type = YAML_IS_BOOL, .b = true}},
    {"yes", {.type = YAML_IS_BOOL, .b = true}},
    {"Yes", {.type = YAML_IS_BOOL, .b = true}},
    {"YES", {.type = YAML_IS_BOOL, .b = true}},
    {"on", {.type = YAML_IS_BOOL, .b = true}},
    {"On", {.type = YAML_IS_BOOL, .b = true}},
    {"ON", {.type = YAML_IS_BOOL, .b = true}},
    {"true", {.type = YAML_IS_BOOL, .b = true}},
    {"True", {.type = YAML_IS_BOOL, .b = true}},
    {"TRUE", {.type = YAML_IS_BOOL, .b = true}},
    {"n", {.type = YAML_IS_BOOL}},
    {"N", {.type = YAML_IS_BOOL}},
    {"no", {.type = YAML_IS_BOOL}},
    {"No", {.type = YAML_IS_BOOL}},
    {"NO", {.type = YAML_IS_BOOL}},
    {"off", {.type = YAML_IS_BOOL}},
    {"Off", {.type = YAML_IS_BOOL}},
    {"OFF", {.type = YAML_IS_BOOL}},
    {"false", {.type = YAML_IS_BOOL}},
    {"False", {.type = YAML_IS_BOOL}},
    {"FALSE", {.type = YAML_IS_BOOL}},
    {".nan", {.type = YAML_IS_FLOAT, .f = (double)NAN}},
    {".NaN", {.type = YAML_IS_FLOAT, .f = (double)NAN}},
    {".NAN", {.type = YAML_IS_FLOAT, .f = (double)NAN}},
    {".inf", {.type = YAML_IS_FLOAT, .f = (double)INFINITY}},
    {".Inf", {.type = YAML_IS_FLOAT, .f = (double)INFINITY}},
    {".INF", {.type = YAML_IS_FLOAT, .f = (double)INFINITY}},
    {"+.inf", {.type = YAML_IS_FLOAT, .f = (double)INFINITY}},
    {"+.Inf", {.type = YAML_IS_FLOAT, .f = (double)INFINITY}},
    {"+.INF", {.type = YAML_IS_FLOAT, .f = (double)INFINITY}},
    {"-.inf", {.type = YAML_IS_FLOAT, .f = -(double)INFINITY}},
    {"-.Inf", {.type = YAML_IS_FLOAT, .f = -(double)INFINITY}},
    {"-.INF", {.type = YAML_IS_FLOAT, .f = -(double)INFINITY}},
};

#define WORD_BYTES_MAX 5

static bool is_sign(char c)
{
    return c == '+' || c == '-';
}

/* ---- Integers ---- */

static unsigned parse_base(struct str *s)
{
    char c = (char)(s->n > 1 ? s->p[1] | 0x20 : '\0');

    if (s->n < 2 || s->p[0] != '0')
        return 10;
    if (s->n > 2 && (c == 'x' || c == 'b' || c == 'o')) {
        *s = str_sub(*s, 2, s->n);
        return c == 'x' ? 16 : c == 'b' ? 2 : 8;
    }
    *s = str_sub(*s, 1, s->n);
    return 8;
}

static bool to_magnitude(struct str s, unsigned base, uint64_t *ret)
{
    uint64_t v = 0;

    for (size_t i = 0; i < s.n; i++) {
        /* For a non-digit, -1 wraps around and exceeds every base. */
        unsigned d = (unsigned)hex_digit(s.p[i]);

        if (d >= base || ckd_mul(&v, v, base) || ckd_add(&v, v, d))
            return false;
    }
    *ret = v;
    return s.n > 0;
}

static bool to_integer(struct str s, struct yaml_value *ret)
{
    bool sign = s.n > 0 && is_sign(s.p[0]), minus = sign && s.p[0] == '-';
    uint64_t v;
    unsigned base;

    if (sign)
        s = str_sub(s, 1, s.n);
    base = parse_base(&s);
    if (!to_magnitude(s, base, &v))
        return false;
    if (v <= INT64_MAX)
        *ret = (struct yaml_value){.type = YAML_IS_INT, .i = minus ? -(int64_t)v : (int64_t)v};
    else if (minus && v == (uint64_t)INT64_MAX + 1)
        *ret = (struct yaml_value){.type = YAML_IS_INT, .i = INT64_MIN};
    else if (!sign)
        *ret = (struct yaml_value){.type = YAML_IS_UINT, .u = v};
    else
        return false;
    return true;
}

/* ---- Floats ---- */

static size_t digits_at(struct str s, size_t i)
{
    size_t from = i;

    while (i < s.n && ascii_is_digit(s.p[i]))
        i++;
    return i - from;
}

/* Returns true if s matches [-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)? */
static bool has_float_form(struct str s)
{
    size_t i = s.n > 0 && is_sign(s.p[0]), whole = digits_at(s, i), part = 0, exponent;

    i += whole;
    if (i < s.n && s.p[i] == '.') {
        part = digits_at(s, ++i);
        i += part;
    }
    if (whole == 0 && part == 0)
        return false;
    if (i < s.n && (s.p[i] == 'e' || s.p[i] == 'E')) {
        i++;
        i += i < s.n && is_sign(s.p[i]);
        exponent = digits_at(s, i);
        if (exponent == 0)
            return false;
        i += exponent;
    }
    return i == s.n;
}

/* Cap on parsed exponents, chosen so that the number of digits cannot compensate for it. */
#define EXPONENT_MAX 1000000

/* Returns true if an out-of-range float is too small to represent, and false if it is too large. */
static bool underflows(struct str s)
{
    int64_t place = 0, exponent = 0;
    bool point = false, nonzero = false, minus = false;
    size_t i = s.n > 0 && is_sign(s.p[0]);

    for (; i < s.n && s.p[i] != 'e' && s.p[i] != 'E'; i++) {
        if (s.p[i] == '.') {
            point = true;
            continue;
        }
        nonzero = nonzero || s.p[i] != '0';
        if (point && !nonzero)
            place--;
        else if (!point && nonzero)
            place++;
    }
    for (i++; i < s.n; i++) {
        if (s.p[i] == '-')
            minus = true;
        else if (ascii_is_digit(s.p[i]) && exponent < EXPONENT_MAX)
            exponent = exponent * 10 + (s.p[i] - '0');
    }
    return !nonzero || place + (minus ? -exponent : exponent) < 0;
}

static bool to_float(struct str s, struct yaml_value *ret)
{
    double v;

    if (!has_float_form(s))
        return false;
    if (!float_parse(s, &v)) {
        /* The value is out of range. Go rounds an underflow to zero, but rejects an overflow. */
        if (!underflows(s))
            return false;
        v = s.p[0] == '-' ? -0.0 : 0.0;
    }
    *ret = (struct yaml_value){.type = YAML_IS_FLOAT, .f = v};
    return true;
}

/* If a number starts with a decimal point, Go requires each underscore to be between two digits. In
 * other numbers, it ignores underscores. */
static bool underscores_valid(struct str s)
{
    if (s.p[0] != '.')
        return true;
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] == '_' &&
            (i + 1 == s.n || !ascii_is_digit(s.p[i - 1]) || !ascii_is_digit(s.p[i + 1])))
            return false;
    }
    return true;
}

static struct yaml_value number_or_text(struct str text)
{
    struct yaml_value ret = {.type = YAML_IS_TEXT};
    struct buf plain CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] != '_')
            buf_add_char(&plain, text.p[i]);
    }
    if (underscores_valid(text) && (text.p[0] == '.' || !to_integer(buf_str(&plain), &ret)))
        (void)to_float(buf_str(&plain), &ret);
    return ret;
}

static bool may_be_number(struct str text)
{
    for (size_t i = 0; i < text.n; i++) {
        if (!ascii_is_digit(text.p[i]) && text.p[i] != '_' && text.p[i] != '.' &&
            !is_sign(text.p[i]) && strchr("abcdefoxABCDEFOX", text.p[i]) == NULL)
            return false;
    }
    return ascii_is_digit(text.p[0]) || is_sign(text.p[0]) || text.p[0] == '.';
}

struct yaml_value yaml_resolve_plain(struct str text)
{
    for (size_t i = 0; text.n <= WORD_BYTES_MAX && i < ARRAY_SIZE(words); i++) {
        if (str_eq_c(text, words[i].text))
            return words[i].value;
    }
    return text.n > 0 && may_be_number(text) ? number_or_text(text)
                                             : (struct yaml_value){.type = YAML_IS_TEXT};
}

/* ---- Tags ---- */

bool yaml_resolve(const struct yaml_node *n, struct yaml_value *ret)
{
    static const struct {
        const char *tag;
        unsigned types; /* Bit mask of the allowed enum yaml_type values. */
    } tags[] = {
        {TAG_PREFIX "bool", 1U << YAML_IS_BOOL},
        {TAG_PREFIX "int", 1U << YAML_IS_INT | 1U << YAML_IS_UINT},
        {TAG_PREFIX "float", 1U << YAML_IS_FLOAT | 1U << YAML_IS_INT},
        {TAG_PREFIX "null", 1U << YAML_IS_NULL},
    };

    *ret = (struct yaml_value){.type = YAML_IS_TEXT};
    if (n->tag == NULL) {
        if (!n->quoted)
            *ret = yaml_resolve_plain(n->text);
        return true;
    }
    for (size_t i = 0; i < ARRAY_SIZE(tags); i++) {
        if (strcmp(n->tag, tags[i].tag) != 0)
            continue;
        *ret = yaml_resolve_plain(n->text);
        if ((tags[i].types >> ret->type & 1) == 0)
            return false;
        if (strcmp(n->tag, TAG_PREFIX "float") == 0 && ret->type == YAML_IS_INT)
            *ret = (struct yaml_value){.type = YAML_IS_FLOAT, .f = (double)ret->i};
    }
    return true;
}

bool yaml_decode_binary(struct str text, struct arena *a, struct str *ret)
{
    struct buf b CLEARED = BUF_EMPTY;
    bool good = base64_read(&b, text, false, NULL);

    if (good)
        *ret = arena_str(a, buf_str(&b));
    return good;
}
