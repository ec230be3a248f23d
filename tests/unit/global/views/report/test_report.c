/* Tests the calculation of reports from history entries. tests/system/history/test_reports.py
 * checks the summaries that real nodes write. */
#include "global/core/views/report/csv.h"
#include "global/core/views/report/records.h"
#include "global/core/views/report/response.h"
#include "tests/lib/test.h"

#define CONFIG \
    "receivers:\n" \
    "- {name: push, webhook_configs: [{url: 'http://r/'}]}\n" \
    "- {name: chat, rocketchat_configs: [{token: t, token_id: i, channel: c}]}\n" \
    "users:\n" \
    "- {name: ann, time_zone: Europe/Berlin, notify: [{receiver: push}]}\n" \
    "- {name: bob, notify: [{receiver: push}]}\n" \
    "- {name: cat, notify: [{receiver: push}]}\n" \
    "schedules:\n" \
    "- {name: daily, time_zone: UTC, layers: [{users: [ann, bob], start: 2026-03-02, every: " \
    "1d}]}\n" \
    "- {name: always, time_zone: UTC, layers: [{users: [ann]}]}\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{role: primary}]}]}]\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: p, roles: {primary: always}}\n" \
    "- {name: storage, owns: ['team=~\"storage|disks\"'], roles: {primary: daily}}\n" \
    "- {name: office, owns: ['team=~\"office|desks\"'], roles: {primary: cat, lead: cat}}\n" \
    "- {name: desks, parent: office, owns: ['team=\"desks\"']}\n" \
    "- {name: disks, parent: storage, owns: ['team=\"disks\"']}\n"

#define MONDAY INT64_C(1772409600000) /* 2026-03-02T00:00:00Z */
#define HOURS(n) (MONDAY + (int64_t)((n)*MS_PER_H))

static struct arena *arena;
static struct report_request request;
static struct buf history;

static int offset_s(struct str location, int64_t wall_ms, void *arg UNUSED) /* For spring 2026. */
{
    if (!str_eq_c(location, "Europe/Berlin"))
        return 0;
    return wall_ms < INT64_C(1774746000000) ? 3600 : 7200;
}

static void add_entry(int64_t wall_ms, const char *what, const char *fields)
{
    buf_add_fmt(&history, "{\"at_ms\":%ld,\"mono_ms\":1,\"what\":\"%s\"%s}\n", wall_ms, what,
                fields);
}

static int set_up(void **state UNUSED)
{
    struct config_report messages = {0};

    arena = arena_new(0);
    request = (struct report_request){.arena = arena,
                                      .since_wall_ms = MONDAY,
                                      .until_wall_ms = HOURS(72),
                                      .now_wall_ms = HOURS(1000),
                                      .time_zone = STR("UTC")};
    assert_int_equal(global_config_parse(STR(CONFIG), MATCHER_FALLBACK, &request.config, &messages),
                     0);
    config_report_clear(&messages);
    request.team = request.config->root;
    buf_init(&history, 0);
    add_entry(HOURS(-100), "site", "");
    return 0;
}

static int tear_down(void **state UNUSED)
{
    buf_clear(&history);
    report_request_clear(&request);
    return 0;
}

static void add(struct incident_summary s)
{
    struct buf json CLEARED = BUF_EMPTY;

    if (s.id.n == 0)
        s.id = arena_fmt(arena, "%zu", history.n);
    if (s.team.n == 0)
        s.team = STR("storage");
    incident_summary_write(&json, &s);
    add_entry(s.opened_wall_ms, "incident_summary", arena_fmt(arena, ",\"summary\":%s", json.p).p);
}

static void add_page(const char *team, int64_t wall_ms, const char *target, unsigned flags)
{
    add((struct incident_summary){.team = str_from(team),
                                  .opened_wall_ms = wall_ms,
                                  .pages =
                                      &(struct summary_page){wall_ms, str_from(target), flags, 0},
                                  .pages_n = 1});
}

/* Returns a CSV table, or the JSON report if `table` is "". */
static const char *report(const char *table)
{
    const struct interval_zones zones = {.offset_s = offset_s};
    struct report_records records;
    struct report_figures figures;
    struct buf b = BUF_EMPTY;

    request.csv_table = str_from(table);
    request.gaps.n = 0;
    report_records_init(&records, &request);
    report_records_add(&records, buf_str(&history), HOURS(-100));
    report_records_finish(&records);
    figures = report_figures_compute(&request, records.incidents.v, records.incidents.n, zones);
    report_write(&b, &request, &figures, zones);
    report_figures_clear(&figures);
    report_records_clear(&records);
    return buf_take(&b, arena).p;
}

