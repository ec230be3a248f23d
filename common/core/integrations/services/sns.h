/* The settings of the Amazon SNS integration, shared by sns.c (requests) and sns_settings.c
 * (configuration). */
#pragma once

#include "common/core/integrations/integration.h"

struct sigv4 {
    struct str region;
    struct str access_key;
    struct str secret_key;
    struct str profile;
    struct str role_arn;
    struct str external_id;
    bool use_fips_sts_endpoint;
    struct str service_name;
};

struct sns_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str api_url;
    struct sigv4 sigv4;
    struct str topic_arn, phone_number, target_arn, subject, message;
    struct labels attributes;
    bool use_aws_http_client;
};

/* Callbacks for struct integration. */
int sns_build(struct integration_call *call, struct engine_send *ret, struct err *err);
struct integration_result sns_handle_response(struct integration_call *c,
                                              const struct engine_delivery *d,
                                              struct engine_send *next);
