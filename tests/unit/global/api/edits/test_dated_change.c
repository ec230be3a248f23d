/* Changes rotations through the API in virtual time, in a zone with daylight saving time. */
#include "common/base/rand.h"
#include "common/base/text/time_text.h"
#include "common/base/text/tzif.h"
#include "global/core/config/edit_overlay/substitution.h"
#include "global/core/config/layer_versions.h"
#include "global/core/config/local_time.h"
#include "global/core/config/schedule.h"
#include "global/core/config/written_value.h"
#include "tests/unit/global/incident_world.h"

#define CONFIG(layers) \
    "editing: {schedules: true}\n" \
    "access: {grants: [{role: admin, team: root, users: [alice]}]}\n" \
    "receivers: [{name: r, webhook_configs: [{url: 'http://r/{{ .User.name }}'}]}]\n" \
    "users: [{name: alice, notify: &n [{receiver: r}]}, {name: bob, notify: *n},\n" \
    "        {name: cleo, notify: *n}, {name: dan, notify: *n}, {name: eve, notify: *n}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{schedule: ops}]}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n" \
    "schedules: [{name: ops, time_zone: Europe/Berlin, layers: [" layers "]}]\n"
/* Tests start on Tuesday, 14 November 2023, during a shift of bob. */
#define WEEKLY(more) "{users: [alice, bob, cleo], start: '2023-11-06 09:00'" more "}"
#define WEEKEND(more) \
    ", {users: [dan, cleo], start: '2023-11-03 02:30', advance: when_active, every: 1d," \
    "   time_intervals: [{weekdays: [saturday, sunday]}]" more "}"
#define LEAVES ", leaves: {cleo: '2024-04-01'}"
#define EDIT "/api/v1/edits/schedule/ops/layers"
#define PREVIEW "/api/v1/editors/schedule/ops/layers/preview"

static struct arena *scratch;
static struct tzif *berlin;
static struct world world;
static uint64_t seed;

static bool zone_at(struct str location UNUSED, int64_t s, int *offset_s, struct str *name,
                    void *arg UNUSED)
{
    *offset_s = tzif_offset_s(berlin, s);
    *name = STR("local");
    return true;
}

static const struct template_zones zones = {.at = zone_at};

static void begin(const char *config)
{
    arena_reset(scratch);
    assert_int_equal(tzif_from_rule(STR("CET-1CEST,M3.5.0,M10.5.0/3"), scratch, &berlin, NULL), 0);
    world_init_config(&world, "g1", config);
    world.options.zones = zones;
    rows_drop(&world.disk);
    world_restart(&world);
}

static struct global_config *active(void)
{
    return node_config(world_global(&world));
}

static void wait_hours(int64_t hours)
{
    world.now.wall_ms += hours * MS_PER_H;
    tick(&world);
}

static const struct json_view *parse(const char *text)
{
    const struct json_view *v;

    assert_int_equal(json_view_parse(str_from(text), scratch, &v, NULL), 0);
    return v;
}

static const char *ask(const char *method, const char *path, const char *query, const char *body,
                       int status)
{
    const struct answer *a = world_answer(&world, web(&world, method, path, query, body));

    if (a->status != status)
        fail_msg("seed %lu: %s gives %s", seed, body, a->body);
    return a->body;
}

/* Returns the layers that the editor shows. */
static struct yaml_node *form(void)
{
    struct yaml_node *layers = layers_written(active()->schedules, scratch);
    size_t n = 0;

    for (size_t i = 0; i < layers->n; i++) {
        if (layer_is_editable(active()->schedules, i, world.now.wall_ms,
                              zones_of_templates(&zones)))
            layers->items[n++] = layers->items[i];
    }
    layers->n = n;
    return layers;
}

static const char *change(size_t layer, const char *key, const char *json, const char *effective)
{
    struct yaml_node *layers = form();

    node_set(layers->items[layer], key, written_value_yaml(parse(json), 0, scratch), scratch);
    if (strcmp(key, "users") == 0) { /* The file's dates still apply. */
        node_set(layers->items[layer], "leaves", NULL, scratch);
        node_set(layers->items[layer], "joins", NULL, scratch);
    }
    return arena_fmt(scratch, "{\"value\":%s,\"effective\":\"%s\"}",
                     written_value_json(layers, NULL, scratch).p, effective)
        .p;
}

static void save(const char *key, const char *json, const char *effective)
{
    (void)ask("PUT", EDIT, "", change(0, key, json, effective), 200);
}

