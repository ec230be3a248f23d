/* Tests the encoding of standby records, what each tier accepts, and the order of steps. */
#include "common/core/escalation/standby_record.h"

#include "tests/lib/test.h"

#define NOW_MS 1000000
#define STEP \
    "\"incident\":\"1f0c2e\",\"generation\":1,\"steps\":2,\"step_at_ms\":5000,\"next_ms\":240000," \
    "\"by\":\"e1\""
#define ACK "\"ack\":\"a1\",\"ack_by\":\"ann\",\"ack_comment\":\"on it\",\"ack_at_ms\":6000"
#define ACK_ROWS "\"ack_stream\":\"s1\",\"ack_epoch\":3,\"ack_seq\":44"
#define TITLE "\"title\":\"DiskFull\""
#define FULL \
    "{" STEP ",\"paged\":true," ACK ",\"ack_timeout_ms\":1800000," ACK_ROWS \
    ",\"covered_at_ms\":7000," TITLE "}"

static const struct now now = {.wall_ms = NOW_MS};

static const struct json_view *parse(const char *text, struct arena *a)
{
    const struct json_view *o = NULL;

    assert_int_equal(json_view_parse(str_from(text), a, &o, NULL), 0);
    return o;
}

static bool accepts(const char *text, enum standby_reader reader, struct standby_record *ret)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    return standby_record_read(parse(text, scratch), reader, now, ret, NULL, NULL) == 0;
}

static void writes_back_the_bytes_that_it_read(void **state UNUSED)
{
    static const char *const records[] = {
        "{" STEP "," TITLE "}",
        /* An older version has no ack_timeout_ms or covered_at_ms. */
        "{" STEP ",\"paged\":true," ACK "," ACK_ROWS "," TITLE "}",
        FULL,
    };

    for (size_t i = 0; i < ARRAY_SIZE(records); i++) {
        struct arena *scratch CLEARED_ARENA = arena_new(0);
        const struct json_view *o = parse(records[i], scratch);
        struct standby_record r;
        struct json_writer w;
        struct str title;
        struct buf b;

        assert_int_equal(standby_record_read(o, STANDBY_READER_EDGE, now, &r, &title, NULL), 0);
        json_begin(&w, &b);
        standby_record_write(&w, &r, title);
        assert_str_eq(json_end(&w), records[i]);
        buf_clear(&b);
    }
}

static void a_global_node_reads_the_step_and_the_acknowledgement(void **state UNUSED)
{
    struct standby_record r;

    assert_true(accepts(FULL, STANDBY_READER_GLOBAL, &r));
    assert_string_equal(r.id, "1f0c2e");
    assert_true(r.generation == 1 && r.steps == 2 && r.paged);
    assert_true(r.step_wall_ms == 5000 && r.next_ms == 240000);
    assert_string_equal(r.ack.id, "a1");
    assert_string_equal(r.ack.by, "ann");
    assert_string_equal(r.ack.comment, "on it");
    assert_string_equal(r.ack.stream, "s1");
    assert_true(r.ack.at_wall_ms == 6000 && r.ack.timeout_ms == 1800000);
    assert_true(r.ack.epoch == 3 && r.ack.seq == 44);
    assert_true(r.by[0] == '\0' && r.covered_wall_ms == 0);
}

static void each_tier_has_its_own_checks(void **state UNUSED)
{
#define BY(more) "{\"incident\":\"a\",\"by\":\"e1\"," more "}"
    static const struct {
        const char *text;
        bool edge, global;
    } cases[] = {
        {BY("\"steps\":1,\"unknown\":[]"), true, true},
        {BY("\"ack\":\"a1\""), true, true},
        {BY("\"notes\":[{}]"), true, true},
        {BY("\"steps\":1,\"next_ms\":604800000"), true, true},
        {"[]", false, false},
        {"{\"by\":\"e1\",\"steps\":1}", false, false},
        {"{\"incident\":\"0123456789012345678901234\",\"by\":\"e1\",\"steps\":1}", false, false},
        {BY("\"notes\":[]"), false, false},
        {BY("\"steps\":\"1\""), false, false},
        {BY("\"steps\":1,\"next_ms\":-1"), false, false},
        {BY("\"steps\":1,\"step_ago_ms\":\"x\""), false, false},
        {"{\"incident\":\"A-1\",\"by\":\"e1\",\"steps\":1}", false, true},
        {"{\"incident\":\"a\",\"steps\":1}", false, true},
        {"{\"incident\":\"a\",\"by\":1,\"steps\":1}", false, true},
        {BY("\"steps\":1,\"next_ms\":604800001"), false, true},
        {BY("\"steps\":1,\"title\":1"), false, true},
        {BY("\"steps\":1,\"covered_at_ms\":\"x\""), false, true},
        {BY("\"steps\":1,\"covered_ago_ms\":\"x\""), false, true},
    };
    struct standby_record r;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        if (accepts(cases[i].text, STANDBY_READER_EDGE, &r) != cases[i].edge ||
            accepts(cases[i].text, STANDBY_READER_GLOBAL, &r) != cases[i].global)
            fail_msg("%s", cases[i].text);
    }
}

