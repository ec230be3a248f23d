/* Implements "tocsinctl maintenance", which manages planned maintenance as silences on the global
 * tier. */
#include "common/base/ascii_and_encodings.h"
#include "common/base/text/time_text.h"
#include "common/cli/alerts/silence_common.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/matcher_args.h"
#include "common/cli/lib/table.h"
#include "common/cli/lib/time_args.h"
#include "common/core/mute/global_silence_copy.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/zoneinfo.h"

#include <stdio.h>

/* Returns the server's error message. The Alertmanager-compatible endpoints respond with a bare
 * JSON string. */
static const char *error_message(const struct cli_response *a)
{
    return json_object_is_type(a->json, json_type_string) ? json_object_get_string(a->json)
                                                          : cli_response_error(a);
}

static int call(const struct cli_http *http, const char *method, const char *path, const char *body,
                struct cli_response *ret, struct err *err)
{
    int rc = cli_http_call(http, method, path, body, ret, err);

    return rc == 0 && ret->status != 200 ? err_set(err, -EIO, "%s", error_message(ret)) : rc;
}

/* ---- maintenance add and preview ---- */

static int read_span(const struct cli_args *a, struct go_time *ret_start, struct go_time *ret_end,
                     struct err *err)
{
    struct args_span span = {.start = cli_get(a, "start"),
                             .end = cli_get(a, "end"),
                             .duration = cli_get(a, "duration"),
                             .zone = cli_get(a, "time-zone")};
    struct go_time now = go_time_from_ms(clock_wall_ms());
    int rc;

    if (!zoneinfo_known(str_from(span.zone), cli_zones()))
        return err_set(err, -EINVAL,
                       "invalid --time-zone \"%s\": not found in this machine's time zone database",
                       span.zone);
    /* Use the zero time as the default start, so that a past --end gets the specific error below
     * instead of "silence cannot start after it ends". */
    rc = args_span(&span, span.end != NULL ? go_time_zero() : now, ret_start, ret_end, err);
    if (rc == 0 && span.end != NULL && go_time_cmp(*ret_end, now) <= 0)
        return err_set(err, -EINVAL, "--end %s is in the past", span.end);
    if (span.start == NULL)
        *ret_start = now;
    return rc;
}

static int make_body(const struct cli_args *a, struct arena *arena, struct buf *b, struct err *err)
{
    struct go_time start = go_time_from_ms(clock_wall_ms()), end = start;
    const char *comment = cli_get(a, "comment");
    struct matchers m CLEARED_MATCHERS = {0};
    struct json_writer w = {.out = b};
    struct label repeat[] = {{STR("repeat_every"), str_from(cli_get(a, "every"))},
                             {STR("repeat_zone"), str_from(cli_get(a, "time-zone"))}};
    struct labels annotations = {.v = repeat, .n = repeat[1].value.n > 0 ? 2 : 1};

    if (read_span(a, &start, &end, err) < 0 ||
        silences_add_repeat_zone(a, start, &annotations, err) < 0 ||
        args_matchers(a->args, a->args_n, MATCHER_FALLBACK, arena, &m, err) < 0)
        return -EINVAL;
    silences_warn(&m);
    json_open_object(&w);
    JSON_PUT(&w, KV("comment", comment != NULL ? comment : "planned maintenance"),
             KV("createdBy", ""), KV("startsAt", args_time_text(arena, start)),
             KV("endsAt", args_time_text(arena, end)));
    silences_put_matchers(&w, &m);
    if (cli_get(a, "every") != NULL)
        labels_put_json(&w, "annotations", annotations);
    json_close_object(&w);
    return 0;
}

