/* Selects the classic or UTF-8 matcher parser according to the mode, and records a note on each
 * matcher if the two parsers disagree. */
#include "common/core/model/matcher_syntax.h"

#include <errno.h>

static bool matchers_equal(const struct matchers *a, const struct matchers *b)
{
    if (a->n != b->n)
        return false;
    for (size_t i = 0; i < a->n; i++) {
        if (!matcher_eq(&a->v[i], &b->v[i]))
            return false;
    }
    return true;
}

static void append(struct matchers *to, struct matchers *from, enum matcher_note note,
                   struct arena *a)
{
    for (size_t i = 0; i < from->n; i++) {
        from->v[i].note = note;
        matchers_add(to, from->v[i], a);
    }
    *from = (struct matchers){0}; /* `to` owns the regexes from here on. */
}

/* Moves the regexes that the classic parser took over before it failed back to the UTF-8 result. */
static void return_regexes(struct matchers *classic, struct matchers *utf8)
{
    for (size_t i = 0; i < classic->n && i < utf8->n; i++) {
        enum matcher_op op = utf8->v[i].op;

        if (utf8->v[i].regex == NULL && (op == MATCH_RE || op == MATCH_NRE)) {
            utf8->v[i].regex = classic->v[i].regex;
            classic->v[i].regex = NULL;
        }
    }
}

static int read_fallback(struct str text, size_t regex_size_max, struct arena *a,
                         struct matchers *ret, struct err *err)
{
    struct matchers utf8 = {0}, classic = {0};
    int utf8_rc = matchers_read_utf8(text, regex_size_max, a, &utf8, NULL);
    int classic_rc = matchers_read_classic(text, regex_size_max, &utf8, a, &classic, err);
    int rc = 0;

    if (utf8_rc < 0 && classic_rc < 0) {
        rc = classic_rc;
    } else if (utf8_rc < 0) {
        append(ret, &classic, MATCHER_INCOMPATIBLE, a);
    } else if (classic_rc < 0) {
        return_regexes(&classic, &utf8);
        append(ret, &utf8, MATCHER_FINE, a);
    } else {
        append(ret, &classic, matchers_equal(&utf8, &classic) ? MATCHER_FINE : MATCHER_DISAGREEMENT,
               a);
    }
    matchers_clear(&utf8);
    matchers_clear(&classic);
    return rc;
}

static int parse_list(struct str text, enum matcher_mode mode, size_t regex_size_max,
                      struct arena *a, struct matchers *ret, struct err *err)
{
    struct matchers parsed = {0};
    int rc;

    if (mode == MATCHER_FALLBACK)
        return read_fallback(text, regex_size_max, a, ret, err);
    if (mode == MATCHER_CLASSIC)
        rc = matchers_read_classic(text, regex_size_max, NULL, a, &parsed, err);
    else
        rc = matchers_read_utf8(text, regex_size_max, a, &parsed, err);
    if (rc == 0)
        append(ret, &parsed, MATCHER_FINE, a);
    matchers_clear(&parsed);
    return rc;
}

int matchers_parse(struct str text, enum matcher_mode mode, struct arena *a, struct matchers *ret,
                   struct err *err)
{
    return parse_list(text, mode, SIZE_MAX, a, ret, err);
}

static int parse_one_utf8(struct str text, struct arena *a, struct matcher *ret, struct err *err)
{
    struct matchers parsed = {0};
    int rc = matchers_read_utf8(text, FILTER_REGEX_SIZE_MAX, a, &parsed, err);

    if (rc == 0 && parsed.n == 0)
        rc = err_set(err, -EINVAL, "no matchers");
    else if (rc == 0 && parsed.n > 1)
        rc = err_set(err, -EINVAL, "expected 1 matcher, found %zu", parsed.n);
    if (rc == 0) {
        *ret = parsed.v[0];
        parsed.n = 0;
    }
    matchers_clear(&parsed);
    return rc;
}

static int parse_one_fallback(struct str text, struct arena *a, struct matcher *ret,
                              struct err *err)
{
    struct matcher utf8 = {0}, classic = {0};
    int utf8_rc = parse_one_utf8(text, a, &utf8, NULL);
    int classic_rc = matcher_read_classic(text, &utf8, a, &classic, err);

    if (utf8_rc < 0 && classic_rc < 0)
        return classic_rc;
    if (classic_rc < 0) { /* The classic parser failed, so `utf8` still owns its regex. */
        *ret = utf8;
        return 0;
    }
    if (utf8_rc < 0)
        classic.note = MATCHER_INCOMPATIBLE;
    else if (!matcher_eq(&utf8, &classic))
        classic.note = MATCHER_DISAGREEMENT;
    matcher_clear(&utf8);
    *ret = classic;
    return 0;
}

int matcher_parse(struct str text, enum matcher_mode mode, struct arena *a, struct matcher *ret,
                  struct err *err)
{
    if (mode == MATCHER_CLASSIC)
        return matcher_read_classic(text, NULL, a, ret, err);
    if (str_starts(text, STR("{")) || str_ends(text, STR("}")))
        return err_set(err, -EINVAL, "unexpected open or close brace: " STR_FMT, STR_ARG(text));
    if (mode == MATCHER_UTF8)
        return parse_one_utf8(text, a, ret, err);
    return parse_one_fallback(text, a, ret, err);
}

static int check_filter_size(const struct matchers *m, struct err *err)
{
    size_t regex_total = 0;

    if (m->n > FILTER_MATCHERS_MAX)
        return err_set(err, -E2BIG, "too many matchers (maximum %d)", FILTER_MATCHERS_MAX);
    for (size_t i = 0; i < m->n; i++)
        regex_total += regex_size(m->v[i].regex);
    return regex_total > FILTER_REGEX_SIZE_MAX ? err_set(err, -E2BIG, MATCHERS_TOO_COMPLEX) : 0;
}

int matchers_parse_filter(struct str text, enum matcher_mode mode, struct arena *a,
                          struct matchers *ret, struct err *err)
{
    struct str trimmed = str_trim(text);
    struct matcher one = {0};
    int rc = -EINVAL;

    if (str_starts(trimmed, STR("{")) && str_ends(trimmed, STR("}")))
        rc = parse_list(text, mode, FILTER_REGEX_SIZE_MAX, a, ret, NULL);
    if (rc == -E2BIG)
        return err_set(err, rc, MATCHERS_TOO_COMPLEX);
    if (rc < 0) {
        rc = matcher_parse(text, mode, a, &one, err);
        if (rc < 0)
            return rc;
        matchers_add(ret, one, a);
    }
    return check_filter_size(ret, err);
}
