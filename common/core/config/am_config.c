#include "common/core/config/am_config.h"

#include "common/base/text/text_encoding.h"
#include "common/core/config/config_hashes.h"

#include <errno.h>

static void parse_global(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    am_global_load(l, n, ret);
}

static void parse_receivers(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    receivers_load(l, n, ret);
}

static void parse_inhibit_rules(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    inhibit_load(l, n, ret);
}

static void parse_mute_time_intervals(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    intervals_load(l, n, true, ret);
}

static void parse_time_intervals(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    intervals_load(l, n, false, ret);
}

#define KEYS_OF struct am_config
static const struct config_field fields[] = {
    KEY(global, CUSTOM, "Global settings and default values for receivers.",
        .type = "[global](#global)", .parse = parse_global),
    KEY_WHOLE(route, IGNORED,
              "Root of the routing tree, which determines how alerts are grouped and which "
              "receivers are notified.",
              .required_by_check = true, .type = "[route](#route)"),
    /* `route` is loaded last, in load(), because it refers to receivers and time intervals. */
    KEY_AT(inhibit_rules, inhibit, CUSTOM,
           "Rules that suppress notifications for some alerts while other alerts are firing.",
           .type = "list of [inhibition rules](#inhibit_rules)", .parse = parse_inhibit_rules),
    KEY(receivers, CUSTOM,
        "Named destinations for notifications, such as an email address or a Slack channel.",
        .type = "list of [receivers](#receivers)", .parse = parse_receivers),
    KEY(templates, PATH_LIST,
        "Template files to load. Paths can contain wildcards and are relative to this file.",
        .always = true),
    /* mute_time_intervals is loaded before time_intervals, with which it shares a namespace. */
    KEY_AT(mute_time_intervals, intervals, CUSTOM,
           "Named time intervals. Deprecated in favor of `time_intervals`.",
           .type = "list of [time intervals](#time_intervals)", .parse = parse_mute_time_intervals),
    KEY_AT(time_intervals, intervals, CUSTOM,
           "Named time intervals that routes can use in `mute_time_intervals` and "
           "`active_time_intervals`.",
           .type = "list of [time intervals](#time_intervals)", .parse = parse_time_intervals),
    KEY(tracing, SECTION_REF,
        "Tracing settings. They are validated for compatibility with Alertmanager but have no "
        "effect.",
        .section = &tracing_section),
    KEY(event_recorder, SECTION_REF,
        "Outputs for the event recorder. Requires `--enable-feature=event-recorder`.",
        .section = &event_recorder_section),
};

const struct config_section am_config_section = {"the configuration", KEYS(fields)};

static void warn_of_unused(struct config_loader *l, const struct yaml_node *root)
{
    const struct yaml_node *n = yaml_find(root, "tracing");

    if (n != NULL && n->kind != YAML_NULL)
        config_note(l, n->line,
                    "the tracing section has no effect, because tocsin does not support tracing");
    n = yaml_find(root, "event_recorder");
    n = n != NULL && n->kind == YAML_MAP ? yaml_find(n, "kafka_outputs") : NULL;
    if (n != NULL && n->kind == YAML_LIST && n->n > 0)
        config_note(l, n->line, EVENT_RECORDER_NO_KAFKA);
}

static void load(struct config_loader *l, const struct yaml_node *root, struct am_config *c)
{
    const struct yaml_node *route = yaml_find(root, "route");

    am_global_load(l, NULL, &c->global);
    config_load(l, root, &am_config_section, c);
    warn_of_unused(l, root);
    c->inhibit_rules = c->inhibit.v;
    c->inhibit_rules_n = c->inhibit.n;
    if (root->kind != YAML_MAP && root->kind != YAML_NULL)
        return;
    if (route == NULL || route->kind == YAML_NULL) {
        config_error(l, 0, root->n == 0 ? "no route provided in config" : "no routes provided");
        return;
    }
    c->tree = route_load(l, route, &c->receivers, &c->intervals, &c->routes_n);
    c->root = c->tree;
}

int am_config_parse(struct str text, enum matcher_mode mode, struct am_config **ret,
                    struct config_report *report)
{
    struct arena *arena = arena_new(0), *tree = arena_new(0);
    struct am_config *c = ARENA_NEW(arena, struct am_config);
    struct config_loader l = {.arena = arena,
                              .errors = &report->errors,
                              .warnings = &report->warnings,
                              .mode = mode,
                              .directory = config_report_directory(report),
                              .global = &c->global};
    struct yaml_node *root;
    int line;

    c->arena = arena;
    if (text_file_decode(text, tree, &c->original, &line, NULL) < 0)
        c->original = text;
    c->original = arena_str(arena, c->original);
    if (config_report_parse(report, text, false, tree, &root) == 0) {
        c->content_hash = config_content_hash(root);
        load(&l, root, c);
    }
    arena_free(tree);
    config_report_sort(report);
    if (report->errors.n > 0) {
        am_config_free(c);
        return -EINVAL;
    }
    *ret = c;
    return 0;
}

int am_config_check_locations(const struct am_config *c, struct config_report *report,
                              bool (*known)(struct str location, void *arg), void *arg)
{
    struct config_loader l = {.errors = &report->errors, .warnings = &report->warnings};

    intervals_check_locations(&l, &c->intervals, known, arg);
    config_report_sort(report);
    return report->errors.n > 0 ? -EINVAL : 0;
}

void am_config_free(struct am_config *c)
{
    if (c == NULL)
        return;
    route_clear(c->tree);
    inhibit_rules_clear(&c->inhibit);
    arena_free(c->arena);
}
