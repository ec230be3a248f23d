/* Caches in each alert whether it is silenced or inhibited, for listings that need this for all
 * alerts. A change of silences invalidates the cache of every alert. When an inhibiting alert
 * starts or stops firing, only the alerts that share the labels by which it inhibits are
 * invalidated. */
#pragma once

#include "common/core/api/api_v2_common.h"
#include "common/core/mute/inhibit.h"

struct alert_muting {
    uint64_t version; /* version of everything that mutes alerts, except the inhibiting alerts */
    uint64_t inhibitions; /* last seen value of inhibit_changes */
    uint32_t
        generation; /* an alert's cache is valid if alert.muting_generation equals this; never 0 */
};

/* Invalidates outdated cache entries. Call it before reading the cache whenever something may have
 * changed. `version` must change whenever `inhibit` is a different object. */
void alert_muting_renew(struct alert_muting *m, const struct alerts *alerts,
                        const struct inhibit *inhibit, uint64_t version);
