#include "common/core/model/regex_prefixes.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/buf.h"
#include "common/base/utf8.h"

struct literal_list {
    struct arena *arena;
    struct literal *v;
    size_t n;
};

#define NESTING_MAX 8
#define GROUPS_EXPANDED_MAX 3

/* Returns the index just past the character class that starts at i, or 0 if its end cannot be
 * determined. */
static size_t class_end(struct str p, size_t i)
{
    i++;
    if (i < p.n && p.p[i] == '^')
        i++;
    if (i < p.n && p.p[i] == ']') /* A "]" at the start of a class is a literal. */
        i++;
    for (; i < p.n && p.p[i] != ']'; i++) {
        if (p.p[i] == '[') /* This may be a POSIX class such as [:alpha:], so give up. */
            return 0;
        if (p.p[i] == '\\')
            i++;
    }
    return i < p.n ? i + 1 : 0;
}

/* Returns the index just past the escape, class, parenthesis or byte at i, or 0 if the syntax is
 * not supported. */
static size_t element_end(struct str p, size_t i, int *depth)
{
    switch (p.p[i]) {
    case '\\':
        return i + 1 < p.n && p.p[i + 1] != 'Q' ? i + 2 : 0;
    case '[':
        return class_end(p, i);
    case '(':
        if (i + 1 < p.n && p.p[i + 1] == '?' && (i + 2 >= p.n || p.p[i + 2] != ':'))
            return 0; /* Flags are unsupported because they can affect later alternatives. */
        ++*depth;
        return i + 1;
    case ')':
        return --*depth < 0 ? 0 : i + 1;
    default:
        return i + 1;
    }
}

/* Returns the end of the group or alternative that contains i. That is the next ")" at the same
 * depth (or "|" if stop_at_bar is set), or the end of the pattern. */
static size_t part_end(struct str p, size_t i, bool stop_at_bar)
{
    int depth = 0;

    while (i < p.n && !(depth == 0 && (p.p[i] == ')' || (stop_at_bar && p.p[i] == '|'))))
        i = element_end(p, i, &depth);
    return i;
}

static bool is_supported(struct str p)
{
    int depth = 0;

    for (size_t i = 0; i < p.n;) {
        i = element_end(p, i, &depth);
        if (i == 0)
            return false;
    }
    return depth == 0;
}

static bool add_literal(struct literal_list *r, const struct buf *text, bool exact)
{
    if (text->n == 0 || text->overflow || r->n == LITERALS_MAX)
        return false;
    r->v[r->n++] = (struct literal){.text = arena_str(r->arena, buf_str(text)), .exact = exact};
    return true;
}

static bool is_quantifier(char c)
{
    return c == '*' || c == '?' || c == '{'; /* These quantifiers may allow zero repetitions. */
}

static void drop_rune(struct buf *b)
{
    size_t n = b->n;

    while (n > 0 && ((unsigned char)b->p[n - 1] & 0xc0) == 0x80)
        n--;
    if (b->n > 0) {
        b->n = n > 0 ? n - 1 : 0;
        b->p[b->n] = '\0';
    }
}

static bool is_alnum_or_high(char c)
{
    return ascii_is_alnum(c) || (unsigned char)c >= 0x80;
}

/* Returns whether the class at i consists of one ordinary ASCII character, such as "[.]". */
static bool is_single_char_class(struct str alt, size_t i)
{
    return i + 2 < alt.n && alt.p[i + 2] == ']' && (unsigned char)alt.p[i + 1] < 0x80 &&
           str_find_char(STR("^]\\["), alt.p[i + 1]) == 4;
}

/* Appends the literal prefix of `alt` to `run`. Returns true if the whole alternative is
 * literal. */
static bool read_run(struct str alt, struct buf *run)
{
    for (size_t i = 0; i < alt.n; i++) {
        char c = alt.p[i];

        if (is_quantifier(c)) {
            drop_rune(run);
            return false;
        }
        if (c == '\\') {
            if (is_alnum_or_high(alt.p[i + 1]))
                return false; /* An escape such as \d is not a literal. */
            c = alt.p[++i];
        } else if (c == '$') {
            return i + 1 == alt.n;
        } else if (c == '[' &&
                   is_single_char_class(alt, i)) { /* "[.]" is another way to write "\.". */
            c = alt.p[i + 1];
            i += 2;
        } else if (str_find_char(STR(".[(+^"), c) < 5) {
            return false;
        }
        buf_add_char(run, c);
    }
    return true;
}

static bool read_alternatives(struct literal_list *r, struct str p, int nesting);

