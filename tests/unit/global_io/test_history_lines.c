/* Tests that history lines are extracted correctly from rows, even if labels and titles look like
 * JSON or like field names. */
#include "common/core/model/labels_json.h"
#include "common/io/sys/clock_and_entropy.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/sites/reported_alert_row.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/lifecycle/incident_json.h"
#include "global/core/incidents/record/incident.h"
#include "global/history_lines.h"

#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#define STREAM "11111111-1111-4111-8111-111111111111"
#define INCIDENT "0123456789abcdef01234567"

struct world {
    struct loop *loop;
    struct arena *arena;
    char *folder;
    struct history *history;
    struct history_repeats *repeats;
    struct now now;
    struct json_object *answer;
};

static void setup(struct world *w)
{
    *w = (struct world){.folder = temp_dir_new(),
                        .arena = arena_new(0),
                        .repeats = history_repeats_new(),
                        .now = clock_now()};
    assert_int_equal(loop_new(&w->loop), 0);
    w->history = history_new(w->loop, &(struct history_options){.directory = w->folder,
                                                                .retention_ms = MS_PER_DAY,
                                                                .bytes_max = MIB(64)});
    assert_non_null(w->history);
}

static void teardown(struct world *w)
{
    json_object_put(w->answer);
    history_free(w->history);
    history_repeats_free(w->repeats);
    loop_free(w->loop);
    temp_dir_remove(w->folder);
    arena_free(w->arena);
}

static void on_answer(struct str json, const struct err *err, void *arg)
{
    struct world *w = arg;

    assert_int_equal(err->code, 0);
    assert_int_equal(json_parse_object(json, &w->answer, NULL), 0);
}

/* Queries the history and returns its newest line. */
static struct json_object *newest_line(struct world *w)
{
    struct history_query q = {
        .arena = arena_new(0), .until_wall_ms = INT64_MAX, .limit = 1, .names = 20};
    struct json_object *lines = NULL;

    json_object_put(w->answer);
    w->answer = NULL;
    assert_int_equal(history_submit_query(w->history, &q, on_answer, w), 0);
    while (w->answer == NULL)
        loop_step(w->loop);
    assert_int_equal(json_get_array(w->answer, "lines", &lines, NULL), 0);
    assert_int_equal(json_object_array_length(lines), 1);
    return json_object_array_get_idx(lines, 0);
}

static void assert_field(struct json_object *o, const char *key, const char *want)
{
    struct json_object *v = NULL;

    assert_true(json_object_object_get_ex(o, key, &v));
    assert_string_equal(json_object_get_string(v), want);
}

static struct labels labels_of(struct world *w, const char *json)
{
    const struct json_view *o = NULL;
    struct labels l;

    assert_int_equal(json_view_parse_object(str_from(json), w->arena, &o, NULL), 0);
    assert_true(labels_read_view(o, w->arena, &l));
    return l;
}

static void record_report(struct world *w, uint64_t fp, const char *cause,
                          const struct report_state *s)
{
    struct str key = arena_fmt(w->arena, STREAM " %016lx", fp);
    struct ledger_row fact = {.verdict = LEDGER_APPLIED,
                              .fp = fp,
                              .ver = fp,
                              .stream = STR(STREAM),
                              .cause = str_from(cause)};
    struct row_op row = {.kind = GLOBAL_ROW_REPORT, .key = key};
    struct engine_output o = {.rows = &row, .rows_n = 1, .ledger = &fact, .ledger_n = 1};
    struct json_writer to;
    struct buf b;

    json_begin(&to, &b);
    report_row_write(&to, s);
    row.value = json_end(&to);
    history_facts_record(w->history, w->repeats, "g1", &o, w->now);
    buf_clear(&b);
}

static void labels_named_like_row_fields_are_recorded_correctly(void **state)
{
    static const char *const labels[] = {
        "{\"alertname\":\"A\",\"annotations\":\"none\",\"site\":\"fra1\"}",
        ("{\"alertname\":\"},\\\"annotations\\\":\",\"annotations\":\"}\",\"ends_at_ms\":\"1\","
         "\"generator_url\":\"u\",\"labels\":\"{\",\"starts_at_ms\":\"2\",\"suppressed\":\"s\"}"),
        "{}",
    };
    struct world w;

    (void)state;
    setup(&w);
    for (size_t i = 0; i < ARRAY_SIZE(labels); i++) {
        struct report_state s = {.seq = 1, .episode = 1, .starts_wall_ms = 4000 + (int64_t)i};
        struct json_object *line, *alerts = NULL;

        s.labels = labels_of(&w, labels[i]);
        s.annotations = labels_of(&w, labels[i]);
        s.generator_url = STR("http://prom/?q={a=\"}\"},\"ends_at_ms\":3,");
        s.ends_wall_ms = 5000;
        record_report(&w, i, "resolved", &s);
        line = newest_line(&w);
        assert_field(line, "what", "ended");
        assert_int_equal(json_object_get_int64(json_object_object_get(line, "starts_at_ms")),
                         s.starts_wall_ms);
        assert_field(line, "ends_at_ms", "5000");
        assert_int_equal(json_get_object(w.answer, "alerts", &alerts, NULL), 0);
        assert_string_equal(json_object_to_json_string_ext(
                                json_object_object_get(alerts, arena_fmt(w.arena, "%016lx", i).p),
                                JSON_C_TO_STRING_PLAIN),
                            labels[i]);
    }
    teardown(&w);
}

static void mute_line_includes_the_cause(void **state)
{
    struct report_state s = {.seq = 1, .episode = 1, .firing = true};
    struct json_object *line;
    struct world w;

    (void)state;
    setup(&w);
    s.labels = labels_of(&w, "{\"alertname\":\"A\"}");
    s.suppressed = STR("muted:the \"night\",");
    record_report(&w, 1, "suppressed", &s);
    line = newest_line(&w);
    assert_field(line, "what", "muted");
    assert_field(line, "by", "mute_time_interval");
    assert_field(line, "cause", "muted:the \"night\",");
    teardown(&w);
}

/* A title is built from labels, so it can contain any character. */
static void incident_line_includes_title_and_team(void **state)
{
    char team[] = "storage \\", title[] = "DiskFull \"db1\",";
    struct incident i = {.facts.shared.team_name = team, .title = title};
    struct row_op rows[] = {{.kind = GLOBAL_ROW_INCIDENT, .key = STR(INCIDENT)},
                            {.kind = GLOBAL_ROW_TIMELINE, .key = STR(INCIDENT " 1")}};
    struct engine_output o = {.rows = rows, .rows_n = ARRAY_SIZE(rows)};
    struct json_writer incident, entry;
    struct buf of_incident, of_entry;
    struct json_object *line;
    struct world w;

    (void)state;
    setup(&w);
    json_begin(&incident, &of_incident);
    incident_write_row(&incident, &i);
    rows[0].value = json_end(&incident);
    json_begin(&entry, &of_entry);
    json_put_time(&entry, "at", w.now.wall_ms);
    JSON_PUT(&entry, KV("what", "opened"), KV("node", "g1"));
    rows[1].value = json_end(&entry);
    history_facts_record(w.history, w.repeats, "g1", &o, w.now);
    line = newest_line(&w);
    assert_field(line, "what", "opened");
    assert_field(line, "title", title);
    assert_field(line, "team", team);
    buf_clear(&of_incident);
    buf_clear(&of_entry);
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(labels_named_like_row_fields_are_recorded_correctly),
        cmocka_unit_test(mute_line_includes_the_cause),
        cmocka_unit_test(incident_line_includes_title_and_team),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
