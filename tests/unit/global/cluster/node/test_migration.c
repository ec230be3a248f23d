/* Tests that the engine reads the converted rows of database formats 1 and 2 correctly. */
#include "global/core/cluster/node/migration.h"

#include "global/core/incidents/firings/named_firings.h"
#include "tests/unit/global/incident_world.h"

#define DEDUP_KEY "0123456789abcdef0123456789abcdef"
#define STEP_WALL_MS INT64_C(1699999000000)
#define SINCE_0_2_0 \
    "\"owners\":\"0000000000000001\"" /* Release 0.1.0 did not write this member. \
                                       */
#define TERMINAL ",\"terminal\":\"the policy is to stop\""
#define REOPENED ",\"reopened_at_ms\":5000"
#define FLAPPED ",\"last_flap_at_ms\":4000"

static struct world w;
static struct row_migration migration;
static char id[INCIDENT_ID_N + 1];

static int setup(void **state UNUSED)
{
    migration = (struct row_migration){.format = 2, .arena = arena_new(0)};
    incident_make_id(id, STR(DEDUP_KEY), 1);
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    return 0;
}

static int teardown(void **state UNUSED)
{
    world_clear(&w);
    arena_free(migration.arena);
    return 0;
}

static void start_over(void)
{
    (void)teardown(NULL);
    (void)setup(NULL);
}

static void convert_and_restore(uint32_t kind, const char *key, struct str value)
{
    struct engine_input in = {.kind = ENGINE_RESTORE,
                              .row = {.kind = kind, .key = str_from(key), .value = value}};

    global_migrate_row(&migration, &in.row);
    assert_false(in.row.remove);
    world_step(&w, &in);
    assert_int_equal(node_context(global_of_world(&w))->rows_damaged, 0);
}

/* Restores an open incident in its first step, with more JSON members. */
static const struct incident_facts *restore_incident(const char *members)
{
    convert_and_restore(GLOBAL_ROW_INCIDENT, id,
                        arena_fmt(migration.arena,
                                  "{\"v\":1,\"dedup_key\":\"" DEDUP_KEY "\",\"generation\":1,"
                                  "\"team\":\"plat\",\"rule\":\"\",\"title\":\"A\",\"sites\":[],"
                                  "\"step\":0,\"step_at_ms\":%ld,%s}",
                                  STEP_WALL_MS, members));
    return &newest(&w)->facts;
}

/* The episode is also the alert's fingerprint. `member` is the one that names the incident. */
static void restore_report(uint64_t episode, int64_t first_seen_ms, const char *member,
                           const char *incident)
{
    convert_and_restore(
        GLOBAL_ROW_REPORT, arena_fmt(migration.arena, UUID_A " %016lx", episode).p,
        arena_fmt(migration.arena,
                  "{\"epoch\":1,\"seq\":%lu,\"episode\":%lu,\"state\":\"firing\","
                  "\"reason\":\"open\",\"labels\":{\"alertname\":\"A\",\"site\":\"fra1\"},"
                  "\"starts_at_ms\":1,\"first_seen_ms\":%ld,\"%s\":\"%s\"}",
                  episode, episode, first_seen_ms, member, incident));
}

/* Converts the database in place, as the store does. Returns the number of changed rows. */
static size_t convert_database(int64_t format)
{
    size_t changed = 0;

    migration = (struct row_migration){.format = format, .arena = migration.arena};
    qsort(w.disk.v, w.disk.n, sizeof(*w.disk.v), rows_cmp);
    VEC_EACH (&w.disk, struct row_copy, r) {
        struct row_op row = {
            .kind = r->kind, .key = {r->key, r->key_n}, .value = {r->value, r->value_n}};

        global_migrate_row(&migration, &row);
        assert_false(row.remove);
        if (row.value.p == r->value)
            continue;
        free(r->value);
        r->value = xstrndup(row.value.p, row.value.n);
        r->value_n = row.value.n;
        changed++;
    }
    return changed;
}

