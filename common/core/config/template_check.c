#include "common/core/config/template_check.h"

#include "common/base/map.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/integrations/services/jira_settings.h"
#include "common/core/schema/diagnostics.h"
#include "common/core/schema/schema_string_visitor.h"
#include "common/core/template/data.h"

#include <assert.h>
#include <errno.h>

/* Limits for rendering one template, far above what a few sample alerts need. Exceeding a limit is
 * not reported as a failure, but rendering stops after it has happened EXHAUSTED_MAX times. */
#define STEPS_MAX 50000
#define OUTPUT_BYTES_MAX MIB(1)
#define MEMORY_BYTES_MAX MIB(8)
#define EXHAUSTED_MAX 20

/* Substitute value for labels that the sample alerts lack. Most template functions accept it as a
 * number, a name or part of a name. */
#define ANY_LABEL STR("1000000000000000000")

/* ---- sample alerts ---- */

#define PAIRS(...) \
    { \
        (const struct label[]){__VA_ARGS__}, ARRAY_SIZE(((const struct label[]){__VA_ARGS__})) \
    }
#define PAIR(name, value) \
    { \
        STR_INIT(name), STR_INIT(value) \
    }

static const struct labels sample_labels[] = {
    PAIRS(PAIR("alertname", "DiskFull"), PAIR("instance", "db1:9100"), PAIR("severity", "page")),
    PAIRS(PAIR("alertname", "HostDown"), PAIR("instance", "db2:9100"), PAIR("severity", "info")),
    PAIRS(PAIR("alertname", "Watchdog"), PAIR("job", "node")),
};
static const struct labels sample_annotations[] = {
    PAIRS(PAIR("description", "The disk is more than 95% full."),
          PAIR("summary", "The disk is full")),
    PAIRS(PAIR("summary", "The host is not responding")),
    {0},
};

static const struct sample {
    /* Added to the error message if this is the first sample that fails. May be "". */
    const char *when;
    size_t alerts_n;
    size_t resolved_n; /* Number of alerts at the end of the list that are resolved. */
    bool common;       /* True if the alerts have common labels. */
    bool page;
} samples[] = {
    {"", 1, 0, true, false},
    {" (when all alerts are resolved)", 1, 1, true, false},
    {" (when the alerts have no common labels)", 3, 0, false, false},
    {" (when used in a page)", 1, 0, true, true},
};

static const struct str sample_sites[] = {STR_INIT("fra1"), STR_INIT("ams1")};

static struct tv sample_data(const struct sample *s, const struct user *user, struct now now,
                             struct arena *a)
{
    static const struct label group[] = {PAIR("alertname", "DiskFull")};
    const struct notice_page page = {.incident = STR("000000000000000000000000"),
                                     .title = STR("DiskFull"),
                                     .url = STR("http://localhost:9193/"),
                                     .opened_wall_ms = now.wall_ms,
                                     .affected_sites = sample_sites,
                                     .affected_sites_n = ARRAY_SIZE(sample_sites),
                                     .team = STR("storage"),
                                     .reason = STR("step"),
                                     .possible_duplicate = STR("takeover"),
                                     .severity = STR("critical")};
    struct notice_alert *v = ARENA_ARRAY(a, struct notice_alert, s->alerts_n);
    struct notice n = {.receiver = STR("receiver"),
                       .group_labels = {group, ARRAY_SIZE(group)},
                       .alerts = v,
                       .alerts_n = s->alerts_n,
                       .resolved = s->resolved_n == s->alerts_n,
                       .external_url = STR("http://localhost:9093"),
                       .reason = STR("first notification"),
                       .page = s->page ? &page : NULL,
                       .user = user};

    for (size_t i = 0; i < s->alerts_n; i++) {
        bool resolved = i + s->resolved_n >= s->alerts_n;

        v[i] = (struct notice_alert){.labels = sample_labels[i],
                                     .annotations = sample_annotations[i],
                                     .starts_wall_ms = now.wall_ms - MS_PER_H,
                                     .ends_wall_ms = resolved ? now.wall_ms : WALL_ABSENT,
                                     .resolved = resolved,
                                     .generator_url = STR("http://localhost:9090/graph"),
                                     .fp = i + 1};
    }
    if (s->common) {
        n.common_labels = sample_labels[0];
        n.common_annotations = sample_annotations[0];
    }
    return data_from_notice(a, &n, (struct labels){0});
}

/* ---- checking one template ---- */

struct checker {
    const struct template_check_input *subject;
    struct arena *arena;
    struct tv data[ARRAY_SIZE(samples)];
    struct seen {
        struct str key; /* Rendering options followed by the template text. */
        struct str error;
        UT_hash_handle hh;
    } * seen;
    size_t seen_n, exhausted;
    bool too_many;
    /* YAML tree of subject->text, parsed when a line number is first needed. */
    struct yaml_node *root;
    struct error_list *ret;

    /* The receiver and integration being checked. */
    const struct receiver *receiver;
    const struct receiver_integration *entry;
};

