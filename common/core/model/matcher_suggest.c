#include "common/core/model/matcher_suggest.h"

#include "common/base/ascii_and_encodings.h"

#define SUGGESTIONS_MAX 16

struct suggestion {
    enum matcher_op op;
    struct str name, value;
};

struct reader {
    struct str rest;
    struct arena *arena;
    struct suggestion v[SUGGESTIONS_MAX];
    size_t n;
};

/* ---- values ---- */

static bool is_quote(char c)
{
    return c == '"' || c == '\'' || c == '`';
}

static bool is_quoted(struct str s)
{
    return s.n >= 2 && is_quote(s.p[0]) && s.p[0] == s.p[s.n - 1];
}

static bool is_exact(enum matcher_op op)
{
    return op == MATCH_EQ || op == MATCH_NE;
}

bool matcher_is_quoted_twice(const struct matcher *m)
{
    return is_exact(m->op) && is_quoted(m->value);
}

static bool is_glob(enum matcher_op op, struct str s)
{
    return is_exact(op) &&
           (str_find_char(s, '*') < s.n || str_find_char(s, '|') < s.n || str_ends(s, STR(".+")));
}

bool matcher_is_glob(const struct matcher *m)
{
    return is_glob(m->op, m->value);
}

static bool compiles(struct str expression)
{
    struct regex *r;

    if (regex_new(expression, &r, NULL) < 0)
        return false;
    regex_free(r);
    return true;
}

/* Appends `text` with regex metacharacters escaped. A glob "*" becomes ".*", and "|" is left as it
 * is. */
static void add_escaped(struct buf *b, struct str text)
{
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '*')
            buf_add_char(b, '.');
        else if (strchr("\\.+?()[]{}^$", text.p[i]) != NULL)
            buf_add_char(b, '\\');
        buf_add_char(b, text.p[i]);
    }
}

/* Converts a glob to a regex by replacing "*" with ".*". Parts that already look like a regex are
 * kept, unless the result does not compile. */
static struct str glob_to_regex(struct str glob, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    for (size_t i = 0; i < glob.n; i++) {
        if (glob.p[i] == '*' && (i == 0 || strchr(".)]", glob.p[i - 1]) == NULL))
            buf_add_char(&b, '.');
        buf_add_char(&b, glob.p[i]);
    }
    if (!compiles(buf_str(&b))) {
        buf_reset(&b);
        add_escaped(&b, glob);
    }
    return buf_take(&b, a);
}

static void normalize(struct suggestion *m, struct arena *a)
{
    while (is_quoted(m->value))
        m->value = str_trim(str_sub(m->value, 1, m->value.n - 1));
    if (is_exact(m->op) ? !is_glob(m->op, m->value) : compiles(m->value))
        return;
    m->op = m->op == MATCH_EQ || m->op == MATCH_RE ? MATCH_RE : MATCH_NRE;
    m->value = glob_to_regex(m->value, a);
}

/* ---- lenient parsing ---- */

static bool is_name_char(char c)
{
    return ascii_is_alnum(c) || c == '_';
}

static void skip_space(struct str *s)
{
    while (s->n > 0 && strchr(" \t\r\n", s->p[0]) != NULL)
        *s = str_sub(*s, 1, s->n);
}

static bool consume_word(struct str *s, struct str word)
{
    if (!str_starts(*s, word) || (is_name_char(word.p[0]) && s->n > word.n && s->p[word.n] != ' '))
        return false;
    *s = str_sub(*s, word.n, s->n);
    skip_space(s);
    return true;
}

/* Consumes a label name and an operator, accepting spellings from other languages such as "==" and
 * "<>". */
