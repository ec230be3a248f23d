/* Tests the alert table: merging updates, expiry, the size limit, shared storage and JSON
 * output. */
#include "common/core/alerts/alert_table.h"
#include "tests/lib/test.h"

#include <errno.h>

/* Base wall-clock time. The test cases give times in seconds after it. */
#define T INT64_C(1767225600000)

static const struct label label_a[] = {{STR_INIT("alertname"), STR_INIT("a")}};

static struct alert_input input(int64_t starts_s, int64_t ends_s, bool timeout)
{
    return (struct alert_input){.labels = {.v = label_a, .n = 1},
                                .generator_url = STR_EMPTY,
                                .starts_wall_ms = T + starts_s * 1000,
                                .ends_wall_ms = T + ends_s * 1000,
                                .timeout = timeout};
}

static struct now at(int64_t s)
{
    return (struct now){.mono_ms = s * 1000, .wall_ms = T + s * 1000};
}

static void overlapping_updates_are_merged(void **state)
{
    static const struct {
        const char *what;
        struct {
            int64_t at, starts, ends;
            bool timeout;
        } first, second;
        int64_t want_starts, want_ends;
        enum alert_change change;
    } cases[] = {
        {"a refresh replaces", {0, 0, 60, false}, {30, 0, 90, false}, 0, 90, ALERT_REFRESH},
        {"an explicit later end beats a shorter timeout",
         {0, 0, 100, false},
         {30, 10, 60, true},
         0,
         100,
         ALERT_REFRESH},
        {"a synthesised later end does not",
         {0, 0, 100, true},
         {30, 10, 60, false},
         0,
         60,
         ALERT_REFRESH},
        {"the earlier start is kept", {0, 0, 50, true}, {30, 20, 90, true}, 0, 90, ALERT_REFRESH},
        {"an end cuts a firing one short",
         {0, 0, 100, false},
         {30, 0, 30, false},
         0,
         30,
         ALERT_RESOLVED},
        {"an end that lies a moment ahead does not resolve it",
         {0, 0, 240, false},
         {60, 0, 61, false},
         0,
         240,
         ALERT_REFRESH},
        {"of two ends the later one stays",
         {50, 0, 40, false},
         {60, 0, 30, false},
         0,
         40,
         ALERT_QUIET},
        {"after the end it begins anew",
         {0, 0, 10, false},
         {30, 30, 90, false},
         30,
         90,
         ALERT_REFIRED},
        {"a range that covers the old one replaces it",
         {50, 20, 60, false},
         {51, 10, 70, false},
         10,
         70,
         ALERT_REFRESH},
        /* The clock was 1000 s ahead when the firing alert arrived, and has been corrected
         * since. */
        {"an end is believed though a wrong clock had seen it before",
         {1000, 0, 240, false},
         {100, 0, 100, false},
         0,
         100,
         ALERT_QUIET},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct alerts *t = alerts_new(10);
        struct alert_input first =
            input(cases[i].first.starts, cases[i].first.ends, cases[i].first.timeout);
        struct alert_input second =
            input(cases[i].second.starts, cases[i].second.ends, cases[i].second.timeout);
        enum alert_change change;
        struct alert *a;

        assert_int_equal(alerts_put(t, &first, at(cases[i].first.at), &a, &change), 0);
        while (alerts_expire(t, at(cases[i].second.at)) != NULL)
            ;
        assert_int_equal(alerts_put(t, &second, at(cases[i].second.at), &a, &change), 0);
        if (a->starts_wall_ms != T + cases[i].want_starts * 1000 ||
            a->ends_wall_ms != T + cases[i].want_ends * 1000 || change != cases[i].change)
            fail_msg("%s: [%lld, %lld] change %d", cases[i].what,
                     (long long)(a->starts_wall_ms - T) / 1000,
                     (long long)(a->ends_wall_ms - T) / 1000, (int)change);
        alerts_free(t);
    }
}

static void alert_expires_on_the_monotonic_clock(void **state)
{
    struct alerts *t = alerts_new(10);
    struct alert_input in = input(0, 60, true);
    enum alert_change change;
    struct alert *a;

    (void)state;
    assert_int_equal(alerts_put(t, &in, at(0), &a, &change), 0);
    assert_int_equal(change, ALERT_NEW);
    assert_int_equal(alerts_next_ms(t), 60000);
    assert_null(alerts_expire(t, (struct now){.mono_ms = 59999, .wall_ms = T + 9999999}));
    assert_ptr_equal(alerts_expire(t, (struct now){.mono_ms = 60000, .wall_ms = T}), a);
    assert_false(a->firing);
    assert_null(alerts_expire(t, at(100)));
    alerts_free(t);
}

