/* Tests that the event recorder delivers complete events in order to files and webhooks, limits its
 * queues, and never blocks the caller. */
#include "common/io/recorder/recorder.h"

#include "common/io/recorder/webhook_output.h"
#include "common/io/sys/files.h"
#include "common/io/sys/log_writer.h"
#include "tests/lib/raw_server.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEST_TIMEOUT_MS 30000

struct fixture {
    struct loop *loop;
    struct raw_server *server;
    struct recorder *outputs;
    char *dir, *file;
    char url[80];
    unsigned released; /* Number of configuration references that the recorder has released. */
    bool stopped;
    unsigned reject_count; /* Number of upcoming requests that the server rejects. */
    struct buf posted;
};

static void on_unref(void *owner)
{
    ((struct fixture *)owner)->released++;
}

static void on_stopped(void *arg)
{
    ((struct fixture *)arg)->stopped = true;
}

static bool on_request(struct str request, struct buf *reply, void *arg)
{
    struct fixture *f = arg;
    const char *body = strstr(request.p, "\r\n\r\n");

    if (str_contains(request, STR("POST /hang")))
        return true;
    if (f->reject_count > 0) {
        f->reject_count--;
        buf_add_str(reply, STR("HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n"));
        return true;
    }
    buf_add_str(&f->posted, str_from(body + 4));
    buf_add_char(&f->posted, '\n');
    buf_add_str(reply, STR("HTTP/1.1 202 Yes\r\nContent-Length: 0\r\n\r\n"));
    return true;
}

static int setup(void **state)
{
    struct fixture *f = xcalloc(1, sizeof(*f));
    struct recorder_options o = {.unref = on_unref, .on_stopped = on_stopped, .arg = f};
    struct err err;

    assert_int_equal(loop_new(&f->loop), 0);
    (void)loop_enter(f->loop);
    f->server = raw_server_new(loop_base(f->loop), NULL);
    raw_server_answer(f->server, on_request, f);
    f->dir = temp_dir_new();
    f->file = temp_dir_file(f->dir, "events.jsonl");
    buf_init(&f->posted, 0);
    assert_int_equal(recorder_new(f->loop, &o, &f->outputs, &err), 0);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    recorder_free(f->outputs);
    raw_server_free(f->server);
    loop_free(f->loop);
    temp_dir_remove(f->dir);
    free(f->file);
    buf_clear(&f->posted);
    free(f);
    return 0;
}

static void set_file(struct fixture *f, const char *path)
{
    struct recorder_file_output file = {.path = str_from(path)};
    const struct event_recorder_config c = {.files = {.v = &file, .n = 1}};

    recorder_set(f->outputs, &c, f);
}

static struct recorder_webhook_output webhook(struct fixture *f, const char *path)
{
    (void)snprintf(f->url, sizeof(f->url), "http://ann:pw@127.0.0.1:%u%s?key=1",
                   raw_server_port(f->server), path);
    return (struct recorder_webhook_output){
        .url = str_from(f->url), .workers = 1, .retry_backoff_ms = 1};
}

static void set_webhook(struct fixture *f, struct recorder_webhook_output *w)
{
    const struct event_recorder_config c = {.webhooks = {.v = w, .n = 1}};

    recorder_set(f->outputs, &c, f);
}

static void add(struct fixture *f, const char *json)
{
    recorder_add(f->outputs, &(struct engine_event){"alert_created", str_from(json)}, 1);
}

static void expect_text(struct fixture *f, const struct buf *b, const char *want)
{
    int64_t start = loop_enter(f->loop).mono_ms;

    while (!str_eq_c(buf_str(b), want)) {
        loop_step(f->loop);
        if (loop_enter(f->loop).mono_ms - start > TEST_TIMEOUT_MS)
            fail_msg("there is \"%s\"", b->p);
    }
}