static bool read_alternative(struct literal_list *r, struct str alt, int nesting)
{
    struct buf run CLEARED = BUF_UP_TO(KIB(4));
    bool exact, whole;

    if (alt.n > 0 && alt.p[0] == '^')
        alt = str_sub(alt, 1, alt.n);
    if (alt.n > 0 && alt.p[0] == '(') {
        size_t from = alt.n > 1 && alt.p[1] == '?' ? 3 : 1, first = r->n;
        size_t end = part_end(str_sub(alt, 0, alt.n), from, false);

        if (end + 1 < alt.n && is_quantifier(alt.p[end + 1]))
            return false;
        if (!read_alternatives(r, str_sub(alt, from, end), nesting + 1))
            return false;
        whole = end + 1 == alt.n || (end + 2 == alt.n && alt.p[end + 1] == '$');
        for (size_t i = first; !whole && i < r->n; i++)
            r->v[i].exact = false;
        return true;
    }
    exact = read_run(alt, &run);
    return add_literal(r, &run, exact);
}

static bool read_alternatives(struct literal_list *r, struct str p, int nesting)
{
    if (nesting > NESTING_MAX)
        return false;
    for (size_t i = 0;; i++) {
        size_t end = part_end(p, i, true);

        if (!read_alternative(r, str_sub(p, i, end), nesting))
            return false;
        if (end == p.n)
            return true;
        i = end;
    }
}

static bool is_redundant(const struct literal *v, size_t n, const struct literal *l)
{
    for (size_t i = 0; i < n; i++) {
        if (&v[i] != l && (v[i].exact ? l->exact && &v[i] < l && str_eq(v[i].text, l->text)
                                      : str_starts(l->text, v[i].text) &&
                                            (l->exact || l->text.n > v[i].text.n || &v[i] < l)))
            return true;
    }
    return false;
}

size_t literals_of(struct str pattern, struct arena *a, struct literal ret[LITERALS_MAX])
{
    struct literal_list r = {.arena = a, .v = ret};
    struct literal kept[LITERALS_MAX];
    size_t n = 0;

    if (!is_supported(pattern) || !read_alternatives(&r, pattern, 0))
        return 0;
    for (size_t i = 0; i < r.n; i++) {
        if (!is_redundant(ret, r.n, &ret[i]))
            kept[n++] = ret[i];
    }
    memcpy(ret, kept, n * sizeof(*ret));
    return n;
}

/* ---- literal substrings ---- */

struct runs {
    struct arena *arena;
    struct str *v;
    size_t n;
    struct buf run; /* Substring currently being collected. */
    struct str best;
    bool collect_all; /* If true, every substring is added to v instead of only the longest. */
};

static void end_run(struct runs *r)
{
    if (r->collect_all && r->run.n >= LITERAL_SUBSTRING_MIN && r->n < LITERALS_MAX)
        r->v[r->n++] = arena_str(r->arena, buf_str(&r->run));
    else if (r->run.n > r->best.n)
        r->best = arena_str(r->arena, buf_str(&r->run));
    buf_reset(&r->run);
}

/* Returns the index just past the literal character at i, which may be escaped as in "\." or "[.]".
 * Returns 0 if there is no literal at i. */
static size_t rune_end(struct str alt, size_t i)
{
    uint32_t rune;

    if (alt.p[i] == '\\')
        return is_alnum_or_high(alt.p[i + 1]) ? 0 : i + 2;
    if (alt.p[i] == '[')
        return is_single_char_class(alt, i) ? i + 3 : 0;
    if (str_find_char(STR(".()*+?{}|^$]"), alt.p[i]) < 12)
        return 0;
    return i + utf8_decode(str_sub(alt, i, alt.n), &rune);
}

/* Returns the index just past the group, class, repetition or metacharacter at i. Only escapes
 * known to be one letter long are skipped individually. For any other escape, such as \x41, the
 * rest of the alternative is skipped. */
static size_t skip_non_literal(struct str alt, size_t i)
{
    size_t end;
    int depth = 0;

    if (alt.p[i] == '\\' && str_find_char(STR("dDsSwWbBAz"), alt.p[i + 1]) == 10)
        return alt.n;

    if (alt.p[i] == '(')
        return part_end(alt, i + (alt.p[i + 1] == '?' ? 3 : 1), false) + 1;
    if (alt.p[i] == '{') {
        /* This may be a literal brace, so skip only characters that can belong to a repetition
         * count. */
        for (end = i + 1; end < alt.n && (ascii_is_digit(alt.p[end]) || alt.p[end] == ',');)
            end++;
        return end + (end < alt.n && alt.p[end] == '}');
    }
    return element_end(alt, i, &depth);
}

static void read_runs(struct runs *r, struct str alt)
{
    for (size_t i = 0, end; i < alt.n; i = end) {
        end = rune_end(alt, i);
        if (end == 0) {
            end_run(r);
            end = skip_non_literal(alt, i);
            end = end > i ? end : alt.n;
        } else if (end < alt.n && is_quantifier(alt.p[end])) { /* It may be optional. */
            end_run(r);
        } else {
            bool escaped = alt.p[i] == '\\' || alt.p[i] == '[';

            buf_add_str(&r->run, escaped ? str_sub(alt, i + 1, i + 2) : str_sub(alt, i, end));
        }
    }
    end_run(r);
}

/* Returns whether `alt` is a single group, optionally between "^" and "$". If so, sets *ret to the
 * group's contents. */
