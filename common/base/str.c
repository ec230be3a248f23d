#include "common/base/str.h"

#include "common/base/ascii_and_encodings.h"

#include <stdckdint.h>
#include <stdio.h>

static bool is_space(char c)
{
    return c == ' ' || (c >= '\t' && c <= '\r');
}

int str_cmp(struct str a, struct str b)
{
    size_t n = a.n < b.n ? a.n : b.n;
    int order;

    if (n != 0 && a.p[0] != b.p[0]) /* Fast path for label names, which mostly differ here. */
        return (uint8_t)a.p[0] - (uint8_t)b.p[0];
    order = n != 0 ? memcmp(a.p, b.p, n) : 0;
    return order != 0 ? order : (a.n > b.n) - (a.n < b.n);
}

bool str_eq_nocase(struct str a, struct str b)
{
    if (a.n != b.n)
        return false;
    if (str_eq(a, b)) /* Fast path for the common case. */
        return true;
    for (size_t i = 0; i < a.n; i++)
        if (ascii_lower(a.p[i]) != ascii_lower(b.p[i]))
            return false;
    return true;
}

bool str_starts(struct str s, struct str prefix)
{
    return s.n >= prefix.n && str_eq(str_sub(s, 0, prefix.n), prefix);
}

bool str_ends(struct str s, struct str suffix)
{
    return s.n >= suffix.n && str_eq(str_sub(s, s.n - suffix.n, s.n), suffix);
}

bool str_contains(struct str s, struct str needle)
{
    return needle.n == 0 || (s.n >= needle.n && memmem(s.p, s.n, needle.p, needle.n) != NULL);
}

size_t str_find_char(struct str s, char c)
{
    const char *at = s.n != 0 ? memchr(s.p, c, s.n) : NULL;

    return at != NULL ? (size_t)(at - s.p) : s.n;
}

size_t str_find_any(struct str s, size_t from, const char *chars)
{
    while (from < s.n && (s.p[from] == '\0' || strchr(chars, s.p[from]) == NULL))
        from++;
    return from;
}

bool str_is_among(struct str s, const struct str *v, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (str_eq(v[i], s))
            return true;
    }
    return false;
}

bool str_consume(struct str *s, char c)
{
    if (s->n == 0 || s->p[0] != c)
        return false;
    *s = str_sub(*s, 1, s->n);
    return true;
}

void str_copy(char *to, size_t size, struct str s)
{
    if (size == 0)
        return;
    s = str_sub(s, 0, size - 1);
    if (s.n != 0)
        memmove(to, s.p, s.n);
    to[s.n] = '\0';
}

struct str str_trim(struct str s)
{
    while (s.n != 0 && is_space(s.p[0])) {
        s.p++;
        s.n--;
    }
    while (s.n != 0 && is_space(s.p[s.n - 1]))
        s.n--;
    return s;
}

bool str_split(struct str *rest, char sep, struct str *ret_head)
{
    size_t at;

    if (rest->p == NULL)
        return false;
    at = str_find_char(*rest, sep);
    *ret_head = (struct str){.p = rest->p, .n = at};
    *rest = at < rest->n ? (struct str){.p = rest->p + at + 1, .n = rest->n - at - 1}
                         : (struct str){.p = NULL, .n = 0};
    return true;
}

bool str_to_u64(struct str s, uint64_t *ret)
{
    uint64_t v = 0;

    if (s.n == 0)
        return false;
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] < '0' || s.p[i] > '9')
            return false;
        if (i < 19) /* 19 digits cannot overflow. */
            v = v * 10 + (uint64_t)(s.p[i] - '0');
        else if (ckd_mul(&v, v, (uint64_t)10) || ckd_add(&v, v, (uint64_t)(s.p[i] - '0')))
            return false;
    }
    *ret = v;
    return true;
}

bool str_to_i64(struct str s, int64_t *ret)
{
    bool negative = s.n != 0 && s.p[0] == '-';
    uint64_t magnitude;

    if (!str_to_u64(negative ? str_sub(s, 1, s.n) : s, &magnitude))
        return false;
    if (magnitude > (uint64_t)INT64_MAX + negative)
        return false;
    *ret = (int64_t)(negative ? -magnitude : magnitude);
    return true;
}

bool str_to_hex_u64(struct str s, uint64_t *ret)
{
    uint64_t v = 0;

    if (s.n != 16)
        return false;
    for (size_t i = 0; i < s.n; i++) {
        int digit = hex_digit(s.p[i]);

        if (digit < 0)
            return false;
        v = v << 4 | (uint64_t)digit;
    }
    *ret = v;
    return true;
}
