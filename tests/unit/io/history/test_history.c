/* Tests writing and querying the history, its size and retention limits, and recovery from file
 * damage. */
#include "common/base/rand.h"
#include "common/io/history/db.h"
#include "common/io/history/history.h"
#include "common/io/sys/clock.h"

#include "tests/lib/folder.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <unistd.h>

struct world {
    struct loop *loop;
    char *folder;
    struct history *history;
    struct now now;
    char answer[20000];
    bool answered;
};

static void open_history(struct world *w, int64_t retention_ms, uint64_t bytes_max)
{
    w->history = history_new(w->loop, &(struct history_options){.folder = w->folder,
                                                                .retention_ms = retention_ms,
                                                                .bytes_max = bytes_max});
    assert_non_null(w->history);
}

static void setup(struct world *w)
{
    *w = (struct world){.folder = folder_new(), .now = clock_now()};
    assert_int_equal(loop_new(&w->loop), 0);
    open_history(w, MS_PER_DAY, MIB(64));
}

static void teardown(struct world *w)
{
    history_free(w->history);
    loop_free(w->loop);
    folder_remove(w->folder);
}

static void alert(struct world *w, uint64_t fp, const char *labels, bool firing)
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

static void notified(struct world *w, unsigned from, unsigned n)
{
    struct json_writer *to = history_begin(w->history, "notified", w->now);

    json_key_array(to, "alerts");
    for (unsigned i = 0; i < n; i++)
        json_add_hex(to, from + i);
    json_close_array(to);
    history_end(w->history);
    w->now.wall_ms++;
}

static void on_answer(struct str json, const struct err *err, void *arg)
{
    struct world *w = arg;

    (void)snprintf(w->answer, sizeof(w->answer), "%s" STR_FMT, err->text, STR_ARG(json));
    w->answered = true;
}

static const char *ask_between(struct world *w, const char *filter, size_t limit,
                               struct history_place after, struct history_place before)
{
    struct history_query q = {
        .arena = arena_new(0), .until_wall_ms = INT64_MAX, .limit = limit, .names = 20};

    q.after = after;
    q.before = before;
    if (filter != NULL)
        assert_int_equal(
            matchers_parse_typed(str_from(filter), MATCHER_FALLBACK, q.arena, &q.matchers, NULL),
            0);
    w->answered = false;
    assert_int_equal(history_ask(w->history, &q, on_answer, w), 0);
    while (!w->answered)
        loop_step(w->loop);
    return w->answer;
}

