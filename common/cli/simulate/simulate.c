/* Implements "tocsinctl simulate". */
#include "common/base/text/time_text.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/matcher_args.h"
#include "common/cli/lib/text_input.h"
#include "common/cli/lib/time_args.h"
#include "common/cli/simulate/load.h"
#include "common/cli/simulate/scenario.h"
#include "common/cli/simulate/simulate_text.h"
#include "common/daemon/daemon.h"
#include "common/io/sys/clock_and_entropy.h"
#include "global/core/config/config.h"
#include "global/core/global.h"
#include "global/core/views/simulation/simulation.h"

#include <errno.h>

static int read_request(const struct cli_args *args, struct arena *a,
                        struct simulation_request *ret, struct err *err)
{
    struct time_context when = {.flag = "at", .now_wall_ms = clock_now().wall_ms};
    const char *at = cli_get(args, "at");
    size_t n = args->args_n;
    const char *const *labels = args_expand_matchers(args->args, &n, MATCHER_FALLBACK, a);
    struct go_time t;

    *ret = (struct simulation_request){.site = str_from(cli_get(args, "site")),
                                       .wall_ms = when.now_wall_ms};
    if (args_labels(labels, n, "labels", MATCHER_FALLBACK, a, &ret->labels, err) < 0)
        return -EINVAL;
    if (at != NULL) {
        if (time_arg(&when, str_from(at), &t, err) < 0)
            return err_wrap(err, "invalid --at");
        ret->wall_ms = time_wall_ms(t);
    }
    return simulation_request_complete(ret, a, err);
}

/* ---- on a running node ---- */

static int print_response(const struct cli_http *http, const struct cli_response *response)
{
    if (response->status == 404)
        return cli_fail("the server does not support simulations; check that it is a global node, "
                        "or use --global.config");
    if (response->status != 200)
        return cli_fail("%s", cli_response_error(response));
    if (json_object_object_get(response->json, "timeline") == NULL)
        return cli_fail("the response contains no timeline; check that the URL is a global node");
    if (http->json)
        objects_print_json(response);
    else
        simulate_print(response->json);
    return 0;
}

static int simulate_on_node(const struct cli_args *args, const struct simulation_request *r)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct json_writer w;
    struct cli_http http;
    struct err err;
    struct buf body CLEARED = BUF_EMPTY;

    if (cli_http_open(args, &http, &err) < 0)
        return cli_fail("%s (to simulate a configuration file, use --global.config)", err.text);
    json_begin(&w, &body);
    labels_put_json(&w, "labels", r->sent_labels);
    json_put_str(&w, "site", str_from(cli_get(args, "site")));
    if (cli_get(args, "at") != NULL) /* Otherwise the node uses its own clock. */
        json_put_time(&w, "at", r->wall_ms);
    if (cli_http_call(&http, "POST", "/api/v1/simulate", json_end(&w).p, &response, &err) < 0)
        return cli_fail("%s", err.text);
    return print_response(&http, &response);
}

/* ---- on files ---- */

static int simulate_config(const struct simulation_request *r, struct global_config *c,
                           bool as_json)
{
    struct simulation *s = simulation_new(
        r, (struct dry_run_options){
               .new_engine = global_new, .config = c, .zones = cli_template_zones()});
    const struct config_file *file;
    struct json_object *parsed = NULL;
    struct json_writer w;
    struct str json;
    struct err err;
    struct buf b;
    int status = 0;

    while (simulation_step(s))
        continue;
    file = simulation_result(s)->team->file;
    if (file != NULL && file->error.n > 0) {
        simulation_free(s);
        return cli_fail("the file of the team that owns the alert has errors: " STR_FMT,
                        STR_ARG(file->error));
    }
    json_begin(&w, &b);
    json_put_i64(&w, "v", 1);
    simulation_write(&w, simulation_result(s), STR_EMPTY);
    json = json_end(&w);
    if (as_json)
        (void)printf(STR_FMT "\n", STR_ARG(json));
    else if (json_parse_object(json, &parsed, &err) == 0)
        simulate_print(parsed);
    else
        status = cli_fail("%s", err.text);
    json_object_put(parsed);
    buf_clear(&b);
    simulation_free(s);
    return status;
}