static void print_preview(struct json_object *o, FILE *to)
{
    struct json_object *local = json_find_nocase(o, "local");
    uint64_t alerts = am_count_of(o, "alerts");
    uint64_t others = am_count_of(o, "of_other_teams") + am_count_of(local, "of_other_teams");

    (void)fprintf(to, "the maintenance window covers %llu currently firing alert%s\n",
                  (unsigned long long)alerts, alerts == 1 ? "" : "s");
    JSON_EACH (am_list_of(o, "incidents"), it)
        table_print_line(to, "  %s (%s)", am_text_of(it.o, "title").p, am_text_of(it.o, "team").p);
    if (local != NULL && am_flag_of(o, "at_edges", true))
        (void)fprintf(to, "local alerts covered at the sites: %s%llu\n",
                      am_flag_of(local, "incomplete", false) ? "at least " : "",
                      (unsigned long long)am_count_of(local, "alerts"));
    if (others > 0)
        (void)fprintf(to, "not silenced: %llu matching alert%s that belong%s to other teams\n",
                      (unsigned long long)others, others == 1 ? "" : "s", others == 1 ? "s" : "");
    if (am_text_of(o, "hint").n > 0)
        table_print_line(to, "%s", am_text_of(o, "hint").p);
    if (!am_flag_of(o, "at_edges", true))
        (void)fprintf(
            to,
            "the maintenance window suppresses pages from the global tier, but not notifications "
            "from the edges; to suppress both, add a matcher that selects a specific team\n");
    JSON_EACH (am_list_of(o, "next"), it)
        (void)fprintf(to, "repeats at %s\n", json_object_get_string(it.o));
    objects_warn(o, "warning");
}

/* Previews the silence, and also creates it if `create` is true. When creating it, prints only the
 * ID to stdout, for scripts, and the preview to stderr. With -o json, prints the server's response
 * instead. */
static int run(const struct cli_args *a, bool create)
{
    struct cli_response preview CLEARED_RESPONSE = {0}, created CLEARED_RESPONSE = {0};
    struct buf body CLEARED = BUF_EMPTY;
    struct str id = STR_EMPTY;
    struct cli_http http;
    struct err err;

    if (cli_http_open(a, &http, &err) < 0 || make_body(a, http.arena, &body, &err) < 0 ||
        call(&http, "POST", "/api/v1/silences/preview", body.p, &preview, &err) < 0)
        return cli_fail("%s", err.text);
    if (create && (call(&http, "POST", "/api/v2/silences", body.p, &created, &err) < 0 ||
                   json_get_str(created.json, "silenceID", &id, &err) < 0))
        return cli_fail("%s", err.text);
    if (http.json)
        objects_print_json(create ? &created : &preview);
    else
        print_preview(preview.json, create ? stderr : stdout);
    if (create && !http.json)
        printf(STR_FMT "\n", STR_ARG(id));
    return 0;
}

static int run_preview(const struct cli_args *a)
{
    return run(a, false);
}

static int run_add(const struct cli_args *a)
{
    return run(a, true);
}

/* ---- maintenance list and end ---- */

static void print_list(struct json_object *list)
{
    static const struct object_column columns[] = {
        {"ID", {"id"}},
        {"STATE", {"state"}},
        {"STARTS", {"starts_at"}},
        {"ENDS", {"ends_at"}},
        {"REPEATS EVERY", {"every"}},
        {"IN ZONE", {"time_zone"}},
        {"ALERTS", {"alerts"}},
        {"CREATED BY", {"created_by"}},
        {"MATCHERS", {"matchers"}},
        {"COMMENT", {"comment"}},
        {"LIMITED TO TEAMS", {"teams"}, "(none)"},
    };

    objects_print_table(list, columns, ARRAY_SIZE(columns),
                        "no maintenance windows or global silences");
}

static int run_list(const struct cli_args *a)
{
    return objects_show(a, "/api/v1/silences", "silences", print_list);
}

static const char *unknown_id_message(const char *id)
{
    if (silence_is_copy_id(str_from(id)))
        return "this is the ID of an edge's copy of a global silence; run \"tocsinctl maintenance "
               "list\" to find the ID of the original";
    return "no maintenance window or global silence has this ID; run \"tocsinctl maintenance "
           "list\" to see the IDs";
}

static int run_end(const struct cli_args *a)
{
    struct cli_http http;
    struct err err;
    int status = 0;

    if (cli_http_open(a, &http, &err) < 0)
        return cli_fail("%s", err.text);
    for (size_t i = 0; i < a->args_n; i++) { /* Continue with the other IDs if one fails. */
        struct cli_response response CLEARED_RESPONSE = {0};
        const char *path = cli_text("/api/v2/silence/%s", cli_escape(str_from(a->args[i])));

        if (call(&http, "DELETE", path, NULL, &response, &err) < 0)
            status = cli_fail("%s: %s", a->args[i],
                              response.status == 404 ? unknown_id_message(a->args[i]) : err.text);
    }
    return status;
}

