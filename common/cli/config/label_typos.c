#include "common/cli/config/label_typos.h"

#include "common/base/text/confusables.h"
#include "common/base/text/typo.h"
#include "common/cli/config/routes.h"
#include "common/core/model/label_warnings.h"
#include "common/core/model/matcher_suggest.h"
#include "common/core/model/matcher_warnings.h"
#include "common/core/model/regex_prefixes.h"

/* State of the search for one label in the configuration. */
struct search {
    const struct label *l;
    struct arena *arena;
    struct literal *words;
    bool name_known, value_known;
    struct str name, value; /* Similar name and value found in the configuration, or empty. */
};

/* ---- Searching the configuration ---- */

static void compare_name(struct search *s, struct str name)
{
    s->name_known = s->name_known || str_eq(name, s->l->name);
    if (s->name.n == 0 && word_is_typo(name, s->l->name))
        s->name = name;
}

static void compare_value(struct search *s, struct str value)
{
    s->value_known = s->value_known || str_eq(value, s->l->value);
    if (s->value.n == 0 && word_is_typo(value, s->l->value))
        s->value = value;
}

static void search_matchers(struct search *s, const struct matchers *all)
{
    for (size_t i = 0; i < all->n; i++) {
        const struct matcher *m = &all->v[i];

        compare_name(s, m->name);
        if (!str_eq(m->name, s->l->name))
            continue;
        if (m->op == MATCH_EQ || m->op == MATCH_NE) {
            compare_value(s, m->value);
            continue;
        }
        s->value_known = s->value_known || regex_match(m->regex, s->l->value);
        for (size_t k = 0, n = literals_of(m->value, s->arena, s->words); k < n; k++) {
            if (s->words[k].exact)
                compare_value(s, s->words[k].text);
        }
    }
}

static void search_names(struct search *s, const struct str *v, size_t n)
{
    for (size_t i = 0; i < n; i++)
        compare_name(s, v[i]);
}

/* The recursion depth is limited by ROUTE_DEPTH_MAX. */
static void search_route(struct search *s, const struct route *r)
{
    search_matchers(s, &r->matchers);
    search_names(s, r->group_by, r->group_by_n);
    for (size_t i = 0; i < r->children_n; i++)
        search_route(s, r->children[i]);
}

static void search_config(struct search *s, const struct am_config *c)
{
    compare_name(s, STR("alertname"));
    compare_name(s, STR("severity"));
    search_route(s, c->root);
    for (size_t i = 0; i < c->inhibit_rules_n; i++) {
        search_matchers(s, &c->inhibit_rules[i].source);
        search_matchers(s, &c->inhibit_rules[i].target);
        search_names(s, c->inhibit_rules[i].equal, c->inhibit_rules[i].equal_n);
    }
}

/* ---- Warnings ---- */

static bool has_spaces_or_quotes(struct str s)
{
    return !str_eq(str_trim(s), s) ||
           (s.n >= 2 && s.p[0] == s.p[s.n - 1] && (s.p[0] == '"' || s.p[0] == '\''));
}

static void add_suspicious_label(struct buf *b, const struct label *l)
{
    const char *problem =
        confusable_name(l->name) != NULL ? confusable_name(l->name) : confusable_name(l->value);

    if (problem == NULL && label_name_is_suspicious(l->name))
        problem = "whitespace or special characters in its name";
    else if (problem == NULL && has_spaces_or_quotes(l->value))
        problem = "whitespace or quotes around its value";
    if (problem != NULL)
        buf_add_fmt(
            b, "label \"" STR_FMT "\"=\"" STR_FMT "\" has %s, so routes are unlikely to match it\n",
            STR_ARG(l->name), STR_ARG(l->value), problem);
}

static void add_typo_hint(struct buf *b, const struct am_config *c, struct labels all,
                          const struct label *l)
{
    struct search s = {.l = l, .arena = arena_new(0)};

    s.words = ARENA_ARRAY(s.arena, struct literal, LITERALS_MAX);
    search_config(&s, c);
    if (!s.name_known && s.name.n > 0 && labels_get(all, s.name).n == 0)
        buf_add_fmt(b, "no route uses the label " STR_FMT "; did you mean " STR_FMT "?\n",
                    STR_ARG(l->name), STR_ARG(s.name));
    else if (!s.value_known && s.value.n > 0)
        buf_add_fmt(b, "no route uses " STR_FMT "=\"" STR_FMT "\"; did you mean \"" STR_FMT "\"?\n",
                    STR_ARG(l->name), STR_ARG(l->value), STR_ARG(s.value));
    arena_free(s.arena);
}

void label_hints_add_suspicious(struct buf *b, struct labels l)
{
    for (size_t i = 0; i < l.n; i++)
        add_suspicious_label(b, &l.v[i]);
}

void label_hints_add_typos(struct buf *b, const struct am_config *c, struct labels l)
{
    for (size_t i = 0; i < l.n; i++)
        add_typo_hint(b, c, l, &l.v[i]);
}

/* Warns if the alertname looks like a mistyped matcher. Any first argument without an operator
 * becomes the alertname, even "severity: critical". */
static void add_alertname_hint(struct buf *b, struct labels l)
{
    struct str name = labels_get(l, STR("alertname"));
    struct buf suggestion CLEARED = BUF_EMPTY;

    if (matchers_add_suggestion(&suggestion, name))
        buf_add_fmt(b, "\"" STR_FMT "\" was interpreted as the alert name; did you mean '%s'?\n",
                    STR_ARG(name), suggestion.p);
}

void label_hints_warn(const struct buf *b)
{
    struct str rest = buf_str(b), line;

    while (rest.n > 0 && str_split(&rest, '\n', &line))
        cli_warn(STR_FMT, STR_ARG(line));
}

int label_hints_connect(const struct cli_args *a, struct am *am, struct labels l, struct err *err)
{
    struct cli_response status CLEARED_RESPONSE = {0};
    struct am_config *c = NULL;
    struct buf b CLEARED = BUF_EMPTY;
    int rc = am_connect(a, am, false, err);

    if (rc < 0)
        return rc;
    add_alertname_hint(&b, l);
    if (cli_on(a, "version-check") && am_get(am, "/status", json_type_object, &status, NULL) == 0) {
        am_check_version(a, status.json);
        c = routes_of_status(status.json, am->mode);
    }
    if (c != NULL)
        label_hints_add_typos(&b, c, l);
    label_hints_warn(&b);
    am_config_free(c);
    return 0;
}

/* Appends a suggestion and returns true if the matcher was probably parsed differently than
 * intended. */
bool label_hints_add_syntax(struct buf *b, const struct matcher *m)
{
    struct buf parsed CLEARED = BUF_EMPTY, suggestion CLEARED = BUF_EMPTY;
    bool other;

    matcher_add_text(&parsed, m);
    other =
        matcher_add_suggestion(&suggestion, m) && !str_eq(buf_str(&parsed), buf_str(&suggestion));
    if (other)
        buf_add_fmt(b, "the matcher was parsed as %s; did you mean %s?", parsed.p, suggestion.p);
    return other;
}

void label_hints_filters(const struct am *am, const char *const *filters, size_t n)
{
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < n; i++) {
        struct matcher m;

        buf_reset(&b);
        if (matcher_parse(str_from(filters[i]), am->mode, am->arena, &m, NULL) < 0)
            continue;
        if (m.note == MATCHER_FINE ? matcher_add_warning(&b, &m) : label_hints_add_syntax(&b, &m))
            cli_warn("%s", b.p);
        matcher_clear(&m);
    }
}
