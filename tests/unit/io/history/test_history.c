/* Tests writing and querying the history, its size and retention limits, and recovery from file
 * damage. */
#include "common/base/rand.h"
#include "common/io/history/db.h"
#include "common/io/history/history.h"
#include "common/io/sys/clock_and_entropy.h"

#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <unistd.h>

struct fixture {
    struct loop *loop;
    char *folder;
    struct history *history;
    struct now now;
    char result_json[20000];
    bool done;
};

static void open_history(struct fixture *w, int64_t retention_ms, uint64_t bytes_max)
{
    w->history = history_new(w->loop, &(struct history_options){.directory = w->folder,
                                                                .retention_ms = retention_ms,
                                                                .bytes_max = bytes_max});
    assert_non_null(w->history);
}

static void setup(struct fixture *w)
{
    *w = (struct fixture){.folder = temp_dir_new(), .now = clock_now()};
    assert_int_equal(loop_new(&w->loop), 0);
    open_history(w, MS_PER_DAY, MIB(64));
}

static void teardown(struct fixture *w)
{
    history_free(w->history);
    loop_free(w->loop);
    temp_dir_remove(w->folder);
}

static void add_alert(struct fixture *w, uint64_t fp, const char *labels, bool firing)
{
    struct json_writer *to = history_begin(w->history, "alert", w->now);
    char row[400];

    json_key(to, "fp");
    json_add_hex(to, fp);
    (void)snprintf(row, sizeof(row),
                   "{\"labels\":{%s},\"starts_ms\":1,\"ends_ms\":2,\"firing\":%s}", labels,
                   firing ? "true" : "false");
    json_put_raw(to, "row", str_from(row));
    history_end(w->history);
    w->now.wall_ms++;
}

static void add_notification(struct fixture *w, unsigned from, unsigned n)
{
    struct json_writer *to = history_begin(w->history, "notified", w->now);

    json_key_array(to, "alerts");
    for (unsigned i = 0; i < n; i++)
        json_add_hex(to, from + i);
    json_close_array(to);
    history_end(w->history);
    w->now.wall_ms++;
}

static void on_result(struct str json, const struct err *err, void *arg)
{
    struct fixture *w = arg;

    (void)snprintf(w->result_json, sizeof(w->result_json), "%s" STR_FMT, err->text, STR_ARG(json));
    w->done = true;
}

static const char *query_between(struct fixture *w, const char *filter, size_t limit,
                                 struct history_position after, struct history_position before)
{
    struct history_query q = {
        .arena = arena_new(0), .until_wall_ms = INT64_MAX, .limit = limit, .names = 20};

    q.after = after;
    q.before = before;
    if (filter != NULL)
        assert_int_equal(
            matchers_parse_filter(str_from(filter), MATCHER_FALLBACK, q.arena, &q.matchers, NULL),
            0);
    w->done = false;
    assert_int_equal(history_submit_query(w->history, &q, on_result, w), 0);
    while (!w->done)
        loop_step(w->loop);
    return w->result_json;
}

static const char *query(struct fixture *w, const char *filter, size_t limit)
{
    return query_between(w, filter, limit, (struct history_position){0},
                         (struct history_position){0});
}

static unsigned count(const char *text, const char *what)
{
    unsigned n = 0;

    while ((text = strstr(text, what)) != NULL) {
        text += strlen(what);
        n++;
    }
    return n;
}

static void alert_is_found_by_its_labels(void **state)
{
    struct fixture w;
    const char *response;

    (void)state;
    setup(&w);
    add_alert(&w, 1, "\"alertname\":\"DiskFull\",\"instance\":\"a \\\"b\\\"\"", true);
    add_alert(&w, 2, "\"alertname\":\"DiskFull\",\"instance\":\"c\"", true);
    add_notification(&w, 1, 2);
    add_notification(&w, 2, 1);
    add_alert(&w, 1, "\"alertname\":\"DiskFull\",\"instance\":\"a \\\"b\\\"\"", false);
    response = query(&w, "{alertname=\"DiskFull\",instance=\"a \\\"b\\\"\"}", 10);
    assert_int_equal(count(response, "\"at_ms\""), 3);
    assert_true(strstr(response, "\"ended\"") < strstr(response, "\"notified\""));
    assert_true(strstr(response, "\"notified\"") < strstr(response, "\"fires\""));
    assert_int_equal(count(query(&w, "alertname=~\"Disk.*\"", 10), "\"at_ms\""), 5);
    assert_int_equal(count(query(&w, "alertname=Other", 10), "\"at_ms\""), 0);
    assert_int_equal(count(query(&w, NULL, 10), "\"at_ms\""), 5);
    response = query(&w, NULL, 2);
    assert_int_equal(count(response, "\"at_ms\""), 2);
    assert_non_null(strstr(response, "\"more\":true"));
    teardown(&w);
}