static void percentiles_use_the_nearest_rank(void **state UNUSED)
{
    assert_contains(report(""), "\"time_to_resolve\":{\"count\":0,\"median\":null,\"p90\":null}");
    for (int64_t n = 11; n > 0; n--)
        add((struct incident_summary){.opened_wall_ms = MONDAY,
                                      .acknowledged_wall_ms = n <= 4 ? MONDAY + n * 1000 + 999 : 0,
                                      .resolved_wall_ms = MONDAY + n * MS_PER_MIN});
    assert_contains(report("teams"), "\"storage\",11,11,0,4,11,0,0,0,0,2,4,360,600,0,0,0,0,0\r\n");
}

static void incidents_and_pages_count_when_they_happen(void **state UNUSED)
{
    add((struct incident_summary){.opened_wall_ms = MONDAY - 1,
                                  .pages = &(struct summary_page){MONDAY, STR("chat"), 0, 0},
                                  .pages_n = 1});
    add_page("storage", HOURS(72), "chat", 0);
    assert_contains(report("teams"), "\"storage\",0,0,0,0,0,0,1,0,0,,,,,1,0,1,0,0\r\n");
    assert_lacks(report("people"), "chat");
}

static void the_newest_summary_wins_but_never_loses_pages(void **state UNUSED)
{
    struct incident_summary s = {.id = STR("a"),
                                 .opened_wall_ms = HOURS(12),
                                 .pages = &(struct summary_page){HOURS(12), STR("bob/push"), 0, 0},
                                 .pages_n = 1};

    add(s);
    add((struct incident_summary){.id = s.id,
                                  .team = STR("disks"),
                                  .opened_wall_ms = HOURS(11),
                                  .resolved_wall_ms = HOURS(13)});
    assert_contains(report("teams"), "\"disks\",1,1,0,0,1,0,1,0,0,,,7200,7200,1,0,1,0,0\r\n");
    assert_lacks(report("teams"), "storage");
    add((struct incident_summary){.id = s.id, .opened_wall_ms = HOURS(50)}); /* The ID is reused. */
    assert_contains(report(""), "\"summary\":{\"incidents\":2,");
}

static void night_is_in_the_time_zone_of_the_user(void **state UNUSED)
{
    add_page("storage", HOURS(6), "ann/push", 0);
    add_page("storage", HOURS(21) - 1, "ann/push", 0);
    add_page("storage", HOURS(21), "ann/push", 0);
    add_page("storage", HOURS(21), "bob/push", 0);
    assert_contains(report("people"), "\"ann\",\"Europe/Berlin\",3,1,1,");
    assert_contains(report("people"), "\"bob\",\"UTC\",1,0,0,");
}

static void only_some_night_pages_are_wake_ups(void **state UNUSED)
{
    add_page("storage", HOURS(-0.5), "bob/push", 0);
    add_page("storage", HOURS(0.25), "bob/push", 0);
    add_page("storage", HOURS(1), "bob/chat", 0);
    add_page("storage", HOURS(2), "bob/push", SUMMARY_PAGE_LOW_URGENCY);
    add_page("storage", HOURS(3), "bob/push", SUMMARY_PAGE_CONTINUES);
    add_page("storage", HOURS(3), "/push", SUMMARY_PAGE_STANDBY);
    assert_contains(report("people"), "\"bob\",\"UTC\",4,4,0,");
    add_page("root", HOURS(4), "bob/push", 0);
    add_page("disks", HOURS(4.5), "bob/push", 0);
    add_page("disks", HOURS(5), "bob/chat", SUMMARY_PAGE_STANDBY);
    assert_contains(report("people"), "\"bob\",\"UTC\",7,7,2,");
    request.team = global_config_find_team(request.config, STR("storage"));
    assert_contains(report("people"), "\"bob\",\"UTC\",6,6,1,");
}

static void on_call_hours_count_once_and_include_overrides(void **state UNUSED)
{
    const struct override cover = {
        .schedule = "daily", .user = "bob", .starts_wall_ms = HOURS(1), .ends_wall_ms = HOURS(2.5)};

    request.overrides = (struct override_list){&cover, 1};
    assert_contains(report("people"),
                    "\"Europe/Berlin\",0,0,0,0,72,0,0,0,0\r\n\"bob\",\"UTC\",0,0,0,0,25.5,");
    request.team = global_config_find_team(request.config, STR("disks"));
    request.now_wall_ms = HOURS(50);
    assert_contains(report("people"), "\"Europe/Berlin\",0,0,0,0,24.5,");
}