/* The wall clock was three hours behind and is corrected. This affects explicit end times, but not
 * timeouts. */
static void forward_clock_jump_advances_explicit_end_times(void **state)
{
    (void)state;
    for (int timeout = 0; timeout < 2; timeout++) {
        struct alerts *t = alerts_new(10);
        struct alert_input in = input(0, 3600, timeout == 1);
        struct now now = {.mono_ms = 60000, .wall_ms = T + 60000 + 3 * MS_PER_H};
        enum alert_change change;
        struct alert *a;

        assert_int_equal(alerts_put(t, &in, at(0), &a, &change), 0);
        a->repeated = true;
        alerts_clock_forward(t, now);
        assert_int_equal(alerts_next_ms(t), timeout == 1 ? 3600000 : now.mono_ms + ALERTS_GRACE_MS);
        alerts_free(t);
    }
}

static void a_resolve_in_the_grace_period_keeps_its_own_end(void **state)
{
    struct alerts *t = alerts_new(1);
    struct alert_input firing = input(0, 240, false), resolved = input(0, 100, false);
    enum alert_change change;
    struct alert *a;

    (void)state;
    assert_int_equal(alerts_put(t, &firing, at(0), &a, &change), 0);
    alerts_grant_grace(t, a, 240 * MS_PER_S, at(120));
    assert_ptr_equal(alerts_expire(t, at(240)), a);
    assert_true(a->firing && a->lapsed);
    assert_int_equal(alerts_put(t, &resolved, at(250), &a, &change), 0);
    assert_int_equal(change, ALERT_RESOLVED);
    assert_int_equal(a->ends_wall_ms, resolved.ends_wall_ms);
    alerts_free(t);
}

static void full_table_rejects_new_alerts(void **state)
{
    struct alerts *t = alerts_new(1);
    struct alert_input in = input(0, 60, false), other = in;
    struct label label = {STR("alertname"), STR("b")};
    enum alert_change change;
    struct alert *a;

    (void)state;
    other.labels.v = &label;
    assert_int_equal(alerts_put(t, &in, at(0), &a, &change), 0);
    assert_false(alerts_has_room(t, 1));
    assert_int_equal(alerts_put(t, &other, at(0), &a, &change), -ENOSPC);
    /* Updates to existing alerts are accepted even if the table is full. */
    assert_int_equal(alerts_put(t, &in, at(1), &a, &change), 0);
    assert_int_equal(alerts_stats(t).refused_full, 1);
    alerts_remove(t, a);
    assert_int_equal(alerts_stats(t).text_bytes, 0);
    assert_int_equal(alerts_put(t, &other, at(0), &a, &change), 0);
    alerts_free(t);
}

/* Alerts share storage, but each keeps its own values when other alerts are changed or removed. */
static void alerts_of_one_rule_share_names_and_url(void **state)
{
    static const struct label annotations[] = {{STR_INIT("summary"), STR_INIT("down")}};
    struct label labels[] = {{STR("alertname"), STR("a")}, {STR("instance"), STR("1")}};
    struct alert_input in = input(0, 60, false);
    struct arena *arena = arena_new(0);
    struct alerts *t = alerts_new(3);
    struct alert_strings copy;
    struct alert *a[3];
    enum alert_change change;
    size_t one;

    (void)state;
    in.labels = (struct labels){.v = labels, .n = 2};
    in.annotations = (struct labels){.v = annotations, .n = 1};
    in.generator_url = STR("http://prometheus.example.org:9090/graph?g0.expr=up+%3D%3D+0&g0.tab=1");
    assert_int_equal(alerts_put(t, &in, at(0), &a[0], &change), 0);
    one = alerts_stats(t).text_bytes;
    labels[1].value = STR("2");
    assert_int_equal(alerts_put(t, &in, at(0), &a[1], &change), 0);
    assert_true(alerts_stats(t).text_bytes - one < in.generator_url.n);
    copy = alert_strings_copy(a[1], arena);

    in.generator_url = STR("/moved");
    assert_int_equal(alerts_put(t, &in, at(1), &a[1], &change), 0);
    assert_str_eq(alert_generator_url(a[1], arena), "/moved");
    alerts_remove(t, a[0]); /* The copy must not depend on the data that it shared with a[0]. */
    assert_str_eq(alert_label(a[1], STR("instance")), "2");
    assert_str_eq(alert_annotations(a[1], arena).v[0].value, "down");
    alerts_free(t);
    assert_str_eq(labels_get(copy.labels, STR("instance")), "2");
    assert_int_equal(copy.generator_url.p[0], 'h');
    arena_free(arena);
}