static int render(struct checker *f, const struct template *t, size_t sample, struct str absent,
                  struct labels route_labels, struct err *err)
{
    struct arena *a = arena_new(0);
    struct template_env env = {.now = f->subject->now,
                               .zones = f->subject->zones,
                               .route_labels = data_kv(a, route_labels),
                               .raw_route_labels = true,
                               .absent = absent,
                               .limits = {.steps = STEPS_MAX,
                                          .output_bytes = OUTPUT_BYTES_MAX,
                                          .memory_bytes = MEMORY_BYTES_MAX}};
    struct str text;
    int r = template_render(t, f->data[sample], &env, a, &text, err);

    f->exhausted += r == -E2BIG;
    arena_free(a);
    return r == -E2BIG ? 0 : r;
}

/* Renders the template twice, once with missing labels empty and once with them set to ANY_LABEL,
 * and returns false if it is broken. An invalid function argument (-EDOM) only counts if both runs
 * fail with the same error, because otherwise it depends on label values. */
static bool renders_ok(struct checker *f, const struct template *t, size_t sample,
                       struct labels routes, struct err *err)
{
    struct err other = {0};
    int without = render(f, t, sample, STR_EMPTY, routes, err);
    int with = render(f, t, sample, ANY_LABEL, routes, &other);

    if (without < 0 && without != -EDOM)
        return false;
    if (with < 0 && with != -EDOM) {
        *err = other;
        return false;
    }
    return without == 0 || with == 0 || strcmp(err->text, other.text) != 0;
}

/* Renders the template with each sample and returns "" if it works. Otherwise returns the failing
 * sample's `when` text, a colon and the error. */
static struct str find_error(struct checker *f, struct str text, enum template_mode mode,
                             bool resolved, struct labels routes)
{
    struct template *t = NULL;
    struct str ret = STR_EMPTY;
    struct err err = {0};
    const struct template_set *set = f->entry != NULL && f->entry->templates != NULL
                                         ? f->entry->templates
                                         : f->subject->templates;
    int r = mode == TEMPLATE_HTML ? template_parse_html(&t, set, text, &err)
                                  : template_parse(&t, set, text, &err);

    if (r < 0)
        return arena_fmt(f->arena, ": %s", err.text);
    for (size_t i = 0; i < ARRAY_SIZE(samples) && ret.n == 0 && f->exhausted < EXHAUSTED_MAX; i++) {
        if ((samples[i].resolved_n == 0 || resolved) && !renders_ok(f, t, i, routes, &err))
            ret = arena_fmt(f->arena, "%s: %s", samples[i].when, err.text);
    }
    template_free(t);
    return ret;
}

/* Like find_error, but caches the result for each distinct template. */
static struct str find_error_cached(struct checker *f, struct str text, enum template_mode mode,
                                    bool resolved)
{
    struct str key = arena_fmt(f->arena, "%d%d" STR_FMT, mode, resolved, STR_ARG(text));
    struct seen *s = NULL;

    HASH_FIND(hh, f->seen, key.p, key.n, s);
    if (s != NULL)
        return s->error;
    if (f->subject->texts_max > 0 && f->seen_n == f->subject->texts_max) {
        f->too_many = true;
        return STR_EMPTY;
    }
    f->seen_n++;
    s = ARENA_NEW(f->arena, struct seen);
    s->key = key;
    s->error = find_error(f, text, mode, resolved, (struct labels){0});
    HASH_ADD_KEYPTR(hh, f->seen, s->key.p, s->key.n, s);
    return s->error;
}

/* ---- line numbers ---- */

static const struct yaml_node *list_item(const struct yaml_node *list, size_t i)
{
    return list != NULL && list->kind == YAML_LIST && i < list->n ? list->items[i] : NULL;
}

/* Returns the configuration file's YAML tree, or an empty node if the file cannot be parsed. */
static const struct yaml_node *config_tree(struct checker *f)
{
    struct error_list ignored;

    error_list_init(&ignored);
    if (f->root == NULL && yaml_parse_standard(f->subject->text, f->arena, &f->root, &ignored) < 0)
        f->root = ARENA_NEW(f->arena, struct yaml_node);
    error_list_clear(&ignored);
    return f->root;
}

/* Returns the line number of `field` in the current integration. Falls back to the line of the
 * integration, and then to that of the receiver. */
static int line_of(struct checker *f, const char *field)
{
    const struct yaml_node *receiver =
        list_item(yaml_find(config_tree(f), "receivers"), f->receiver->index);
    const struct yaml_node *entry =
        list_item(yaml_find(receiver, f->entry->integration->section.name), f->entry->index);
    const struct yaml_node *value = yaml_find(entry, field);

    return value != NULL ? value->line : entry != NULL ? entry->line : f->receiver->line;
}

/* ---- checking all templates ---- */

/* Returns whether the field is rendered as HTML or as text. A Telegram message is HTML only if its
 * parse_mode is "HTML". */
static enum template_mode mode_of(const struct checker *f, const struct config_field *field)
{
    const struct integration *in = f->entry->integration;
    const struct config_field *mode = config_find_field(&in->section, "parse_mode");
    struct str parse_mode = STR("HTML");