static void a_report_keeps_the_resolved_incident_that_it_was_left_in(void **state UNUSED)
{
    restore_report(1, 1, "left_in", id);
    assert_non_null(world_report(&w, UUID_A, 1)->restored_incident);
    assert_string_equal(world_report(&w, UUID_A, 1)->restored_incident, id);
}

static void flags_and_times_become_counted_gaps(void **state UNUSED)
{
    static const struct {
        const char *incident, *ack;
        unsigned gaps, notified, gaps_before_ack;
        int64_t end_wall_ms;
    } cases[] = {
        {"", "", 0, 0, 0, 0},
        {REOPENED, "", 1, 0, 1, 5000},
        {",\"flapping\":true", "", 1, 1, 1, 0},
        {REOPENED FLAPPED, "", 2, 1, 2, 5000},
        {"", ",\"outlived\":true", 1, 0, 0, 0},
        {FLAPPED, ",\"outlived\":true", 2, 1, 1, 0},
        {"", ",\"lapsed\":true", 1, 1, 0, 0},
        {REOPENED, ",\"revoked\":true", 1, 0, 0, 5000},
    };

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct str members =
            arena_fmt(migration.arena,
                      SINCE_0_2_0 "%s,\"acks\":[{\"id\":\"a1\",\"user\":\"ann\",\"at_ms\":1%s}]",
                      cases[n].incident, cases[n].ack);
        const struct shared_incident *shared = &restore_incident(members.p)->shared;

        assert_int_equal(shared->ends.gaps, cases[n].gaps);
        assert_int_equal(shared->ends.before_run, cases[n].gaps);
        assert_int_equal(shared->ends.notified, cases[n].notified);
        assert_int_equal(shared->ends.at_wall_ms, cases[n].end_wall_ms);
        assert_int_equal(shared->acks.v[0].gaps, cases[n].gaps_before_ack);
        start_over();
    }
}

static void a_page_before_the_resolved_notification_has_reached_no_one(void **state UNUSED)
{
    assert_true(deliveries_round_reached(restore_incident(SINCE_0_2_0 ",\"reached\":true")));
    start_over();
    assert_false(deliveries_round_reached(
        restore_incident(SINCE_0_2_0 ",\"reached\":true,\"round_reopened\":true")));
}

static void a_finished_policy_without_deliveries_has_reached_someone(void **state UNUSED)
{
    assert_true(deliveries_round_reached(restore_incident(SINCE_0_2_0 TERMINAL)));
    start_over();
    assert_false(
        deliveries_round_reached(restore_incident(SINCE_0_2_0 TERMINAL ",\"deliveries\":[]")));
    start_over();
    assert_false(deliveries_round_reached(restore_incident(SINCE_0_2_0)));
}

static void the_pages_of_the_current_step_name_the_recipients(void **state UNUSED)
{
    const struct incident_facts *f;

    migration.format = 1;
    f = restore_incident("\"pages\":[{\"target\":\"pager\",\"reason\":\"step\",\"done\":true},"
                         "{\"target\":\"pager\",\"reason\":\"severity\",\"done\":false},"
                         "{\"target\":\"lead\",\"reason\":\"step\",\"done\":false}]");
    assert_int_equal(f->notified.n, 2);
    assert_true(deliveries_target_reached(f, STR("pager")));
    assert_false(deliveries_target_reached(f, STR("lead")));
}

static void a_step_was_for_the_alerts_that_had_arrived_by_then(void **state UNUSED)
{
    const struct stream_cursors *paged;

    migration.format = 1;
    restore_report(1, STEP_WALL_MS - MS_PER_MIN, "incident", id);
    restore_report(2, STEP_WALL_MS, "incident", "000000000000000000000000");
    restore_report(3, STEP_WALL_MS + MS_PER_S, "incident", id);
    restore_report(4, STEP_WALL_MS, "incident", "ffffffffffffffffffffffff");
    restore_report(5, STEP_WALL_MS + MS_PER_S + 1, "incident", id);
    paged = &restore_incident("\"pages\":[]")->shared.notified_known;
    for (uint64_t episode = 1; episode <= 5; episode++)
        assert_int_equal(stream_cursors_has(paged, UUID_A, 1, episode),
                         episode == 1 || episode == 3);
}

