/* Defines and validates the settings of the Amazon SNS integration. */
#include "common/core/integrations/services/registry.h"
#include "common/core/integrations/services/sns.h"

static int check_sigv4(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct sigv4 *c = config;

    if ((c->access_key.n == 0) != (c->secret_key.n == 0))
        return err_set(err, -EINVAL,
                       "must provide a AWS SigV4 Access key and Secret Key if credentials are "
                       "specified in the SigV4 config");
    if (c->external_id.n > 0 && c->role_arn.n == 0)
        return err_set(err, -EINVAL, "external_id can only be used with role_arn");
    return 0;
}

#define KEYS_OF struct sigv4
static const struct config_field sigv4_fields[] = {
    KEY(region, STR, "AWS region. Defaults to the region from the environment or the AWS profile."),
    KEY(access_key, STR,
        "AWS access key ID. Requires `secret_key`. If unset, credentials are read from the "
        "environment or the AWS profile."),
    KEY(secret_key, SECRET, "AWS secret access key. Requires `access_key`."),
    KEY(profile, STR, "Name of a profile in the shared AWS credentials file."),
    KEY(role_arn, STR, "ARN of an IAM role to assume."),
    KEY(external_id, STR, "External ID to use when assuming the role. Requires `role_arn`."),
    KEY(use_fips_sts_endpoint, BOOL, "Accepted for compatibility with Alertmanager, but ignored."),
    KEY(service_name, STR, "Accepted for compatibility with Alertmanager, but ignored."),
};

static const struct config_section sigv4_section = {"sigv4", KEYS(sigv4_fields),
                                                    .check = check_sigv4};

#undef KEYS_OF
#define KEYS_OF struct sns_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(api_url, TEMPLATE, "URL of the SNS API. Defaults to the endpoint of the AWS region."),
    KEY(sigv4, SECTION, "AWS credentials and region for signing requests with Signature Version 4.",
        .section = &sigv4_section, .always = true),
    KEY(topic_arn, TEMPLATE,
        "ARN of the SNS topic to publish to. Set one of `topic_arn`, `phone_number` and "
        "`target_arn`."),
    KEY(phone_number, TEMPLATE,
        "Phone number to send an SMS to, in E.164 format. Set one of `topic_arn`, `phone_number` "
        "and `target_arn`."),
    KEY(target_arn, TEMPLATE,
        "ARN of the mobile platform endpoint to publish to. Set one of `topic_arn`, `phone_number` "
        "and `target_arn`."),
    KEY(subject, TEMPLATE, "Subject line for messages that SNS delivers by email.",
        .fallback = TEMPLATE_CALL("sns.default.subject")),
    KEY(message, TEMPLATE, "Body text of the message.",
        .fallback = TEMPLATE_CALL("sns.default.message")),
    KEY(attributes, MAP, "SNS message attributes. Both the names and the values are templates.",
        .rendering = CONFIG_AS_TEXT),
    KEY(use_aws_http_client, BOOL, "Accepted for compatibility with Alertmanager, but ignored."),
};

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct sns_config *c = config;

    /* Accept exactly one destination or all three, because Alertmanager's check accepts any odd
     * number. */
    if ((c->topic_arn.n == 0) != ((c->phone_number.n == 0) != (c->target_arn.n == 0)))
        return err_set(
            err, -EINVAL,
            "must provide either a Target ARN, Topic ARN, or Phone Number for SNS config");
    return 0;
}

const struct integration integration_sns = {
    .name = "sns",
    .section = {"sns_configs", KEYS(fields), .check = check},
    .build = sns_build,
    .handle_response = sns_handle_response,
};
