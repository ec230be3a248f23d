/* Tests when the next occurrence of a recurring silence starts and ends. */
#include "common/core/calendar/recurring.h"
#include "tests/lib/test.h"

/* A fake Europe/Berlin time zone with daylight saving time from 2026-03-29 01:00 UTC to 2026-10-25
 * 01:00 UTC. */
static bool zone_at(struct str location, int64_t epoch_s, int *ret_offset_s, struct str *ret_name,
                    void *arg)
{
    (void)arg;
    *ret_name = STR("X");
    *ret_offset_s = epoch_s >= 1774746000 && epoch_s < 1792890000 ? 7200 : 3600;
    return str_eq_c(location, "Europe/Berlin");
}

static const struct template_zones zones = {.at = zone_at};

static struct silence make_silence(const char *starts, const char *ends, const char *every,
                                   const char *zone, struct label v[2])
{
    struct silence s = {.updated_wall_us = 100};

    v[0] = (struct label){.name = STR(REPEAT_EVERY), .value = str_from(every)};
    v[1] = (struct label){.name = STR(REPEAT_ZONE), .value = str_from(zone)};
    s.annotations = (struct labels){.v = v, .n = 2};
    assert_int_equal(time_parse(str_from(starts), &s.starts_wall_ms, NULL), 0);
    assert_int_equal(time_parse(str_from(ends), &s.ends_wall_ms, NULL), 0);
    return s;
}

static void the_next_occurrence_starts_at_the_same_time_of_day(void **state)
{
    static const struct {
        const char *every, *zone, *now, *starts, *ends;
        int64_t times;
    } cases[] = {
        /* The first occurrence is from 02:00 to 04:00 UTC on Tuesday, 24 March 2026. */
        {"1w", "", "2026-03-24T04:00:00Z", "2026-03-31T02:00:00.000Z", "2026-03-31T04:00:00.000Z",
         1},
        {"1w", "Europe/Berlin", "2026-03-24T04:00:00Z", "2026-03-31T01:00:00.000Z",
         "2026-03-31T03:00:00.000Z", 1},
        {"1w", "", "2026-04-07T03:59:59Z", "2026-04-07T02:00:00.000Z", "2026-04-07T04:00:00.000Z",
         2},
        {"1w", "", "2026-04-07T04:00:00Z", "2026-04-14T02:00:00.000Z", "2026-04-14T04:00:00.000Z",
         3},
        /* The clock change moved this week's occurrence an hour earlier, so it has already
         * ended. */
        {"1w", "Europe/Berlin", "2026-03-31T03:30:00Z", "2026-04-07T01:00:00.000Z",
         "2026-04-07T03:00:00.000Z", 2},
        {"12h", "Europe/Berlin", "2026-03-24T04:00:00Z", "2026-03-24T14:00:00.000Z",
         "2026-03-24T16:00:00.000Z", 1},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct arena *a = arena_new(0);
        struct label v[2];
        struct silence s = make_silence("2026-03-24T02:00:00Z", "2026-03-24T04:00:00Z",
                                        cases[i].every, cases[i].zone, v);
        struct now now = {0};

        assert_true(silence_repeats(&s));
        assert_int_equal(silence_repeat_check(&s, &zones, NULL), 0);
        assert_int_equal(time_parse(str_from(cases[i].now), &now.wall_ms, NULL), 0);
        s = silence_repeat_next(&s, &zones, now, a);
        assert_str_eq(time_rfc3339_ms(a, s.starts_wall_ms), cases[i].starts);
        assert_str_eq(time_rfc3339_ms(a, s.ends_wall_ms), cases[i].ends);
        assert_int_equal(s.updated_wall_us, 100 + cases[i].times);
        arena_free(a);
    }
}

/* A daily silence from 02:30 to 03:30 local time also occurs on the nights when the clocks
 * change. */
static void an_occurrence_survives_a_skipped_or_repeated_hour(void **state)
{
    static const char *const starts[2][4] = {
        {"2026-03-28T01:30:00.000Z", "2026-03-29T01:00:00.000Z", "2026-03-30T00:30:00.000Z",
         "2026-03-31T00:30:00.000Z"},
        {"2026-10-24T00:30:00.000Z", "2026-10-25T00:30:00.000Z", "2026-10-26T01:30:00.000Z",
         "2026-10-27T01:30:00.000Z"},
    };

    (void)state;
    for (size_t k = 0; k < ARRAY_SIZE(starts); k++) {
        struct arena *a = arena_new(0);
        struct label v[2];
        struct silence s =
            make_silence(starts[k][0], k == 0 ? "2026-03-28T02:30:00Z" : "2026-10-24T01:30:00Z",
                         "1d", "Europe/Berlin", v);

        for (size_t i = 1; i < ARRAY_SIZE(starts[k]); i++) {
            s = silence_repeat_next(&s, &zones, (struct now){.wall_ms = s.ends_wall_ms}, a);
            assert_str_eq(time_rfc3339_ms(a, s.starts_wall_ms), starts[k][i]);
            assert_int_equal(s.ends_wall_ms - s.starts_wall_ms,
                             (k == 1 && i == 1 ? 2 : 1) * MS_PER_H); /* That hour repeats. */
        }
        arena_free(a);
    }
}

