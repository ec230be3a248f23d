/* Computes the occurrences of recurring silences, for example for maintenance every Tuesday night.
 * The recurrence is stored in annotations, so any Alertmanager API client can set it.
 *
 *   repeat_every: 1w            The interval.
 *   repeat_zone: Europe/Berlin  Keeps the local start and end across daylight saving changes, if
 *                               the interval is a whole number of days. The default is UTC.
 *   repeat_late: 30m            Set by this module if a clock change skips the start time. The
 *                               silence then starts at the change, and this records the delay.
 *   repeat_length: 1h           Set by this module if a clock change skips the end time. The
 *                               silence then ends at the change, and this records its length.
 *
 * The functions depend only on their arguments. */
#pragma once

#include "common/core/mute/silence.h"
#include "common/core/template/template.h"

#define REPEAT_EVERY "repeat_every"
#define REPEAT_ZONE "repeat_zone"
#define REPEAT_LATE "repeat_late"
#define REPEAT_LENGTH "repeat_length"
#define REPEAT_MS_MIN MS_PER_H
#define REPEAT_MS_MAX (366 * MS_PER_DAY)

/* Validates the recurrence annotations. A silence without them is valid. */
MUST_CHECK int silence_repeat_check(const struct silence *s, const struct template_zones *z,
                                    struct err *err);
bool silence_repeats(const struct silence *s);
/* Returns the next occurrence of the silence that ends after `now`. Its update time advances by one
 * microsecond per interval, so that all nodes compute an identical version. Its strings are
 * borrowed from `s` or allocated in the arena. */
struct silence silence_repeat_next(const struct silence *s, const struct template_zones *z,
                                   struct now now, struct arena *a);