static void add_incident_event(struct fixture *w, const char *what, const char *incident,
                               uint64_t fp)
{
    struct json_writer *to = history_begin(w->history, what, w->now);

    if (fp != 0) {
        json_key(to, "fp");
        json_add_hex(to, fp);
    }
    json_put_str(to, "incident", str_from(incident));
    if (fp != 0)
        json_put_raw(to, "row",
                     fp == 1 ? STR("{\"labels\":{\"alertname\":\"A\"},\"firing\":true}")
                             : STR("{\"labels\":{\"alertname\":\"B\"},\"firing\":true}"));
    history_end(w->history);
    w->now.wall_ms++;
}

static void incident_events_are_returned_for_each_of_its_alerts(void **state)
{
    static const char first[] = "0123456789abcdef01234567", second[] = "abcdef0123456789abcdef01";
    struct fixture w;
    const char *response;

    (void)state;
    setup(&w);
    add_incident_event(&w, "alert", first, 1);
    add_incident_event(&w, "opened", first, 0);
    add_incident_event(&w, "alert", first, 2);
    add_incident_event(&w, "alert", second, 2);
    add_incident_event(&w, "paged", second, 0);
    response = query(&w, "alertname=A", 10);
    assert_int_equal(count(response, "\"at_ms\""), 2);
    assert_non_null(strstr(response, "opened"));
    response = query(&w, "alertname=B", 10);
    assert_int_equal(count(response, "\"at_ms\""), 4);
    assert_non_null(strstr(response, "paged"));
    teardown(&w);
}

static void shortened_alert_list_includes_the_matching_alerts(void **state)
{
    struct fixture w;
    const char *response;

    (void)state;
    setup(&w);
    add_alert(&w, 900, "\"alertname\":\"Last\"", true);
    add_notification(&w, 1, 1000);
    response = query(&w, "alertname=Last", 10);
    assert_non_null(strstr(response, "\"alerts\":[\"0000000000000384\""));
    assert_non_null(strstr(response, "\"alerts_n\":1000"));
    assert_true(strlen(response) < 2000);
    teardown(&w);
}

static void response_has_labels_only_for_referenced_alerts(void **state)
{
    struct fixture w;
    const char *response;
    char labels[80];

    (void)state;
    setup(&w);
    for (unsigned i = 1; i <= 30; i++) {
        (void)snprintf(labels, sizeof(labels), "\"alertname\":\"A%u\",\"severity\":\"%s\"", i,
                       i % 2 == 0 ? "critical" : "info");
        add_alert(&w, i, labels, true);
    }
    response = query(&w, "severity=critical", 1);
    assert_non_null(strstr(response, "\"alertname\":\"A30\""));
    assert_int_equal(count(response, "alertname"), 1);
    add_notification(&w, 2, 1);
    /* Alert 1 does not match the filter, so the response omits this event and that alert's
     * labels. */
    add_notification(&w, 1, 1);
    response = query(&w, "severity=critical", 1);
    assert_non_null(strstr(response, "\"alertname\":\"A2\""));
    assert_int_equal(count(response, "alertname"), 1);
    add_notification(&w, 1, 4);
    /* A matching notification brings in the labels of all alerts in its group. */
    response = query(&w, "severity=critical", 1);
    assert_int_equal(count(response, "alertname"), 4);
    assert_int_equal(count(query(&w, NULL, 1), "alertname"), 4);
    teardown(&w);
}

static struct history_position place(const char *response, const char *key)
{
    struct history_position at = {0};
    const char *from = strstr(response, key);
    struct str rest, block, line;