    if (mode != NULL)
        memcpy(&parse_mode, (const char *)f->entry->config + mode->offset, sizeof(parse_mode));
    return field->rendering == CONFIG_AS_HTML && str_eq_c(parse_mode, "HTML") ? TEMPLATE_HTML
                                                                              : TEMPLATE_TEXT;
}

static void check_string(const struct config_field *field, struct str text, void *arg)
{
    struct checker *f = arg;
    struct str error;

    if (field->rendering == CONFIG_LITERAL || !str_contains(text, STR("{{")))
        return;
    error = find_error_cached(f, text, mode_of(f, field), f->entry->send_resolved);
    if (error.n > 0)
        error_list_add(f->ret, line_of(f, field->name),
                       "receiver \"" STR_FMT "\": %s[%zu]: %s" STR_FMT,
                       STR_ARG(str_sub(f->receiver->name, 0, 120)), f->entry->integration->name,
                       f->entry->index, field->name, STR_ARG(error));
}

/* Checks every key and scalar in a YAML value. The recursion is limited by YAML_DEPTH_MAX. */
static void check_yaml_value(struct checker *f, const struct config_field *field,
                             const struct yaml_node *n)
{
    if (n == NULL)
        return;
    if (n->kind == YAML_SCALAR)
        check_string(field, n->text, f);
    for (size_t i = 0; (n->kind == YAML_LIST || n->kind == YAML_MAP) && i < n->n; i++) {
        if (n->kind == YAML_MAP)
            check_string(field, n->keys[i], f);
        check_yaml_value(f, field, n->items[i]);
    }
}

/* Checks templates in free-form YAML fields and custom fields, which config_each_text skips. */
static void check_other_field(struct checker *f, const struct config_field *field, const void *at)
{
    static_assert(offsetof(struct jira_text, template) == 0, "template must be the first member");

    if (field->rendering == CONFIG_DEEP)
        check_yaml_value(f, field, *(const struct yaml_node *const *)at);
    else if (field->rendering == CONFIG_AS_TEXT && field->kind == CONFIG_CUSTOM)
        check_string(field, *(const struct str *)at, f);
}

static void check_receiver(struct checker *f, const struct receiver *r)
{
    f->receiver = r;
    for (size_t i = 0; i < r->n; i++) {
        const struct integration *in = r->v[i].integration;

        f->entry = &r->v[i];
        config_each_text(&in->section, r->v[i].config, http_config_section.name, check_string, f);
        for (size_t k = 0; k < in->section.fields_n; k++)
            check_other_field(f, &in->section.fields[k],
                              (const char *)r->v[i].config + in->section.fields[k].offset);
    }
}

/* Checks the labels of a route and its descendants. Route label values are templates and may refer
 * to each other. */
static void check_route(struct checker *f, const struct route *r)
{
    LABELS_EACH (&r->written->labels, it) {
        struct str error = STR_EMPTY;

        if (str_contains(it->value, STR("{{")) && f->exhausted < EXHAUSTED_MAX)
            error = find_error(f, it->value, TEMPLATE_TEXT, true, r->labels);
        if (error.n > 0)
            error_list_add(f->ret, r->line, "route label " STR_FMT STR_FMT,
                           STR_ARG(str_sub(it->name, 0, 120)), STR_ARG(error));
    }
    for (size_t i = 0; i < r->children_n; i++)
        check_route(f, r->children[i]);
}

/* Adds the notes about template files. A glob that matches no file is reported only if some
 * template failed (`has_errors`), because the missing file may be the cause. */
static void add_file_notes(struct checker *f, bool has_errors)
{
    size_t n;
    const struct template_warning *v = template_set_warnings(f->subject->templates, &n);

    for (size_t i = 0; i < n; i++) {
        const struct yaml_node *at;

        if (v[i].kind == TEMPLATE_PATTERN_UNMATCHED && !has_errors)
            continue;
        at = list_item(yaml_find(config_tree(f), "templates"), v[i].pattern);
        error_list_add_note(f->ret, at != NULL ? at->line : 0, STR_FMT, STR_ARG(v[i].text));
    }
}

size_t template_check_config(const struct template_check_input *s, struct error_list *ret)
{
    struct checker f = {.subject = s, .arena = arena_new(0), .ret = ret};
    struct config_report report = {0};
    size_t before = ret->n + ret->left_out, n;

    for (size_t i = 0; i < ARRAY_SIZE(samples); i++)
        f.data[i] = sample_data(&samples[i], s->user, s->now, f.arena);
    for (size_t i = 0; i < s->receivers->n; i++)
        check_receiver(&f, &s->receivers->v[i]);
    if (s->routes != NULL)
        check_route(&f, s->routes);
    add_file_notes(&f, ret->n + ret->left_out > before);
    n = ret->n + ret->left_out - before;
    if (f.too_many)
        error_list_add(ret, 0,
                       "only the first %zu templates were checked; run \"tocsinctl check-config\" "
                       "to check all of them",
                       s->texts_max);
    HASH_CLEAR(hh, f.seen);
    arena_free(f.arena);
    report.errors = *ret; /* A shallow copy is enough because the list is sorted in place. */
    config_report_sort(&report);
    return n;
}
