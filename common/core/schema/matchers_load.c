#include "common/core/schema/matchers_load.h"

#include "common/core/model/matcher_suggest.h"
#include "common/core/schema/schema_to_yaml.h"

/* Reports a matcher on which the two parsers disagree. This is a warning if the author probably
 * intended a different matcher than the one in effect, and a note otherwise. */
static void report_syntax_mismatch(struct config_loader *l, const struct yaml_node *n,
                                   const struct matcher *m)
{
    struct buf suggestion CLEARED = BUF_EMPTY, parsed CLEARED = BUF_EMPTY;

    if (m->note == MATCHER_FINE)
        return;
    matcher_add_text(&parsed, m);
    if (m->note == MATCHER_INCOMPATIBLE && matcher_add_suggestion(&suggestion, m)) {
        (str_eq(buf_str(&suggestion), buf_str(&parsed)) ? config_note : config_warn)(
            l, n->line,
            "this matcher is valid only in the classic matcher syntax; did you mean " STR_FMT "?",
            STR_ARG(buf_str(&suggestion)));
    } else {
        config_note(l, n->line,
                    m->note == MATCHER_INCOMPATIBLE
                        ? "this matcher is valid only in the classic matcher syntax; it is "
                          "interpreted as " STR_FMT
                        : "this matcher has different meanings in the classic and UTF-8 matcher "
                          "syntaxes; it is interpreted as " STR_FMT,
                    STR_ARG(buf_str(&parsed)));
    }
}

static void report_invalid_matcher(struct config_loader *l, const struct yaml_node *n,
                                   const char *what, struct str text, const struct err *err)
{
    struct buf b CLEARED = BUF_EMPTY;

    if (matchers_add_suggestion(&b, text))
        config_error(l, n->line, "%s: %s; did you mean " STR_FMT "?", what, err->text,
                     STR_ARG(buf_str(&b)));
    else
        config_error(l, n->line, "%s: %s", what, err->text);
}

/* Reports an error and returns false if the list item is a YAML map such as "- severity: critical".
 * That is the syntax of `match`, not of `matchers`. */
static bool check_not_map(struct config_loader *l, const struct yaml_node *n, const char *what)
{
    struct matcher m = {.op = MATCH_EQ};
    struct buf b CLEARED = BUF_EMPTY;

    if (n->kind != YAML_MAP || n->n != 1 || n->items[0]->kind != YAML_SCALAR)
        return true;
    m.name = n->keys[0];
    m.value = n->items[0]->text;
    if (!matcher_add_suggestion(&b, &m))
        matcher_add_text(&b, &m);
    config_error(l, n->line,
                 "each item in %s must be a string, not a map; did you mean '" STR_FMT "'?", what,
                 STR_ARG(buf_str(&b)));
    return false;
}

void matchers_load(struct config_loader *l, const struct yaml_node *node, const char *what,
                   enum matcher_mode mode, struct matchers *ret)
{
    if (!config_is_list(l, node, what))
        return;
    for (size_t i = 0; i < node->n; i++) {
        const struct yaml_node *item = node->items[i];
        struct str text = check_not_map(l, item, what) ? config_str(l, item, what) : STR_EMPTY;
        struct err err = {0};
        size_t before = ret->n;

        if (matchers_parse(text, mode, l->arena, ret, &err) < 0)
            report_invalid_matcher(l, item, what, text, &err);
        for (size_t k = before; k < ret->n; k++)
            report_syntax_mismatch(l, item, &ret->v[k]);
    }
}

void matchers_parse_list(struct config_loader *l, const struct yaml_node *n, void *block)
{
    struct matchers_block *b = block;
    size_t before = b->all.n;
    struct buf text CLEARED = BUF_EMPTY;

    matchers_load(l, n, "matchers", l->mode, &b->all);
    b->matchers = (struct str_list){.v = ARENA_ARRAY(l->arena, struct str, b->all.n - before)};
    for (size_t i = before; i < b->all.n; i++) {
        buf_reset(&text);
        matcher_add_text(&text, &b->all.v[i]);
        b->matchers.v[b->matchers.n++] = arena_str(l->arena, buf_str(&text));
    }
}

static void add_deprecated(struct config_loader *l, int line, enum matcher_op op, struct str name,
                           struct str value, struct matchers *ret)
{
    struct matcher m;
    struct err err = {0};

    if (!label_name_valid_classic(name))
        config_error(l, line, "invalid label name \"" STR_FMT "\"", STR_ARG(str_sub(name, 0, 128)));
    else if (matcher_make(op, name, value, l->arena, &m, &err) < 0)
        config_error(l, line, "%s", err.text);
    else
        matchers_add(ret, m, l->arena);
}

/* Returns the text of a scalar, or "" for other nodes, which config_pairs has already reported. */
static struct str scalar_text(const struct yaml_node *n)
{
    return n->kind == YAML_SCALAR ? n->text : STR_EMPTY;
}

void matchers_parse_match(struct config_loader *l, const struct yaml_node *n, void *block)
{
    struct matchers_block *b = block;

    if (!config_is_map(l, n, "match"))
        return;
    b->match = config_pairs(l, n, "match");
    for (size_t i = 0; i < n->n; i++)
        add_deprecated(l, n->key_lines[i], MATCH_EQ, n->keys[i], scalar_text(n->items[i]), &b->all);
}

void matchers_parse_match_re(struct config_loader *l, const struct yaml_node *n, void *block)
{
    struct matchers_block *b = block;

    if (!config_is_map(l, n, "match_re"))
        return;
    b->match_re = config_pairs(l, n, "match_re");
    for (size_t i = 0; i < n->n; i++) {
        if (n->items[i]->kind == YAML_NULL)
            config_error(l, n->key_lines[i], "invalid regexp value for \"" STR_FMT "\"",
                         STR_ARG(str_sub(n->keys[i], 0, 128)));
        /* regex_new anchors the pattern anyway, but Alertmanager's route keys include these
         * anchors. */
        else
            add_deprecated(
                l, n->key_lines[i], MATCH_RE, n->keys[i],
                arena_fmt(l->arena, "^(?:" STR_FMT ")$", STR_ARG(scalar_text(n->items[i]))),
                &b->all);
    }
}

bool matchers_shown_list(const void *block)
{
    return ((const struct matchers_block *)block)->matchers.n > 0;
}

bool matchers_shown_match(const void *block)
{
    return ((const struct matchers_block *)block)->match.n > 0;
}

bool matchers_shown_match_re(const void *block)
{
    return ((const struct matchers_block *)block)->match_re.n > 0;
}

void matchers_write_list(struct buf *b, unsigned indent, const void *block)
{
    config_write_items(b, indent, ((const struct matchers_block *)block)->matchers);
}

void matchers_write_match(struct buf *b, unsigned indent, const void *block)
{
    config_write_pairs(b, indent, ((const struct matchers_block *)block)->match);
}

void matchers_write_match_re(struct buf *b, unsigned indent, const void *block)
{
    config_write_pairs(b, indent, ((const struct matchers_block *)block)->match_re);
}

bool config_label_name_valid(const struct config_loader *l, struct str name)
{
    return l->mode == MATCHER_CLASSIC ? label_name_valid_classic(name)
                                      : label_name_valid_utf8(name);
}
