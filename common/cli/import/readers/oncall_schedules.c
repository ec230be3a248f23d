/* Reads Grafana OnCall's schedules, shifts and swaps. */
#include "common/cli/import/model/recurrence.h"
#include "common/cli/import/model/rotations.h"
#include "common/cli/import/readers/reader.h"
#include "global/core/config/local_time.h"

#define OVERRIDE_LEVEL INT64_MAX

static struct import_turns read_turns(struct reader *r, struct import_schedule *s,
                                      const struct json_view *o)
{
    const struct json_view *rolling = read_array(r, o, "rolling_users");
    size_t first = (size_t)read_int(r, o, "start_rotation_from_user_index", 0, INT32_MAX, 0);
    size_t n = json_view_count(rolling);
    struct import_turns turns = {0};

    for (size_t i = 0; i < n; i++)
        LIST_ADD(r->a->arena, &turns,
                 read_group(r, &s->o, &rolling->v[first < n ? (first + i) % n : i], ""));
    if (n == 0)
        LIST_ADD(r->a->arena, &turns, read_group(r, &s->o, o, "users"));
    return turns;
}

/* Applies the rules for a rotation on selected days, which differ from RFC 5545. */
static void adjust_rolling(struct recurrence *c)
{
    int day = recurrence_weekday_at(c->start_local_ms), first = c->week_start;

    while ((c->weekdays & BIT(first)) == 0)
        first = (first + 1) % 7;
    /* A start on another day moves to the first selected day of a week, not to the nearest one. */
    if ((c->weekdays & BIT(day)) == 0)
        c->start_local_ms += (first - day + 7) % 7 * MS_PER_DAY;
    if (c->unit_ms == MS_PER_DAY) {
        c->shifts_per_turn = c->interval;
        c->interval = 1;
    }
}

static struct recurrence read_recurrence(struct reader *r, const struct json_view *o)
{
    struct recurrence c = {
        .start_local_ms = read_time(r, o, "start", REQUIRED),
        .duration_ms = read_int(r, o, "duration", INT32_MIN, INT32_MAX, REQUIRED) * MS_PER_S,
        .unit_ms = recurrence_unit(read_text(r, o, "frequency")),
        .interval = read_int(r, o, "interval", 1, RECURRENCE_FACTOR_MAX, 1),
        .week_start = (int)max_i64(recurrence_weekday(read_text(r, o, "week_start")), 0),
        .shifts_per_turn = 1,
    };

    READ_EACH (read_array(r, o, "by_day"), it) {
        int day = recurrence_weekday(read_text(r, it, ""));

        if (day >= 0)
            c.weekdays |= BIT(day);
        else
            c.unit_ms = 0;
    }
    if (json_view_count(read_any(o, "by_month")) + json_view_count(read_any(o, "by_monthday")) > 0)
        c.unit_ms = 0;
    if (c.weekdays != 0 && read_is(o, "type", "rolling_users"))
        adjust_rolling(&c);
    c.turn_per_week = c.unit_ms == MS_PER_WEEK;
    return c;
}

/* Returns whether OnCall shows one of the rotation's shifts as continuing past the time. */
static bool continues_past(const struct reader *r, const struct import_schedule *s,
                           const struct recurrence *c, struct str zone, int64_t wall_ms)
{
    int64_t start_local_ms, end_wall_ms;
    bool continues = false;

    if (c->unit_ms == 0 || c->unit_ms == RECURRENCE_MONTH)
        return false;
    start_local_ms = recurrence_next(c, account_local(r->a, zone, wall_ms) - c->duration_ms + 1);
    end_wall_ms = zone_instant_of_local(zone, start_local_ms + c->duration_ms, r->a->zones);
    VEC_EACH (&r->rendering, const struct rendered_shift, it) {
        if (it->schedule == s && it->period.until_wall_ms == wall_ms)
            return false;
        continues |= it->schedule == s && it->period.from_wall_ms < wall_ms &&
                     it->period.until_wall_ms == end_wall_ms;
    }
    return continues;
}

/* Rotations from the web interface start and stop in the middle of a shift, but those from the API
 * consist of whole shifts. The API does not say which kind a rotation is. The type of its schedule
 * decides, unless OnCall shows that the last shift is complete. */
static struct import_period read_lifetime(struct reader *r, const struct import_schedule *s,
                                          const struct json_view *o, struct recurrence *c,
                                          struct str zone, bool web)
{
    int64_t from = read_time(r, o, "rotation_start", 0),
            until = read_time(r, o, "until", INT64_MAX);
    struct interval_zones zones = r->a->zones;

    if (!web)
        from = read_is(o, "type", "rolling_users") && c->unit_ms != RECURRENCE_MONTH
                   ? zone_instant_of_local(zone, recurrence_next(c, from), zones)
                   : 0;
    if (until != INT64_MAX && (!web || continues_past(r, s, c, zone, until))) {
        c->last_local_ms = max_i64(account_local(r->a, zone, until), 1);
        until = INT64_MAX;
    }
    return (struct import_period){
        max_i64(from, zone_instant_of_local(zone, c->start_local_ms, zones)), until};
}

