/* Reads PagerDuty's layered schedules (/schedules) and shift-based schedules (/v3/schedules). */
#include "common/base/text/time_text.h"
#include "common/cli/import/model/recurrence.h"
#include "common/cli/import/model/rotations.h"
#include "common/cli/import/readers/reader.h"

static const char *range_query(const struct reader *r, int first_day)
{
    return arena_fmt(r->a->arena, "since=%s&until=%s&overflow=true", reader_day(r, first_day),
                     reader_day(r, first_day + IMPORT_PROOF_DAYS))
        .p;
}

/* Returns a schedule's overrides or custom shifts up to the horizon, in several short ranges. */
static const struct json_view *read_ranges(struct reader *r, const char *schedule_path,
                                           const char *key, bool paged)
{
    const char *path = arena_fmt(r->a->arena, "%s/%s", schedule_path, key).p;
    struct json_view *all = ARENA_NEW(r->a->arena, struct json_view);
    LIST_OF(struct json_view) items = {0};

    for (int day = 0; day < IMPORT_HORIZON_DAYS && !r->shifts_only; day += IMPORT_PROOF_DAYS) {
        READ_EACH ((paged ? reader_list : reader_get)(r, key, "%s?%s", path, range_query(r, day)),
                   it) {
            /* An override that a later one has split can be listed in pieces with the same ID. */
            struct str piece = arena_fmt(r->a->arena, "%s %s", read_id(r, it, "id").p,
                                         read_text(r, it, paged ? "start_time" : "start").p);

            if (account_claim(r->a, path, piece))
                LIST_ADD(r->a->arena, &items, *it);
        }
    }
    *all = (struct json_view){.kind = JSON_ARRAY, .v = items.v, .n = items.n};
    return all;
}

static struct import_schedule *read_schedule(struct reader *r, const struct json_view *o)
{
    struct import_schedule *s = read_object(r, IMPORT_SCHEDULE, o);

    s->zone = account_zone(r->a, &s->o, read_text(r, o, "time_zone"));
    READ_EACH (read_array(r, o, "teams"), team)
        import_object_use(&s->o, read_reference(r, &s->o, IMPORT_TEAM, team, "id"));
    if (read_any(o, "final_schedule") == NULL)
        reader_fail(r, "unexpected response: the field \"final_schedule\" is missing");
    return s;
}

/* ---- layered schedules ---- */

static struct import_window read_restriction(struct reader *r, const struct json_view *o)
{
    bool daily = read_is(o, "type", "daily_restriction");

    return (struct import_window){
        .weekdays =
            daily ? EVERY_WEEKDAY : BIT(read_int(r, o, "start_day_of_week", 1, 7, REQUIRED) % 7),
        .start_ms = read_time_of_day(r, o, "start_time_of_day"),
        .length_ms = min_i64(read_int(r, o, "duration_seconds", 0, INT32_MAX, REQUIRED) * MS_PER_S,
                             daily ? MS_PER_DAY : MS_PER_WEEK),
    };
}

static void read_layer(struct reader *r, struct import_schedule *s, const struct json_view *o,
                       int64_t level)
{
    struct import_rotation layer = {
        .title = read_quoted(r, o, "name"),
        .zone = s->zone,
        .level = level,
        .period = read_period(r, o, "start", "end"),
        .start_local_ms =
            account_local(r->a, s->zone, read_time(r, o, "rotation_virtual_start", REQUIRED)),
        .every_ms =
            read_int(r, o, "rotation_turn_length_seconds", 1, INT32_MAX, REQUIRED) * MS_PER_S,
    };
    int64_t early_ms =
        layer.start_local_ms -
        account_local(r->a, s->zone, max_i64(layer.period.from_wall_ms, r->a->from_wall_ms));

    if (layer.period.until_wall_ms <= r->a->from_wall_ms)
        return;
    READ_EACH (read_array(r, o, "users"), it)
        LIST_ADD(r->a->arena, &layer.turns, read_group(r, &s->o, it, "user.id"));
    READ_EACH (read_array(r, o, "restrictions"), it)
        LIST_ADD(r->a->arena, &layer.windows, read_restriction(r, it));
    /* Turns also count backward from the virtual start. */
    if (early_ms > 0 && layer.turns.n > 0 && layer.turns.n <= LAYER_USERS_MAX) {
        int64_t cycle_ms = layer.every_ms * (int64_t)layer.turns.n;

        layer.start_local_ms -= (early_ms + cycle_ms - 1) / cycle_ms * cycle_ms;
    }
    import_rotation_add(r->a, s, layer);
}