static const char *ask(struct world *w, const char *filter, size_t limit)
{
    return ask_between(w, filter, limit, (struct history_place){0}, (struct history_place){0});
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

static void an_alert_is_found_by_its_labels(void **state)
{
    struct world w;
    const char *said;

    (void)state;
    setup(&w);
    alert(&w, 1, "\"alertname\":\"DiskFull\",\"instance\":\"a \\\"b\\\"\"", true);
    alert(&w, 2, "\"alertname\":\"DiskFull\",\"instance\":\"c\"", true);
    notified(&w, 1, 2);
    notified(&w, 2, 1);
    alert(&w, 1, "\"alertname\":\"DiskFull\",\"instance\":\"a \\\"b\\\"\"", false);
    said = ask(&w, "{alertname=\"DiskFull\",instance=\"a \\\"b\\\"\"}", 10);
    assert_int_equal(count(said, "\"at_ms\""), 3);
    assert_true(strstr(said, "\"ended\"") < strstr(said, "\"notified\""));
    assert_true(strstr(said, "\"notified\"") < strstr(said, "\"fires\""));
    assert_int_equal(count(ask(&w, "alertname=~\"Disk.*\"", 10), "\"at_ms\""), 5);
    assert_int_equal(count(ask(&w, "alertname=Other", 10), "\"at_ms\""), 0);
    assert_int_equal(count(ask(&w, NULL, 10), "\"at_ms\""), 5);
    said = ask(&w, NULL, 2);
    assert_int_equal(count(said, "\"at_ms\""), 2);
    assert_non_null(strstr(said, "\"more\":true"));
    teardown(&w);
}

static void of_incident(struct world *w, const char *what, const char *incident, uint64_t fp)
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

static void what_happens_to_an_incident_is_told_of_each_of_its_alerts(void **state)
{
    static const char first[] = "0123456789abcdef01234567", second[] = "abcdef0123456789abcdef01";
    struct world w;
    const char *said;

    (void)state;
    setup(&w);
    of_incident(&w, "alert", first, 1);
    of_incident(&w, "opened", first, 0);
    of_incident(&w, "alert", first, 2);
    of_incident(&w, "alert", second, 2);
    of_incident(&w, "paged", second, 0);
    said = ask(&w, "alertname=A", 10);
    assert_int_equal(count(said, "\"at_ms\""), 2);
    assert_non_null(strstr(said, "opened"));
    said = ask(&w, "alertname=B", 10);
    assert_int_equal(count(said, "\"at_ms\""), 4);
    assert_non_null(strstr(said, "paged"));
    teardown(&w);
}

static void of_many_alerts_an_answer_names_those_asked_for(void **state)
{
    struct world w;
    const char *said;

    (void)state;
    setup(&w);
    alert(&w, 900, "\"alertname\":\"Last\"", true);
    notified(&w, 1, 1000);
    said = ask(&w, "alertname=Last", 10);
    assert_non_null(strstr(said, "\"alerts\":[\"0000000000000384\""));
    assert_non_null(strstr(said, "\"alerts_n\":1000"));
    assert_true(strlen(said) < 2000);
    teardown(&w);
}

static void an_answer_has_the_labels_of_those_that_it_names_only(void **state)
{
    struct world w;
    const char *said;
    char labels[80];

    (void)state;
    setup(&w);
    for (unsigned i = 1; i <= 30; i++) {
        (void)snprintf(labels, sizeof(labels), "\"alertname\":\"A%u\",\"severity\":\"%s\"", i,
                       i % 2 == 0 ? "critical" : "info");
        alert(&w, i, labels, true);
    }
    said = ask(&w, "severity=critical", 1);
    assert_non_null(strstr(said, "\"alertname\":\"A30\""));
    assert_int_equal(count(said, "alertname"), 1);
    notified(&w, 2, 1);
    /* Alert 1 does not match the filter, so the response omits this event and that alert's
     * labels. */
    notified(&w, 1, 1);
    said = ask(&w, "severity=critical", 1);
    assert_non_null(strstr(said, "\"alertname\":\"A2\""));
    assert_int_equal(count(said, "alertname"), 1);
    notified(&w, 1, 4);
    /* A matching notification brings in the labels of all alerts in its group. */
    said = ask(&w, "severity=critical", 1);
    assert_int_equal(count(said, "alertname"), 4);
    assert_int_equal(count(ask(&w, NULL, 1), "alertname"), 4);
    teardown(&w);
}

static struct history_place place(const char *said, const char *key)
{
    struct history_place at = {0};
    const char *from = strstr(said, key);

    assert_non_null(from);
    assert_int_equal(sscanf(from + strlen(key), "\":\"%ld.%lu\"", &at.block, &at.line), 2);
    return at;
}

/* Pagination must work even if the wall clock is set back. */
static void it_is_read_on_from_any_line(void **state)
{
    const struct history_place none = {0};
    struct history_place newest, next;
    const char *said;
    struct world w;

    (void)state;
    setup(&w);
    for (unsigned i = 1; i <= 5; i++) {
        alert(&w, i, i == 3 ? "\"alertname\":\"Third\"" : "\"alertname\":\"A\"", true);
        if (i == 2)
            (void)ask(&w, NULL, 1); /* A query makes the next event start a new block. */
    }
    said = ask(&w, NULL, 2);
    newest = place(said, "newest");
    next = place(said, "next");
    said = ask_between(&w, NULL, 2, none, next);
    assert_non_null(strstr(said, "Third"));
    assert_int_equal(count(said, "\"at_ms\""), 2);
    said = ask_between(&w, NULL, 2, none, place(said, "next"));
    assert_int_equal(count(said, "\"at_ms\""), 1);
    assert_non_null(strstr(said, "\"more\":false"));
    assert_int_equal(count(ask_between(&w, NULL, 10, newest, none), "\"at_ms\""), 0);
    w.now.wall_ms -= MS_PER_H;
    alert(&w, 6, "\"alertname\":\"Sixth\"", true);
    said = ask_between(&w, NULL, 10, newest, none);
    assert_int_equal(count(said, "\"at_ms\""), 1);
    assert_non_null(strstr(said, "Sixth"));
    teardown(&w);
}

static void it_survives_a_restart_and_stays_within_its_size(void **state)
{
    char text[200];
    struct rand rand;
    struct world w;

    (void)state;
    setup(&w);
    alert(&w, 1, "\"alertname\":\"Oldest\"", true);
    history_free(w.history);
    open_history(&w, MS_PER_DAY, MIB(1));
    assert_int_equal(count(ask(&w, "alertname=Oldest", 10), "\"at_ms\""), 1);
    rand_seed(&rand, 1);
    for (unsigned i = 0; i < 40000; i++) {
        /* Fill the history with random data that does not compress well. */
        char noise[2][37];

        rand_uuid(&rand, noise[0]);
        rand_uuid(&rand, noise[1]);
        (void)snprintf(text, sizeof(text), "\"alertname\":\"Many\",\"text\":\"%s%s\"", noise[0],
                       noise[1]);
        alert(&w, 2, text, true);
    }
    history_free(w.history);
    open_history(&w, MS_PER_DAY, MIB(1));
    alert(&w, 3, "\"alertname\":\"Newest\"", true);
    assert_int_equal(count(ask(&w, "alertname=Newest", 10), "\"at_ms\""), 1);
    assert_int_equal(count(ask(&w, "alertname=Oldest", 10), "\"at_ms\""), 0);
    history_free(w.history);
    open_history(&w, 0, MIB(1)); /* With a retention of 0, all earlier events have expired. */
    w.now.wall_ms += 2 * MS_PER_S;
    alert(&w, 4, "\"alertname\":\"Now\"", true);
    assert_int_equal(count(ask(&w, NULL, 10), "\"at_ms\""), 1);
    teardown(&w);
}

static bool take_number(const struct history_block *b, void *arg)
{
    *(int64_t *)arg = b->n;
    return false;
}

static void numbers_rise_however_little_is_kept(void **state)
{
    const struct history_block block = {
        .from_wall_ms = 1, .to_wall_ms = 2, .lines = 1, .text = STR("{}\n")};
    char *folder = folder_new();
    struct history_file *f;
    struct err err;

    (void)state;
    assert_int_equal(history_file_open(folder, &f, &err), 0);
    for (int64_t i = 1; i <= 3; i++) {
        int64_t n = 0;

        assert_int_equal(history_file_add(f, &block, &err), 0);
        assert_int_equal(history_file_trim(f, INT64_MAX, 0, &err), 0);
        assert_int_equal(history_file_each(folder, HISTORY_ALL, take_number, &n, &err), 0);
        assert_int_equal(n, i);
    }
    history_file_close(f);
    folder_remove(folder);
}

static void damage(const char *folder, const char *name)
{
    char *path = folder_file(folder, name);
    /* Open an existing file with "r+", because "w" would truncate it while it is memory-mapped. */
    FILE *file = fopen(path, access(path, F_OK) == 0 ? "r+" : "w");

    assert_non_null(file);
    assert_true(fprintf(file, "%05000d", 1) > 0);
    assert_int_equal(fclose(file), 0);
    free(path);
}

static void a_damaged_file_is_set_aside(void **state)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct world w;

    (void)state;
    setup(&w);
    damage(w.folder, HISTORY_FILE);
    alert(&w, 1, "\"alertname\":\"DiskFull\"", true);
    assert_int_equal(count(ask(&w, NULL, 10), "\"at_ms\""), 1);
    history_metrics(w.history, &b);
    assert_non_null(strstr(b.p, "\ntocsin_history_dropped_total 0\n"));
    teardown(&w);
}

