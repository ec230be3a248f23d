/* What fires under one alertname and service at a site, by which an edge that stands by and the
 * global nodes speak of it. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/now.h"
#include "common/base/str.h"

#define STANDBY_ID_N 24

void standby_make_id(char ret[STANDBY_ID_N + 1], struct str site, struct str alertname,
                     struct str service);

/* One firing of an alert: its labels and its beginning, as the source has them, and so the same at
 * all edges that it has told. */
uint64_t standby_name_of(uint64_t fp, int64_t starts_wall_ms);
/* Identifies the same firing across all sites, for `forced_alerts` in a mirror. */
uint64_t standby_site_name_of(struct str site, uint64_t fp, int64_t starts_wall_ms);

/* A time that was sent, within what can be reckoned with. */
static inline int64_t standby_time(int64_t wall_ms)
{
    return clamp_i64(wall_ms, 0, INT64_C(253402300799999)); /* the year 9999 */
}

/* How long ago something was, in a record that is sent: no two clocks need agree on it. Turns it
 * into the time by ours; without it *wall_ms stays as the sender's clock had it. */
MUST_CHECK int standby_read_age(struct json_object *o, const char *key, struct now now,
                                int64_t *wall_ms, struct err *err);
