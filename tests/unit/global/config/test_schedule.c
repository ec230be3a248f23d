/* Tests who is on call at a given time. tests/compat/test_schedules.py checks a whole year minute
 * by minute. */
#include "global/core/config/people.h"
#include "tests/lib/test.h"

#include "common/base/text/time_text.h"
#include "common/base/text/tzif.h"
#include "global/core/config/schedule.h"
#include "tests/unit/global/config/layers.h"

static struct arena *arena;
static struct tzif *berlin;

static int offset_s(struct str location, int64_t wall_ms, void *arg)
{
    assert_null(arg);
    assert_str_eq(location, "Europe/Berlin");
    return tzif_offset_s(berlin, wall_ms / MS_PER_S);
}

static const struct interval_zones zones = {.offset_s = offset_s};

static const struct person ann = {.user = {.name = STR_INIT("ann")}};
static const struct person bob = {.user = {.name = STR_INIT("bob")}};
static const struct person eve = {.user = {.name = STR_INIT("eve")}};

static int64_t at(const char *utc)
{
    int64_t ms = 0;

    assert_int_equal(time_parse(str_from(utc), &ms, NULL), 0);
    return ms;
}

static const char *shift_text(struct shift s)
{
    struct str name = s.people.n > 0 ? people_set_names(&s.people, arena) : STR("nobody");
    struct str until =
        s.until_wall_ms == INT64_MAX ? STR("ever") : time_rfc3339_ms(arena, s.until_wall_ms);

    return arena_fmt(arena, STR_FMT " until " STR_FMT, STR_ARG(name),
                     STR_ARG(str_sub(until, 0, 16)))
        .p;
}

static const char *on_call(const struct schedule *s, struct schedule_overrides o, const char *utc)
{
    return shift_text(schedule_at(s, o, at(utc), zones));
}

static const struct schedule_overrides none;
static const struct person *const two[] = {&ann, &bob};

static struct schedule_layer rotation(const char *start, int64_t every_ms)
{
    struct schedule_layer l = {
        .people = two, .people_n = 2, .start_local_ms = at(start), .every_ms = every_ms};

    layer_finish(&l, arena);
    return l;
}

static void a_weekly_handoff_keeps_its_local_time_across_dst(void **state)
{
    (void)state;
    struct schedule_layer layer = rotation("2026-01-05 09:00:00", 7 * MS_PER_DAY);
    struct schedule s = {.time_zone = STR("Europe/Berlin"), .layers = &layer, .layers_n = 1};

    assert_string_equal(on_call(&s, none, "2026-01-05T07:59:59Z"), "nobody until 2026-01-05T08:00");
    assert_string_equal(on_call(&s, none, "2026-01-05T08:00:00Z"), "ann until 2026-01-12T08:00");
    assert_string_equal(on_call(&s, none, "2026-03-23T08:00:00Z"), "bob until 2026-03-30T07:00");
    assert_string_equal(on_call(&s, none, "2026-03-30T07:00:00Z"), "ann until 2026-04-06T07:00");
    assert_string_equal(on_call(&s, none, "2026-10-25T12:00:00Z"), "bob until 2026-10-26T08:00");
}

/* In March, the clocks jump from 02:00 to 03:00. In October, they go back from 03:00 to 02:00. */
static void a_handoff_in_a_skipped_or_repeated_hour_happens_once(void **state)
{
    (void)state;
    struct schedule_layer layer = rotation("2026-01-05 02:30:00", MS_PER_DAY);
    struct schedule s = {.time_zone = STR("Europe/Berlin"), .layers = &layer, .layers_n = 1};

    assert_string_equal(on_call(&s, none, "2026-03-29T00:59:59Z"), "ann until 2026-03-29T01:00");
    assert_string_equal(on_call(&s, none, "2026-03-29T01:00:00Z"), "bob until 2026-03-30T00:30");
    assert_string_equal(on_call(&s, none, "2026-10-25T00:29:59Z"), "ann until 2026-10-25T00:30");
    assert_string_equal(on_call(&s, none, "2026-10-25T00:30:00Z"), "bob until 2026-10-26T01:30");
    assert_string_equal(on_call(&s, none, "2026-10-25T01:10:00Z"), "bob until 2026-10-26T01:30");
}