static bool parse_name_and_op(struct str *s, struct suggestion *ret)
{
    bool not = false, expression = false, equal = false;
    size_t n = 0;

    while (n < s->n && is_name_char(s->p[n]))
        n++;
    if (n == 0 || ascii_is_digit(s->p[0]))
        return false;
    ret->name = str_sub(*s, 0, n);
    *s = str_sub(*s, n, s->n);
    skip_space(s);
    for (; s->n > 0 && strchr("=!~<>", s->p[0]) != NULL; skip_space(s)) {
        not = not || s->p[0] == '!' || s->p[0] == '<';
        expression = expression || s->p[0] == '~';
        equal = equal || s->p[0] == '=' || s->p[0] == '>';
        *s = str_sub(*s, 1, s->n);
    }
    ret->op = expression ? (not ? MATCH_NRE : MATCH_RE) : not ? MATCH_NE : MATCH_EQ;
    return equal || expression;
}

enum join { JOIN_NONE, JOIN_AND, JOIN_OR };

/* Consumes the separator between two matchers, such as a comma, "and" or "or". Returns JOIN_NONE if
 * no other matcher follows. */
static enum join parse_separator(struct str *s)
{
    struct suggestion next;
    struct str at = *s;
    enum join ret = JOIN_AND;

    skip_space(&at);
    while (consume_word(&at, STR(",")) || consume_word(&at, STR(";")))
        ;
    if (consume_word(&at, STR("or")) || consume_word(&at, STR("OR")) ||
        consume_word(&at, STR("||")))
        ret = JOIN_OR;
    else
        (void)(consume_word(&at, STR("and")) || consume_word(&at, STR("AND")) ||
               consume_word(&at, STR("&&")));
    struct str after = at;

    if (at.p == s->p || !parse_name_and_op(&after, &next))
        return JOIN_NONE;
    *s = at;
    return ret;
}

static bool at_end(struct str s)
{
    skip_space(&s);
    while (s.n > 0 && s.p[0] == ',')
        s = str_sub(s, 1, s.n);
    return str_trim(s).n == 0;
}

/* Consumes a quoted or unquoted value, up to the next matcher or the end of the input. Sets
 * *ret_join to the separator that follows, or to JOIN_NONE at the end. */
static struct str parse_raw_value(struct str *s, enum join *ret_join)
{
    struct str all = *s, rest;
    size_t first = all.n > 0 && is_quote(all.p[0]) ? 1 : 0;

    *ret_join = JOIN_NONE;
    for (size_t i = first; i < all.n; i++) {
        size_t end = i + first; /* Just past the closing quote, if the value is quoted. */

        if (first > 0 && all.p[i] != all.p[0])
            continue;
        if (first == 0 && strchr(" \t,;&|", all.p[i]) == NULL)
            continue;
        rest = str_sub(all, end, all.n);
        *ret_join = parse_separator(&rest);
        if (*ret_join != JOIN_NONE || (first > 0 && at_end(rest))) {
            *s = rest;
            return str_sub(all, 0, end);
        }
    }
    *s = STR_EMPTY;
    while (all.n > 0 && strchr(" \t,;", all.p[all.n - 1]) != NULL)
        all.n--;
    return all;
}

/* Consumes a value. Unquoted words separated by commas become an alternation, so a,b becomes
 * a|b. */
static struct str parse_value(struct reader *r, enum join *ret_join)
{
    struct str raw = parse_raw_value(&r->rest, ret_join), word;
    struct buf b = BUF_EMPTY;

    if ((raw.n > 0 && is_quote(raw.p[0])) || str_find_char(raw, ',') == raw.n)
        return raw;
    for (struct str rest = raw; str_split(&rest, ',', &word);) {
        if (b.n > 0)
            buf_add_char(&b, '|');
        buf_add_str(&b, str_trim(word));
    }
    return buf_take(&b, r->arena);
}

/* Merges "severity=a or severity=b" into one regex matcher. Returns false for negations and for
 * different label names, which would need separate routes. */
static bool merge_alternatives(struct suggestion *to, const struct suggestion *m, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    if (!str_eq(to->name, m->name) || (to->op != MATCH_EQ && to->op != MATCH_RE) ||
        (m->op != MATCH_EQ && m->op != MATCH_RE))
        return false;
    for (int i = 0; i < 2; i++) {
        const struct suggestion *part = i == 0 ? to : m;

        if (i > 0)
            buf_add_char(&b, '|');
        if (part->op == MATCH_EQ)
            add_escaped(&b, part->value);
        else
            buf_add_str(&b, part->value);
    }
    to->op = MATCH_RE;
    to->value = buf_take(&b, a);
    return true;
}