/* Lists the shifts of a period as "11-13T09 bob ...". */
static const char *shifts(const char *query)
{
    const struct json_view *all =
        json_view_find(parse(ask("GET", "/api/v1/schedules/ops", query, "", 200)), STR("shifts"));
    struct buf b = BUF_EMPTY;

    JSON_VIEW_EACH (all, it)
        buf_add_fmt(&b, "%.8s %s ", json_view_text(it, "from").p + 5, json_view_text(it, "user").p);
    return buf_take(&b, scratch).p;
}

/* ---- examples ---- */

static void the_old_rotation_runs_until_the_change(void **state UNUSED)
{
    static const struct {
        const char *key, *json, *effective, *shifts;
    } cases[] = {
        {"every", "\"2d\"", "next-handoff", "bob 11-20T09 cleo 11-22T09 alice 11-24T09 bob"},
        {"every", "\"1mo\"", "next-handoff", "bob 11-20T09 cleo 12-20T09 alice"},
        {"every", "\"1d\"", "2023-11-22", "bob 11-20T09 cleo 11-27T09 alice 11-28T09 bob"},
        {"start", "\"2023-11-06 17:00\"", "next-handoff", "bob 11-20T09 cleo 11-27T17 alice"},
        {"start", "\"2023-11-06 07:00\"", "next-handoff", "bob 11-20T09 cleo 11-27T07 alice"},
        {"start", "\"2023-11-23 12:00\"", "next-handoff", "bob 11-20T09 cleo 11-23T12 alice"},
        {"users", "[\"cleo\",\"bob\",\"dan\"]", "next-handoff", "bob 11-20T09 dan 11-27T09 cleo"},
        {"users", "[\"alice\",\"cleo\"]", "next-handoff", "bob 11-20T09 cleo 11-27T09 alice"},
        {"users", "[\"alice\",\"dan\"]", "now", "bob 11-14T23 dan 11-20T09 alice"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        begin(CONFIG(WEEKLY("")));
        save(cases[i].key, cases[i].json, cases[i].effective);
        assert_contains(shifts("from=2023-11-11&until=2024-01-01"),
                        arena_fmt(scratch, "11-11T00 alice 11-13T09 %s", cases[i].shifts).p);
        world_clear(&world);
    }
}

static void a_second_change_follows_or_replaces_a_pending_one(void **state UNUSED)
{
    begin(CONFIG(WEEKLY("")));
    save("users", "[\"dan\",\"eve\"]", "2023-11-27");
    save("every", "\"1d\"", "2023-12-04");
    assert_contains(shifts("until=2024-01-01"),
                    "11-20T09 cleo 11-27T09 dan 12-04T09 eve 12-05T09 dan");
    assert_contains(ask("POST", PREVIEW, "", change(0, "every", "\"2d\"", "next-handoff"), 200),
                    "scheduled for Mon 27 Nov 09:00 local or later will take effect together");
    save("users", "[\"alice\"]", "now");
    assert_string_equal(shifts("until=2024-01-01"), "11-14T23 alice ");
    assert_int_equal(active()->schedules->layers_n, 1);
    world_clear(&world);
}

static void a_pending_change_that_was_undone_is_not_shown(void **state UNUSED)
{
    static const char schedule[] = "/api/v1/schedules/ops";

    begin(CONFIG(WEEKLY("")));
    save("users", "[\"alice\",\"bob\",\"cleo\",\"dan\"]", "2023-12-04");
    assert_contains(ask("GET", schedule, "", "", 200), "It adds dan.");
    save("users", "[\"cleo\",\"bob\",\"alice\"]", "2023-12-04");
    assert_contains(ask("GET", schedule, "", "", 200), "It changes the order or times");
    save("users", "[\"bob\",\"cleo\",\"alice\"]", "2023-12-04");
    assert_lacks(ask("GET", schedule, "", "", 200), "scheduled for");
    assert_lacks(ask("POST", PREVIEW, "", change(0, "every", "\"2d\"", "next-handoff"), 200),
                 "scheduled for");
    save("every", "\"1d\"", "2023-12-18");
    assert_contains(ask("POST", PREVIEW, "", change(0, "every", "\"2d\"", "next-handoff"), 200),
                    "is scheduled for Mon 18 Dec");
    world_clear(&world);
}

static void a_rejected_date_gets_its_reason(void **state UNUSED)
{
    begin(CONFIG(WEEKLY("")));
    assert_contains(ask("PUT", EDIT, "", change(0, "every", "\"2d\"", "2023-11-14"), 400),
                    "Tue 14 Nov 00:00 local is in the past");
    assert_contains(ask("PUT", EDIT, "", change(0, "every", "\"2d\"", "2025-01-01"), 400),
                    "within the next 365 days");
    world_clear(&world);
}

static void another_shift_for_a_removed_person_gets_a_warning(void **state UNUSED)
{
    static const char *const with_new_handoff =
        "{\"value\":[{\"users\":[\"alice\",\"bob\"],\"start\":\"2023-11-06 08:00\"}],"
        "\"effective\":\"next-handoff\"}";
    static const char *const dates[] = {"next-handoff", "2023-11-20 09:00", "2024-01-01"};

    begin(CONFIG(WEEKLY("")));
    assert_contains(ask("POST", PREVIEW, "", with_new_handoff, 200),
                    "cleo still starts a shift on Mon 20 Nov 09:00");
    for (size_t i = 0; i < ARRAY_SIZE(dates); i++) {
        const char *body = change(0, "users", "[\"alice\"]", dates[i]);

        assert_null(strstr(ask("POST", PREVIEW, "", body, 200), "still starts"));
    }
    world_clear(&world);
}

static void past_shifts_outlast_their_layers(void **state UNUSED)
{
    begin(CONFIG(WEEKLY("")));
    save("users", "[\"dan\",\"eve\"]", "next-handoff");
    wait_hours(500);
    save("users", "[\"alice\"]", "next-handoff");
    assert_null(strstr(active()->schedules->written_layers.p, "bob"));
    assert_string_equal(shifts("from=2023-11-14&until=2023-11-29&timeline=true"),
                        "11-13T09 bob 11-20T09 dan 11-27T09 eve ");
    assert_contains(ask("GET", "/api/v1/oncall", "at=2023-11-15", "", 200), "\"user\":\"bob\"");
    world_clear(&world);
}

static void each_person_whose_shifts_move_gets_one_notice(void **state UNUSED)
{
    begin(CONFIG(WEEKLY("")));
    save("users", "[\"alice\",\"bob\",\"dan\"]", "next-handoff");
    deliver_all(&world);
    assert_int_equal(world.sent.n, 2);
    assert_contains(last_to(&world, "http://r/dan"), "first new shift starts Mon 20 Nov 09:00");
    assert_contains(last_to(&world, "http://r/cleo"), "no longer on call on Mon 20 Nov 09:00");
    save("users", "[\"dan\",\"alice\",\"eve\"]", "now");
    deliver_all(&world);
    assert_int_equal(world.sent.n, 4);
    assert_contains(last_to(&world, "http://r/eve"), "starting now");
    world_restart(&world);
    assert_int_equal(world.sent.n, 4);
    world_clear(&world);
}

static void a_leaves_date_in_the_file_does_not_move_to_another_layer(void **state UNUSED)
{
    begin(CONFIG(WEEKLY("") WEEKEND(LEAVES)));
    assert_contains(ask("PUT", EDIT, "", change(0, "every", "\"2d\"", "next-handoff"), 400),
                    "would apply to another layer");
    save("users", "[\"bob\",\"eve\",\"cleo\"]", "next-handoff");
    assert_contains(shifts(""), "11-20T00 bob 11-20T09 eve");
    assert_int_equal(active()->schedules->layers[0].leaves.n, 0);
    world_clear(&world);
}

/* ---- random sequences ---- */

static const char *random_users(struct rand *r)
{
    static const char *const entries[] = {"\"alice\"", "\"bob\"", "\"cleo\"",
                                          "\"dan\"",   "\"eve\"", "[\"bob\",\"eve\"]"};
    struct buf b = BUF_EMPTY;

    buf_add_fmt(&b, "[%s", entries[rand_below(r, 2)]);
    for (uint64_t n = rand_below(r, 5); n > 0; n--)
        buf_add_fmt(&b, ",%s", rand_chance(r, 300) ? "[]" : entries[rand_below(r, 6)]);
    buf_add_char(&b, ']');
    return buf_take(&b, scratch).p;
}

static const char *random_change(struct rand *r, const char *effective)
{
    static const char *const lengths[] = {"\"1d\"", "\"36h\"", "\"3d\"",
                                          "\"1w\"", "\"2w\"",  "\"1mo\""};
    size_t layer = rand_below(r, form()->n);
    int64_t day = world.now.wall_ms / MS_PER_DAY + rand_between(r, -40, 20);
    /* Daylight saving time skips and repeats 02:30. */
    int64_t minute = rand_chance(r, 5000) ? 150 : rand_between(r, 0, 23) * 60;
    struct str start = local_time_format(day * MS_PER_DAY + minute * MS_PER_MIN, scratch);

    if (rand_chance(r, 4000))
        return change(layer, "users", random_users(r), effective);
    if (rand_chance(r, 5000))
        return change(layer, "every", lengths[rand_below(r, ARRAY_SIZE(lengths))], effective);
    return change(layer, "start", arena_fmt(scratch, "\"%s\"", start.p).p, effective);
}

static struct shift shift_in(const struct global_config *c, int64_t wall_ms)
{
    return schedule_at(c->schedules, (struct schedule_overrides){0}, wall_ms,
                       zones_of_templates(&zones));
}

static int64_t time_in(const struct json_view *v, const char *key)
{
    int64_t ms = TIME_NEVER;

    if (json_view_text(v, key).n > 0)
        assert_int_equal(time_parse(json_view_text(v, key), &ms, NULL), 0);
    return ms;
}

static void check_random_change(struct rand *r, bool has_date)
{
    struct global_config *old = global_config_ref(active());
    int64_t now = world.now.wall_ms;
    int64_t date = has_date ? now + rand_between(r, 1, 700) * MS_PER_H : now + 1;
    const char *body =
        random_change(r, has_date ? time_rfc3339_ms(scratch, date).p : "next-handoff");
    const char *text = ask("POST", PREVIEW, "", body, 200);
    const struct json_view *preview = parse(text);
    int64_t effective = time_in(preview, "effective"), until = time_in(preview, "until");
    bool expects_gap =
        strstr(text, "No one is on call for schedule") != NULL &&
        (strstr(body, "[]") != NULL || strstr(old->schedules->written_layers.p, "[]") != NULL);

    (void)ask("PUT", EDIT, "", body, 200);
    assert_true(effective >= date);
    for (int64_t at = now; at < until;) {
        struct shift was = shift_in(old, at), is = shift_in(active(), at);
        bool has_moved = at < effective && !people_set_equal(&was.people, &is.people);
        bool is_new_gap = is.people.n == 0 && was.people.n > 0;

        if (has_moved || (is_new_gap && !expects_gap))
            fail_msg("seed %lu: %s at %s\n%s\n%s\n%s", seed, has_moved ? "a moved shift" : "a gap",
                     time_rfc3339_ms(scratch, at).p, old->schedules->written_layers.p, body,
                     active()->schedules->written_layers.p);
        at = min_i64(was.until_wall_ms, is.until_wall_ms);
    }
    assert_int_equal(form()->n, config_of_files(old)->schedules->layers_n);
    global_config_unref(old);
}

static void random_changes_move_no_earlier_shift_and_announce_gaps(void **state UNUSED)
{
    static const char *const files[] = {CONFIG(WEEKLY("")), CONFIG(WEEKLY(LEAVES)),
                                        CONFIG(WEEKLY(", joins: {alice: '2024-03-25'}")),
                                        CONFIG(WEEKLY(LEAVES) WEEKEND(LEAVES))};
    const char *tier = getenv("TOCSIN_LONG");
    uint64_t seeds = tier != NULL && strcmp(tier, "1") == 0 ? 500 : 40;
    struct rand r;

    for (seed = 1; seed <= seeds; seed++) {
        rand_seed(&r, seed);
        begin(files[seed % ARRAY_SIZE(files)]);
        wait_hours((rand_chance(&r, 5000) ? 2700 : 7750) + rand_between(&r, 0, 600));
        for (int i = 0; i < 4; i++) { /* The clocks change within the next 25 days. */
            check_random_change(&r, rand_chance(&r, 5000));
            wait_hours(rand_chance(&r, 5000) ? 0 : rand_between(&r, 1, 300));
        }
        world_clear(&world);
    }
}

static void sixty_changes_leave_at_most_two_layers(void **state UNUSED)
{
    struct rand r;

    for (seed = 0; seed < 2; seed++) {
        rand_seed(&r, seed);
        begin(CONFIG(WEEKLY(LEAVES)));
        for (int i = 0; i < 60; i++) {
            check_random_change(&r, false);
            assert_in_range(active()->schedules->layers_n, 1, 2);
            wait_hours((int64_t)seed * 150);
        }
        world_clear(&world);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_old_rotation_runs_until_the_change),
        cmocka_unit_test(a_second_change_follows_or_replaces_a_pending_one),
        cmocka_unit_test(a_pending_change_that_was_undone_is_not_shown),
        cmocka_unit_test(a_rejected_date_gets_its_reason),
        cmocka_unit_test(another_shift_for_a_removed_person_gets_a_warning),
        cmocka_unit_test(past_shifts_outlast_their_layers),
        cmocka_unit_test(each_person_whose_shifts_move_gets_one_notice),
        cmocka_unit_test(a_leaves_date_in_the_file_does_not_move_to_another_layer),
        cmocka_unit_test(random_changes_move_no_earlier_shift_and_announce_gaps),
        cmocka_unit_test(sixty_changes_leave_at_most_two_layers),
    };
    int failed;

    scratch = arena_new(0);
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    arena_free(scratch);
    return failed;
}
