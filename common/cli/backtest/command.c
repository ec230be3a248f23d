#include "common/cli/backtest/command.h"

#include "common/base/text/time_text.h"
#include "common/cli/backtest/html/html.h"
#include "common/cli/backtest/input/input.h"
#include "common/cli/backtest/report.h"
#include "common/cli/backtest/run.h"
#include "common/cli/lib/time_args.h"
#include "common/io/sys/zoneinfo.h"

#include <errno.h>
#include <stdio.h>

static const struct cli_option options[] = {
    {.name = "alertmanager.config",
     .value = "FILE",
     .help = "Alertmanager file with today's routes, inhibition rules and time intervals",
     .once = true},
    {.name = "pager",
     .value = "RECEIVER",
     .help = "Another receiver in that file that pages a person, such as a webhook",
     .repeat = true},
    {.name = "follow-routes", .help = "Make tocsin page for the receivers that page today"},
    {.name = "federation.config",
     .value = "FILE",
     .help = "Federation file that selects the alerts that page (default: critical alerts)",
     .once = true},
    {.name = "global.config",
     .value = "FILE",
     .help = "global.yml with the teams and policies (default: one placeholder person)",
     .once = true},
    {.name = "time-zone",
     .value = "ZONE",
     .help = "Time zone, such as Europe/Berlin (default: time_zone in global.yml, or UTC)"},
    {.name = "group-wait",
     .value = "DURATION",
     .help = "Wait before tocsin's first page (default: group_wait in global.yml, or 2s)"},
    {.name = "ack-after",
     .value = "DURATION",
     .help = "Time until each page is acknowledged, up to 1d, or \"never\"",
     .fallback = "2m"},
    {.name = "html", .value = "FILE", .help = "Also write the report to an HTML file, with charts"},
    {.name = "list-pages", .help = "Also list every page"},
    {.name = "limit",
     .value = "N",
     .help = "Maximum number of rows in each section, or 0 for all; JSON always has all",
     .fallback = "10"},
    {.name = "output",
     .letter = 'o',
     .value = "FORMAT",
     .help = "Output format: text or json",
     .fallback = "text"},
};

struct output {
    bool is_json;
    size_t limit;
    const char *html_path;
};

static int parse_output(const struct cli_args *a, struct output *ret, struct err *err)
{
    const char *format = cli_get(a, "output");
    uint64_t limit = 0;

    ret->is_json = strcmp(format, "json") == 0;
    if (!ret->is_json && strcmp(format, "text") != 0)
        return err_set(err, -EINVAL, "invalid --output \"%s\": expected text or json", format);
    if (!str_to_u64(str_from(cli_get(a, "limit")), &limit))
        return err_set(err, -EINVAL, "--limit must be a number");
    ret->limit = limit > 0 ? limit : SIZE_MAX;
    ret->html_path = cli_get(a, "html");
    if (ret->html_path != NULL && str_eq_c(str_from(cli_get(a, "save")), ret->html_path))
        return err_set(err, -EINVAL, "--html and --save must name different files");
    return backtest_check_output_path(a, "html", err);
}

static int parse_ack_after(const char *text, int64_t *ret_ms, struct err *err)
{
    if (strcmp(text, "never") == 0)
        *ret_ms = TIME_NEVER;
    else if (duration_parse(str_from(text), ret_ms, NULL) < 0 || *ret_ms > MS_PER_DAY)
        return err_set(err, -EINVAL,
                       "invalid --ack-after \"%s\": expected a duration such as 2m (maximum 1d), "
                       "or \"never\"",
                       text);
    return 0;
}

static int override_global(const struct cli_args *a, struct global_config *c, struct err *err)
{
    const char *zone = cli_get(a, "time-zone"), *wait = cli_get(a, "group-wait");

    if (zone != NULL && !zoneinfo_known(str_from(zone), cli_zones()))
        return err_set(err, -EINVAL,
                       "invalid --time-zone \"%s\": expected a name such as Europe/Berlin", zone);
    if (zone != NULL)
        c->time_zone = str_from(zone);
    if (wait != NULL && (duration_parse(str_from(wait), &c->group_wait_ms, NULL) < 0 ||
                         c->group_wait_ms > GROUP_WAIT_MAX_MS))
        return err_set(err, -EINVAL,
                       "invalid --group-wait \"%s\": expected a duration such as 35s (maximum %s)",
                       wait, cli_duration(GROUP_WAIT_MAX_MS));
    return 0;
}

