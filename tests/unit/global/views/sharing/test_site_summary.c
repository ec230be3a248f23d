/* Tests the names of a site's worst alerts, and the warning in the page about an unreachable site.
 */
#include "global/core/cluster/sites/edge_snapshot.h"
#include "global/core/incidents/record/system_alert.h"
#include "tests/unit/global/incident_world.h"

#define WORST(name, severity) "{\"alertname\":\"" name "\",\"severity\":\"" severity "\"}"

static struct world w;

struct shared {
    const char *name, *severity, *summary;
    unsigned copies, omitted;
    int64_t age_ms;
    enum snapshot_state state;
};

static void share(const char *uuid, struct shared s)
{
    static uint64_t key;
    struct stream *stream = stream_find(global_of_world(&w), str_from(uuid));
    struct label v[] = {{STR("alertname"), str_from(s.name)},
                        {STR("severity"), str_from(s.severity != NULL ? s.severity : "warning")}};
    struct snapshot_record r = {.kind = s.omitted > 0 ? SNAPSHOT_OMITTED_ALERTS : SNAPSHOT_ALERT,
                                .state = s.state,
                                .omitted = s.omitted,
                                .labels = {v, ARRAY_SIZE(v)},
                                .starts_wall_ms = w.now.wall_ms - s.age_ms,
                                .text = str_from(s.summary)};

    if (stream->snapshot == NULL)
        stream->snapshot = xcalloc(1, sizeof(*stream->snapshot));
    stream->snapshot->series = 1;
    stream->snapshot->received_mono_ms = w.now.mono_ms;
    for (unsigned n = 0; n == 0 || n < s.copies; n++) {
        r.key = ++key;
        edge_snapshot_put(stream->snapshot, &r);
    }
}

#define SHARE(...) share(UUID_A, (struct shared){__VA_ARGS__})

static int setup(void **state UNUSED)
{
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    return 0;
}

static int teardown(void **state UNUSED)
{
    world_clear(&w);
    return 0;
}

static const char *sites(const char *query)
{
    return world_answer(&w, web(&w, "GET", "/api/v1/sites", query, ""))->body;
}

static void the_worst_alerts_are_the_most_severe_and_then_the_most_frequent(void **state UNUSED)
{
    assert_contains(sites("local=true"), "\"worst_alerts\":[]");
    SHARE("Note", "info", .copies = 9);
    SHARE("Fan", .copies = 8, .state = SNAPSHOT_SILENCED);
    SHARE("Cable", .copies = 2);
    SHARE("Disk", .copies = 3);
    SHARE("Heat", .omitted = 4);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .name = "Down");
    assert_contains(sites("local=true"), "\"worst_alerts\":[" WORST("Down", "critical") "," WORST(
                                             "Heat", "warning") "," WORST("Disk", "warning") "]");
    assert_lacks(sites("local=true&alerts=false"), "worst_alerts");
}

static void a_severe_alert_is_named_among_200000_warnings(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (unsigned n = 0; n < 100; n++) {
        const char *uuid = arena_fmt(a, "%08u-4444-4444-8444-444444444444", n).p;

        grant(&w, (struct peer){arena_fmt(a, "dc%u", n).p, "e1"}, uuid);
        share(uuid, (struct shared){"Disk", .copies = 1999});
        share(uuid, (struct shared){n == 99 ? "Fire" : "Smoke", "error"});
    }
    assert_contains(
        sites("local=true"),
        "\"warning\":1999,\"info\":0,\"other\":0,\"suppressed\":0},\"worst_alerts\":[" WORST(
            "Fire", "error") "," WORST("Disk", "warning") "]");
}

/* Lets the site become unreachable, and returns the body of the only page. */
static const char *page_about_dark_site(void)
{
    assert_int_equal(w.sent.n, 0);
    advance(&w, 2 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 1);
    return last_page(&w)->body;
}

static void the_page_about_a_dark_site_names_its_newest_warning(void **state UNUSED)
{
    const char *text = "Site fra1 is unreachable. Newest warning: UpsOnBattery began 4m before the "
                       "last contact (40% left). None of the site's edges";

    SHARE("Disk", "error", .age_ms = MS_PER_H);
    SHARE("UpsOnBattery", .summary = "40% left", .age_ms = 4 * MS_PER_MIN + 5 * MS_PER_S);
    SHARE("Note", "info");
    SHARE("Fan", .state = SNAPSHOT_INHIBITED);
    SHARE("Heat", .omitted = 4);
    assert_contains(page_about_dark_site(), text);
    world_restart(&w);
    assert_contains(newest(&w)->system->summary.p, text);
}

static void a_warning_may_lack_a_summary_and_begin_in_the_future(void **state UNUSED)
{
    SHARE("Fan", .age_ms = -MS_PER_H);
    assert_contains(page_about_dark_site(), "Fan began just before the last contact. None");
}

static void a_dark_site_without_a_warning_pages_too(void **state UNUSED)
{
    SHARE("Watchdog", "none");
    assert_contains(page_about_dark_site(), "Site fra1 is unreachable. None of the site's edges");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_worst_alerts_are_the_most_severe_and_then_the_most_frequent),
        TEST(a_severe_alert_is_named_among_200000_warnings),
        TEST(the_page_about_a_dark_site_names_its_newest_warning),
        TEST(a_warning_may_lack_a_summary_and_begin_in_the_future),
        TEST(a_dark_site_without_a_warning_pages_too),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
