#include "common/cli/config/route_test_runner.h"

#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/cli/lib/text_input.h"
#include "common/cli/lib/time_args.h"

struct route_case {
    struct str name;
    struct labels labels;
    int64_t at_wall_ms; /* WALL_ABSENT if the case has no time, in which case no route is muted. */
    struct str at_text; /* The time as written in the file. */
    struct str_list receivers;
    struct groups {
        struct labels *v;
        size_t n;
        bool given;
    } group, groups; /* Expected group labels. `group` applies to all receivers, and `groups` has
                        one entry per receiver. */
    int line;
};

/* --- Parsing the test file --- */

static struct labels load_labels(struct config_loader *l, const struct yaml_node *n,
                                 const char *what)
{
    struct label *v;

    if (!config_is_map(l, n, what))
        return (struct labels){0};
    v = ARENA_ARRAY(l->arena, struct label, n->n);
    for (size_t i = 0; i < n->n; i++) {
        if (!label_name_valid_utf8(n->keys[i]))
            config_error(l, n->key_lines[i], "invalid label name \"" STR_FMT "\"",
                         STR_ARG(n->keys[i]));
        v[i] = (struct label){.name = arena_str(l->arena, n->keys[i]),
                              .value = config_str(l, n->items[i], "a label value")};
    }
    return (struct labels){.v = v, .n = labels_sort(v, n->n)};
}

static void parse_labels(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    *(struct labels *)ret = load_labels(l, n, "labels");
}

static void parse_time(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct route_case *c = ret;
    struct err err;

    c->at_text = config_str(l, n, "time");
    if (c->at_text.n == 0)
        config_error(l, n->line, "\"time\" must not be empty");
    else if (time_arg_utc(c->at_text, &c->at_wall_ms, &err) < 0)
        config_error(l, n->line, "%s", err.text);
}

static void parse_group(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct groups *g = ret;

    *g = (struct groups){.v = ARENA_NEW(l->arena, struct labels), .n = 1, .given = true};
    g->v[0] = load_labels(l, n, "group");
}

static void parse_groups(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct groups *g = ret;

    if (!config_is_list(l, n, "groups"))
        return;
    *g = (struct groups){.v = ARENA_ARRAY(l->arena, struct labels, n->n), .n = n->n, .given = true};
    for (size_t i = 0; i < n->n; i++)
        g->v[i] = load_labels(l, n->items[i], "each entry of \"groups\"");
}

#define KEYS_OF struct route_case
static const struct config_field fields[] = {
    KEY(name, STR, ""),
    KEY(labels, CUSTOM, "", .required = true, .parse = parse_labels),
    KEY_WHOLE(time, CUSTOM, "", .parse = parse_time),
    KEY(receivers, STR_LIST, "", .required = true),
    KEY(group, CUSTOM, "", .parse = parse_group),
    KEY(groups, CUSTOM, "", .parse = parse_groups),
};
static const struct config_section section = {"case", KEYS(fields)};

static struct route_case *load(struct config_loader *l, const struct yaml_node *root, size_t *ret_n)
{
    struct route_case *v;

    *ret_n = 0;
    if (root->kind != YAML_NULL && !config_is_list(l, root, "the test file"))
        return NULL;
    if (root->n == 0 || root->n > ROUTE_CASES_MAX) {
        if (root->n == 0)
            config_error(l, root->line, "the file contains no test cases");
        else
            config_error(l, root->line, "too many test cases (maximum %d)", ROUTE_CASES_MAX);
        return NULL;
    }
    v = ARENA_ARRAY(l->arena, struct route_case, root->n);
    for (size_t i = 0; i < root->n; i++) {
        v[i].at_wall_ms = WALL_ABSENT;
        v[i].line = root->items[i]->line;
        config_load(l, root->items[i], &section, &v[i]);
        if (v[i].group.given && v[i].groups.given)
            config_error(l, v[i].line, "\"group\" and \"groups\" are mutually exclusive");
        if (v[i].groups.given && v[i].groups.n != v[i].receivers.n)
            config_error(l, v[i].line,
                         "\"groups\" must have one entry for each entry in \"receivers\"");
    }
    *ret_n = root->n;
    return v;
}

/* --- Routing a case --- */

/* The result of routing one case. */
struct outcome {
    const struct route **v; /* Matching routes that are not muted. */
    size_t n;
    /* One output line for each matching route that is muted at the case's time. */
    struct buf muted;
};

static void note_muted(struct outcome *o, const struct route *r, const struct str_list *names)
{
    buf_add_fmt(&o->muted, "  muted      " STR_FMT " (", STR_ARG(r->receiver->name));
    for (size_t i = 0; i < names->n; i++)
        buf_add_fmt(&o->muted, "%s" STR_FMT, i > 0 ? ", " : "", STR_ARG(names->v[i]));
    buf_add_str(&o->muted, STR(")\n"));
}

static void match_routes(const struct route_tests *t, const struct am_config *c,
                         const struct route_case *k, struct arena *a, struct outcome *ret)
{
    struct route_list found = route_match(c->root, k->labels, a);

    ret->v = ARENA_ARRAY(a, const struct route *, found.n);
    ret->n = 0;
    for (size_t i = 0; i < found.n; i++) {
        struct str_list names = {0};

        if (k->at_wall_ms != WALL_ABSENT &&
            interval_mutes(&found.v[i]->intervals, k->at_wall_ms, t->zones, a, &names))
            note_muted(ret, found.v[i], &names);
        else
            ret->v[ret->n++] = found.v[i];
    }
}

