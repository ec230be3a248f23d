/* Tests the on-call calendar feeds: who can read them and what they contain. */
#include "common/base/json/json.h"
#include "global/core/oncall/ics.h"
#include "global/core/oncall/overrides.h"
#include "tests/unit/global/incident_world.h"

/* Tests start on Tuesday, 14 November 2023, at 22:13 UTC. */
#define PEOPLE \
    "receivers: [{name: push, webhook_configs: [{url: 'http://push/'}]}]\n" \
    "users:\n" \
    "- {name: ann, notify: [{receiver: push}]}\n" \
    "- {name: bob, notify: [{receiver: push}]}\n" \
    "- {name: joe, notify: [{receiver: push}]}\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{role: primary}], delay: 1h}]}]\n" \
    "teams: [{name: root, escalation_policy: p, roles: {primary: week}}]\n" \
    "schedules:\n" \
    "- {name: always, time_zone: UTC, layers: [{users: [bob]}]}\n"
#define WEEK(more) \
    "- {name: week, time_zone: UTC, " more \
    "layers: [{users: [ann, bob], start: 2023-11-06 09:00, " \
    "every: 1w}]}\n"

/* Requests a calendar URL from `path` and returns the URL's query string. The string is valid until
 * the next call. */
static const char *calendar_query(struct world *w, const char *path)
{
    static const char start[] = "https://g1:9193/calendar.ics?";
    const struct answer *a = world_answer(w, web(w, "GET", path, "", ""));
    struct json_object *o = NULL;
    struct str url = STR_EMPTY;
    static char ret[200];

    assert_non_null(a);
    assert_int_equal(a->status, 200);
    assert_int_equal(json_parse_object(str_from(a->body), &o, NULL), 0);
    assert_int_equal(json_get_str(o, "url", &url, NULL), 0);
    assert_true(str_starts(url, str_from(start)));
    (void)snprintf(ret, sizeof(ret), "%s", url.p + strlen(start));
    json_object_put(o);
    return ret;
}

static const struct answer *fetch(struct world *w, const char *query)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};

    in.request = (struct engine_request){.id = w->next_request++,
                                         .listener = LISTENER_WEB,
                                         .method = STR("GET"),
                                         .path = STR("/calendar.ics"),
                                         .query = str_from(query)};
    world_step(w, &in);
    return world_answer(w, in.request.id);
}

static size_t count_of(const char *text, const char *part)
{
    size_t n = 0;

    for (const char *at = strstr(text, part); at != NULL; at = strstr(at + 1, part))
        n++;
    return n;
}

static void a_calendar_requires_its_secret_url(void **state)
{
    char schedule[200], forged[200];
    struct world w;

    (void)state;
    world_init_config(&w, "g1", PEOPLE WEEK(""));
    assert_answer(&w, web(&w, "GET", "/robots.txt", "", ""), 200, "Allow: /calendar.ics\n");
    (void)snprintf(schedule, sizeof(schedule), "%s",
                   calendar_query(&w, "/api/v1/schedules/week/calendar"));
    assert_int_equal(fetch(&w, schedule)->status, 200);
    assert_int_equal(fetch(&w, "schedule=week")->status, 404);
    assert_int_equal(fetch(&w, "schedule=none&key=0123456789abcdef0123456789abcdef")->status, 404);
    (void)snprintf(forged, sizeof(forged), "%s", schedule);
    forged[strlen(forged) - 1] ^= 1;
    assert_int_equal(fetch(&w, forged)->status, 404);
    /* The key of one calendar is not valid for another. */
    (void)snprintf(forged, sizeof(forged), "schedule=always&%s", strstr(schedule, "key="));
    assert_int_equal(fetch(&w, forged)->status, 404);
    assert_answer(&w, web(&w, "GET", "/api/v1/users/eve/calendar", "", ""), 404,
                  "user \\\"eve\\\" is not defined");
    /* The URL survives a restart, and changing the schedule's `calendar` setting revokes it. */
    world_restart(&w);
    assert_int_equal(fetch(&w, schedule)->status, 200);
    w.config_text = PEOPLE WEEK("calendar: again, ");
    world_restart(&w);
    assert_int_equal(fetch(&w, schedule)->status, 404);
    assert_int_equal(fetch(&w, calendar_query(&w, "/api/v1/schedules/week/calendar"))->status, 200);
    world_clear(&w);
}