static void read_shift(struct reader *r, struct import_schedule *s, const struct json_view *o,
                       bool web)
{
    bool override = read_is(o, "type", "override"), single = read_any(o, "frequency") == NULL;
    struct str zone = read_text(r, o, "time_zone");
    struct recurrence c = read_recurrence(r, o);
    struct import_rotation rotation = {
        .title = read_quoted(r, o, read_any(o, "name") != NULL ? "name" : "id"),
        /* OnCall calculates web schedules in UTC, and uses their time zone only for display. */
        .zone = zone.n > 0 || web || override ? account_zone(r->a, &s->o, zone) : s->zone,
        .level = override ? OVERRIDE_LEVEL : read_int(r, o, "level", INT32_MIN, INT32_MAX, 0),
    };

    rotation.period = read_lifetime(r, s, o, &c, rotation.zone, web);
    if (single)
        rotation.period.until_wall_ms = min_i64(
            rotation.period.until_wall_ms,
            zone_instant_of_local(rotation.zone, c.start_local_ms + c.duration_ms, r->a->zones));
    if (rotation.period.until_wall_ms <= r->a->from_wall_ms)
        return;
    rotation.turns = read_turns(r, s, o);
    if (single)
        import_shift_add(r->a, s, STR_EMPTY, rotation.level, rotation.period, rotation.turns.v[0]);
    else
        recurrence_add(r->a, s, rotation, c);
}

/* The list of shifts has no stable order, so its pages can repeat some shifts and miss others. */
static void read_shifts(struct reader *r, struct import_schedule *s, const struct json_view *o,
                        const char *id)
{
    const char *path = arena_fmt(r->a->arena, "/api/v1/on_call_shifts/?schedule_id=%s", id).p;
    bool web = read_is(o, "type", "web");

    READ_EACH (reader_list(r, "results", "%s", path), it) {
        if (account_claim(r->a, path, read_id(r, it, "id")))
            read_shift(r, s, it, web);
    }
    READ_EACH (read_array(r, o, "shifts"), it) {
        struct str shift = read_id(r, it, "");

        if (account_claim(r->a, path, shift))
            read_shift(r, s,
                       reader_get(r, NULL, "/api/v1/on_call_shifts/%s/", reader_escape(r, shift)),
                       web);
    }
}

static void read_schedule(struct reader *r, const struct json_view *o)
{
    struct import_schedule *s = read_object(r, IMPORT_SCHEDULE, o);
    const char *id = reader_escape(r, str_from(s->o.id));
    const struct json_view *final = reader_list(
        r, "results", "/api/v1/schedules/%s/final_shifts?start_date=%.10s&end_date=%.10s", id,
        reader_day(r, 0), reader_day(r, IMPORT_PROOF_DAYS + 1));

    s->zone = account_zone(r->a, &s->o, read_text(r, o, "time_zone"));
    import_object_use(&s->o, read_reference(r, &s->o, IMPORT_TEAM, o, "team_id"));
    if (read_text(r, o, "ical_url_primary").n + read_text(r, o, "ical_url_overrides").n > 0)
        account_note(r->a, &s->o, "The shifts that come from an iCal URL were left out.");
    READ_EACH (final, it)
        LIST_ADD(r->a->arena, &r->rendering,
                 (struct rendered_shift){s, read_period(r, it, "shift_start", "shift_end"),
                                         read_id(r, it, "user_pk"),
                                         read_text(r, it, "user_email")});
    if (!r->shifts_only)
        read_shifts(r, s, o, id);
}

static void read_swap(struct reader *r, const struct json_view *o)
{
    struct import_substitution swap = {.period = read_period(r, o, "swap_start", "swap_end")};
    struct import_schedule *s;

    if (swap.period.until_wall_ms <= r->a->from_wall_ms || read_is(o, "status", "deleted"))
        return;
    s = read_reference(r, NULL, IMPORT_SCHEDULE, o, "schedule");
    swap.replaced = read_reference(r, NULL, IMPORT_USER, o, "beneficiary");
    swap.users = read_group(r, NULL, o, "benefactor");
    if (s == NULL || swap.replaced == NULL)
        return;
    if (swap.users.n > 0)
        LIST_ADD(r->a->arena, &s->substitutions, swap);
    else
        account_note(r->a, &s->o,
                     "The swap request of %s from %s was left out, because no one has accepted it.",
                     swap.replaced->o.name, read_quoted(r, o, "swap_start"));
}

void oncall_read_schedules(struct reader *r)
{
    const struct json_view *list = reader_list(r, "results", "/api/v1/schedules/");

    READ_EACH (list, it) {
        reader_progress(r, "schedules", list, it);
        read_schedule(r, it);
    }
    /* By default, the API omits swaps that have already begun. */
    READ_EACH (reader_list_optional(r, "results",
                                    "/api/v1/shift_swaps/?starting_after=2000-01-01T00:00:00Z"),
               it)
        read_swap(r, it);
}