static void the_last_layer_with_a_user_on_call_wins(void **state)
{
    (void)state;
    static const struct person *const one[] = {&eve};
    struct interval_range weekend[] = {{0, 0}, {6, 6}},
                          morning = {INT64_C(9) * 60, INT64_C(12) * 60};
    struct interval entry = {
        .fields =
            {[INTERVAL_TIMES] = {true, &morning, 1}, [INTERVAL_WEEKDAYS] = {true, weekend, 2}},
        .location = STR("Europe/Berlin")};
    struct schedule_layer layers[] = {
        rotation("2026-01-05 09:00:00", 7 * MS_PER_DAY),
        {.people = one,
         .people_n = 1,
         .every_ms = MS_PER_DAY,
         .time_intervals = {.v = &entry, .n = 1}},
    };
    struct schedule s = {.time_zone = STR("Europe/Berlin"), .layers = layers, .layers_n = 2};
    struct shift shift;

    layer_finish(&layers[1], arena);
    assert_string_equal(on_call(&s, none, "2026-01-10T07:59:00Z"), "ann until 2026-01-10T08:00");
    assert_string_equal(on_call(&s, none, "2026-01-10T08:00:00Z"), "eve until 2026-01-10T11:00");
    assert_string_equal(on_call(&s, none, "2026-01-10T11:00:00Z"), "ann until 2026-01-10T23:00");

    /* A shift does not end at midnight. */
    shift = schedule_shift(&s, none, at("2026-01-10T11:00:00Z"), INT64_MAX, zones);
    assert_string_equal(shift_text(shift), "ann until 2026-01-11T08:00");
    shift = schedule_shift(&s, none, at("2026-01-10T11:00:00Z"), at("2026-01-11T00:00:00Z"), zones);
    assert_string_equal(shift_text(shift), "ann until 2026-01-11T00:00");
    shift = schedule_shift(&s, none, at("2026-01-05T08:00:00Z"), INT64_MAX, zones);
    assert_string_equal(shift_text(shift), "ann until 2026-01-10T08:00");

    s.layers++, s.layers_n--;
    assert_string_equal(on_call(&s, none, "2026-01-10T07:59:00Z"), "nobody until 2026-01-10T08:00");
}

static void overrides_apply_in_order(void **state)
{
    (void)state;
    struct schedule_layer layer = rotation("2026-01-05 09:00:00", 7 * MS_PER_DAY);
    struct schedule s = {.time_zone = STR("Europe/Berlin"), .layers = &layer, .layers_n = 1};
    struct schedule_override v[] = {
        {.person = &bob,
         .instead_of = &ann,
         .swap = true,
         .starts_wall_ms = at("2026-01-05T08:00:00Z"),
         .ends_wall_ms = at("2026-01-19T08:00:00Z")},
        {.person = &eve,
         .instead_of = &bob,
         .starts_wall_ms = at("2026-01-06T00:00:00Z"),
         .ends_wall_ms = at("2026-01-07T00:00:00Z")},
        {.person = &ann,
         .starts_wall_ms = at("2026-01-06T10:00:00Z"),
         .ends_wall_ms = at("2026-01-06T11:00:00Z")},
    };
    struct schedule_overrides o = {v, ARRAY_SIZE(v)};

    assert_string_equal(on_call(&s, o, "2026-01-05T08:00:00Z"), "bob until 2026-01-06T00:00");
    assert_string_equal(on_call(&s, o, "2026-01-06T00:00:00Z"), "eve until 2026-01-06T10:00");
    assert_string_equal(on_call(&s, o, "2026-01-06T10:00:00Z"), "ann until 2026-01-06T11:00");
    assert_string_equal(on_call(&s, o, "2026-01-06T11:00:00Z"), "eve until 2026-01-07T00:00");
    assert_string_equal(on_call(&s, o, "2026-01-12T08:00:00Z"), "ann until 2026-01-19T08:00");
    assert_string_equal(on_call(&s, o, "2026-01-19T08:00:00Z"), "ann until 2026-01-26T08:00");
    assert_ptr_equal(schedule_at(&s, o, at("2026-01-05T08:00:00Z"), zones).planned.v[0], &ann);
    o.n = 1;
    assert_string_equal(on_call(&s, o, "2026-01-04T08:00:00Z"), "nobody until 2026-01-05T08:00");
}

/* A user who repeats or extends a swap does not intend to undo it. */
static void a_second_swap_does_not_undo_the_first(void **state)
{
    (void)state;
    struct schedule_layer layer = rotation("2026-01-05 09:00:00", 7 * MS_PER_DAY);
    struct schedule s = {.time_zone = STR("Europe/Berlin"), .layers = &layer, .layers_n = 1};
    struct schedule_override v[] = {
        {.person = &bob,
         .instead_of = &ann,
         .swap = true,
         .starts_wall_ms = at("2026-01-05T08:00:00Z"),
         .ends_wall_ms = at("2026-01-19T08:00:00Z")},
        {.person = &ann,
         .instead_of = &bob,
         .swap = true,
         .starts_wall_ms = at("2026-01-06T08:00:00Z"),
         .ends_wall_ms = at("2026-01-26T08:00:00Z")},
    };
    struct schedule_overrides o = {v, ARRAY_SIZE(v)};

    assert_string_equal(on_call(&s, o, "2026-01-06T08:00:00Z"), "bob until 2026-01-12T08:00");
    assert_string_equal(on_call(&s, o, "2026-01-12T08:00:00Z"), "ann until 2026-01-19T08:00");
    assert_string_equal(on_call(&s, o, "2026-01-19T08:00:00Z"), "bob until 2026-01-26T08:00");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_weekly_handoff_keeps_its_local_time_across_dst),
        cmocka_unit_test(a_handoff_in_a_skipped_or_repeated_hour_happens_once),
        cmocka_unit_test(the_last_layer_with_a_user_on_call_wins),
        cmocka_unit_test(overrides_apply_in_order),
        cmocka_unit_test(a_second_swap_does_not_undo_the_first),
    };
    int failed;

    arena = arena_new(0);
    assert_int_equal(tzif_from_rule(STR("CET-1CEST,M3.5.0,M10.5.0/3"), arena, &berlin, NULL), 0);
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    arena_free(arena);
    return failed;
}