static void a_calendar_lists_at_least_90_days_of_shifts_and_overrides(void **state)
{
    const char *body, *again;
    struct world w;

    (void)state;
    world_init_config(&w, "g1", PEOPLE WEEK(""));
    body = fetch(&w, calendar_query(&w, "/api/v1/schedules/week/calendar"))->body;
    assert_int_equal(strncmp(body, "BEGIN:VCALENDAR\r\nVERSION:2.0\r\n", 30), 0);
    /* The feed has the whole current shift and every shift that starts before March. */
    assert_contains(body, "DTSTART:20231113T090000Z\r\nDTEND:20231120T090000Z\r\nSUMMARY:bob "
                          "(week)\r\n");
    assert_contains(body, "DTSTART:20240226T090000Z\r\nDTEND:20240304T090000Z\r\n");
    assert_int_equal(count_of(body, "BEGIN:VEVENT"), 16);
    advance(&w, 3 * MS_PER_H);
    again = fetch(&w, calendar_query(&w, "/api/v1/schedules/week/calendar"))->body;
    assert_string_equal(again, body);
    assert_answer(&w,
                  web(&w, "POST", "/api/v1/schedules/week/overrides", "",
                      "{\"user\":\"joe\",\"from\":\"2023-11-21 00:00\",\"until\":\"2023-11-22 "
                      "00:00\",\"comment\":\"moving; boxes, a van\\nand all of the plants that "
                      "stand in the living room\"}"),
                  200, "joe");
    body = fetch(&w, calendar_query(&w, "/api/v1/schedules/week/calendar"))->body;
    assert_int_equal(count_of(body, "BEGIN:VEVENT"), 18);
    assert_contains(body, "SEQUENCE:1\r\nDTSTART:20231121T000000Z\r\nDTEND:20231122T000000Z\r\n"
                          "SUMMARY:joe (week)\r\n"
                          "DESCRIPTION:Covering for ann: moving\\; boxes\\, a van\\nand all of the "
                          "plants\r\n  that stand in the living room\r\n");
    world_clear(&w);
}

static void a_shared_shift_has_an_event_for_each_person(void **state)
{
    const char *body;
    struct world w;

    (void)state;
    world_init_config(&w, "g1",
                      PEOPLE "- {name: week, time_zone: UTC, layers: [{users: [[ann, bob]], "
                             "start: 2023-11-20, end: 2023-11-27}]}\n");
    assert_answer(&w,
                  web(&w, "POST", "/api/v1/schedules/week/overrides", "",
                      "{\"user\":\"joe\",\"instead_of\":\"bob\",\"for\":\"30d\"}"),
                  200, "joe");
    body = fetch(&w, calendar_query(&w, "/api/v1/schedules/week/calendar"))->body;
    assert_int_equal(count_of(body, "BEGIN:VEVENT"), 2);
    assert_contains(body, "SUMMARY:ann (week)\r\nTRANSP");
    assert_contains(body, "SUMMARY:joe (week)\r\nDESCRIPTION:Covering for bob\r\n");
    body = fetch(&w, calendar_query(&w, "/api/v1/users/joe/calendar"))->body;
    assert_int_equal(count_of(body, "BEGIN:VEVENT"), 1);
    world_clear(&w);
}

/* Moves the wall clock forward by `ms` and lets the node run its periodic cleanup. */
static void skip_time(struct world *w, int64_t ms)
{
    w->now.wall_ms += ms;
    advance(w, 11 * MS_PER_MIN);
}

/* If the override were dropped earlier, the shift that it split would reappear with a UID and
 * SEQUENCE that calendar clients have already seen. Every node must keep the override, including
 * across a restart. */
static void an_override_is_kept_while_the_calendar_shows_it(void **state)
{
    static const char split_shift[] = "DTSTART:20231122T000000Z\r\n";
    struct relay r = {0};
    struct world w[2];

    (void)state;
    world_init_config(&w[0], "g1", PEOPLE WEEK(""));
    world_init_config(&w[1], "g2", PEOPLE WEEK(""));
    grant(&w[0], fra_e1, UUID_A);
    heartbeat_with_holder(&w[1], fra_e1, UUID_A, "g1", "");
    assert_answer(&w[0],
                  web(&w[0], "POST", "/api/v1/schedules/always/overrides", "",
                      "{\"user\":\"joe\",\"from\":\"2023-11-21\",\"until\":\"2023-11-22\"}"),
                  200, "joe");
    relay(&r, &w[0], &w[1], fra_e1, UUID_A);
    for (size_t i = 0; i < 2; i++) {
        skip_time(&w[i], 16 * MS_PER_DAY); /* 30 November. */
        assert_contains(
            fetch(&w[i], calendar_query(&w[i], "/api/v1/schedules/always/calendar"))->body,
            split_shift);
        skip_time(&w[i], 31 * MS_PER_DAY); /* The calendar still starts in November. */
        world_restart(&w[i]);
        assert_contains(
            fetch(&w[i], calendar_query(&w[i], "/api/v1/schedules/always/calendar"))->body,
            split_shift);
        skip_time(&w[i], 31 * MS_PER_DAY);
        assert_int_equal(overrides_all(global_of_world(&w[i])).n, 0);
        world_clear(&w[i]);
    }
}

