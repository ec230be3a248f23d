#include "common/core/calendar/recurring.h"

#include "common/core/calendar/local_instant.h"

#include <assert.h>

static int64_t every_ms(const struct silence *s)
{
    int64_t ms = 0;

    if (duration_parse(labels_get(s->annotations, STR(REPEAT_EVERY)), &ms, NULL) < 0)
        return 0;
    return ms >= REPEAT_MS_MIN && ms <= REPEAT_MS_MAX ? ms : 0;
}

bool silence_repeats(const struct silence *s)
{
    return every_ms(s) > 0;
}

/* Returns the local time at which the silence was meant to start, before any delay recorded in
 * `repeat_late`. */
static int64_t local_start_ms(const struct silence *s, struct str zone, struct interval_zones zones)
{
    int64_t local_ms = s->starts_wall_ms + interval_offset_ms(zone, s->starts_wall_ms, zones);
    int64_t late_ms = 0;

    if (duration_parse(labels_get(s->annotations, STR(REPEAT_LATE)), &late_ms, NULL) < 0 ||
        zone_instant_of_local(zone, local_ms - late_ms, zones) != s->starts_wall_ms)
        return local_ms; /* There was no delay, or a user has since changed the start time. */
    return local_ms - late_ms;
}

/* Sets `next` to start `by_ms` after `s` in local time. Records the delay in `repeat_late` if a
 * clock change skips that time. */
static void shift_local_start(struct silence *next, const struct silence *s, int64_t by_ms,
                              struct str zone, struct interval_zones zones, struct arena *a)
{
    int64_t local_ms = local_start_ms(s, zone, zones) + by_ms, late_ms;
    struct buf late = BUF_EMPTY;

    next->starts_wall_ms = zone_instant_of_local(zone, local_ms, zones);
    late_ms =
        next->starts_wall_ms + interval_offset_ms(zone, next->starts_wall_ms, zones) - local_ms;
    if (late_ms > 0)
        duration_add(&late, late_ms);
    next->annotations = labels_with(a, s->annotations, STR(REPEAT_LATE), buf_take(&late, a));
}

/* Returns when an occurrence ends that starts like `s`, and lasts for `length_ms` on local clocks.
 * If a clock change has delayed the start, it lasts for all of that time. */
static int64_t end_after(const struct silence *s, int64_t length_ms, struct str zone,
                         struct interval_zones zones)
{
    int64_t local_ms = local_start_ms(s, zone, zones);

    if (local_ms != s->starts_wall_ms + interval_offset_ms(zone, s->starts_wall_ms, zones))
        return s->starts_wall_ms + length_ms;
    return zone_instant_of_local(zone, local_ms + length_ms, zones);
}

static int64_t shown_length_ms(const struct silence *s, struct str zone,
                               struct interval_zones zones)
{
    return s->ends_wall_ms + interval_offset_ms(zone, s->ends_wall_ms, zones) -
           (s->starts_wall_ms + interval_offset_ms(zone, s->starts_wall_ms, zones));
}

/* Returns how long the silence was meant to last on local clocks. */
static int64_t local_length_ms(const struct silence *s, struct str zone,
                               struct interval_zones zones)
{
    int64_t ms = 0;

    if (duration_parse(labels_get(s->annotations, STR(REPEAT_LENGTH)), &ms, NULL) == 0 &&
        end_after(s, ms, zone, zones) == s->ends_wall_ms)
        return ms; /* Otherwise, it was not cut short, or a user has since changed the times. */
    ms = shown_length_ms(s, zone, zones);
    return ms > 0 ? ms : s->ends_wall_ms - s->starts_wall_ms; /* It is within the repeated hour. */
}

/* Gives `next` the local end time of `s`. Records the length in `repeat_length` if a clock change
 * skips that time. */
static void set_local_end(struct silence *next, const struct silence *s, struct str zone,
                          struct interval_zones zones, struct arena *a)
{
    int64_t length_ms = local_length_ms(s, zone, zones);
    struct buf length = BUF_EMPTY;

    next->ends_wall_ms = end_after(next, length_ms, zone, zones);
    if (shown_length_ms(next, zone, zones) != length_ms)
        duration_add(&length, length_ms);
    next->annotations = labels_with(a, next->annotations, STR(REPEAT_LENGTH), buf_take(&length, a));
}

int silence_repeat_check(const struct silence *s, const struct template_zones *z, struct err *err)
{
    struct str every = labels_get(s->annotations, STR(REPEAT_EVERY));
    struct str zone = labels_get(s->annotations, STR(REPEAT_ZONE)), name;
    int offset_s;

    if (every.n > 0 && every_ms(s) == 0)
        return err_set(err, -EINVAL,
                       "the repeat interval must be a duration from 1h to 366d, such as 1w");
    if (every.n > 0 && s->ends_wall_ms - s->starts_wall_ms >= every_ms(s))
        return err_set(err, -EINVAL,
                       "the silence must be shorter than its repeat interval of " STR_FMT,
                       STR_ARG(every));
    if (zone.n > 0 && !str_eq_c(zone, "UTC") &&
        (z->at == NULL || !z->at(zone, s->starts_wall_ms / MS_PER_S, &offset_s, &name, z->arg)))
        return err_set(err, -EINVAL, REPEAT_ZONE ": unknown time zone \"" STR_FMT "\"",
                       STR_ARG(str_sub(zone, 0, 64)));
    return 0;
}

struct silence silence_repeat_next(const struct silence *s, const struct template_zones *z,
                                   struct now now, struct arena *a)
{
    int64_t every = every_ms(s), length = s->ends_wall_ms - s->starts_wall_ms;
    struct str zone = labels_get(s->annotations, STR(REPEAT_ZONE));
    struct silence next = *s;
    int64_t times;

    assert(every > 0); /* Callers check silence_repeats. */
    /* A daylight saving change can make an occurrence end an hour earlier or later, so begin with
     * one that would otherwise have ended. */
    times = max_i64((now.wall_ms - s->ends_wall_ms) / every - 1, 0);
    do {
        next.starts_wall_ms = s->starts_wall_ms + ++times * every;
        next.ends_wall_ms = next.starts_wall_ms + length;
        if (every % MS_PER_DAY == 0) {
            shift_local_start(&next, s, times * every, zone, zones_of_templates(z), a);
            set_local_end(&next, s, zone, zones_of_templates(z), a);
        }
    } while (next.ends_wall_ms <= now.wall_ms);
    next.expires_wall_ms = WALL_ABSENT;
    next.updated_wall_us += times;
    return next;
}
