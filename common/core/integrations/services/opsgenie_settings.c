/* Defines and validates the settings of the Opsgenie integration. */
#include "common/core/integrations/services/opsgenie_settings.h"

#include "common/base/text/search.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/schema/am_global_section.h"
#include "common/core/schema/scalar.h"
#include "common/core/template/template.h"

#include <errno.h>

static int check_responder(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct opsgenie_responder *c = config;

    if (c->id.n == 0 && c->name.n == 0 && c->username.n == 0)
        return err_set(
            err, -EINVAL,
            "opsGenieConfig responder has to have at least one of id, username or name specified");
    if (str_contains(c->type, STR("{{"))) {
        if (template_check(c->type, TEMPLATE_ALL, err) < 0)
            return err_wrap(err, "opsGenieConfig responder type contains invalid template syntax");
    } else if (!STR_IS_ONE_OF_NOCASE(c->type, "team", "teams", "user", "escalation", "schedule")) {
        return err_set(err, -EINVAL,
                       "opsGenieConfig responder type does not match valid options "
                       "^(team|teams|user|escalation|schedule)$");
    }
    return 0;
}

#define KEYS_OF struct opsgenie_responder
static const struct config_field responder_fields[] = {
    KEY(id, TEMPLATE,
        "ID of the responder. At least one of `id`, `name` and `username` is required."),
    KEY(name, TEMPLATE,
        "Name of the responder. At least one of `id`, `name` and `username` is required."),
    KEY(username, TEMPLATE,
        "Username of the responder. At least one of `id`, `name` and `username` is required."),
    KEY(type, TEMPLATE,
        "Type of the responder: `team`, `teams`, `user`, `escalation` or `schedule`. With `teams`, "
        "`name` is a comma-separated list of teams.",
        .required_by_check = true),
};

static const struct config_section responder_section = {
    "Opsgenie responder", KEYS(responder_fields), .check = check_responder};

#undef KEYS_OF
#define KEYS_OF struct opsgenie_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(api_key, SECRET, "API key of the Opsgenie integration.", .global = "opsgenie_api_key",
        .global_with = "api_key_file", .rendering = CONFIG_AS_TEXT),
    KEY_FILE(api_key, .global = "opsgenie_api_key_file", .global_with = "api_key",
             .rendering = CONFIG_AS_TEXT),
    KEY(api_url, URL, "Base URL of the Opsgenie API.", .global = "opsgenie_api_url"),
    KEY(message, TEMPLATE, "Title of the Opsgenie alert.",
        .fallback = TEMPLATE_CALL("opsgenie.default.message")),
    KEY(description, TEMPLATE, "Description of the Opsgenie alert.",
        .fallback = TEMPLATE_CALL("opsgenie.default.description")),
    KEY(source, TEMPLATE,
        "Source of the Opsgenie alert, such as a link to the system that sent it.",
        .fallback = TEMPLATE_CALL("opsgenie.default.source")),
    KEY(details, MAP,
        "Additional key-value pairs for the Opsgenie alert. They override common labels with the "
        "same name.",
        .rendering = CONFIG_AS_TEXT),
    KEY(entity, TEMPLATE,
        "Entity that the Opsgenie alert is about, such as a server or an application."),
    KEY(responders, SECTIONS, "Teams, users, escalations and schedules that Opsgenie notifies.",
        .section = &responder_section, .null_items = true),
    KEY(actions, TEMPLATE,
        "Comma-separated list of custom actions that are available for the Opsgenie alert."),
    KEY(tags, TEMPLATE, "Comma-separated list of tags to add to the Opsgenie alert."),
    KEY(note, TEMPLATE, "Note to add to the Opsgenie alert."),
    KEY(priority, TEMPLATE,
        "Priority of the Opsgenie alert, from `P1` to `P5`. For pages, the default depends on the "
        "incident's severity."),
    KEY(update_alerts, BOOL,
        "Whether to update the message and description of an Opsgenie alert that is already open."),
    RETRIGGER_AFTER,
};

static int complete(void *config, const struct am_global *g UNUSED, struct arena *a,
                    struct err *err)
{
    struct opsgenie_config *c = config;

    if (c->api_url.n == 0)
        return err_set(err, -EINVAL, "no global OpsGenie URL set");
    if (c->api_key.n == 0 && c->api_key_file.n == 0)
        return err_set(err, -EINVAL, "no global OpsGenie API Key set either inline or in a file");
    c->api_url = url_with_slash(a, c->api_url);
    return 0;
}

static void meet(void *config, const void *other)
{
    struct opsgenie_config *c = config;

    c->shared |= str_eq(c->api_url, ((const struct opsgenie_config *)other)->api_url);
}

const struct integration integration_opsgenie = {
    .name = "opsgenie",
    .has_shared_keys = true,
    .section = {"opsgenie_configs", KEYS(fields)},
    .keeps_pages = true,
    .complete = complete,
    .note_sibling = meet,
    .build = opsgenie_build,
    .handle_response = opsgenie_handle_response,
};
