/* The configuration of PagerDuty, apart from how its events are made. */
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
    struct config_list images; /* of struct pagerduty_image */
    struct config_list links;  /* of struct pagerduty_link */
    struct str source, severity, class, component, group;
    int64_t timeout_ms, retrigger_ms;
};

/* struct integration's. */
int pagerduty_build(struct integration_call *call, struct engine_send *ret, struct err *err);
struct judgement pagerduty_judge(struct integration_call *c, const struct engine_delivery *d,
                                 struct engine_send *next);
