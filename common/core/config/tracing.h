/* `tracing`: read and checked as Alertmanager does, written back, and without effect. */
#pragma once

#include "common/core/schema/http_config.h"

struct tracing_config {
    struct str client_type, endpoint;
    double sampling_fraction;
    bool insecure;
    const struct tls_config *tls;
    struct config_map headers; /* of struct http_header */
    struct str compression;
    int64_t timeout_ms;
};

extern const struct config_section tracing_section;
