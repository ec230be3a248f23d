/* The settings of the PagerDuty integration, shared by pagerduty.c (events) and
 * pagerduty_settings.c (configuration). */
#pragma once

#include "common/core/integrations/integration.h"

struct pagerduty_image {
    struct str src, alt, href;
};

struct pagerduty_link {
    struct str href, text;
};

struct pagerduty_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str service_key, service_key_file, routing_key, routing_key_file, url;
    struct str client, client_url, description;
    const struct yaml_node *details;
    struct config_list images; /* Items are struct pagerduty_image. */
    struct config_list links;  /* Items are struct pagerduty_link. */
    struct str source, severity, class, component, group;
    int64_t timeout_ms, retrigger_ms;
};

/* Callbacks for struct integration. */
int pagerduty_build(struct integration_call *call, struct engine_send *ret, struct err *err);
struct integration_result pagerduty_handle_response(struct integration_call *c,
                                                    const struct engine_delivery *d,
                                                    struct engine_send *next);

/* Copies a map of details, with room for pagerduty_details_add to add `room` more strings. */
struct yaml_node *pagerduty_details_copy(struct arena *a, const struct yaml_node *details,
                                         size_t room);
struct yaml_node *pagerduty_details_add(struct arena *a, struct yaml_node *to, const char *name,
                                        const char *text);
