/* Schema for the `tracing` section. It is validated as in Alertmanager and included in the YAML
 * output, but has no effect. */
#pragma once

#include "common/core/schema/http_config.h"

struct tracing_config {
    struct str client_type, endpoint;
    double sampling_fraction;
    bool insecure;
    const struct tls_config *tls;
    struct config_map headers; /* Values are struct http_header. */
    struct str compression;
    int64_t timeout_ms;
};

extern const struct config_section tracing_section;
