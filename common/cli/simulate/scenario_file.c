/* Parses scenario files. */
#include "common/base/text/time_text.h"
#include "common/cli/lib/time_args.h"
#include "common/cli/simulate/scenario.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/schema/schema.h"

/* ---- pages ---- */

static void parse_offset(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct str text = config_str(l, n, l->field->name);
    int64_t *ms = ret;
    struct err err;

    if (duration_parse(text, ms, &err) < 0 || *ms > SIMULATION_MS_MAX)
        config_error(l, n->line, "\"%s\" must be a duration of up to 35 days, such as 5m",
                     l->field->name);
}

#define KEYS_OF struct page_pattern
static const struct config_field page_fields[] = {
    KEY(user, STR, ""),
    KEY(receiver, STR, ""),
    KEY(method, STR, ""),
    KEY_AT(at, at_ms, CUSTOM, "", .parse = parse_offset),
    KEY_AT(within, within_ms, CUSTOM, "", .parse = parse_offset),
};
static const struct config_section page_section = {"page", KEYS(page_fields)};
#undef KEYS_OF

static bool is_method(struct str name)
{
    size_t n;
    const struct integration *const *all = integrations_all(&n);

    while (n-- > 0) {
        if (str_eq_c(name, all[n]->name))
            return all[n] != &integration_twilio;
    }
    return str_eq_c(name, "call") || str_eq_c(name, "sms");
}

static struct page_pattern load_page(struct config_loader *l, const struct yaml_node *n)
{
    struct page_pattern p = {0};

    if (n->kind == YAML_SCALAR)
        p.user = config_str(l, n, "a user");
    else
        config_load(l, n, &page_section, &p);
    if (yaml_find(n, "at") == NULL)
        p.at_ms = -1;
    if (yaml_find(n, "within") == NULL)
        p.within_ms = -1;
    if (p.at_ms >= 0 && p.within_ms >= 0)
        config_error(l, n->line, "\"at\" and \"within\" are mutually exclusive");
    if (p.user.n + p.receiver.n + p.method.n == 0 && p.at_ms < 0 && p.within_ms < 0)
        config_error(l, n->line, "a page needs a user, a receiver, a method or a time");
    if (p.method.n > 0 && !is_method(p.method))
        config_error(l, n->line,
                     "unknown method \"" STR_FMT
                     "\"; use call, sms, or the name of an integration, such as email",
                     STR_ARG(str_sub(p.method, 0, 64)));
    return p;
}

static void parse_pages(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct page_patterns *pages = ret;
    const char *key = l->field->name;

    if (n->kind != YAML_LIST || n->n == 0 || n->n > SCENARIO_PAGES_MAX) {
        config_error(l, n->line, "\"%s\" must be a list of 1 to %d users or pages", key,
                     SCENARIO_PAGES_MAX);
        return;
    }
    *pages = (struct page_patterns){ARENA_ARRAY(l->arena, struct page_pattern, n->n), n->n};
    for (size_t i = 0; i < n->n; i++)
        pages->v[i] = load_page(l, n->items[i]);
}

/* ---- scenarios ---- */

static void parse_time(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct str text = config_str(l, n, "time");
    struct err err;

    if (text.n == 0)
        config_error(l, n->line, "\"time\" must not be empty");
    else if (time_arg_utc(text, ret, &err) < 0)
        config_error(l, n->line, "%s", err.text);
}

static void parse_name(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct str *name = ret;

    *name = config_str(l, n, l->field->name);
    if (name->n == 0)
        config_error(l, n->line, "\"%s\" must not be empty", l->field->name);
}

static void parse_urgency(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct str *name = ret;

    *name = config_str(l, n, "urgency");
    if (!str_eq_c(*name, "high") && !str_eq_c(*name, "low") && !str_eq_c(*name, "wait"))
        config_error(l, n->line, "\"urgency\" must be high, low or wait");
}

#define KEYS_OF struct scenario
static const struct config_field fields[] = {
    KEY(name, STR, ""),
    KEY_AT(labels, request.labels, MAP, "", .required = true),
    KEY_AT(site, request.site, STR, ""),
    KEY_AT(time, request.wall_ms, CUSTOM, "", .parse = parse_time),
    KEY(team, CUSTOM, "", .parse = parse_name),
    KEY(rule, CUSTOM, "", .parse = parse_name),
    KEY(urgency, CUSTOM, "", .parse = parse_urgency),
    KEY(paged, CUSTOM, "", .parse = parse_pages),
    KEY(not_paged, CUSTOM, "", .parse = parse_pages),
};
static const struct config_section section = {"scenario", KEYS(fields)};
#undef KEYS_OF

static int64_t latest_ms(const struct page_patterns *pages)
{
    int64_t ms = 0;

    for (size_t i = 0; i < pages->n; i++)
        ms = max_i64(ms, max_i64(pages->v[i].at_ms, pages->v[i].within_ms));
    return ms;
}

static void load_scenario(struct config_loader *l, const struct yaml_node *n, int64_t now_wall_ms,
                          struct scenario *s)
{
    size_t errors = l->errors->n;
    struct err err;

    config_load(l, n, &section, s);
    s->line = n->line;
    if (l->errors->n > errors)
        return;
    if (yaml_find(n, "time") == NULL)
        s->request.wall_ms = now_wall_ms;
    s->request.repeats_ms = max_i64(latest_ms(&s->paged), latest_ms(&s->not_paged));
    if (simulation_request_complete(&s->request, l->arena, &err) < 0)
        config_error(l, n->line, "%s", err.text);
    if (s->team.n + s->rule.n + s->urgency.n + s->paged.n + s->not_paged.n == 0)
        config_error(l, n->line,
                     "the scenario checks nothing; set team, rule, urgency, paged or not_paged");
}

/* ---- the file ---- */

struct file {
    const struct yaml_node *scenarios;
};

#define KEYS_OF struct file
static const struct config_field file_fields[] = {KEY(scenarios, NODE, "", .required = true)};
static const struct config_section file_section = {"scenario file", KEYS(file_fields)};

static struct scenarios load(struct config_loader *l, const struct yaml_node *root,
                             int64_t now_wall_ms)
{
    const struct yaml_node *list;
    struct file f = {0};
    struct scenarios ret;

    config_load(l, root, &file_section, &f);
    list = f.scenarios;
    if (list == NULL || list->kind != YAML_LIST || list->n == 0 || list->n > SCENARIOS_MAX) {
        if (l->errors->n == 0)
            config_error(l, list != NULL ? list->line : root->line,
                         "\"scenarios\" must be a list of 1 to %d scenarios", SCENARIOS_MAX);
        return (struct scenarios){0};
    }
    ret = (struct scenarios){ARENA_ARRAY(l->arena, struct scenario, list->n), list->n};
    for (size_t i = 0; i < ret.n; i++)
        load_scenario(l, list->items[i], now_wall_ms, &ret.v[i]);
    return ret;
}

struct scenarios scenarios_parse(struct str text, int64_t now_wall_ms, struct arena *a,
                                 struct config_report *report)
{
    struct config_loader l = {.arena = a, .errors = &report->errors, .tocsin_format = true};
    struct scenarios ret = {0};
    struct yaml_node *root;

    if (config_report_parse(report, text, true, a, &root) == 0)
        ret = load(&l, root, now_wall_ms);
    config_report_sort(report);
    return ret;
}