static bool metrics_have(struct fixture *f, const char *line)
{
    struct buf b CLEARED = BUF_EMPTY;

    recorder_metrics(f->outputs, &b);
    return strstr(b.p, line) != NULL;
}

/* Runs the loop until the metrics contain `line`. Tests wait for metrics because loop_step blocks
 * until the next event, and a metric update always coincides with one. */
static void expect_metric(struct fixture *f, const char *line)
{
    int64_t start = loop_enter(f->loop).mono_ms;

    while (!metrics_have(f, line)) {
        loop_step(f->loop);
        if (loop_enter(f->loop).mono_ms - start > TEST_TIMEOUT_MS)
            fail_msg("no %s", line);
    }
}

static void expect_file(const char *path, const char *want)
{
    struct buf b CLEARED = BUF_EMPTY;

    assert_int_equal(file_read(path, MIB(1), &b, NULL), 0);
    assert_string_equal(b.p, want);
}

static void file_gets_one_line_per_event_and_survives_rotation(void **state)
{
    struct fixture *f = *state;
    char *old = temp_dir_file(f->dir, "events.1");
    char line[300];

    set_file(f, f->file);
    add(f, "{\"a\":1}");
    add(f, "{\"a\":2}");
    (void)snprintf(line, sizeof(line),
                   "alertmanager_events_recorded_total{event_type=\"alert_created\",output=\"file:"
                   "%s\",result=\"success\"} 2\n",
                   f->file);
    expect_metric(f, line);
    assert_int_equal(rename(f->file, old), 0);
    add(f, "{\"a\":3}");
    expect_metric(f, "success\"} 3\n");
    expect_file(old, "{\"a\":1}\n{\"a\":2}\n");
    expect_file(f->file, "{\"a\":3}\n");
    assert_true(metrics_have(f, "bytes_written_total{event_type=\"alert_created\","));
    free(old);
}

static void unwritable_file_is_retried_for_the_next_event(void **state)
{
    struct fixture *f = *state;
    char *dir = temp_dir_file(f->dir, "later");
    char *file = temp_dir_file(dir, "e");

    set_file(f, file);
    add(f, "{\"a\":1}");
    expect_metric(f, "result=\"error\"} 1\n");
    assert_int_equal(mkdir(dir, 0755), 0);
    add(f, "{\"a\":2}");
    expect_metric(f, "result=\"success\"} 1\n");
    expect_file(file, "{\"a\":2}\n");
    free(file);
    free(dir);
}

static void pipe_without_a_reader_does_not_block_other_outputs(void **state)
{
    struct fixture *f = *state;
    struct recorder_file_output files[2] = {{.path = str_from(f->file)}};
    const struct event_recorder_config c = {.files = {.v = files, .n = 2}};
    char *pipe = temp_dir_file(f->dir, "pipe");

    assert_int_equal(mkfifo(pipe, 0600), 0);
    files[1].path = str_from(pipe);
    recorder_set(f->outputs, &c, f);
    add(f, "{\"a\":1}");
    expect_metric(f, "result=\"success\"} 1\n");
    expect_metric(f, "result=\"error\"} 1\n");
    expect_file(f->file, "{\"a\":1}\n");
    free(pipe);
}

static void webhook_gets_one_event_per_request_with_retries(void **state)
{
    struct fixture *f = *state;
    struct recorder_webhook_output w = webhook(f, "/events");
    char line[300];

    f->reject_count = 2;
    set_webhook(f, &w);
    add(f, "{\"a\":1}");
    add(f, "{\"a\":2}");
    expect_text(f, &f->posted, "{\"a\":1}\n{\"a\":2}\n");
    (void)snprintf(line, sizeof(line), "output=\"webhook:http://127.0.0.1:%u/events\",result=",
                   raw_server_port(f->server));
    expect_metric(f, "result=\"success\"} 2\n");
    assert_true(metrics_have(f, line)); /* The output label omits the URL's password and query. */
    f->reject_count = 3;
    add(f, "{\"a\":3}");
    expect_metric(f, "result=\"error\"} 1\n");
}