static void a_permanent_role_counts_as_on_call_time(void **state UNUSED)
{
    assert_contains(report("people"), "\"cat\",\"UTC\",0,0,0,0,72,");
    request.team = global_config_find_team(request.config, STR("desks"));
    request.now_wall_ms = HOURS(50);
    assert_contains(report("people"), "\"cat\",\"UTC\",0,0,0,0,50,");
    request.team = global_config_find_team(request.config, STR("storage"));
    assert_lacks(report("people"), "cat");
}

static void a_digest_is_one_message(void **state UNUSED)
{
    /* The first incident pages alone. The digest of the others is sent again during the day. */
    for (size_t n = 0; n < 71; n++) {
        uint64_t digest = n > 0 ? UINT64_MAX : 0;
        struct summary_page pages[] = {{HOURS(1), STR("bob/push"), 0, digest},
                                       {HOURS(1), STR("bob/chat"), 0, digest},
                                       {HOURS(12), STR("bob/push"), 0, digest}};

        add((struct incident_summary){.team = str_from(n % 2 == 0 ? "storage" : "disks"),
                                      .opened_wall_ms = HOURS(1),
                                      .pages = pages,
                                      .pages_n = ARRAY_SIZE(pages)});
    }
    add_page("storage", HOURS(13), "bob/push", 0);
    assert_contains(report("people"),
                    "user,time_zone,pages,night_pages,wakeups,acknowledged,on_call_hours,messages,"
                    "night_messages,paged_incidents,night_incidents\r\n"
                    "\"bob\",\"UTC\",214,142,1,0,24,7,4,72,71\r\n");
    assert_contains(report("summary"), ",7,4,72,71,0\r\n");
    assert_contains(report("teams"), ",7,4,37,36,0\r\n\"disks\"");
    assert_contains(report("teams"), ",3,2,35,35,0\r\n");
}

static void intervals_follow_the_local_calendar(void **state UNUSED)
{
    request.time_zone = STR("Europe/Berlin");
    request.until_wall_ms = HOURS(720);
    add((struct incident_summary){.opened_wall_ms = HOURS(28 * 24 - 2)});
    assert_contains(report("series"), "\"2026-03-29T00:00:00+01:00\",0,");
    assert_contains(report("series"), "\"2026-03-30T00:00:00+02:00\",1,");
    request.since_wall_ms = HOURS(72);
    request.until_wall_ms = HOURS(2400);
    assert_contains(report(""), "\"week\",\"series\":[{\"start\":\"2026-03-02T00:00:00+01:00\"");
}

static void only_gaps_in_the_period_are_reported(void **state UNUSED)
{
    const char *current =
        arena_fmt(arena, ",\"hash\":\"%016lx\",\"cause\":\"start\"", request.config->hash).p;

    add_entry(HOURS(-9), "configuration", ",\"hash\":\"0000000000000001\",\"cause\":\"reload\"");
    add_entry(HOURS(-8), "paged", ",\"incident\":\"old\"");
    add_entry(HOURS(-7), "configuration", current);
    assert_contains(report(""), "\"complete\":true");
    add_entry(HOURS(1), "stopped", "");
    add_entry(HOURS(2), "configuration", current);
    assert_contains(
        report(""),
        "\"from\":\"2026-03-02T01:00:00.000Z\",\"until\":\"2026-03-02T02:00:00.000Z\"}]");
    assert_lacks(report(""), "configuration_changed");
    request.since_wall_ms = HOURS(-10);
    assert_contains(report(""), "configuration_changed");
    assert_contains(report(""), "not_summarized");
    assert_lacks(report(""), "before_history");
}

static void text_never_becomes_a_formula(void **state UNUSED)
{
    static const char *const cases[][2] = {
        {"=1", "\"'=1\""},       {"\t\r\n -1", "\"    '-1\""},
        {"\"@a", "\"\"\"'@a\""}, {"a;+1,=2", "\"a;'+1,'=2\""},
        {"＝1", "\"'＝1\""},     {"a-b=c", "\"a-b=c\""},
    };

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct buf b CLEARED = BUF_EMPTY;

        csv_add_text(&b, str_from(cases[n][0]));
        assert_str_eq(buf_str(&b), cases[n][1]);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(percentiles_use_the_nearest_rank),
        TEST(incidents_and_pages_count_when_they_happen),
        TEST(the_newest_summary_wins_but_never_loses_pages),
        TEST(night_is_in_the_time_zone_of_the_user),
        TEST(only_some_night_pages_are_wake_ups),
        TEST(on_call_hours_count_once_and_include_overrides),
        TEST(a_permanent_role_counts_as_on_call_time),
        TEST(a_digest_is_one_message),
        TEST(intervals_follow_the_local_calendar),
        TEST(only_gaps_in_the_period_are_reported),
        TEST(text_never_becomes_a_formula),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
