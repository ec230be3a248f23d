/* Whom Amazon's services take us for: keys of the configuration, of the environment, of the shared
 * files. Pure: what the process has of these comes in. What EC2, ECS and EKS hand out at addresses
 * of their own is not looked up. */
#pragma once

#include "common/core/integrations/services/sigv4.h"

#include "common/base/err.h"

/* Empty where there is nothing. */
struct aws_environment {
    struct aws_keys keys;           /* AWS_ACCESS_KEY_ID … */
    struct str region;              /* AWS_REGION, AWS_DEFAULT_REGION */
    struct str profile;             /* AWS_PROFILE, AWS_DEFAULT_PROFILE */
    struct str sns_url, sts_url;    /* AWS_ENDPOINT_URL_SNS …, AWS_ENDPOINT_URL */
    struct str credentials, config; /* the shared files' contents */
};

/* The value of a key in a profile of such a file; `prefix` is what stands before the names of all
 * sections but [default] ("profile " in the config file). Empty when there is none. */
struct str aws_profile_value(struct str file, const char *prefix, struct str profile,
                             const char *key);

/* Of a profile that the configuration names, else the environment's, else of its profile, else of
 * the default one. Lent by *e, which may be NULL. */
MUST_CHECK int aws_find_keys(const struct aws_environment *e, struct str profile,
                             struct aws_keys *ret, struct err *err);
/* The configuration's, else the environment's, else the profile's. */
MUST_CHECK int aws_find_region(const struct aws_environment *e, struct str configured,
                               struct str profile, struct str *ret, struct err *err);
/* https://SERVICE.REGION.amazonaws.com; elsewhere the partition's domain. */
struct str aws_endpoint(struct arena *a, const char *service, struct str region);

/* The time that a service tells to who signs with a clock that is wrong: "Signature expired: A is
 * now earlier than B (TIME - 15 min.)". False when the message is another one. */
bool aws_server_time(struct str message, int64_t *ret_wall_ms);

/* The text between the first <tag> and </tag>, entities resolved; empty when there is none. */
struct str aws_xml_text(struct arena *a, struct str body, const char *tag);
