/* Defines and validates the settings of the Opsgenie integration. */
#include "common/core/integrations/services/opsgenie_settings.h"

#include "common/core/integrations/services/registry.h"
#include "common/core/schema/am_global_section.h"
#include "common/core/schema/scalar.h"
#include "common/core/template/template.h"

#include <errno.h>

static bool is_responder_type(struct str type)
{
    static const char *const types[] = {"team", "teams", "user", "escalation", "schedule"};

    for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
        if (str_eq_nocase(type, str_from(types[i])))
            return true;
    }
    return false;
}

static int check_responder(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct opsgenie_responder *c = config;

    if (c->id.n == 0 && c->name.n == 0 && c->username.n == 0)
        return err_set(
            err, -EINVAL,
            "opsGenieConfig responder has to have at least one of id, username or name specified");
    if (str_contains(c->type, STR("{{"))) {
        if (template_check(c->type, TEMPLATE_BUILTINS, err) < 0)
            return err_wrap(err, "opsGenieConfig responder type contains invalid template syntax");
    } else if (!is_responder_type(c->type)) {
        return err_set(err, -EINVAL,
                       "opsGenieConfig responder type does not match valid options "
                       "^(team|teams|user|escalation|schedule)$");
    }
    return 0;
}

#define KEYS_OF struct opsgenie_responder
static const struct config_field responder_fields[] = {
    KEY(id, TEMPLATE, "One of id, name and username."),
    KEY(name, TEMPLATE, "One of id, name and username."),
    KEY(username, TEMPLATE, "One of id, name and username."),
    KEY(type, TEMPLATE, "team, teams, user, escalation or schedule."),
};

static const struct config_section responder_section = {"responder", KEYS(responder_fields),
                                                        .check = check_responder};

#undef KEYS_OF
#define KEYS_OF struct opsgenie_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(api_key, SECRET, "Of the integration.", .global = "opsgenie_api_key",
        .rendering = CONFIG_AS_TEXT),
    KEY_FILE(api_key, .global = "opsgenie_api_key_file", .rendering = CONFIG_AS_TEXT),
    KEY(api_url, URL, "The service.", .global = "opsgenie_api_url"),
    KEY(message, TEMPLATE, "The alert's title.",
        .fallback = TEMPLATE_CALL("opsgenie.default.message")),
    KEY(description, TEMPLATE, "The alert's text.",
        .fallback = TEMPLATE_CALL("opsgenie.default.description")),
    KEY(source, TEMPLATE, "Who says it.", .fallback = TEMPLATE_CALL("opsgenie.default.source")),
    KEY(details, MAP, "Further properties, over the common labels.", .rendering = CONFIG_AS_TEXT),
    KEY(entity, TEMPLATE, "What is concerned."),
    KEY(responders, SECTIONS, "Who is told.", .section = &responder_section, .null_items = true),
    KEY(actions, TEMPLATE, "With commas between."),
    KEY(tags, TEMPLATE, "With commas between."),
    KEY(note, TEMPLATE, "Added to the alert."),
    KEY(priority, TEMPLATE, "P1 to P5."),
    KEY(update_alerts, BOOL, "Update message and description of alerts that are open."),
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
    /* The key and the key file are inherited separately from `global`. If both are set, the inline
     * key wins. */
    if (c->api_key.n > 0)
        c->api_key_file = STR_EMPTY;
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