/* If a user moves an occurrence that a clock change has delayed, the new start time applies to
 * later occurrences as entered. */
static void an_edited_start_time_discards_the_dst_delay(void **state)
{
    struct arena *a = arena_new(0);
    struct label v[2];
    struct silence s =
        make_silence("2026-03-28T01:30:00Z", "2026-03-28T02:30:00Z", "1d", "Europe/Berlin", v);

    (void)state;
    s = silence_repeat_next(&s, &zones, (struct now){.wall_ms = s.ends_wall_ms}, a);
    assert_str_eq(labels_get(s.annotations, STR(REPEAT_LATE)), "30m");
    s.starts_wall_ms += 5 * MS_PER_H; /* 08:00 local time. */
    s.ends_wall_ms += 5 * MS_PER_H;
    s = silence_repeat_next(&s, &zones, (struct now){.wall_ms = s.ends_wall_ms}, a);
    assert_str_eq(time_rfc3339_ms(a, s.starts_wall_ms), "2026-03-30T06:00:00.000Z");
    assert_int_equal(labels_get(s.annotations, STR(REPEAT_LATE)).n, 0);
    arena_free(a);
}

static void an_occurrence_that_the_clock_change_delayed_is_not_skipped(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct label v[2];
    struct silence s =
        make_silence("2026-10-20T04:00:00Z", "2026-10-20T05:00:00Z", "1d", "Europe/Berlin", v);

    s = silence_repeat_next(
        &s, &zones, (struct now){.wall_ms = s.ends_wall_ms + 7 * MS_PER_DAY + MS_PER_MIN}, a);
    assert_str_eq(time_rfc3339_ms(a, s.starts_wall_ms), "2026-10-27T05:00:00.000Z");
    assert_int_equal(s.updated_wall_us, 100 + 7);
}

static void an_invalid_recurrence_is_rejected(void **state)
{
    static const struct {
        const char *every, *zone, *text;
    } cases[] = {
        {"weekly", "", "such as 1w"},
        {"5m", "", "such as 1w"},
        {"2y", "", "such as 1w"},
        {"2h", "", "shorter than its repeat interval"},
        {"1w", "Europe/Nowhere", "Nowhere"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct err err = {0};
        struct label v[2];
        struct silence s = make_silence("2026-03-24T02:00:00Z", "2026-03-24T04:00:00Z",
                                        cases[i].every, cases[i].zone, v);

        assert_int_equal(silence_repeat_check(&s, &zones, &err), -EINVAL);
        assert_non_null(strstr(err.text, cases[i].text));
    }
}

static void the_end_keeps_its_local_time(void **state UNUSED)
{
    static const struct {
        const char *every, *starts, *ends[3];
    } cases[] = {
        /* From Friday 18:00 to Monday 06:00. */
        {"1w",
         "2026-03-20T17:00:00Z",
         {"2026-03-23T05:00:00.000Z", "2026-03-30T04:00:00.000Z", "2026-04-06T04:00:00.000Z"}},
        {"1w",
         "2026-10-16T16:00:00Z",
         {"2026-10-19T04:00:00.000Z", "2026-10-26T05:00:00.000Z", "2026-11-02T05:00:00.000Z"}},
        /* From 01:30 to 02:30, which the clocks skip. */
        {"1d",
         "2026-03-28T00:30:00Z",
         {"2026-03-28T01:30:00.000Z", "2026-03-29T01:00:00.000Z", "2026-03-30T00:30:00.000Z"}},
    };
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (size_t k = 0; k < ARRAY_SIZE(cases); k++) {
        struct label v[2];
        struct silence s =
            make_silence(cases[k].starts, cases[k].ends[0], cases[k].every, "Europe/Berlin", v);

        for (size_t i = 1; i < ARRAY_SIZE(cases[k].ends); i++) {
            s = silence_repeat_next(&s, &zones, (struct now){.wall_ms = s.ends_wall_ms}, a);
            assert_str_eq(time_rfc3339_ms(a, s.ends_wall_ms), cases[k].ends[i]);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_next_occurrence_starts_at_the_same_time_of_day),
        cmocka_unit_test(an_occurrence_survives_a_skipped_or_repeated_hour),
        cmocka_unit_test(an_edited_start_time_discards_the_dst_delay),
        cmocka_unit_test(an_occurrence_that_the_clock_change_delayed_is_not_skipped),
        cmocka_unit_test(an_invalid_recurrence_is_rejected),
        cmocka_unit_test(the_end_keeps_its_local_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