static void only_an_edge_limits_the_timeout(void **state UNUSED)
{
    const char *text = "{" STEP ",\"ack_timeout_ms\":999999999999}";
    struct standby_record r;

    assert_true(accepts(text, STANDBY_READER_EDGE, &r));
    assert_int_equal(r.ack.timeout_ms, STANDBY_TIMEOUT_MAX_MS);
    assert_true(accepts(text, STANDBY_READER_GLOBAL, &r));
    assert_int_equal(r.ack.timeout_ms, 999999999999);
}

static void ages_take_precedence_over_timestamps(void **state UNUSED)
{
    struct standby_record r;
    struct json_writer w;
    struct buf b;

    assert_true(accepts(FULL, STANDBY_READER_EDGE, &r));
    json_begin(&w, &b);
    standby_record_write(&w, &r, STR("DiskFull"));
    standby_record_write_ages(&w, &r, (struct standby_ages){10, 20, 30});
    assert_contains(json_end(&w).p, ",\"step_ago_ms\":10,\"ack_ago_ms\":20,\"covered_ago_ms\":30}");
    assert_true(accepts(b.p, STANDBY_READER_EDGE, &r));
    assert_int_equal(r.step_wall_ms, NOW_MS - 10);
    assert_int_equal(r.ack.at_wall_ms, NOW_MS - 20);
    assert_int_equal(r.covered_wall_ms, NOW_MS - 30);
    buf_clear(&b);
}

static void writes_back_the_page_that_it_read(void **state UNUSED)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const char *text = "{\"id\":\"0123456789abcdef\",\"to\":\"dc-sms\",\"as\":\"1f0c2e\",\"at_ms\":"
                       "5000,\"step\":1,\"refused\":true}";
    const struct json_view *o = parse(text, scratch);
    const struct json_view *without_id = parse("{\"to\":\"dc-sms\"}", scratch);
    struct buf b CLEARED = BUF_EMPTY;
    struct standby_sent_page p;
    struct json_writer w;

    assert_false(standby_sent_page_read(without_id, &p));
    assert_true(standby_sent_page_read(o, &p));
    json_writer_init(&w, &b);
    standby_sent_page_write(&w, &p);
    assert_str_eq(buf_str(&b), text);
}

static void numbers_order_only_steps_that_were_taken_together(void **state UNUSED)
{
    static const struct {
        struct standby_record a, b;
        int64_t a_after_b_ms;
        int want;
    } cases[] = {
        {{.steps = 1}, {.generation = 2, .steps = 5}, STANDBY_PROPAGATION_MS + 1, 1},
        {{.steps = 1}, {.generation = 2, .steps = 5}, STANDBY_PROPAGATION_MS, -1},
        {{.generation = 2, .steps = 1}, {.steps = 5}, 0, 1},
        {{.steps = 2}, {.steps = 1}, -STANDBY_PROPAGATION_MS, 1},
        {{.steps = 2}, {.steps = 2}, STANDBY_PROPAGATION_MS, 0},
        {{.generation = 2}, {.steps = 1}, MS_PER_H, -1},
        {{.generation = 2}, {.generation = 1}, MS_PER_H, 0},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        int64_t a_ms = cases[i].a_after_b_ms;

        assert_int_equal(standby_step_cmp(&cases[i].a, a_ms, &cases[i].b, 0), cases[i].want);
        assert_int_equal(standby_step_cmp(&cases[i].b, 0, &cases[i].a, a_ms), -cases[i].want);
    }
}

static void older_releases_read_an_ack_beside_a_snooze_as_that_snooze(void **state UNUSED)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct standby_record r = {.id = "a",
                               .ack = {.id = "b", .timeout_ms = 5, .legacy_snooze_ms = 70}};
    struct buf b CLEARED = BUF_EMPTY;
    const struct json_view *o = NULL;
    struct json_writer w;

    json_begin(&w, &b);
    standby_record_write(&w, &r, STR_EMPTY);
    assert_int_equal(json_view_parse_object(json_end(&w), scratch, &o, NULL), 0);
    assert_contains(b.p, "\"ack_timeout_ms\":70,\"ack_snoozed\":true");
    assert_int_equal(standby_record_read(o, STANDBY_READER_GLOBAL, (struct now){0}, &r, NULL, NULL),
                     0);
    assert_true(!r.ack.snoozed && r.ack.timeout_ms == 5 && r.ack.legacy_snooze_ms == 70);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_back_the_bytes_that_it_read),
        cmocka_unit_test(a_global_node_reads_the_step_and_the_acknowledgement),
        cmocka_unit_test(each_tier_has_its_own_checks),
        cmocka_unit_test(only_an_edge_limits_the_timeout),
        cmocka_unit_test(ages_take_precedence_over_timestamps),
        cmocka_unit_test(writes_back_the_page_that_it_read),
        cmocka_unit_test(numbers_order_only_steps_that_were_taken_together),
        cmocka_unit_test(older_releases_read_an_ack_beside_a_snooze_as_that_snooze),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
