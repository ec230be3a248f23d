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
    KEY(region, STR, "The service's region."),
    KEY(access_key, STR, "With secret_key, instead of the environment's credentials."),
    KEY(secret_key, SECRET, "With access_key."),
    KEY(profile, STR, "Of the shared credentials file."),
    KEY(role_arn, STR, "A role to assume."),
    KEY(external_id, STR, "For role_arn."),
    KEY(use_fips_sts_endpoint, BOOL, "Accepted, without effect."),
    KEY(service_name, STR, "Accepted, without effect."),
};

static const struct config_section sigv4_section = {"sigv4", KEYS(sigv4_fields),
                                                    .check = check_sigv4};

#undef KEYS_OF
#define KEYS_OF struct sns_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(api_url, TEMPLATE, "The service; the region's without it."),
    KEY(sigv4, SECTION, "How requests are signed.", .section = &sigv4_section, .always = true),
    KEY(topic_arn, TEMPLATE, "One of topic_arn, phone_number and target_arn."),
    KEY(phone_number, TEMPLATE, "One of topic_arn, phone_number and target_arn."),
    KEY(target_arn, TEMPLATE, "One of topic_arn, phone_number and target_arn."),
    KEY(subject, TEMPLATE, "Of e-mails.", .fallback = TEMPLATE_CALL("sns.default.subject")),
    KEY(message, TEMPLATE, "What is said.", .fallback = TEMPLATE_CALL("sns.default.message")),
    KEY(attributes, MAP, "Further attributes; names are templates, too.",
        .rendering = CONFIG_AS_TEXT),
    KEY(use_aws_http_client, BOOL, "Accepted, without effect."),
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