static bool receivers_differ(const struct route_case *k, const struct outcome *o)
{
    if (k->receivers.n != o->n)
        return true;
    for (size_t i = 0; i < o->n; i++)
        if (!str_eq(k->receivers.v[i], o->v[i]->receiver->name))
            return true;
    return false;
}

/* Returns the expected group labels for receiver i, or NULL if the case does not specify them. */
static const struct labels *expected_group(const struct route_case *k, size_t i)
{
    if (k->group.given)
        return &k->group.v[0];
    return k->groups.given && i < k->groups.n ? &k->groups.v[i] : NULL;
}

/* --- Reporting results --- */

static void add_receivers_diff(struct buf *b, const struct am_config *c, const struct route_case *k,
                               const struct outcome *o)
{
    buf_add_str(b, STR("- receivers  "));
    for (size_t i = 0; i < k->receivers.n; i++)
        buf_add_fmt(b, "%s" STR_FMT, i > 0 ? ", " : "", STR_ARG(k->receivers.v[i]));
    buf_add_str(b, k->receivers.n == 0 ? STR("(none)\n+ receivers  ") : STR("\n+ receivers  "));
    for (size_t i = 0; i < o->n; i++)
        buf_add_fmt(b, "%s" STR_FMT, i > 0 ? ", " : "", STR_ARG(o->v[i]->receiver->name));
    buf_add_str(b, o->n == 0 ? STR("(none)\n") : STR("\n"));
    for (size_t i = 0; i < k->receivers.n; i++)
        if (receivers_find(&c->receivers, k->receivers.v[i]) == NULL)
            buf_add_fmt(
                b, "  note       receiver \"" STR_FMT "\" is not defined in the configuration\n",
                STR_ARG(k->receivers.v[i]));
}

static void add_group_diff(struct buf *b, const struct route *r, const struct labels *expected,
                           struct labels found)
{
    buf_add_fmt(b,
                "  group labels for receiver " STR_FMT "\n"
                "- group      ",
                STR_ARG(r->receiver->name));
    labels_add_text(b, *expected);
    buf_add_str(b, STR("\n+ group      "));
    labels_add_text(b, found);
    buf_add_char(b, '\n');
}

static void add_head(struct buf *b, const struct route_tests *t, const struct route_case *k)
{
    buf_add_fmt(b, "FAILED " STR_FMT ":%d", STR_ARG(t->name), k->line);
    if (k->name.n > 0)
        buf_add_fmt(b, ": " STR_FMT, STR_ARG(k->name));
    buf_add_str(b, STR("\n  labels     "));
    labels_add_text(b, k->labels);
    buf_add_char(b, '\n');
    if (k->at_wall_ms != WALL_ABSENT)
        buf_add_fmt(b, "  time       " STR_FMT "\n", STR_ARG(k->at_text));
}

/* Runs one case and returns whether it passed. If it failed, appends the diff to *out. */
static bool run_case(const struct route_tests *t, const struct am_config *c,
                     const struct route_case *k, struct arena *a, struct buf *out)
{
    struct outcome o = {.muted = BUF_EMPTY};
    struct buf diff CLEARED = BUF_EMPTY;
    bool good;

    match_routes(t, c, k, a, &o);
    if (receivers_differ(k, &o)) {
        add_receivers_diff(&diff, c, k, &o);
    } else {
        for (size_t i = 0; i < o.n; i++) {
            const struct labels *expected = expected_group(k, i);
            struct labels group = route_group_labels(o.v[i], k->labels, a);

            if (expected != NULL && !labels_eq(*expected, group))
                add_group_diff(&diff, o.v[i], expected, group);
        }
    }
    good = diff.n == 0;
    if (!good) {
        add_head(out, t, k);
        buf_add_str(out, buf_str(&diff));
        buf_add_str(out, buf_str(&o.muted));
        buf_add_char(out, '\n');
    }
    buf_clear(&o.muted);
    return good;
}

static int run_all(const struct route_tests *t, const struct am_config *c,
                   const struct route_case *v, size_t n, struct buf *out)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    size_t failed = 0;

    for (size_t i = 0; i < n; i++) {
        failed += !run_case(t, c, &v[i], a, out);
        arena_reset(a);
    }
    if (failed > 0)
        buf_add_fmt(out, "%zu of %zu test cases failed\n", failed, n);
    else
        buf_add_fmt(out, "%zu test case%s passed\n", n, n == 1 ? "" : "s");
    return failed > 0;
}

static struct route_case *parse(struct str text, struct arena *a, struct config_report *report,
                                size_t *ret_n)
{
    struct config_loader l = {.arena = a, .errors = &report->errors};
    struct route_case *cases = NULL;
    struct yaml_node *root;

    *ret_n = 0;
    if (config_report_parse(report, text, true, a, &root) == 0)
        cases = load(&l, root, ret_n);
    config_report_sort(report);
    return cases;
}

size_t route_tests_check(struct str text, struct config_report *report)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    size_t n;

    (void)parse(text, a, report, &n);
    return n;
}

int route_tests_run(const struct route_tests *t, struct str text, const struct am_config *c,
                    struct buf *out, struct err *err)
{
    struct arena *arena CLEARED_ARENA = arena_new(0);
    struct config_report report CLEARED_REPORT = {.name = t->name};
    size_t n;
    struct route_case *cases = parse(text, arena, &report, &n);

    if (report.errors.n > 0)
        return text_input_check(&report, err);
    report.name = STR("the configuration");
    if (am_config_check_locations(c, &report, t->known, t->zones.arg) < 0)
        return text_input_check(&report, err);
    return run_all(t, c, cases, n, out);
}
