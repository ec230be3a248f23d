/* Identifiers and timestamps that edges on standby and global nodes exchange. A standby ID
 * identifies the alerts at one site that have the same alertname and service. A firing ID
 * identifies one firing of one alert. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

#define STANDBY_ID_N 24

void standby_make_id(char ret[STANDBY_ID_N + 1], struct str site, struct str alertname,
                     struct str service);
/* Returns whether the ID consists of 1 to STANDBY_ID_N lowercase letters and digits. */
bool standby_id_valid(struct str id);

/* Returns the firing ID of an alert. It is derived from the fingerprint and the sender's start
 * time, so it is the same on every edge that received the alert. */
uint64_t standby_firing_id(uint64_t fp, int64_t starts_wall_ms);
/* Returns a firing ID that includes the site, so that it is unique across sites. Used for
 * `forced_alerts` in a mirror. */
uint64_t standby_site_firing_id(struct str site, uint64_t fp, int64_t starts_wall_ms);

/* Clamps a timestamp received from another node to a range that is safe for arithmetic. */
static inline int64_t standby_clamp_time(int64_t wall_ms)
{
    return clamp_i64(wall_ms, 0, INT64_C(253402300799999)); /* End of the year 9999. */
}