static void batches_are_arrays_of_at_most_batch_max_events(void **state)
{
    struct fixture *f = *state;
    struct recorder_webhook_output w = webhook(f, "/events");
    const struct engine_event v[] = {{"a", STR("{\"a\":1}")},
                                     {"a", STR("{\"a\":2}")},
                                     {"b", STR("{\"b\":3}")},
                                     {"b", STR("{\"b\":4}")},
                                     {"b", STR("{\"b\":5}")}};

    w.batch = true;
    w.batch_max_events = 3;
    w.batch_flush_interval_ms = 5;
    set_webhook(f, &w);
    recorder_add(f->outputs, v, ARRAY_SIZE(v));
    expect_text(f, &f->posted, "[{\"a\":1},{\"a\":2},{\"b\":3}]\n[{\"b\":4},{\"b\":5}]\n");
}

static void events_are_dropped_and_counted_when_the_queue_is_full(void **state)
{
    struct fixture *f = *state;
    struct recorder_webhook_output w = webhook(f, "/hang");
    struct buf logged CLEARED = BUF_EMPTY;
    int log = open(f->file, O_WRONLY | O_CREAT, 0600);

    set_webhook(f, &w);
    log_out_set_fd(log);
    for (unsigned i = 0; i < RECORDER_WEBHOOK_WAITING_MAX + 3; i++)
        add(f, "{}");
    log_out_set_fd(STDERR_FILENO);
    (void)close(log);
    assert_int_equal(file_read(f->file, MIB(1), &logged, NULL), 0);
    assert_contains(logged.p,
                    "msg=\"dropping events because an output is too slow\" output=webhook:");
    /* Only the first dropped event is logged. */
    assert_true(str_ends(buf_str(&logged), STR("/hang events=1\n")));
    /* Of the three extra events, one is in flight and two are dropped. */
    assert_true(metrics_have(f, "/hang\"} 2\n"));
    assert_true(metrics_have(f, "events_dropped_total{event_type=\"alert_created\"} 2\n"));
    assert_true(metrics_have(f, "queue_length 1025\n"));
    assert_false(recorder_stop(f->outputs));
    while (!f->stopped)
        loop_step(f->loop);
    assert_true(recorder_stop(f->outputs));
}

static void reload_closes_old_outputs_after_flushing_them(void **state)
{
    struct fixture *f = *state;
    struct recorder_webhook_output w = webhook(f, "/events"), same = w;
    char url[80];

    set_webhook(f, &w);
    add(f, "{\"a\":1}");
    /* Equal settings keep the output running. It switches to the new configuration and releases the
     * old one. */
    set_webhook(f, &same);
    assert_int_equal(f->released, 1);
    memcpy(url, f->url, sizeof(url));
    same.url = str_from(url);
    set_file(f, f->file);
    assert_int_equal(f->released, 2);
    add(f, "{\"a\":2}");
    expect_text(f, &f->posted, "{\"a\":1}\n");
    while (f->released < 3)
        loop_step(f->loop);
    expect_metric(f, "alertmanager_event_recorder_queue_length 0\n");
    expect_file(f->file, "{\"a\":2}\n");
    recorder_set(f->outputs, NULL, f);
    add(f, "{\"a\":3}");
    assert_true(metrics_have(f, "alertmanager_event_recorder_queue_length 0\n"));
    assert_true(recorder_stop(f->outputs));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(file_gets_one_line_per_event_and_survives_rotation, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(unwritable_file_is_retried_for_the_next_event, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(pipe_without_a_reader_does_not_block_other_outputs, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(webhook_gets_one_event_per_request_with_retries, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(batches_are_arrays_of_at_most_batch_max_events, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(events_are_dropped_and_counted_when_the_queue_is_full,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(reload_closes_old_outputs_after_flushing_them, setup,
                                        teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
