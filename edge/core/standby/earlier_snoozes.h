/* Keeps a snooze for its own alerts when a later answer covers other firings (M3).
 *
 * A standby incident's Answer facts all end together, and its record has only the newest answer.
 * An earlier snooze therefore leaves the facts, and holds its alerts until its own end. The list of
 * these snoozes is stored and replicated with the newest answer. */
#pragma once

#include "common/base/now.h"

struct ack;
struct json_view;
struct json_writer;
struct standby_earlier_snooze;
struct standby_incident;

/* Adds a snooze for the alerts that are covered now. */
void standby_snoozes_keep(struct standby_incident *i, const struct ack *snooze, struct now now);
/* Removes the snoozes that end by `mono_ms`, which may be TIME_NEVER. */
void standby_snoozes_drop(struct standby_incident *i, int64_t mono_ms);
/* Returns the alert's snooze with the latest end, which may have passed, or NULL. */
const struct standby_earlier_snooze *standby_snoozes_find(const struct standby_incident *i,
                                                          uint64_t fp);
/* Writes and reads the record's field "snoozes". Reading replaces the list. */
void standby_snoozes_write(struct json_writer *w, const struct standby_incident *i);
void standby_snoozes_read(struct standby_incident *i, const struct json_view *record);