    assert_non_null(from);
    rest = str_from(from + strlen(key));
    assert_true(str_starts(rest, STR("\":\"")));
    rest = str_sub(rest, 3, rest.n);
    assert_true(str_split(&rest, '.', &block) && str_to_i64(block, &at.block));
    assert_true(str_split(&rest, '"', &line) && str_to_u64(line, &at.line));
    return at;
}

/* Pagination must work even if the wall clock is set back. */
static void pagination_continues_from_any_event(void **state)
{
    const struct history_position none = {0};
    struct history_position newest, next;
    const char *response;
    struct fixture w;

    (void)state;
    setup(&w);
    for (unsigned i = 1; i <= 5; i++) {
        add_alert(&w, i, i == 3 ? "\"alertname\":\"Third\"" : "\"alertname\":\"A\"", true);
        if (i == 2)
            (void)query(&w, NULL, 1); /* A query makes the next event start a new block. */
    }
    response = query(&w, NULL, 2);
    newest = place(response, "newest");
    next = place(response, "next");
    response = query_between(&w, NULL, 2, none, next);
    assert_non_null(strstr(response, "Third"));
    assert_int_equal(count(response, "\"at_ms\""), 2);
    response = query_between(&w, NULL, 2, none, place(response, "next"));
    assert_int_equal(count(response, "\"at_ms\""), 1);
    assert_non_null(strstr(response, "\"more\":false"));
    assert_int_equal(count(query_between(&w, NULL, 10, newest, none), "\"at_ms\""), 0);
    w.now.wall_ms -= MS_PER_H;
    add_alert(&w, 6, "\"alertname\":\"Sixth\"", true);
    response = query_between(&w, NULL, 10, newest, none);
    assert_int_equal(count(response, "\"at_ms\""), 1);
    assert_non_null(strstr(response, "Sixth"));
    teardown(&w);
}

static void history_survives_a_restart_and_respects_its_limits(void **state)
{
    char text[200];
    struct rand rand;
    struct fixture w;

    (void)state;
    setup(&w);
    add_alert(&w, 1, "\"alertname\":\"Oldest\"", true);
    history_free(w.history);
    open_history(&w, MS_PER_DAY, MIB(1));
    assert_int_equal(count(query(&w, "alertname=Oldest", 10), "\"at_ms\""), 1);
    rand_seed(&rand, 1);
    for (unsigned i = 0; i < 40000; i++) {
        /* Fill the history with random data that does not compress well. */
        char noise[2][37];

        rand_uuid(&rand, noise[0]);
        rand_uuid(&rand, noise[1]);
        (void)snprintf(text, sizeof(text), "\"alertname\":\"Many\",\"text\":\"%s%s\"", noise[0],
                       noise[1]);
        add_alert(&w, 2, text, true);
    }
    history_free(w.history);
    open_history(&w, MS_PER_DAY, MIB(1));
    add_alert(&w, 3, "\"alertname\":\"Newest\"", true);
    assert_int_equal(count(query(&w, "alertname=Newest", 10), "\"at_ms\""), 1);
    assert_int_equal(count(query(&w, "alertname=Oldest", 10), "\"at_ms\""), 0);
    history_free(w.history);
    open_history(&w, 0, MIB(1)); /* With a retention of 0, all earlier events have expired. */
    w.now.wall_ms += 2 * MS_PER_S;
    add_alert(&w, 4, "\"alertname\":\"Now\"", true);
    assert_int_equal(count(query(&w, NULL, 10), "\"at_ms\""), 1);
    teardown(&w);
}

static bool save_block_number(const struct history_block *b, void *arg)
{
    *(int64_t *)arg = b->n;
    return false;
}

static void block_numbers_keep_increasing_after_trimming(void **state)
{
    const struct history_block block = {
        .from_wall_ms = 1, .to_wall_ms = 2, .lines = 1, .text = STR("{}\n")};
    char *folder = temp_dir_new();
    struct history_file *f;
    struct err err;

    (void)state;
    assert_int_equal(history_file_open(folder, &f, &err), 0);
    for (int64_t i = 1; i <= 3; i++) {
        int64_t n = 0;

        assert_int_equal(history_file_add(f, &block, &err), 0);
        assert_int_equal(history_file_trim(f, INT64_MAX, 0, &err), 0);
        assert_int_equal(history_file_each(folder, HISTORY_ALL, save_block_number, &n, &err), 0);
        assert_int_equal(n, i);
    }
    history_file_close(f);
    temp_dir_remove(folder);
}