static bool read_all(struct reader *r)
{
    enum join join = JOIN_AND;

    do {
        struct suggestion m;
        enum join next;

        if (!parse_name_and_op(&r->rest, &m))
            return false;
        m.value = parse_value(r, &next);
        normalize(&m, r->arena);
        if (join == JOIN_OR) {
            if (!merge_alternatives(&r->v[r->n - 1], &m, r->arena))
                return false;
        } else if (r->n == SUGGESTIONS_MAX) {
            return false;
        } else {
            r->v[r->n++] = m;
        }
        join = next;
    } while (join != JOIN_NONE);
    return true;
}

/* ---- suggestions ---- */

static bool is_warning_free(struct str text, struct arena *a)
{
    struct matchers m = {0};
    bool fine = matchers_parse(text, MATCHER_FALLBACK, a, &m, NULL) == 0;

    for (size_t i = 0; i < m.n; i++)
        fine = fine && m.v[i].note == MATCHER_FINE && !matcher_is_glob(&m.v[i]) &&
               (m.v[i].value.n == 0 || !is_quote(m.v[i].value.p[0]));
    matchers_clear(&m);
    return fine;
}

static bool add_suggestion(struct buf *b, const struct suggestion *v, size_t n, struct arena *a)
{
    struct buf text CLEARED = BUF_EMPTY;
    bool fine;

    for (size_t i = 0; i < n; i++) {
        if (i > 0)
            buf_add_str(&text, STR(", "));
        matcher_add_text(&text,
                         &(struct matcher){.op = v[i].op, .name = v[i].name, .value = v[i].value});
    }
    fine = is_warning_free(buf_str(&text), a);
    if (fine)
        buf_add_str(b, buf_str(&text));
    return fine;
}

/* Rewrites YAML-style "severity: critical" or "severity:critical" as "severity=critical". Returns
 * any other input unchanged. */
static struct str colon_to_equals(struct str text, struct arena *a)
{
    size_t colon = str_find_char(text, ':');

    if (colon + 1 >= text.n || (text.p[colon + 1] != ' ' && str_find_char(text, '=') < text.n) ||
        !label_name_valid_classic(str_sub(text, 0, colon)))
        return text;
    return arena_fmt(a, STR_FMT "=" STR_FMT, STR_ARG(str_sub(text, 0, colon)),
                     STR_ARG(str_trim(str_sub(text, colon + 1, text.n))));
}

bool matchers_add_suggestion(struct buf *b, struct str text)
{
    struct reader r = {.arena = arena_new(0)};
    bool found;

    text = str_trim(text);
    while (is_quoted(text) || (str_starts(text, STR("{")) && str_ends(text, STR("}"))))
        text = str_trim(str_sub(text, 1, text.n - 1));
    r.rest = colon_to_equals(text, r.arena);
    found = read_all(&r) && add_suggestion(b, r.v, r.n, r.arena);
    arena_free(r.arena);
    return found;
}

/* A quoted value is always treated as one value. If only the classic parser accepted the matcher,
 * its unquoted value may really contain more matchers, so it is parsed again. */
bool matcher_add_suggestion(struct buf *b, const struct matcher *m)
{
    struct suggestion one = {.op = m->op, .name = m->name, .value = m->value};
    struct arena *a = arena_new(0);
    bool found;

    if (m->note == MATCHER_INCOMPATIBLE) {
        struct str text = arena_fmt(a, STR_FMT "%s" STR_FMT, STR_ARG(m->name),
                                    matcher_op_text(m->op), STR_ARG(m->value));

        found = matchers_add_suggestion(b, text);
    } else {
        normalize(&one, a);
        found = add_suggestion(b, &one, 1, a);
    }
    arena_free(a);
    return found;
}
