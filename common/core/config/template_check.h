/* Finds broken templates before a real notification needs them, by rendering every template in the
 * configuration with sample alerts. The check does not read secrets or files. */
#pragma once

#include "common/core/model/user.h"
#include "common/core/receivers/receivers_load.h"
#include "common/core/route/route.h"
#include "common/core/template/template.h"

struct template_check_input {
    const struct receivers *receivers;
    const struct route *routes; /* Root route, or NULL if there are no routes. */
    const struct template_set *templates;
    struct template_zones zones;
    struct now now;
    /* Recipient to render for, or NULL for a sample user who has every contact. */
    const struct user *user;
    struct str text; /* Text of the configuration file, used to find line numbers. */
    /* Maximum number of distinct templates to check, or 0 for no limit. Exceeding it is reported
     * but does not count as a failure. */
    size_t texts_max;
};

/* Value of texts_max for a daemon. The check blocks the event loop, and this limit keeps it well
 * below one second. */
#define TEMPLATE_TEXTS_AT_RELOAD 1000

/* Appends each failing template and any notes about template files to *ret, sorted by line, and
 * returns their number. Failures that depend on a label's value are not reported. */
size_t template_check_config(const struct template_check_input *s, struct error_list *ret);