static bool run_test_file(const char *path, struct global_config *c)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct scenario_env env = {
        .config = c, .zones = cli_template_zones(), .now_wall_ms = clock_now().wall_ms};
    struct buf out CLEARED = BUF_EMPTY;
    struct config_report report CLEARED_REPORT = {.name = str_from(path)};
    struct str text;
    struct err err;
    int rc;

    if (daemon_read_file(path, a, &text, &err) < 0)
        return cli_fail("%s", err.text) == 0;
    rc = scenarios_run(text, &env, &report, &out);
    config_report_add_errors(&out, &report);
    (void)fprintf(rc < 0 ? stderr : stdout, STR_FMT, STR_ARG(buf_str(&out)));
    return rc == 0;
}

/* Runs the test files if `r` is NULL. */
static int simulate_on_files(const struct cli_args *args, const struct simulation_request *r,
                             bool as_json)
{
    struct buf errors CLEARED = BUF_EMPTY;
    struct global_config *c =
        preview_load_config(cli_get(args, "global.config"), cli_zones(), false, &errors);
    const char *path;
    int status = 0;

    if (c == NULL)
        status = cli_fail("cannot load the configuration:\n" STR_FMT,
                          STR_ARG(str_trim(buf_str(&errors))));
    else if (r != NULL)
        status = simulate_config(r, c, as_json);
    if (c != NULL && status == 0)
        preview_warn_rejected(c, cli_get(args, "global.config"));
    for (size_t at = 0; c != NULL && (path = cli_next(args, "tests", &at)) != NULL;)
        status |= !run_test_file(path, c);
    global_config_unref(c);
    return status;
}

/* ---- the command ---- */

static int run_tests(const struct cli_args *args)
{
    if (cli_get(args, "global.config") == NULL)
        return cli_fail("--tests requires --global.config");
    if (args->args_n > 0 || cli_get(args, "site") != NULL || cli_get(args, "at") != NULL)
        return cli_fail("with --tests, set the labels, the site and the time in the test file");
    if (cli_get_given(args, "output") != NULL)
        return cli_fail("--output cannot be used with --tests");
    return simulate_on_files(args, NULL, false);
}

static int run_simulate(const struct cli_args *args)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct cli_http output;
    struct simulation_request r;
    struct err err;

    if (cli_get(args, "global.config") != NULL && cli_get_given(args, "global.url") != NULL)
        return cli_fail("use either --global.config or --global.url, but not both");
    if (cli_get(args, "tests") != NULL)
        return run_tests(args);
    if (args->args_n == 0)
        return cli_fail("no labels specified; give the alert's labels, such as "
                        "alertname=DiskFull team=storage, or use --tests");
    if (read_request(args, a, &r, &err) < 0)
        return cli_fail("%s", err.text);
    if (cli_get(args, "global.config") == NULL)
        return simulate_on_node(args, &r);
    if (cli_http_set_output(args, &output, &err) < 0)
        return cli_fail("%s", err.text);
    return simulate_on_files(args, &r, output.json);
}

static const struct cli_option options[] = {
    {.name = "global.config",
     .value = "FILE",
     .help = "Simulate this global.yml instead of a running node"},
    {.name = "site", .value = "SITE", .help = "Site at which the alert fires"},
    {.name = "at", .value = "TIME", .help = "Time at which the alert fires (default: now)"},
    {.name = "tests",
     .value = "FILE",
     .help = "Run the scenarios in this file; requires --global.config",
     .repeat = true},
};

static const struct cli_command commands[] = {
    {
        .name = "simulate",
        .args = "[LABEL=VALUE...]",
        .summary = "Show who would be paged for an alert, or run scenario tests",
        .text = "Shows the team that owns the alert, the rule, the urgency, and who would be\n"
                "paged if no one acknowledged. Nothing is sent and no incident is opened.\n"
                "\n"
                "A running node also applies its schedule overrides and global silences. With\n"
                "--global.config, the command needs no node and no secret files. In both cases,\n"
                "it assumes that an edge forwards the alert and that every page is delivered.\n"
                "\n"
                "With --tests, the exit status is 1 if any scenario fails.\n"
                "\n" CLI_HELP_TIMES "\n"
                "\n"
                "Examples:\n"
                "\n"
                "  tocsinctl simulate DiskFull severity=critical team=storage --at 03:00\n"
                "  tocsinctl simulate --global.config global.yml --tests scenarios.yml",
        .sets = {CLI_SET(options), CLI_SET(cli_http_options)},
        .run = run_simulate,
    },
};

const struct cli_table cli_simulate = {.commands = commands, .n = ARRAY_SIZE(commands)};