static void corrupt_file(const char *folder, const char *name)
{
    char *path = temp_dir_file(folder, name);
    /* Open an existing file with "r+", because "w" would truncate it while it is memory-mapped. */
    FILE *file = fopen(path, access(path, F_OK) == 0 ? "r+" : "w");

    assert_non_null(file);
    assert_true(fprintf(file, "%05000d", 1) > 0);
    assert_int_equal(fclose(file), 0);
    free(path);
}

static void corrupt_file_is_set_aside(void **state)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct fixture w;

    (void)state;
    setup(&w);
    corrupt_file(w.folder, HISTORY_FILE);
    add_alert(&w, 1, "\"alertname\":\"DiskFull\"", true);
    assert_int_equal(count(query(&w, NULL, 10), "\"at_ms\""), 1);
    history_metrics(w.history, &b);
    assert_non_null(strstr(b.p, "\ntocsin_history_dropped_total 0\n"));
    teardown(&w);
}

static void file_corrupted_while_in_use_is_set_aside(void **state)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct fixture w;

    (void)state;
    setup(&w);
    add_alert(&w, 1, "\"alertname\":\"DiskFull\"", true);
    assert_int_equal(count(query(&w, NULL, 10), "\"at_ms\""), 1);
    corrupt_file(w.folder, HISTORY_FILE);
    corrupt_file(w.folder, HISTORY_FILE "-wal");
    corrupt_file(w.folder, HISTORY_FILE "-shm");
    add_alert(&w, 2, "\"alertname\":\"DiskSlow\"", true);
    assert_int_equal(count(query(&w, NULL, 10), "DiskSlow"), 1);
    history_metrics(w.history, &b);
    assert_non_null(strstr(b.p, "\ntocsin_history_dropped_total 0\n"));
    teardown(&w);
}

/* If the history directory disappears, events are dropped and counted, and the caller does not
 * block. */
static void missing_directory_only_drops_history_events(void **state)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct fixture w;

    (void)state;
    setup(&w);
    temp_dir_remove(w.folder);
    add_alert(&w, 1, "\"alertname\":\"DiskFull\"", true);
    assert_int_equal(count(query(&w, NULL, 10), "\"at_ms\""), 0);
    history_metrics(w.history, &b);
    assert_non_null(strstr(b.p, "\ntocsin_history_dropped_total 1\n"));
    w.folder = temp_dir_new();
    teardown(&w);
}

static void dropped_events_are_recorded_once_writes_succeed(void **state)
{
    struct fixture w;
    char moved[1000];

    (void)state;
    setup(&w);
    (void)snprintf(moved, sizeof(moved), "%s.moved", w.folder);
    assert_int_equal(rename(w.folder, moved), 0);
    add_alert(&w, 1, "\"alertname\":\"Lost\"", true);
    add_alert(&w, 2, "\"alertname\":\"Lost\"", true);
    assert_int_equal(count(query(&w, NULL, 10), "\"at_ms\""), 0);
    assert_int_equal(rename(moved, w.folder), 0);
    for (int i = 0; i < 3; i++) {
        add_alert(&w, 3, "\"alertname\":\"DiskFull\"", true);
        (void)query(&w, NULL, 10);
    }
    assert_int_equal(count(w.result_json, "\"what\":\"dropped\""), 1);
    assert_int_equal(count(w.result_json, "\"entries\":2,"), 1);
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(alert_is_found_by_its_labels),
        cmocka_unit_test(incident_events_are_returned_for_each_of_its_alerts),
        cmocka_unit_test(shortened_alert_list_includes_the_matching_alerts),
        cmocka_unit_test(response_has_labels_only_for_referenced_alerts),
        cmocka_unit_test(pagination_continues_from_any_event),
        cmocka_unit_test(history_survives_a_restart_and_respects_its_limits),
        cmocka_unit_test(block_numbers_keep_increasing_after_trimming),
        cmocka_unit_test(corrupt_file_is_set_aside),
        cmocka_unit_test(file_corrupted_while_in_use_is_set_aside),
        cmocka_unit_test(missing_directory_only_drops_history_events),
        cmocka_unit_test(dropped_events_are_recorded_once_writes_succeed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