static const struct cli_option add_options[] = {
    {.name = "start", .value = "TIME", .help = "Start time of the window (default: now)"},
    {.name = "duration",
     .letter = 'd',
     .value = "DURATION",
     .help = "Length of the window",
     .fallback = "1h"},
    {.name = "end", .value = "TIME", .help = "End time of the window; overrides --duration"},
    {.name = "every",
     .value = "DURATION",
     .help = "Repeat the window at this interval, such as 1d or 1w"},
    {.name = "time-zone",
     .value = "ZONE",
     .help = "Time zone for --start, --end and --every, such as Europe/Berlin"},
    {.name = "comment", .letter = 'c', .value = "TEXT", .help = "Reason for the maintenance"},
};

static const struct cli_command commands[] = {
    {
        .name = "maintenance list",
        .summary = "List maintenance windows and global silences",
        .text = "Lists the maintenance windows and other silences on the global tier, with\n"
                "the number of firing alerts that each one silences. Expired entries stay in\n"
                "the list for one day, with the number of their alerts that are still firing.\n\n"
                "The state \"ending\" means that a silence has been active for more than a day\n"
                "and expires in less than a day.\n\n"
                "Example:\n"
                "  tocsinctl maintenance list --global.url https://g1:9193",
        .is_group_default = true,
        .sets = {CLI_SET(cli_http_options)},
        .run = run_list,
    },
    {
        .name = "maintenance add",
        .args = "MATCHER...",
        .needs_list = true,
        .summary = "Create a maintenance window",
        .text = "Creates a maintenance window. During the window, no one is paged for alerts\n"
                "that match all of the given matchers. A matcher such as site=ams1 covers a\n"
                "whole site, including the alarm that is raised if the site becomes\n"
                "unreachable.\n\n"
                "The command prints the ID of the window to standard output, and a summary of\n"
                "the affected alerts to standard error.\n\n" CLI_HELP_MATCHERS "\n\n" CLI_HELP_TIMES
                "\n\n"
                "Use --time-zone to choose a different time zone. A window that repeats in\n"
                "whole days keeps its start and end in the time zone of --start when daylight\n"
                "saving time starts or ends.\n\n"
                "Examples:\n"
                "  tocsinctl maintenance add site=ams1 -d 2h -c \"installing new racks\"\n"
                "  tocsinctl maintenance add team=storage --start \"2026-03-24 02:00\" -d 2h \\\n"
                "      --every 1w --time-zone Europe/Berlin",
        .sets = {CLI_SET(add_options), CLI_SET(cli_http_options)},
        .run = run_add,
    },
    {
        .name = "maintenance preview",
        .args = "MATCHER...",
        .needs_list = true,
        .summary = "Show which firing alerts a maintenance window would silence",
        .text = "Shows the currently firing alerts and incidents that a maintenance window\n"
                "would cover, without creating the window. The arguments and options are the\n"
                "same as for \"maintenance add\". With --every, the command also shows the next\n"
                "three start times.\n\n"
                "Example:\n"
                "  tocsinctl maintenance preview site=ams1",
        .sets = {CLI_SET(add_options), CLI_SET(cli_http_options)},
        .run = run_preview,
    },
    {
        .name = "maintenance end",
        .args = "ID...",
        .needs_list = true,
        .summary = "End or cancel maintenance windows",
        .text = "Ends the given maintenance windows immediately. A recurring window does not\n"
                "repeat again. Paging resumes for any alerts that are still firing.\n\n"
                "Use \"maintenance list\" to find the ID of a window.\n\n"
                "Example:\n"
                "  tocsinctl maintenance end 6f1c0a9b-2d4e-4c57-9a3b-8e5d7f012c64",
        .sets = {CLI_SET(cli_http_options)},
        .run = run_end,
    },
};

const struct cli_table cli_maintenance = {.commands = commands, .n = ARRAY_SIZE(commands)};