static bool is_single_group(struct str alt, struct str *ret)
{
    size_t from, end;

    if (alt.n > 0 && alt.p[0] == '^')
        alt = str_sub(alt, 1, alt.n);
    if (alt.n > 1 && alt.p[alt.n - 1] == '$' && alt.p[alt.n - 2] == ')')
        alt = str_sub(alt, 0, alt.n - 1);
    if (alt.n < 2 || alt.p[0] != '(')
        return false;
    from = alt.p[1] == '?' ? 3 : 1;
    end = part_end(alt, from, false);
    if (end + 1 != alt.n)
        return false;
    *ret = str_sub(alt, from, end);
    return true;
}

static bool read_all_runs(struct runs *r, struct str p, int nesting)
{
    if (nesting > NESTING_MAX)
        return false;
    for (size_t i = 0;; i++) {
        size_t end = part_end(p, i, true);
        struct str alt = str_sub(p, i, end), inner;

        if (is_single_group(alt, &inner)) {
            if (!read_all_runs(r, inner, nesting + 1))
                return false;
        } else {
            r->best = STR_EMPTY;
            read_runs(r, alt);
            if (r->best.n < LITERAL_SUBSTRING_MIN || r->n == LITERALS_MAX)
                return false;
            r->v[r->n++] = r->best;
        }
        if (end == p.n)
            return true;
        i = end;
    }
}

size_t literals_any_substring(struct str pattern, struct arena *a, struct str ret[LITERALS_MAX])
{
    struct runs r = {.arena = a, .v = ret};
    bool known;

    buf_init(&r.run, KIB(4));
    known = is_supported(pattern) && read_all_runs(&r, pattern, 0);
    buf_clear(&r.run);
    return known ? r.n : 0;
}

size_t literals_required_substrings(struct str pattern, struct arena *a,
                                    struct str ret[LITERALS_MAX])
{
    struct runs r = {.arena = a, .v = ret, .collect_all = true};

    if (pattern.n >= KIB(4) || !is_supported(pattern) || part_end(pattern, 0, true) != pattern.n)
        return 0;
    buf_init(&r.run, KIB(4));
    read_runs(&r, pattern);
    buf_clear(&r.run);
    return r.n;
}

/* ---- expanding alternations ---- */

struct expansions {
    struct arena *arena;
    struct str *v;
    size_t n;
};

/* Finds the first group in `alt` that is not empty and is not followed by "*", "?" or "{". Stores
 * the text before, inside and after the group in `ret`, or returns false if there is no such
 * group. */
static bool find_group(struct str alt, struct str ret[3])
{
    for (size_t i = 0; i < alt.n;) {
        size_t from = i + (i + 1 < alt.n && alt.p[i + 1] == '?' ? 3 : 1), end;
        int depth = 0;

        if (alt.p[i] != '(') {
            i = element_end(alt, i, &depth);
            continue;
        }
        end = part_end(alt, from, false);
        if (end > from && (end + 1 == alt.n || !is_quantifier(alt.p[end + 1]))) {
            ret[0] = str_sub(alt, 0, i);
            ret[1] = str_sub(alt, from, end);
            ret[2] = str_sub(alt, end + 1, alt.n);
            return true;
        }
        i = end + 1;
    }
    return false;
}

/* Joins the three parts with empty groups, so that literals in adjacent parts are not read as one
 * substring. */
static struct str join_parts(struct arena *a, struct str before, struct str middle,
                             struct str after)
{
    const struct str parts[] = {before, STR("()"), middle, STR("()"), after};
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
        buf_add_str(&b, parts[i]);
    return arena_str(a, buf_str(&b));
}

/* Adds one expansion for each alternative of part[1], placed between part[0] and part[2].
 * Recursively expands up to `groups` more groups. Returns false if there are too many
 * expansions. */
static bool add_expansions(struct expansions *w, const struct str part[3], int groups)
{
    for (size_t i = 0, end = 0; i <= part[1].n; i = end + 1) {
        struct str inner[3], expansion;

        end = part_end(part[1], i, true);
        expansion = join_parts(w->arena, part[0], str_sub(part[1], i, end), part[2]);
        if (groups > 0 && find_group(expansion, inner)) {
            if (!add_expansions(w, inner, groups - 1))
                return false;
        } else if (w->n == LITERAL_EXPANSIONS_MAX) {
            return false;
        } else {
            w->v[w->n++] = expansion;
        }
    }
    return true;
}

size_t literals_expand_alternations(struct str pattern, struct arena *a,
                                    struct str ret[LITERAL_EXPANSIONS_MAX], bool *ret_any_case)
{
    bool any_case = str_starts(pattern, STR("(?i)"));
    struct str part[3] = {STR_EMPTY, str_sub(pattern, any_case ? 4 : 0, pattern.n), STR_EMPTY};

    *ret_any_case = any_case;
    if (pattern.n >= KIB(2) || !is_supported(part[1]))
        return 0;
    for (int groups = GROUPS_EXPANDED_MAX; groups >= 0; groups--) {
        struct expansions w = {.arena = a, .v = ret};

        if (add_expansions(&w, part, groups))
            return w.n;
    }
    return 0;
}
