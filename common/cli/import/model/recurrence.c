#include "common/cli/import/model/recurrence.h"

#include "common/cli/import/model/rotations.h"
#include "global/core/config/local_time.h"

int64_t recurrence_unit(struct str frequency)
{
    return str_eq_nocase(frequency, STR("hourly"))    ? MS_PER_H
           : str_eq_nocase(frequency, STR("daily"))   ? MS_PER_DAY
           : str_eq_nocase(frequency, STR("weekly"))  ? MS_PER_WEEK
           : str_eq_nocase(frequency, STR("monthly")) ? RECURRENCE_MONTH
                                                      : 0;
}

int recurrence_weekday(struct str code)
{
    static const char *const codes[] = {"SU", "MO", "TU", "WE", "TH", "FR", "SA"};

    for (int day = 0; day < 7; day++) {
        if (str_eq_c(code, codes[day]))
            return day;
    }
    return -1;
}

int recurrence_weekday_at(int64_t local_ms)
{
    return (int)((local_ms / MS_PER_DAY % 7 + 11) % 7); /* 1970 began on a Thursday. */
}

static bool is_selected(const struct recurrence *c, int64_t local_ms)
{
    return (c->weekdays & BIT(recurrence_weekday_at(local_ms))) != 0;
}

/* Returns the first day of the first week, at the time of day at which shifts start. */
static int64_t first_week(const struct recurrence *c)
{
    return c->start_local_ms -
           (recurrence_weekday_at(c->start_local_ms) - c->week_start + 7) % 7 * MS_PER_DAY;
}

int64_t recurrence_next(const struct recurrence *c, int64_t local_ms)
{
    int64_t period = max_i64(c->unit_ms, MS_PER_H) * c->interval;
    int64_t step = c->weekdays != 0 ? MS_PER_DAY : period;
    int64_t at =
        c->start_local_ms + (max_i64(local_ms - c->start_local_ms, 0) + step - 1) / step * step;

    while (c->weekdays != 0) {
        int64_t offset = (at - first_week(c)) % period;

        if (c->unit_ms == MS_PER_WEEK && offset >= MS_PER_WEEK)
            at += period - offset;
        if (is_selected(c, at))
            break;
        at += MS_PER_DAY;
    }
    return at;
}

/* Ends the rotation when its last shift ends. The shifts must not overlap. */
static void limit_period(const struct account *a, struct import_rotation *r,
                         const struct recurrence *c)
{
    int64_t start, end = c->last_local_ms;

    if (end == 0)
        return;
    start = recurrence_next(c, end - c->duration_ms + 1);
    if (start <= end && c->unit_ms != RECURRENCE_MONTH)
        end = start + c->duration_ms;
    r->period.until_wall_ms =
        min_i64(r->period.until_wall_ms, zone_instant_of_local(r->zone, end, a->zones));
}

/* Appends the turn `on` times, and then `off` empty turns. It stops just past the limit of a layer,
 * so that import_rotation_add rejects the rotation. */
static void add_turns(struct arena *a, struct import_turns *to, struct import_group turn,
                      int64_t on, int64_t off)
{
    for (int64_t i = 0; i < on + off && to->n <= LAYER_USERS_MAX; i++)
        LIST_ADD(a, to, i < on ? turn : (struct import_group){.is_padding = true});
}

/* Gives each turn `shifts` shifts, each of which covers `on` slots followed by `off` empty slots.
 */
static void set_slots(struct arena *a, struct import_rotation *r, int64_t slot_ms, int64_t shifts,
                      int64_t on, int64_t off)
{
    struct import_turns slots = {0};

    if (off == 0 && !r->when_active) {
        r->every_ms = slot_ms * on * shifts;
        return;
    }
    VEC_EACH (&r->turns, const struct import_group, turn) {
        for (int64_t i = 0; i < shifts; i++)
            add_turns(a, &slots, *turn, on, off);
    }
    r->every_ms = slot_ms;
    r->turns = slots;
}

static void add_window(struct arena *a, struct import_rotation *r, unsigned weekdays,
                       int64_t local_ms, int64_t length_ms)
{
    LIST_ADD(a, &r->windows, (struct import_window){weekdays, local_ms % MS_PER_DAY, length_ms});
}

static int64_t common_divisor(int64_t x, int64_t y)
{
    return y == 0 ? x : common_divisor(y, x % y);
}

/* Handles shifts that start at equal distances and do not overlap. */
static void add_periodic(struct account *a, struct import_schedule *s, struct import_rotation r,
                         const struct recurrence *c)
{
    int64_t period = c->unit_ms * c->interval, length = min_i64(c->duration_ms, period);
    int64_t slot = common_divisor(period, length);
    int64_t unit = period % MS_PER_WEEK == 0 ? MS_PER_WEEK : MS_PER_DAY;

    /* Two rotations, for the whole days or weeks and for the rest, need far fewer slots than one.
     */
    if (period % unit == 0 && length > unit && length % unit != 0) {
        struct recurrence whole = *c, rest = *c;

        rest.duration_ms = length % unit;
        whole.duration_ms = length - rest.duration_ms;
        add_periodic(a, s, r, &whole);
        rest.start_local_ms += whole.duration_ms;
        rest.last_local_ms += c->last_local_ms != 0 ? whole.duration_ms : 0;
        r.start_local_ms = rest.start_local_ms;
        add_periodic(a, s, r, &rest);
        return;
    }

    if (period % MS_PER_WEEK == 0 && length < MS_PER_WEEK) {
        slot = MS_PER_WEEK;
        add_window(a->arena, &r, BIT(recurrence_weekday_at(r.start_local_ms)), r.start_local_ms,
                   length);
    } else if (period % MS_PER_DAY == 0 && length < MS_PER_DAY) {
        slot = MS_PER_DAY;
        add_window(a->arena, &r, EVERY_WEEKDAY, r.start_local_ms, length);
    }
    length = max_i64(length, slot);
    limit_period(a, &r, c);
    set_slots(a->arena, &r, slot, c->shifts_per_turn, length / slot, (period - length) / slot);
    import_rotation_add(a, s, r);
}

