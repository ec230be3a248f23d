/* The settings of the Opsgenie integration, shared by opsgenie.c (requests) and opsgenie_settings.c
 * (configuration). */
#pragma once

#include "common/core/integrations/integration.h"

struct opsgenie_responder {
    struct str id, name, username, type;
};

struct opsgenie_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str api_key, api_key_file, api_url, message, description, source;
    struct labels details;
    struct str entity;
    struct config_list responders; /* Items are struct opsgenie_responder. */
    struct str actions, tags, note, priority;
    int64_t retrigger_ms;
    bool update_alerts;
    /* Not a setting. True if an earlier integration of the receiver has the same api_url, and so
     * may use the same account. */
    bool shared;
};

/* Callbacks for struct integration. */
int opsgenie_build(struct integration_call *call, struct engine_send *ret, struct err *err);
struct integration_result opsgenie_handle_response(struct integration_call *c,
                                                   const struct engine_delivery *d,
                                                   struct engine_send *next);
