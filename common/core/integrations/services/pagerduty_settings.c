/* Defines and validates the settings of the PagerDuty integration. */
#include "common/core/integrations/services/pagerduty_settings.h"

#include "common/base/arrays.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/schema/am_global_section.h"

#include <errno.h>

#define KEYS_OF struct pagerduty_image
static const struct config_field image_fields[] = {
    KEY(src, TEMPLATE, "HTTPS URL of the image."),
    KEY(alt, TEMPLATE, "Alternative text for the image."),
    KEY(href, TEMPLATE, "URL that the image links to."),
};

static const struct config_section image_section = {"PagerDuty image", KEYS(image_fields)};

#undef KEYS_OF
#define KEYS_OF struct pagerduty_link
static const struct config_field link_fields[] = {
    KEY(href, TEMPLATE, "URL of the link."),
    KEY(text, TEMPLATE, "Text of the link."),
};

static const struct config_section link_section = {"PagerDuty link", KEYS(link_fields)};

/* The details that every event includes. A configured detail with the same name replaces the
 * default. */
static const struct {
    const char *key, *text;
} default_details[] = {
    {"firing", "{{ .Alerts.Firing | toJson }}"},
    {"resolved", "{{ .Alerts.Resolved | toJson }}"},
    {"num_firing", "{{ .Alerts.Firing | len }}"},
    {"num_resolved", "{{ .Alerts.Resolved | len }}"},
};

struct yaml_node *pagerduty_details_copy(struct arena *a, const struct yaml_node *details,
                                         size_t room)
{
    struct yaml_node *ret = arena_copy(a, details, sizeof(*details));

    ret->items = ARENA_ARRAY(a, struct yaml_node *, details->n + room);
    ret->keys = ARENA_ARRAY(a, struct str, details->n + room);
    for (size_t i = 0; i < details->n; i++) {
        ret->items[i] = details->items[i];
        ret->keys[i] = details->keys[i];
    }
    return ret;
}

struct yaml_node *pagerduty_details_add(struct arena *a, struct yaml_node *to, const char *name,
                                        const char *text)
{
    struct yaml_node *n = ARENA_NEW(a, struct yaml_node);

    *n = (struct yaml_node){.kind = YAML_SCALAR, .quoted = true, .text = str_from(text)};
    to->keys[to->n] = str_from(name);
    to->items[to->n++] = n;
    return n;
}

static struct yaml_node *add_default_details(struct arena *a, const struct yaml_node *configured)
{
    struct yaml_node map = {.kind = YAML_MAP}, *all;

    if (configured != NULL)
        map = (struct yaml_node){.kind = YAML_MAP,
                                 .keys = configured->keys,
                                 .items = configured->items,
                                 .n = configured->n};
    all = pagerduty_details_copy(a, &map, ARRAY_SIZE(default_details));
    for (size_t i = 0; i < ARRAY_SIZE(default_details); i++) {
        if (yaml_find(&map, default_details[i].key) == NULL)
            pagerduty_details_add(a, all, default_details[i].key, default_details[i].text);
    }
    return all;
}

#undef KEYS_OF
#define KEYS_OF struct pagerduty_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(service_key, SECRET,
        "Integration key for the PagerDuty Events API v1. Either this key or `routing_key` is "
        "required.",
        .rendering = CONFIG_AS_TEXT),
    KEY_FILE(service_key, .rendering = CONFIG_AS_TEXT),
    KEY(routing_key, SECRET,
        "Integration key for the PagerDuty Events API v2. Either this key or `service_key` is "
        "required.",
        .rendering = CONFIG_AS_TEXT),
    KEY_FILE(routing_key, .rendering = CONFIG_AS_TEXT),
    KEY(url, URL, "URL of the PagerDuty Events API v2.", .global = "pagerduty_url"),
    KEY(client, TEMPLATE,
        "Name of the monitoring system that PagerDuty shows as the origin of the event.",
        .fallback = TEMPLATE_CALL("pagerduty.default.client")),
    KEY(client_url, TEMPLATE, "URL that links back to the monitoring system.",
        .fallback = TEMPLATE_CALL("pagerduty.default.clientURL")),
    KEY(description, TEMPLATE, "Title of the PagerDuty incident.",
        .fallback = "{{ template \"pagerduty.default.description\" .}}"),
    KEY(details, ANY_MAP,
        "Custom details to add to the event. The details `firing`, `resolved`, `num_firing` and "
        "`num_resolved` are always included.",
        .rendering = CONFIG_DEEP),
    KEY(images, SECTIONS, "Images to attach to the PagerDuty incident.", .section = &image_section,
        .null_items = true),
    KEY(links, SECTIONS, "Links to attach to the PagerDuty incident.", .section = &link_section,
        .null_items = true),
    KEY(source, TEMPLATE,
        "Location of the affected system, such as a hostname. Defaults to the value of `client`. "
        "For pages, the default is the incident's sites."),
    KEY(severity, TEMPLATE,
        "Severity of the event: `critical`, `error`, `warning` or `info`. For pages, the default "
        "is the incident's severity.",
        .fallback = "error"),
    KEY(class, TEMPLATE,
        "Class or type of the event. For pages, the default is the incident's title."),
    KEY(component, TEMPLATE,
        "Component of the affected system that caused the event, such as `mysql`."),
    KEY(group, TEMPLATE,
        "Logical group that the affected component belongs to. For pages, the default is the "
        "incident's team."),
    ATTEMPT_TIMEOUT(.always = true, .omit_default = true),
    RETRIGGER_AFTER,
};

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    struct pagerduty_config *c = config;

    if (c->service_key.n == 0 && c->service_key_file.n == 0 && c->routing_key.n == 0 &&
        c->routing_key_file.n == 0)
        return err_set(err, -EINVAL, "missing service or routing key in PagerDuty config");
    if (c->source.n == 0)
        c->source = c->client;
    return 0;
}

static int complete(void *config, const struct am_global *g UNUSED, struct arena *a,
                    struct err *err)
{
    struct pagerduty_config *c = config;

    c->details = add_default_details(a, c->details);
    if (c->url.n == 0)
        return err_set(err, -EINVAL, "no global PagerDuty URL set");
    return 0;
}

const struct integration integration_pagerduty = {
    .name = "pagerduty",
    .section = {"pagerduty_configs", KEYS(fields), .check = check},
    .keeps_pages = true,
    .complete = complete,
    .build = pagerduty_build,
    .handle_response = pagerduty_handle_response,
};
