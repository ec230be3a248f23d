/* Defines and validates the settings of the Jira integration. */
#include "common/core/integrations/services/jira_settings.h"

#include "common/base/text/search.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/schema/am_global_section.h"
#include "common/core/schema/schema_to_yaml.h"

#include <errno.h>

/* The settings for an issue's summary or description. */
#define KEYS_OF struct jira_text
static const struct config_field text_fields[] = {
    KEY(template, TEMPLATE, "Template for the text.", .always = true),
    KEY(enable_update, BOOL, "Whether to update the text when the issue already exists.",
        .fallback = "true", .always = true),
};

static const struct config_section text_section = {"Jira text", KEYS(text_fields)};

static void parse_text(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    const struct config_field *f = l->field;
    struct config_section section = text_section;
    struct jira_text *text = ret;

    *text = (struct jira_text){0};
    section.name = f->name;
    if (n->kind == YAML_NULL)
        return;
    if (n->kind == YAML_SCALAR) {
        *text = (struct jira_text){.template = config_str(l, n, f->name), .enable_update = true};
        return;
    }
    config_load(l, n, &section, text);
    if (yaml_find(n, "template") == NULL)
        text->template = str_from(f->fallback);
}

static bool shown_text(const void *value UNUSED)
{
    return true;
}

static void write_text(struct buf *b, unsigned indent, const void *value)
{
    buf_add_char(b, '\n');
    config_write(b, indent + 2, &text_section, value);
}

#define ISSUE_TEXT(member, what) \
    KEY(member, CUSTOM, what, .fallback = TEMPLATE_CALL("jira.default." #member), \
        .type = "template or [Jira text](#jira-text)", .section = &text_section, \
        .has_short_form = true, .rendering = CONFIG_AS_TEXT, .parse = parse_text, \
        .shown = shown_text, .write = write_text)

#undef KEYS_OF
#define KEYS_OF struct jira_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(api_url, URL,
        "URL of the Jira REST API, including the version, such as "
        "`https://example.atlassian.net/rest/api/2`.",
        .global = "jira_api_url"),
    KEY(api_type, STR,
        "Type of Jira installation: `cloud`, `datacenter`, or `auto` to detect it from the URL.",
        .fallback = "auto", .words = {"auto", "cloud", "datacenter"}),
    KEY(project, TEMPLATE, "Key of the project in which issues are created.",
        .required_by_check = true),
    ISSUE_TEXT(summary, "Summary of the issue. Either a template, or a map with the keys "
                        "`template` and `enable_update`."),
    ISSUE_TEXT(description, "Description of the issue. Either a template, or a map with the keys "
                            "`template` and `enable_update`."),
    KEY(labels, STR_LIST, "Labels to add to the issue.", .rendering = CONFIG_AS_TEXT),
    KEY(priority, TEMPLATE, "Name of the issue's priority.",
        .fallback = TEMPLATE_CALL("jira.default.priority")),
    KEY(issue_type, TEMPLATE, "Name of the issue type, such as `Bug`.", .required_by_check = true),
    KEY(reopen_transition, STR,
        "Name of the workflow transition that reopens the issue when alerts fire again. Requires "
        "`reopen_duration`."),
    KEY(resolve_transition, STR,
        "Name of the workflow transition that resolves the issue when all alerts are resolved."),
    KEY(wont_fix_resolution, STR,
        "Name of a Jira resolution, such as `Won't Fix`. Issues with this resolution are never "
        "reopened or updated."),
    KEY_AT(reopen_duration, reopen_duration_ms, DURATION,
           "How long a resolved issue can still be reopened. After this time, a new issue is "
           "created instead. If unset, issues are never reopened. Requires `reopen_transition`."),
    KEY(fields, ANY_MAP, "Additional issue fields, such as custom fields.",
        .rendering = CONFIG_DEEP),
};

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct jira_config *c = config;

    if (c->project.n == 0)
        return err_set(err, -EINVAL, "missing project in jira_config");
    if (c->issue_type.n == 0)
        return err_set(err, -EINVAL, "missing issue_type in jira_config");
    if (!STR_IS_ONE_OF(c->api_type, "auto", "cloud", "datacenter"))
        return err_set(err, -EINVAL,
                       "unknown api_type on jira_config, must be auto, cloud or datacenter");
    return 0;
}

static int complete(void *config, const struct am_global *g UNUSED, struct arena *a UNUSED,
                    struct err *err)
{
    const struct jira_config *c = config;

    if (c->api_url.n == 0)
        return err_set(err, -EINVAL, "no global Jira Cloud URL set");
    return 0;
}

const struct integration integration_jira = {
    .name = "jira",
    .tracks_incidents = true,
    .is_quiet = true,
    .section = {"jira_configs", KEYS(fields), .check = check},
    .complete = complete,
    .build = jira_build,
    .handle_response = jira_handle_response,
    .is_final_unanswered = jira_is_final_unanswered,
};
