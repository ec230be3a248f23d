/* Implements "tocsinctl postmortem". */
#include "common/base/json/json_fields.h"
#include "common/base/text/search.h"
#include "common/cli/history/period_args.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"

#include <errno.h>

#define FOLDED_COLUMNS_N 2 /* Only folded lines have the last columns. */

static const struct object_column columns[] = {
    {"TIME", {"at"}, .kind = TABLE_EVENT_TIME},
    {"INCIDENT", {"incident"}, .kind = TABLE_INCIDENT_ID},
    {"TITLE", {"title"}},
    {"SITE", {"site"}},
    {"EVENT", {"label"}},
    {"WHO", {"who"}},
    {"DETAILS", {"text"}},
    {"COUNT", {"count"}},
    {"UNTIL", {"until"}, .kind = TABLE_EVENT_TIME},
};

static int make_path(const struct cli_args *a, struct buf *path, struct err *err)
{
    struct str format = str_from(cli_get(a, "output"));
    size_t teams_n = 0;
    const char **teams = cli_get_all(a, "team", &teams_n);

    if (!STR_IS_ONE_OF(format, "simple", "table", "extended", "json", "markdown"))
        return err_set(err, -EINVAL, "--output must be simple, extended, json or markdown");
    buf_add_fmt(path, "/api/v1/postmortem?format=%s",
                str_eq_c(format, "markdown") ? "markdown" : "json");
    for (size_t n = 0; n < teams_n; n++)
        cli_path_add_param(path, "team", teams[n]);
    for (size_t n = 0; n < a->args_n; n++)
        cli_path_add_param(path, "incident", a->args[n]);
    return period_add_params(a, path, err);
}

static int fetch(const struct cli_args *a, const char *path, struct cli_response *ret,
                 struct err *err)
{
    struct cli_http http;

    if (cli_http_connect(a, &http, err) < 0)
        return err->code;
    if (strcmp(cli_get(a, "output"), "markdown") != 0)
        return cli_http_get(&http, path, ret, err);
    if (cli_http_call(&http, "GET", path, NULL, ret, err) < 0)
        return err->code;
    if (ret->status != 200)
        return err_set(err, -EIO, "%s (status %ld)", cli_response_error(ret), ret->status);
    return 0;
}

static void print_tables(struct json_object *o, bool lists_all)
{
    struct str summary = am_text_of(o, "summary");

    /* The summary is missing if there are no events. */
    if (lists_all || summary.n == 0) {
        objects_print_table(json_object_object_get(o, "events"), columns,
                            ARRAY_SIZE(columns) - FOLDED_COLUMNS_N, "No events found.");
        return;
    }
    table_print_line(stdout, STR_FMT, STR_ARG(summary));
    (void)puts("\nKey events:");
    objects_print_table(json_object_object_get(o, "story"), columns, ARRAY_SIZE(columns), "None.");
    (void)puts("\nTimeline (use --all to list each event):");
    objects_print_table(json_object_object_get(o, "folded"), columns, ARRAY_SIZE(columns), "None.");
}

static void print(const struct cli_args *a, const struct cli_response *response)
{
    const char *format = cli_get(a, "output");
    struct str rest = buf_str(&response->body), line;

    if (strcmp(format, "json") == 0) {
        objects_print_json(response);
        return;
    }
    if (strcmp(format, "markdown") == 0) {
        while (rest.n > 0 && str_split(&rest, '\n', &line))
            table_print_line(stdout, STR_FMT, STR_ARG(line));
        return;
    }
    table_set_extended(strcmp(format, "extended") == 0);
    print_tables(response->json, cli_on(a, "all"));
    (void)fflush(stdout);
    JSON_EACH (json_object_object_get(response->json, "gaps"), gap)
        cli_warn("the timeline may be incomplete. " STR_FMT, STR_ARG(am_text_of(gap.o, "text")));
}

static int run_postmortem(const struct cli_args *a)
{
    struct buf path CLEARED = BUF_EMPTY;
    struct cli_response response CLEARED_RESPONSE = {0};
    struct err err = {0};

    if (make_path(a, &path, &err) < 0 || fetch(a, path.p, &response, &err) < 0)
        return cli_fail("%s", err.text);
    print(a, &response);
    return 0;
}

static const struct cli_option options[] = {
    {.name = "team",
     .value = "TEAM",
     .help = "Include this team and the teams below it. The default is all teams.",
     .repeat = true},
    {.name = "since",
     .value = "TIME",
     .help = "Start of the period. The default is 7 days before its end."},
    {.name = "until",
     .value = "TIME",
     .help = "End of the period. The default is the current time."},
    {.name = "time-zone",
     .value = "ZONE",
     .help = "Time zone for Markdown output, and for --since and --until."},
    {.name = "all",
     .help = "List each event in one table, without the summary and without folding."},
    {.name = "output",
     .letter = 'o',
     .value = "FORMAT",
     .help = "Output format: simple, extended, json or markdown.",
     .fallback = "simple"},
};

static const struct cli_command commands[] = {
    {
        .name = "postmortem",
        .args = "[ID...]",
        .summary = "Show one timeline for several incidents",
        .text = "The output starts with the key events: the first alert, page and answer, notes,\n"
                "escalations and the recovery. The timeline follows, with similar events folded\n"
                "into one line. Select the incidents by ID, or by a period and teams. Markdown\n"
                "output also has a chart of each site's alerts, and an appendix with all events.\n"
                "\n"
                "  tocsinctl postmortem 4f1c2d3e 9a7b6c5d\n"
                "  tocsinctl postmortem --since 6h --team storage --team network -o markdown\n"
                "\n"
                "TIME can be a timestamp, a date, a date and time, or a duration before now (6h).",
        .sets = {CLI_SET(options),
                 {.options = cli_http_options, .n = CLI_HTTP_CONNECTION_OPTIONS_N}},
        .run = run_postmortem,
    },
};

const struct cli_table cli_postmortem = {.commands = commands, .n = ARRAY_SIZE(commands)};
