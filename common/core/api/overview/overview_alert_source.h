/* An overview source for an alert table and its notification groups. */
#pragma once

#include "common/core/api/mute_status_cache.h"
#include "common/core/api/overview/overview.h"

struct overview_alerts {
    struct api_v2 *api; /* provides the alerts, the groups and the status callback */
    uint64_t (*version)(void *arg /* this struct */);
    /* Returns a version that changes whenever an alert may have been silenced or unsilenced, or
     * *ret is a different object. `arg` is this struct. */
    uint64_t (*muted_by)(void *arg, const struct inhibit **ret);
    /* Returns the silence with this ID, or NULL. */
    const struct silence *(*silence)(void *arg /* api->arg */, struct str id);
    struct alert_muting muting;
};

/* Creates the overviews. `s` is borrowed until overviews_free. */
struct overviews *overview_alerts_new(struct overview_alerts *s);
