#include "common/core/model/matcher_contradictions.h"

#define COMPARED_MAX 200 /* Lists with more matchers than this are not checked. */

static bool is_meta(char c)
{
    return c != '\0' && strchr(".*+?()[]{}|^$", c) != NULL;
}

/* Strips a single group that encloses the whole pattern, as in (a|b) or (?:a|b). */
static struct str strip_outer_group(struct str s)
{
    if (s.n < 2 || s.p[0] != '(' || s.p[s.n - 1] != ')' || (s.n > 2 && s.p[s.n - 2] == '\\'))
        return s;

    struct str inside = str_sub(s, str_starts(s, STR("(?:")) ? 3 : 1, s.n - 1);

    for (size_t i = 0; i < inside.n; i++) {
        if (inside.p[i] == '(' || inside.p[i] == ')' || inside.p[i] == '?')
            return s;
    }
    return inside;
}

/* Returns the exact value or the literal prefix that one regex alternative matches. */
static struct matcher_form form_of(struct arena *a, struct str alternative)
{
    char *text = arena_alloc_raw(a, alternative.n + 1);
    /* `last` is the offset in `text` of the last literal character. */
    size_t n = 0, i = 0, last = 0;

    while (i < alternative.n) {
        char c = alternative.p[i];

        if (c == '\\' && i + 1 < alternative.n &&
            strchr(".-_+*?|()[]{}^$\\/", alternative.p[i + 1]) != NULL &&
            alternative.p[i + 1] != '\0') {
            c = alternative.p[++i];
        } else if (c == '\\' || is_meta(c)) {
            bool optional = c == '*' || c == '?' || c == '{';

            return (struct matcher_form){.text = {text, optional ? last : n}, .exact = false};
        }
        if (((uint8_t)c & 0xC0) != 0x80)
            last = n;
        text[n++] = c;
        i++;
    }
    return (struct matcher_form){.text = {text, n}, .exact = true};
}

struct matcher_forms matcher_forms(struct arena *a, const struct matcher *m)
{
    struct matcher_forms f = {0};
    struct str s = m->op == MATCH_RE ? strip_outer_group(m->value) : m->value;
    size_t bars = 0, start = 0;
    bool nested = false;

    if (m->op == MATCH_NE || m->op == MATCH_NRE)
        return f;
    if (m->op == MATCH_EQ) {
        f.v = ARENA_NEW(a, struct matcher_form);
        f.v[f.n++] = (struct matcher_form){.text = s, .exact = true};
        return f;
    }
    for (size_t i = 0; i < s.n; i++) {
        nested = nested || s.p[i] == '(' || s.p[i] == '[';
        bars += s.p[i] == '|';
        i += s.p[i] == '\\';
    }
    if (nested && bars > 0) /* A "|" may be inside a group or class, so give up. */
        return f;
    f.v = ARENA_ARRAY(a, struct matcher_form, bars + 1);
    for (size_t i = 0; i <= s.n; i++) {
        if (i == s.n || s.p[i] == '|') {
            f.v[f.n++] = form_of(a, str_sub(s, start, i));
            start = i + 1;
        } else if (s.p[i] == '\\' && i + 1 < s.n) {
            i++;
        }
    }
    return f;
}

static bool all_exact(const struct matcher_forms *f)
{
    for (size_t i = 0; i < f->n; i++) {
        if (!f->v[i].exact)
            return false;
    }
    return f->n > 0;
}

static bool compatible(const struct matcher_form *a, const struct matcher_form *b)
{
    if (a->exact && b->exact)
        return str_eq(a->text, b->text);
    if (a->exact)
        return str_starts(a->text, b->text);
    return str_starts(b->text, a->text) || (!b->exact && str_starts(a->text, b->text));
}

static bool matches_any_value(const struct matcher *m, const struct matcher_forms *values)
{
    for (size_t i = 0; i < values->n; i++) {
        struct label label = {.name = m->name, .value = values->v[i].text};

        if (matcher_matches(m, (struct labels){.v = &label, .n = 1}))
            return true;
    }
    return false;
}

bool matcher_contradicts(const struct matcher *a, const struct matcher_forms *fa,
                         const struct matcher *b, const struct matcher_forms *fb)
{
    if (fa->n == 0 || fb->n == 0)
        return (all_exact(fa) && !matches_any_value(b, fa)) ||
               (all_exact(fb) && !matches_any_value(a, fb));
    for (size_t i = 0; i < fa->n; i++) {
        for (size_t k = 0; k < fb->n; k++) {
            if (compatible(&fa->v[i], &fb->v[k]))
                /* The prefixes overlap, but the exact values may still fail the other matcher. */
                return (all_exact(fa) && !matches_any_value(b, fa)) ||
                       (all_exact(fb) && !matches_any_value(a, fb));
        }
    }
    return true;
}

struct str matchers_contradiction(const struct matchers *m, struct arena *a)
{
    struct matcher_forms *forms = ARENA_ARRAY(a, struct matcher_forms, m->n);

    for (size_t i = 0; i < m->n && m->n <= COMPARED_MAX; i++) {
        forms[i] = matcher_forms(a, &m->v[i]);
        for (size_t k = 0; k < i; k++) {
            if (str_eq(m->v[i].name, m->v[k].name) &&
                matcher_contradicts(&m->v[k], &forms[k], &m->v[i], &forms[i]))
                return arena_fmt(a, "no alert can match both " STR_FMT " and " STR_FMT,
                                 STR_ARG(matcher_text(&m->v[k], a)),
                                 STR_ARG(matcher_text(&m->v[i], a)));
        }
    }
    return STR_EMPTY;
}
