/* Tests the sets of stream positions that record which rows a node has received. */
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "tests/lib/test.h"

static struct stream_cursors parse_positions(const char *json)
{
    const struct json_view *o = NULL;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct stream_cursors k = {0};

    assert_int_equal(json_view_parse(str_from(json), a, &o, NULL), 0);
    stream_cursors_read(o, &k);
    return k;
}

static void assert_json(const struct stream_cursors *k, const char *want)
{
    struct json_writer w;
    struct buf b;

    buf_init(&b, 0);
    json_writer_init(&w, &b);
    json_open_object(&w);
    stream_cursors_write(&w, "k", k);
    json_close_object(&w);
    assert_string_equal(b.p, want);
    buf_clear(&b);
}

/* A position includes the rows up to its cursor and the rows in the windows beyond it. */
static void a_position_includes_its_cursor_and_windows(void **state)
{
    static const struct {
        const char *stream;
        uint64_t epoch, seq;
        bool known;
    } cases[] = {{"a", 3, 1, true},  {"a", 3, 10, true},  {"a", 3, 11, false}, {"a", 3, 20, true},
                 {"a", 3, 25, true}, {"a", 3, 26, false}, {"a", 2, 99, true},  {"a", 4, 1, false},
                 {"a", 3, 30, true}, {"b", 1, 5, true},   {"b", 1, 6, false},  {"c", 1, 1, false}};
    struct stream_cursors k = parse_positions("{\"a\":[3,10,20,25,30,30],\"b\":[1,5]}");

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++)
        assert_int_equal(stream_cursors_has(&k, cases[n].stream, cases[n].epoch, cases[n].seq),
                         cases[n].known);
    stream_cursors_clear(&k);
}

/* Each case gives two sets of positions and their expected union. */
static void merging_positions_yields_their_union(void **state)
{
    static const struct {
        const char *a, *b, *both;
    } cases[] = {
        {"{\"a\":[1,5]}", "{\"b\":[1,7]}", "{\"k\":{\"a\":[1,5],\"b\":[1,7]}}"},
        {"{\"a\":[1,5]}", "{\"a\":[1,7]}", "{\"k\":{\"a\":[1,7]}}"},
        {"{\"a\":[2,5]}", "{\"a\":[1,7]}", "{\"k\":{\"a\":[2,5]}}"},
        {"{\"a\":[1,5,8,9]}", "{\"a\":[1,6]}", "{\"k\":{\"a\":[1,6,8,9]}}"},
        {"{\"a\":[1,5,8,9]}", "{\"a\":[1,7]}", "{\"k\":{\"a\":[1,9]}}"},
        {"{\"a\":[1,0,3,3,9,9]}", "{\"a\":[1,0,4,6,11,12]}", "{\"k\":{\"a\":[1,0,3,6,9,9,11,12]}}"},
        {"{\"a\":[1,0,3,3,5,5,7,7]}", "{\"a\":[1,0,4,6]}", "{\"k\":{\"a\":[1,0,3,7]}}"},
    };

    (void)state;
    for (size_t n = 0; n < 2 * ARRAY_SIZE(cases); n++) {
        bool swap = n % 2 == 1;
        struct stream_cursors a = parse_positions(swap ? cases[n / 2].b : cases[n / 2].a);
        struct stream_cursors b = parse_positions(swap ? cases[n / 2].a : cases[n / 2].b);

        stream_cursors_add_all(&a, &b);
        assert_true(stream_cursors_has_all(&a, &b));
        if (!swap || a.n == 1)
            assert_json(&a, cases[n / 2].both);
        stream_cursors_clear(&a);
        stream_cursors_clear(&b);
    }
}

static void the_lowest_window_is_dropped_at_the_limit(void **state)
{
    struct stream_cursors k = {0};

    (void)state;
    for (uint64_t n = 0; n <= CURSOR_WINDOWS_MAX; n++)
        stream_cursors_add_row(&k, STR("a"), 1, 10 + 2 * n);
    assert_int_equal(k.v[0].windows.n, CURSOR_WINDOWS_MAX);
    assert_false(stream_cursors_has(&k, "a", 1, 10));
    assert_true(stream_cursors_has(&k, "a", 1, 12));
    stream_cursors_clear(&k);
}

static void malformed_positions_are_skipped(void **state)
{
    struct stream_cursors k =
        parse_positions("{\"a\":[1],\"b\":7,\"c\":[1,\"x\"],\"d\":[1,2,3],\"e\":[1,2],"
                        "\"a name that is longer than that of a stream\":[1,2]}");

    (void)state;
    assert_json(&k, "{\"k\":{\"e\":[1,2]}}");
    stream_cursors_clear(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_position_includes_its_cursor_and_windows),
        cmocka_unit_test(merging_positions_yields_their_union),
        cmocka_unit_test(the_lowest_window_is_dropped_at_the_limit),
        cmocka_unit_test(malformed_positions_are_skipped),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