/* Removes the record of what was paged, which release 0.1.0 did not store, from an incident. */
static void forget_paged_alerts(struct row_copy *r)
{
    static const char *const members[] = {"owners", "told_known", "told_to", "messages"};
    struct json_object *o = NULL;

    assert_int_equal(json_parse_object((struct str){r->value, r->value_n}, &o, NULL), 0);
    for (size_t n = 0; n < ARRAY_SIZE(members); n++)
        json_object_object_del(o, members[n]);
    free(r->value);
    r->value = xstrdup(json_plain_text(o).p);
    r->value_n = strlen(r->value);
    json_object_put(o);
}

static void an_alert_that_was_paged_in_format_1_is_not_paged_again(void **state UNUSED)
{
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    for (size_t n = w.disk.n; n-- > 0;) {
        struct row_copy *r = &w.disk.v[n];

        if (r->kind == GLOBAL_ROW_INCIDENT)
            forget_paged_alerts(r);
        else if (r->kind == GLOBAL_ROW_MIRROR) /* A mirror would restore that record. */
            rows_apply(&w.disk,
                       &(struct row_copy){.kind = r->kind, .key = r->key, .key_n = r->key_n});
    }
    assert_int_equal(convert_database(1), 1);
    world_restart(&w);
    assert_true(named_includes(global_of_world(&w), newest(&w), world_report(&w, UUID_A, 1)));
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
    assert_int_equal(w.sent.n, 1);
}

static void run_and_assert_unchanged(int64_t ms)
{
    assert_int_equal(convert_database(1) + convert_database(2), 0);
    deliver_all(&w);
    advance_with_duty(&w, fra_e1, UUID_A, ms);
    assert_int_equal(convert_database(1) + convert_database(2), 0);
}

static void current_rows_stay_unchanged(void **state UNUSED)
{
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .fp = 2, .name = "B", .suppressed = "silence:1");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .episode = 2);
    run_and_assert_unchanged(MS_PER_S);
    assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "true");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 2, .state = "resolved");
    run_and_assert_unchanged(MS_PER_MIN);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .episode = 4, .starts_ms = w.now.wall_ms);
    run_and_assert_unchanged(MS_PER_S);
    assert_int_equal(newest(&w)->facts.shared.ends.gaps, 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 5, .fp = 3, .episode = 5, .name = "C", .team = "quiet");
    run_and_assert_unchanged(3 * MS_PER_MIN);
    assert_non_null(world_report(&w, UUID_A, 3)->incident->terminal);
}

static void unparsable_rows_and_other_kinds_stay_unchanged(void **state UNUSED)
{
    static const struct {
        uint32_t kind;
        const char *value;
    } cases[] = {
        {GLOBAL_ROW_INCIDENT, ""},
        {GLOBAL_ROW_INCIDENT, "[{\"flapping\":true}]"},
        {GLOBAL_ROW_INCIDENT, "{\"flapping\":true"},
        {GLOBAL_ROW_REPORT, "{\"left_in\":\"a\"}}"},
        {GLOBAL_ROW_MIRROR, "{\"flapping\":true,\"left_in\":\"a\"}"},
    };

    migration.format = 1;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct row_op row = {
            .kind = cases[n].kind, .key = str_from(id), .value = str_from(cases[n].value)};

        global_migrate_row(&migration, &row);
        assert_ptr_equal(row.value.p, cases[n].value);
        assert_false(row.remove);
    }
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_report_keeps_the_resolved_incident_that_it_was_left_in),
        TEST(flags_and_times_become_counted_gaps),
        TEST(a_page_before_the_resolved_notification_has_reached_no_one),
        TEST(a_finished_policy_without_deliveries_has_reached_someone),
        TEST(the_pages_of_the_current_step_name_the_recipients),
        TEST(a_step_was_for_the_alerts_that_had_arrived_by_then),
        TEST(an_alert_that_was_paged_in_format_1_is_not_paged_again),
        TEST(current_rows_stay_unchanged),
        TEST(unparsable_rows_and_other_kinds_stay_unchanged),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