static int select_pagers(const struct cli_args *a, struct backtest *b, struct err *err)
{
    size_t names_n;
    const char *const *names = cli_get_all(a, "pager", &names_n);
    bool follow = cli_on(a, "follow-routes");

    if ((follow || names_n > 0) && b->alertmanager_path == NULL)
        return err_set(err, -EINVAL, "--%s requires --alertmanager.config",
                       follow ? "follow-routes" : "pager");
    if (pagers_find(b->edge->am, names, names_n, &b->pagers, err) < 0)
        return err->code;
    if (follow && b->pagers.n == 0)
        return err_set(err, -EINVAL,
                       "--follow-routes: no route leads to a paging integration such as PagerDuty; "
                       "name the receivers that page with --pager");
    if (follow)
        backtest_follow_routes(b);
    return 0;
}

static int write_report(const struct analysis *analysis, const struct output *o, struct err *err)
{
    struct buf json CLEARED = BUF_EMPTY;
    const struct json_view *report = NULL;
    size_t nonpaging_rows = findings_count(&analysis->lists[LIST_UNPAGED], LEVEL_NONPAGING);

    backtest_json_add(&json, analysis);
    if (json.overflow || analysis->pages.overflow || analysis->today.listed_pages.overflow)
        return err_set(err, -E2BIG,
                       "the report exceeds 256 MiB; choose a shorter period, or omit --list-pages");
    if (json_view_parse_object(buf_str(&json), cli_arena(), &report, err) < 0)
        return err->code;
    if (o->is_json)
        puts(json.p);
    else
        backtest_text_print(report, nonpaging_rows, o->limit);
    return o->html_path != NULL ? backtest_html_write(o->html_path, report, nonpaging_rows, err)
                                : 0;
}

static int read_and_run(const struct cli_args *a, struct backtest *b, const struct output *o,
                        struct err *err)
{
    struct str zone = b->global->time_zone;
    struct analysis *analysis;
    int rc = backtest_input_read(a, zone.n > 0 ? arena_str(cli_arena(), zone).p : "UTC",
                                 backtest_is_hub(b), &b->trace, err);

    if (rc < 0)
        return rc;
    b->likely_site_label = backtest_is_hub(b) ? NULL : backtest_find_site_label(&b->trace);
    analysis = analysis_new(b);
    rc = backtest_run(b, analysis, err);
    if (rc == 0)
        rc = write_report(analysis, o, err);
    analysis_free(analysis);
    return rc;
}

static int run_backtest(const struct cli_args *a)
{
    struct backtest b = {.alertmanager_path = cli_get(a, "alertmanager.config"),
                         .federation_path = cli_get(a, "federation.config"),
                         .global_path = cli_get(a, "global.config"),
                         .list_pages = cli_on(a, "list-pages")};
    struct buf errors CLEARED = BUF_EMPTY;
    struct output output = {0};
    struct err err;
    int status = 0;

    if (parse_output(a, &output, &err) < 0 ||
        parse_ack_after(cli_get(a, "ack-after"), &b.ack_after_ms, &err) < 0)
        return cli_fail("%s", err.text);
    if (!backtest_load_configs(&b, &errors))
        status = cli_fail("cannot load the configuration:\n" STR_FMT,
                          STR_ARG(str_trim(buf_str(&errors))));
    else if (override_global(a, b.global, &err) < 0 || select_pagers(a, &b, &err) < 0 ||
             read_and_run(a, &b, &output, &err) < 0)
        status = cli_fail("%s", err.text);
    backtest_clear(&b);
    return status;
}

static const struct cli_command commands[] = {
    {.name = "backtest",
     .args = "SOURCE...",
     .needs_list = true,
     .summary = "Show who would be paged for your past alerts",
     .text = "Reads past alerts from the URLs of Prometheus-compatible servers, or from one\n"
             "CSV file, and runs them through tocsin in virtual time. The command needs no\n"
             "running node, and sends no notifications.\n\n"
             "The report counts the pages and night wake-ups for each team and person. It\n"
             "lists the noisiest alerts, the lasting alerts that would page late or not at\n"
             "all, and the alerts that only the root team owns. With an Alertmanager file, it\n"
             "also simulates today's routes, and compares their pages with tocsin's.\n\n"
             "Examples:\n\n"
             "  tocsinctl backtest http://prometheus:9090 --save alerts.csv\n"
             "  tocsinctl backtest alerts.csv --alertmanager.config am.yml --follow-routes\n"
             "  tocsinctl backtest alerts.csv --global.config global.yml --html report.html",
     .sets = {CLI_SET(options), CLI_SET(backtest_input_options)},
     .run = run_backtest},
};

const struct cli_table cli_backtest = {commands, ARRAY_SIZE(commands)};