/* The UID of the current shift changes when a different user holds that shift. */
static void a_shift_gets_a_new_uid_when_its_user_changes(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", PEOPLE WEEK(""));
    assert_contains(fetch(&w, calendar_query(&w, "/api/v1/schedules/week/calendar"))->body,
                    "UID:1699866000-1700470800-bob-week@on-call.tocsin\r\n");
    w.config_text = PEOPLE "- {name: week, time_zone: UTC, layers: [{users: [ann, joe], start: "
                           "2023-11-06 09:00, every: 1w}]}\n";
    world_restart(&w);
    assert_contains(fetch(&w, calendar_query(&w, "/api/v1/schedules/week/calendar"))->body,
                    "UID:1699866000-1700470800-joe-week@on-call.tocsin\r\n");
    world_clear(&w);
}

static void a_users_calendar_has_the_shifts_of_all_schedules(void **state)
{
    const char *body;
    struct world w;

    (void)state;
    world_init_config(&w, "g1", PEOPLE WEEK(""));
    body = fetch(&w, calendar_query(&w, "/api/v1/users/bob/calendar"))->body;
    assert_int_equal(count_of(body, "SUMMARY:On call: week\r\n"), 8);
    assert_int_equal(count_of(body, "SUMMARY:On call: always\r\n"), 1);
    body = fetch(&w, calendar_query(&w, "/api/v1/users/joe/calendar"))->body;
    assert_int_equal(count_of(body, "BEGIN:VEVENT"), 0);
    assert_int_equal(count_of(body, "BEGIN:VTIMEZONE"), 1);
    world_clear(&w);
}

#define ROTATION(n) \
    "- {name: d" n ", time_zone: UTC, layers: [{users: [ann, bob, joe], start: 2023-11-06 09:00, " \
    "every: 8h}]}\n"

static void a_large_calendar_omits_no_schedule(void **state)
{
    const struct answer *a;
    struct world w;

    (void)state;
    world_init_config(&w, "g1",
                      PEOPLE WEEK("") ROTATION("1") ROTATION("2") ROTATION("3") ROTATION("4")
                          ROTATION("5") ROTATION("6") ROTATION("7") ROTATION("8"));
    a = fetch(&w, calendar_query(&w, "/api/v1/users/ann/calendar"));
    assert_true(count_of(a->body, "SUMMARY:On call: d1\r") > 40);
    assert_int_equal(count_of(a->body, "SUMMARY:On call: d8\r"),
                     count_of(a->body, "SUMMARY:On call: d1\r"));
    world_clear(&w);
}

static void lines_are_folded_between_characters(void **state)
{
    struct buf b CLEARED = BUF_EMPTY;
    size_t line = 0;

    (void)state;
    for (int n = 0; n < 100; n++) { /* Move the fold to every possible offset. */
        char text[400];

        memset(text, 'x', (size_t)n);
        for (int i = 0; i < 60; i++)
            memcpy(&text[n + 4 * i], "\xf0\x9f\x9a\xa8", 5);
        ics_add_text(&b, "SUMMARY", str_from(text));
    }
    for (size_t i = 0; i < b.n; i++) {
        if (b.p[i] == '\r') {
            assert_int_equal(b.p[i + 1], '\n');
            assert_true(line <= 75);
            line = 0;
            i++;
            assert_true(i + 1 == b.n || b.p[i + 1] == ' ' || b.p[i + 1] == 'S');
            assert_true(b.p[i + 1] != ' ' || ((unsigned char)b.p[i + 2] & 0xc0) != 0x80);
            continue;
        }
        line++;
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_calendar_requires_its_secret_url),
        cmocka_unit_test(a_calendar_lists_at_least_90_days_of_shifts_and_overrides),
        cmocka_unit_test(a_shared_shift_has_an_event_for_each_person),
        cmocka_unit_test(an_override_is_kept_while_the_calendar_shows_it),
        cmocka_unit_test(a_shift_gets_a_new_uid_when_its_user_changes),
        cmocka_unit_test(a_users_calendar_has_the_shifts_of_all_schedules),
        cmocka_unit_test(a_large_calendar_omits_no_schedule),
        cmocka_unit_test(lines_are_folded_between_characters),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
