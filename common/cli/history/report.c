/* Implements "tocsinctl report". */
#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"
#include "common/cli/history/period_args.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/time_args.h"
#include "common/io/sys/zoneinfo.h"
#include "global/core/views/report/csv.h"

#include <errno.h>

#define ALERTS_SHOWN 10

struct column {
    const char *title, *path;
};

#define DURATION_COLUMNS \
    {"ACK MEDIAN", "time_to_acknowledge.median"}, {"ACK P90", "time_to_acknowledge.p90"}, \
        {"RESOLVE MEDIAN", "time_to_resolve.median"}, \
    { \
        "RESOLVE P90", "time_to_resolve.p90" \
    }

static const struct column series[] = {
    {"START", "start"},       {"INCIDENTS", "incidents"}, {"LOW URGENCY", "low_urgency"},
    {"MESSAGES", "messages"}, DURATION_COLUMNS,
};
static const struct column teams[] = {
    {"TEAM", "team"},        {"INCIDENTS", "incidents"}, {"MESSAGES", "messages"},
    {"WAKE-UPS", "wakeups"}, DURATION_COLUMNS,
};
static const struct column people[] = {
    {"USER", "user"},
    {"TIME ZONE", "time_zone"},
    {"INCIDENTS", "paged_incidents"},
    {"NIGHT INCIDENTS", "night_incidents"},
    {"MESSAGES", "messages"},
    {"NIGHT MESSAGES", "night_messages"},
    {"WAKE-UPS", "wakeups"},
    {"ACKNOWLEDGED", "acknowledged"},
    {"ON-CALL HOURS", "on_call_hours"},
};
static const struct column alerts[] = {
    {"ALERT", "name"},
    {"TEAM", "team"},
    {"INCIDENTS", "incidents"},
    {"MESSAGES", "messages"},
    {"NIGHT MESSAGES", "night_messages"},
    {"WAKE-UPS", "wakeups"},
    {"FLAPS", "flaps"},
};

static const struct section {
    const char *table, *title;
    const struct column *columns;
    size_t columns_n;
} sections[] = {
    {"series", "Incidents over time", series, ARRAY_SIZE(series)},
    {"teams", "Teams", teams, ARRAY_SIZE(teams)},
    {"people", "People", people, ARRAY_SIZE(people)},
    {"alerts", "Noisiest alerts", alerts, ARRAY_SIZE(alerts)},
};

/* ---- Text ---- */

/* Returns a field as NUL-terminated text, or "-" if it has no value. */
static const char *cell(const struct json_view *o, const char *path)
{
    const struct json_view *v = report_field(o, str_from(path));
    int64_t seconds = 0;

    if (!json_view_is(v, JSON_STRING) && !json_view_is(v, JSON_NUMBER))
        return "-";
    if (strstr(path, "time_to_") == NULL || !json_view_i64(v, &seconds))
        return arena_str(cli_arena(), v->text).p;
    return cli_duration(clamp_i64(seconds, 0, INT32_MAX) * MS_PER_S);
}

static void print_summary(const struct json_view *report)
{
    const struct json_view *s = json_view_find(report, STR("summary"));

    table_print_line(stdout, "Report for team %s from %s until %s", cell(report, "team"),
                     cell(report, "since"), cell(report, "until"));
    printf("\n");
    table_print_line(stdout, "Incidents:            %s (%s high urgency, %s low urgency)",
                     cell(s, "incidents"), cell(s, "high_urgency"), cell(s, "low_urgency"));
    table_print_line(stdout, "Acknowledged:         %s", cell(s, "acknowledged"));
    table_print_line(stdout, "Resolved:             %s", cell(s, "resolved"));
    table_print_line(stdout, "Escalated:            %s", cell(s, "escalated"));
    if (json_view_find(s, STR("attached")) != NULL)
        table_print_line(stdout, "Attached to a cause:  %s", cell(s, "attached"));
    table_print_line(stdout, "Incidents that paged: %s (%s at night)", cell(s, "paged_incidents"),
                     cell(s, "night_incidents"));
    table_print_line(stdout, "Messages:             %s (%s at night)", cell(s, "messages"),
                     cell(s, "night_messages"));
    table_print_line(stdout, "Wake-ups:             %s", cell(s, "wakeups"));
    table_print_line(stdout, "Time to acknowledge:  median %s, p90 %s",
                     cell(s, "time_to_acknowledge.median"), cell(s, "time_to_acknowledge.p90"));
    table_print_line(stdout, "Time to resolve:      median %s, p90 %s",
                     cell(s, "time_to_resolve.median"), cell(s, "time_to_resolve.p90"));
}

static void print_section(const struct section *s, const struct json_view *rows, size_t rows_max)
{
    const char **titles = ARENA_ARRAY(cli_arena(), const char *, s->columns_n);
    struct table t;

    for (size_t n = 0; n < s->columns_n; n++)
        titles[n] = s->columns[n].title;
    table_init(&t, titles, s->columns_n);
    for (size_t row = 0; row < json_view_count(rows) && row < rows_max; row++) {
        for (size_t n = 0; n < s->columns_n; n++)
            table_add(&t, str_from(cell(&rows->v[row], s->columns[n].path)));
    }
    table_print(&t, stdout);
    table_clear(&t);
}

