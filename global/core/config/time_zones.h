/* Clocks of time zones. Pure: the tz database is the caller's. */
#pragma once

#include "common/core/mute/interval.h"
#include "common/core/template/template.h"

/* The first instant at which the clock of the zone shows that time or a later one: once, also in
 * the night in which the time comes twice or not at all. local_ms: as if the clock were UTC's. */
int64_t zone_first_shown(struct str zone, int64_t local_ms, struct interval_zones zones);

/* The database that templates ask; it is lent. */
struct interval_zones zones_of_templates(const struct template_zones *zones);

/* As its clock shows it, 2026-01-05T09:00:00+01:00: for people who live there, and for programs. */
struct str zone_rfc3339(struct arena *a, struct str zone, int64_t wall_ms,
                        struct interval_zones zones);
/* … as people say it, also on the phone: Mon 5 Jan 09:00 CET. */
struct str zone_words(struct arena *a, struct str zone, int64_t wall_ms,
                      const struct template_zones *zones);
/* 2026-01-05 09:00, or only the day, or with seconds: without an offset, as some clock shows it. */
bool local_time_parse(struct str text, int64_t *ret_local_ms);
