/* Defines and validates the settings of the PagerDuty integration. */
#include "common/core/integrations/services/pagerduty_settings.h"

#include "common/core/integrations/services/registry.h"
#include "common/core/schema/am_global_section.h"

#include <errno.h>

#define KEYS_OF struct pagerduty_image
static const struct config_field image_fields[] = {
    KEY(src, TEMPLATE, "The picture."),
    KEY(alt, TEMPLATE, "Its description."),
    KEY(href, TEMPLATE, "Where it leads."),
};

static const struct config_section image_section = {"image", KEYS(image_fields)};

#undef KEYS_OF
#define KEYS_OF struct pagerduty_link
static const struct config_field link_fields[] = {
    KEY(href, TEMPLATE, "Where it leads."),
    KEY(text, TEMPLATE, "What it says."),
};

static const struct config_section link_section = {"link", KEYS(link_fields)};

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

static struct yaml_node *add_default_details(struct arena *a, const struct yaml_node *configured)
{
    struct yaml_node *all = ARENA_NEW(a, struct yaml_node);
    size_t n = configured != NULL ? configured->n : 0;

    all->kind = YAML_MAP;
    all->items = ARENA_ARRAY(a, struct yaml_node *, n + ARRAY_SIZE(default_details));
    all->keys = ARENA_ARRAY(a, struct str, n + ARRAY_SIZE(default_details));
    for (size_t i = 0; i < n; i++) {
        all->items[i] = configured->items[i];
        all->keys[i] = configured->keys[i];
    }
    all->n = n;
    for (size_t i = 0; i < ARRAY_SIZE(default_details); i++) {
        struct yaml_node *text;

        if (configured != NULL && yaml_find(configured, default_details[i].key) != NULL)
            continue;
        text = ARENA_NEW(a, struct yaml_node);
        *text = (struct yaml_node){
            .kind = YAML_SCALAR, .quoted = true, .text = str_from(default_details[i].text)};
        all->keys[all->n] = str_from(default_details[i].key);
        all->items[all->n++] = text;
    }
    return all;
}

#undef KEYS_OF
#define KEYS_OF struct pagerduty_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(service_key, SECRET, "Of an integration of events API v1.", .rendering = CONFIG_AS_TEXT),
    KEY_FILE(service_key, .rendering = CONFIG_AS_TEXT),
    KEY(routing_key, SECRET, "Of an integration of events API v2.", .rendering = CONFIG_AS_TEXT),
    KEY_FILE(routing_key, .rendering = CONFIG_AS_TEXT),
    KEY(url, URL, "Of events API v2.", .global = "pagerduty_url"),
    KEY(client, TEMPLATE, "Who says it.", .fallback = TEMPLATE_CALL("pagerduty.default.client")),
    KEY(client_url, TEMPLATE, "Where to find them.",
        .fallback = TEMPLATE_CALL("pagerduty.default.clientURL")),
    KEY(description, TEMPLATE, "The incident's title.",
        .fallback = "{{ template \"pagerduty.default.description\" .}}"),
    KEY(details, ANY_MAP,
        "Further fields; firing, resolved, num_firing and num_resolved are always there.",
        .rendering = CONFIG_DEEP),
    KEY(images, SECTIONS, "Pictures.", .section = &image_section, .null_items = true),
    KEY(links, SECTIONS, "Links.", .section = &link_section, .null_items = true),
    KEY(source, TEMPLATE, "What is concerned; client without it."),
    KEY(severity, TEMPLATE, "critical, error, warning or info.", .fallback = "error"),
    KEY(class, TEMPLATE, "Of the event."),
    KEY(component, TEMPLATE, "What is broken."),
    KEY(group, TEMPLATE, "What it belongs to."),
    KEY_AT(timeout, timeout_ms, GO_DURATION,
           "Of one attempt; 0: a minute, each later one twice as long; 30 s for a page.",
           .always = true, .omit_default = true),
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