static void so_is_one_that_breaks_in_use(void **state)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct world w;

    (void)state;
    setup(&w);
    alert(&w, 1, "\"alertname\":\"DiskFull\"", true);
    assert_int_equal(count(ask(&w, NULL, 10), "\"at_ms\""), 1);
    damage(w.folder, HISTORY_FILE);
    damage(w.folder, HISTORY_FILE "-wal");
    damage(w.folder, HISTORY_FILE "-shm");
    alert(&w, 2, "\"alertname\":\"DiskSlow\"", true);
    assert_int_equal(count(ask(&w, NULL, 10), "DiskSlow"), 1);
    history_metrics(w.history, &b);
    assert_non_null(strstr(b.p, "\ntocsin_history_dropped_total 0\n"));
    teardown(&w);
}

/* If the history directory disappears, events are dropped and counted, and the caller does not
 * block. */
static void a_disk_that_is_gone_costs_history_only(void **state)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct world w;

    (void)state;
    setup(&w);
    folder_remove(w.folder);
    alert(&w, 1, "\"alertname\":\"DiskFull\"", true);
    assert_int_equal(count(ask(&w, NULL, 10), "\"at_ms\""), 0);
    history_metrics(w.history, &b);
    assert_non_null(strstr(b.p, "\ntocsin_history_dropped_total 1\n"));
    w.folder = folder_new();
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_alert_is_found_by_its_labels),
        cmocka_unit_test(what_happens_to_an_incident_is_told_of_each_of_its_alerts),
        cmocka_unit_test(of_many_alerts_an_answer_names_those_asked_for),
        cmocka_unit_test(an_answer_has_the_labels_of_those_that_it_names_only),
        cmocka_unit_test(it_is_read_on_from_any_line),
        cmocka_unit_test(it_survives_a_restart_and_stays_within_its_size),
        cmocka_unit_test(numbers_rise_however_little_is_kept),
        cmocka_unit_test(a_damaged_file_is_set_aside),
        cmocka_unit_test(so_is_one_that_breaks_in_use),
        cmocka_unit_test(a_disk_that_is_gone_costs_history_only),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