/* Adds one weekly rotation for each selected day. This works for every pattern of days, but the
 * result is harder to read than a single rotation. */
static void add_each_weekday(struct account *a, struct import_schedule *s,
                             const struct import_rotation *base, const struct recurrence *c)
{
    int64_t days = __builtin_popcount(c->weekdays), at = c->start_local_ms - 1;
    int64_t cycle = (int64_t)base->turns.n * c->shifts_per_turn;

    for (int64_t day = 0; day < days; day++) {
        struct import_rotation r = *base;
        struct recurrence one_day = *c;

        at = recurrence_next(c, at + 1);
        one_day.weekdays = BIT(recurrence_weekday_at(at));
        limit_period(a, &r, &one_day);
        r.start_local_ms = at;
        r.every_ms = MS_PER_WEEK;
        r.turns.n = 0;
        add_window(a->arena, &r, one_day.weekdays, at, c->duration_ms);
        for (int64_t week = 0;
             week < cycle / common_divisor(cycle, days) && week <= LAYER_USERS_MAX; week++)
            add_turns(a->arena, &r.turns,
                      base->turns.v[(week * days + day) % cycle / c->shifts_per_turn], 1,
                      c->interval - 1);
        import_rotation_add(a, s, r);
    }
}

static void add_on_weekdays(struct account *a, struct import_schedule *s, struct import_rotation r,
                            struct recurrence c)
{
    int64_t days = __builtin_popcount(c.weekdays);

    if (c.turn_per_week) {
        c.start_local_ms = first_week(&c);
        c.shifts_per_turn = days;
    }
    if (c.duration_ms > MS_PER_DAY || (c.interval > 1 && !c.turn_per_week)) {
        add_each_weekday(a, s, &r, &c);
        return;
    }
    r.start_local_ms = recurrence_next(&c, c.start_local_ms);
    limit_period(a, &r, &c);
    r.when_active = c.shifts_per_turn % days != 0;
    add_window(a->arena, &r, c.weekdays, c.start_local_ms, c.duration_ms);
    if (r.when_active)
        set_slots(a->arena, &r, MS_PER_DAY, c.shifts_per_turn, 1, 0);
    else
        set_slots(a->arena, &r, MS_PER_WEEK, c.shifts_per_turn / days, 1, c.interval - 1);
    import_rotation_add(a, s, r);
}

static const char *obstacle(const struct recurrence *c, size_t turns)
{
    if (c->unit_ms == 0)
        return "its recurrence rule is not supported";
    if (c->duration_ms <= 0)
        return "its shifts have no length";
    if (c->weekdays != 0 && c->unit_ms != MS_PER_WEEK &&
        (c->unit_ms != MS_PER_DAY || c->interval > 1))
        return "it selects weekdays but repeats neither daily nor weekly";
    if (c->unit_ms == RECURRENCE_MONTH && c->duration_ms < 28 * MS_PER_DAY * c->interval)
        return "it covers only a part of each month";
    if (c->weekdays != 0 ? c->duration_ms > MS_PER_WEEK
                         : turns > 1 && c->duration_ms > c->unit_ms * c->interval)
        return "its shifts overlap each other";
    return NULL;
}

void recurrence_add(struct account *a, struct import_schedule *s, struct import_rotation base,
                    struct recurrence c)
{
    if (base.period.until_wall_ms <= a->from_wall_ms || base.turns.n == 0 ||
        (c.last_local_ms != 0 &&
         c.last_local_ms + c.duration_ms < account_local(a, base.zone, a->from_wall_ms)))
        return;
    if (c.unit_ms == MS_PER_WEEK && __builtin_popcount(c.weekdays) == 1) {
        c.start_local_ms = recurrence_next(&c, c.start_local_ms);
        c.weekdays = 0;
    } else if (c.unit_ms <= MS_PER_DAY && c.weekdays == EVERY_WEEKDAY) {
        c.weekdays = 0;
    }
    base.start_local_ms = c.start_local_ms;
    if (obstacle(&c, base.turns.n) != NULL) {
        account_note(a, &s->o, "The rotation %s was left out, because %s.", base.title,
                     obstacle(&c, base.turns.n));
    } else if (c.unit_ms == RECURRENCE_MONTH) {
        account_note(a, &s->o,
                     "The monthly shifts of %s last until the next handoff instead of a fixed "
                     "number of days.",
                     base.title);
        limit_period(a, &base, &c);
        base.every_months = c.interval * c.shifts_per_turn;
        base.every_ms = base.every_months * RECURRENCE_MONTH;
        import_rotation_add(a, s, base);
    } else if (c.weekdays != 0) {
        add_on_weekdays(a, s, base, c);
    } else {
        add_periodic(a, s, base, &c);
    }
}
