/* Tests a global node's alarms about its web certificate and about files that it cannot load. */
#include "common/core/monitoring/expiry_bands.h"
#include "tests/unit/global/cluster_pair.h"

static void report_health(struct world *w, int64_t web_days, const char *load_error)
{
    struct engine_input in = {
        .kind = ENGINE_HEALTH,
        .health = {.cert_ends_wall_ms = TIME_NEVER,
                   .ca_ends_wall_ms = TIME_NEVER,
                   .crl_ends_wall_ms = TIME_NEVER,
                   .web_cert_ends_wall_ms = w->now.wall_ms + web_days * MS_PER_DAY}};

    str_copy(in.health.load_error, sizeof(in.health.load_error), str_from(load_error));
    world_step(w, &in);
}

static void a_web_certificate_pages_only_if_its_renewal_is_overdue(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    report_health(&w, 14, "");
    assert_int_equal(count(&w), 0);
    report_health(&w, 1, "");
    assert_contains(last_page(&w)->body, "The web certificate of global node g1 expires");
    assert_contains(last_page(&w)->body, "\"severity\":\"critical\"");
    report_health(&w, 45, "");
    assert_true(newest(&w)->facts.resolved);
    world_clear(&w);
}

static void a_short_lived_certificate_is_reported_only_in_its_last_quarter(void **state UNUSED)
{
    const int64_t day = MS_PER_DAY;

    assert_int_equal(expiry_to_report(0, day, 16 * MS_PER_H), TIME_NEVER);
    assert_int_equal(expiry_to_report(0, day, 18 * MS_PER_H), day);
    assert_int_equal(expiry_to_report(0, day, 2 * day), day);
    for (int64_t now = 0; now < 45 * day; now += day)
        assert_int_equal(expiry_to_report(0, 45 * day, now), 45 * day);
}

static void a_rejected_reload_opens_an_incident_after_ten_minutes(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    for (int minutes = 0; minutes <= 10; minutes += 5) {
        report_health(&w, 45, "line 3: unknown key");
        assert_int_equal(count(&w), minutes == 10);
        world_run_to(&w, w.now.mono_ms + 5 * MS_PER_MIN);
    }
    assert_string_equal(newest(&w)->title, "TocsinReloadFailing g1");
    world_restart(&w);
    report_health(&w, 45, "line 3: unknown key");
    assert_false(newest(&w)->facts.resolved);
    report_health(&w, 45, "");
    assert_true(newest(&w)->facts.resolved);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_web_certificate_pages_only_if_its_renewal_is_overdue),
        cmocka_unit_test(a_short_lived_certificate_is_reported_only_in_its_last_quarter),
        cmocka_unit_test(a_rejected_reload_opens_an_incident_after_ten_minutes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
