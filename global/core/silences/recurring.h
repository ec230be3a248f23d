/* Silences that come back: planned work every Tuesday night. Two annotations say so, which any
 * client of Alertmanager's API can send: `repeat_every: 1w`, and `repeat_zone: Europe/Berlin` for
 * those that keep the hour of the day there when the clocks change; without it UTC's. An hour that
 * the clock leaves out begins when it changes, and `repeat_late: 30m` remembers by how much too
 * late that is. Pure. */
#pragma once

#include "common/core/mute/silence.h"
#include "common/core/template/template.h"

#define REPEAT_EVERY "repeat_every"
#define REPEAT_ZONE "repeat_zone"
#define REPEAT_LATE "repeat_late"
#define REPEAT_MS_MIN MS_PER_H
#define REPEAT_MS_MAX (366 * MS_PER_DAY)

/* Whether the annotations can be followed; those of a silence without them can. */
MUST_CHECK int silence_repeat_check(const struct silence *s, const struct template_zones *z,
                                    struct err *err);
bool silence_repeats(const struct silence *s);
/* The same silence the next time, that is one which ends after now; its update is as much later as
 * there are times between, so that all who make it make the same. Texts are lent, or in the arena.
 */
struct silence silence_repeat_next(const struct silence *s, const struct template_zones *z,
                                   struct now now, struct arena *a);