static void read_layered(struct reader *r, const char *id)
{
    const char *path = arena_fmt(r->a->arena, "/schedules/%s", id).p;
    /* Without the parameter time_zone, restrictions are in the schedule's own time zone. */
    const struct json_view *o = reader_get(r, "schedule", "%s?%s", path, range_query(r, 0));
    struct import_schedule *s = read_schedule(r, o);
    int64_t layer_level = 0, override_level = 0;

    READ_EACH (read_array(r, o, "schedule_layers"), it) /* The highest layer is listed first. */
        read_layer(r, s, it, layer_level--);
    READ_EACH (read_array(r, o, "final_schedule.rendered_schedule_entries"), it)
        LIST_ADD(r->a->arena, &r->rendering,
                 (struct rendered_shift){s, read_period(r, it, "start", "end"),
                                         read_text(r, it, "user.id"),
                                         read_text(r, it, "user.summary")});
    READ_EACH (read_ranges(r, path, "overrides", false), it)
        import_shift_add(r->a, s, STR_EMPTY, ++override_level, read_period(r, it, "start", "end"),
                         read_group(r, &s->o, it, "user.id"));
}

/* ---- shift-based schedules ---- */

struct rrule {
    struct recurrence c;
    int64_t count, until_wall_ms; /* Each is 0 if it is not set. */
};

static bool parse_factor(struct str text, int64_t *ret)
{
    int64_t n;

    if (!str_to_i64(text, &n) || n < 1 || n > RECURRENCE_FACTOR_MAX)
        return false;
    *ret = n;
    return true;
}

static bool parse_rrule_part(struct arena *a, struct str name, struct str value, struct rrule *rule)
{
    const char *p = value.p;
    struct str day;

    if (str_eq_c(name, "INTERVAL"))
        return parse_factor(value, &rule->c.interval);
    if (str_eq_c(name, "COUNT"))
        return parse_factor(value, &rule->count);
    if (str_eq_c(name, "UNTIL") && value.n == strlen("20270131T130000Z"))
        return time_parse(arena_fmt(a, "%.4s-%.2s-%.5s:%.2s:%.3s", p, p + 4, p + 6, p + 11, p + 13),
                          &rule->until_wall_ms, NULL) == 0 &&
               rule->until_wall_ms > 0;
    if (str_eq_c(name, "FREQ")) {
        rule->c.unit_ms = recurrence_unit(value);
        return true;
    }
    if (str_eq_c(name, "WKST")) {
        rule->c.week_start = recurrence_weekday(value);
        return rule->c.week_start >= 0;
    }
    if (!str_eq_c(name, "BYDAY"))
        return false;
    while (str_split(&value, ',', &day)) {
        if (recurrence_weekday(day) < 0)
            return false;
        rule->c.weekdays |= BIT(recurrence_weekday(day));
    }
    return true;
}

/* Applies the text after "RRULE:". If it is not supported, clears the recurrence's unit. */
static void apply_rrule(struct account *a, struct str text, struct recurrence *c, struct str zone)
{
    struct rrule rule = {.c = *c};
    struct str part, name;
    int64_t last_ms = c->start_local_ms - 1;

    while (text.n > 0 && str_split(&text, ';', &part)) {
        if (!str_split(&part, '=', &name) || !parse_rrule_part(a->arena, name, part, &rule)) {
            c->unit_ms = 0;
            return;
        }
    }
    *c = rule.c;
    for (int64_t i = 0; i < rule.count; i++)
        last_ms = recurrence_next(c, last_ms + 1);
    if (rule.until_wall_ms != 0)
        last_ms = account_local(a, zone, rule.until_wall_ms);
    if (rule.count != 0 || rule.until_wall_ms != 0)
        c->last_local_ms = clamp_i64(last_ms, 1, READ_WALL_MS_MAX);
}