static void alerts_are_listed_in_fingerprint_order(void **state)
{
    struct alerts *t = alerts_new(10000);
    uint64_t last = 0;
    size_t n = 0;

    (void)state;
    for (int i = 0; i < 5000; i++) {
        char text[16];
        struct label label = {STR("n"), {.p = text}};
        struct alert_input in = input(0, 60, false);
        enum alert_change change;
        struct alert *a;

        label.value.n = (size_t)snprintf(text, sizeof(text), "%d", i);
        in.labels.v = &label;
        assert_int_equal(alerts_put(t, &in, at(0), &a, &change), 0);
        assert_ptr_equal(alerts_find(t, labels_fingerprint(in.labels)), a);
    }
    for (const struct alert *a = alerts_from(t, 0); a != NULL; a = alerts_from(t, a->fp + 1)) {
        assert_true(n == 0 || a->fp > last);
        last = a->fp;
        n++;
    }
    assert_int_equal(n, 5000);
    alerts_free(t);
}

/* Strings that need no escaping are copied in bulk, and other strings are encoded one by one. Both
 * paths must produce the same JSON. */
static void labels_and_annotations_are_encoded_as_json(void **state)
{
    (void)state;
    static struct label labels[] = {{STR_INIT("a"), STR_INIT("x")}, {STR_INIT("bc"), STR_INIT("")}};
    static struct label needs_escaping[] = {{STR_INIT("q\"1"), STR_INIT("a<b")},
                                            {STR_INIT("r"), STR_INIT("\n")}};
    const struct {
        struct label *labels, *annotations;
        const char *want;
    } cases[] = {
        {labels, labels, "{\"a\":\"x\",\"bc\":\"\"}{\"a\":\"x\",\"bc\":\"\"}"},
        {labels, needs_escaping,
         "{\"a\":\"x\",\"bc\":\"\"}{\"q\\\"1\":\"a\\u003cb\",\"r\":\"\\n\"}"},
        {needs_escaping, labels,
         "{\"q\\\"1\":\"a\\u003cb\",\"r\":\"\\n\"}{\"a\":\"x\",\"bc\":\"\"}"},
        {labels, NULL, "{\"a\":\"x\",\"bc\":\"\"}{}"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct alerts *t = alerts_new(1);
        struct alert_input in = {
            .labels = {.v = cases[i].labels, .n = 2},
            .annotations = {.v = cases[i].annotations, .n = cases[i].annotations != NULL ? 2 : 0},
            .generator_url = STR("http://x/?a&b"),
            .ends_wall_ms = 1000};
        enum alert_change change;
        struct alert *a;
        struct arena *arena = arena_new(0);
        struct buf b;

        buf_init(&b, 0);
        assert_int_equal(alerts_put(t, &in, (struct now){0}, &a, &change), 0);
        alert_add_labels_json(&b, a);
        assert_str_eq(alert_json(a, arena).labels, b.p);
        assert_str_eq(alert_json(a, arena).generator_url, "\"http://x/?a\\u0026b\"");
        buf_add_str(&b, alert_json(a, arena).annotations);
        arena_free(arena);
        assert_str_eq(buf_str(&b), cases[i].want);
        buf_clear(&b);
        alerts_free(t);
    }
}

/* The local clock is an hour ahead, so the grace period ends long after the sender's resolve. */
static void extended_alert_keeps_the_end_time_of_its_sender(void **state)
{
    struct alerts *t = alerts_new(10);
    struct alert_input in = input(0, 240, false);
    enum alert_change change;
    struct alert *a;

    (void)state;
    assert_int_equal(alerts_restore(t, &in, true, 0, at(3600), &a), 0);
    a->extended = true;
    alerts_grant_grace(t, a, 0, at(3600));
    in = input(0, 1000, false);
    assert_int_equal(alerts_put(t, &in, at(4600), &a, &change), 0);
    assert_int_equal(change, ALERT_RESOLVED);
    assert_int_equal(a->ends_wall_ms, in.ends_wall_ms);
    alerts_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(overlapping_updates_are_merged),
        cmocka_unit_test(extended_alert_keeps_the_end_time_of_its_sender),
        cmocka_unit_test(alert_expires_on_the_monotonic_clock),
        cmocka_unit_test(forward_clock_jump_advances_explicit_end_times),
        cmocka_unit_test(a_resolve_in_the_grace_period_keeps_its_own_end),
        cmocka_unit_test(full_table_rejects_new_alerts),
        cmocka_unit_test(alerts_of_one_rule_share_names_and_url),
        cmocka_unit_test(alerts_are_listed_in_fingerprint_order),
        cmocka_unit_test(labels_and_annotations_are_encoded_as_json),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
