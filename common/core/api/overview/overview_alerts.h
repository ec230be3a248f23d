/* Overviews of a table of alerts with its groups. */
#pragma once

#include "common/core/api/alert_muting.h"
#include "common/core/api/overview/overview.h"

struct overview_alerts {
    struct api_v2 *api; /* whose alerts, groups and states these are */
    uint64_t (*version)(void *arg /* this struct */);
    /* Another one when an alert may be silenced or no longer, or inhibit is another; this struct */
    uint64_t (*muted_by)(void *arg, const struct inhibit **ret);
    const struct silence *(*silence)(void *arg /* the api's */, struct str id); /* NULL */
    struct alert_muting muting;
};

/* s is lent until overviews_free. */
struct overviews *overview_alerts_new(struct overview_alerts *s);