static void read_event(struct reader *r, struct import_schedule *s, struct str rotation_id,
                       const struct json_view *o)
{
    const struct json_view *strategy = read_any(o, "assignment_strategy");
    bool together = read_is(strategy, "type", "every_member_assignment_strategy");
    struct import_rotation rotation = {
        .id = rotation_id,
        .title = read_quoted(r, o, "name"),
        .zone = account_zone(r->a, &s->o, read_text(r, o, "start_time.time_zone")),
        .period = read_period(r, o, "effective_since", "effective_until"),
    };
    struct recurrence c = {
        .start_local_ms =
            account_local(r->a, rotation.zone, read_time(r, o, "start_time.date_time", REQUIRED)),
        .interval = 1,
        .week_start = 1,
        .shifts_per_turn =
            together ? 1 : read_int(r, strategy, "shifts_per_member", 1, RECURRENCE_FACTOR_MAX, 1),
    };

    if (rotation.period.until_wall_ms <= r->a->from_wall_ms)
        return;
    c.duration_ms =
        account_local(r->a, rotation.zone, read_time(r, o, "end_time.date_time", REQUIRED)) -
        c.start_local_ms;
    READ_EACH (read_array(r, strategy, "members"), it) {
        struct import_group member = read_group(r, &s->o, it, "user_id");

        if (together && rotation.turns.n > 0)
            import_group_merge(r->a->arena, &rotation.turns.v[0], member);
        else
            LIST_ADD(r->a->arena, &rotation.turns, member);
    }
    READ_EACH (read_array(r, o, "recurrence"), it) {
        struct str line = read_text(r, it, "");

        if (str_starts(line, STR("RRULE:")))
            apply_rrule(r->a, str_sub(line, strlen("RRULE:"), line.n), &c, rotation.zone);
        else
            account_note(r->a, &s->o, "The exception %s of the rotation %s was left out.",
                         account_quote(r->a, line), rotation.title);
    }
    recurrence_add(r->a, s, rotation, c);
}

static void read_shift_based(struct reader *r, const char *id)
{
    const char *path = arena_fmt(r->a->arena, "/v3/schedules/%s", id).p;
    const struct json_view *o =
        reader_get(r, "schedule", "%s?%s&include%%5B%%5D=final_schedule", path, range_query(r, 0));
    struct import_schedule *s = read_schedule(r, o);

    READ_EACH (read_array(r, o, "rotations"), rotation) {
        READ_EACH (read_array(r, rotation, "events"), event)
            read_event(r, s, read_id(r, rotation, "id"), event);
    }
    READ_EACH (read_array(r, o, "final_schedule.computed_shift_assignments"), it) {
        if (!read_is(it, "member.type", "empty_member"))
            LIST_ADD(r->a->arena, &r->rendering,
                     (struct rendered_shift){s, read_period(r, it, "start_time", "end_time"),
                                             read_id(r, it, "member.user_id")});
    }
    READ_EACH (read_ranges(r, path, "custom_shifts", true), it) {
        READ_EACH (read_array(r, it, "assignments"), assignment)
            import_shift_add(r->a, s, read_id(r, it, "id"), 0,
                             read_period(r, it, "start_time", "end_time"),
                             read_group(r, &s->o, assignment, "member.user_id"));
    }
    READ_EACH (read_ranges(r, path, "overrides", true), it) {
        struct import_substitution override = {
            .period = read_period(r, it, "start_time", "end_time"),
            .rotation_id = read_id(
                r, it, read_any(it, "rotation_id") != NULL ? "rotation_id" : "custom_shift_id"),
            .replaced = read_reference(r, &s->o, IMPORT_USER, it, "overridden_member.user_id"),
            .users = read_group(r, &s->o, it, "overriding_member.user_id"),
        };

        LIST_ADD(r->a->arena, &s->substitutions, override);
    }
}

void pagerduty_read_schedules(struct reader *r)
{
    const struct json_view *list = reader_list(r, "schedules", "/schedules");

    READ_EACH (list, it) {
        reader_progress(r, "schedules", list, it);
        read_layered(r, reader_escape(r, read_id(r, it, "id")));
    }
    list = reader_list_optional(r, "schedules", "/v3/schedules");
    READ_EACH (list, it) {
        reader_progress(r, "shift-based schedules", list, it);
        read_shift_based(r, reader_escape(r, read_id(r, it, "id")));
    }
}