/* `only` is the table to print, or NULL for all tables. */
static void print_text(const struct json_view *report, const char *only)
{
    if (only == NULL || strcmp(only, "summary") == 0)
        print_summary(report);
    for (size_t n = 0; n < ARRAY_SIZE(sections); n++) {
        const struct section *s = &sections[n];
        const struct json_view *rows = json_view_find(report, str_from(s->table));

        if (only == NULL && json_view_count(rows) > 0) {
            printf("\n%s\n", s->title);
            print_section(s, rows, s->columns == alerts ? ALERTS_SHOWN : SIZE_MAX);
        } else if (only != NULL && strcmp(only, s->table) == 0) {
            print_section(s, rows, SIZE_MAX);
        }
    }
}

static void warn_of_gaps(const struct json_view *report)
{
    const struct json_view *gaps = json_view_find(report, STR("gaps"));

    (void)fflush(stdout);
    JSON_VIEW_EACH (gaps, gap)
        cli_warn("the report may be incomplete from %s until %s. %s", cell(gap, "from"),
                 cell(gap, "until"), cell(gap, "text"));
}

/* ---- The command ---- */

static int make_path(const struct cli_args *a, struct buf *path, struct err *err)
{
    buf_add_str(path, STR("/api/v1/report?format=json"));
    cli_path_add_param(path, "team", cli_get_given(a, "team"));
    return period_add_params(a, path, err);
}

static int check_options(const struct cli_args *a, struct err *err)
{
    const char *table = cli_get_given(a, "table"), *zone = cli_get_given(a, "time-zone");

    if (!STR_IS_ONE_OF(str_from(cli_get(a, "output")), "simple", "table", "extended", "json",
                       "csv"))
        return err_set(err, -EINVAL, "--output must be simple, extended, json or csv");
    if (table != NULL && !report_csv_has_table(str_from(table)))
        return err_set(err, -EINVAL, "--table must be " REPORT_CSV_TABLES);
    if (zone != NULL && !zoneinfo_known(str_from(zone), cli_zones()))
        return err_set(err, -EINVAL, "unknown time zone \"%s\"; use a name such as Europe/Berlin",
                       zone);
    return 0;
}

static int print(const struct cli_args *a, const struct cli_response *response, struct err *err)
{
    const char *format = cli_get(a, "output"), *table = cli_get_given(a, "table");
    const struct json_view *report = NULL;
    struct buf csv CLEARED = BUF_EMPTY;

    if (json_view_parse_object(buf_str(&response->body), cli_arena(), &report, err) < 0)
        return err->code;
    if (strcmp(format, "json") == 0) {
        objects_print_json(response);
        return 0;
    }
    if (strcmp(format, "csv") == 0) {
        report_csv_write(&csv, report, table != NULL ? str_from(table) : STR("summary"));
        (void)fputs(csv.p, stdout);
    } else {
        table_set_extended(strcmp(format, "extended") == 0);
        print_text(report, table);
    }
    warn_of_gaps(report);
    return 0;
}

static int run_report(const struct cli_args *a)
{
    struct buf path CLEARED = BUF_EMPTY;
    struct cli_response response CLEARED_RESPONSE = {0};
    struct cli_http http;
    struct err err = {0};

    if (check_options(a, &err) < 0 || make_path(a, &path, &err) < 0 ||
        cli_http_connect(a, &http, &err) < 0 || cli_http_get(&http, path.p, &response, &err) < 0 ||
        print(a, &response, &err) < 0)
        return cli_fail("%s", err.text);
    return 0;
}

static const struct cli_option options[] = {
    {.name = "team",
     .value = "TEAM",
     .help = "Report on this team and the teams below it. The default is the root team."},
    {.name = "since",
     .value = "TIME",
     .help = "Start of the period. The default is 7 days before its end."},
    {.name = "until",
     .value = "TIME",
     .help = "End of the period. The default is the current time."},
    {.name = "time-zone",
     .value = "ZONE",
     .help = "Time zone for the days of the report, and for --since and --until."},
    {.name = "table", .value = "NAME", .help = "Print only this table: " REPORT_CSV_TABLES "."},
    {.name = "output",
     .letter = 'o',
     .value = "FORMAT",
     .help = "Output format: simple, extended, json or csv.",
     .fallback = "simple"},
};

static const struct cli_command commands[] = {
    {
        .name = "report",
        .summary = "Show incidents, response times, pages and on-call hours for a period",
        .text = "The report shows how many incidents a team had, how quickly they were\n"
                "acknowledged and resolved, how often each person was paged and woken up, and\n"
                "which alerts were the noisiest. If the history is incomplete, the command prints\n"
                "a warning. CSV output contains one table, which is the summary by default.\n"
                "\n"
                "  tocsinctl report --team storage --since 30d\n"
                "  tocsinctl report --since 2026-01-01 --until 2026-02-01 -o csv --table people\n"
                "\n"
                "TIME can be a timestamp, a date, a date and time, or a duration before now (7d).",
        .sets = {CLI_SET(options),
                 {.options = cli_http_options, .n = CLI_HTTP_CONNECTION_OPTIONS_N}},
        .run = run_report,
    },
};

const struct cli_table cli_report = {.commands = commands, .n = ARRAY_SIZE(commands)};
