/* Implements "tocsinctl test-page". */
#include "common/base/json/json_fields.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"

#include <stdio.h>

#define PATH "/api/v1/test-page"

static void add_delay(struct table *t, struct json_object *result, const char *key)
{
    int64_t ms = -1;

    (void)!json_get_i64(result, key, &ms, NULL);
    table_add(t, ms >= 0 ? arena_fmt(cli_arena(), "%.1fs", (double)ms / 1000) : STR_EMPTY);
}

/* Returns how many contact methods failed. Prints a table unless `quiet` is set. */
static size_t report(struct json_object *results, bool quiet, bool with_delays)
{
    static const char *const columns[] = {"CONTACT METHOD", "INTEGRATION", "RESULT", "ERROR"};
    static const char *const delay_columns[] = {"CONTACT METHOD", "INTEGRATION",     "RESULT",
                                                "ACCEPTED AFTER", "CONFIRMED AFTER", "ERROR"};
    size_t failed = 0;
    struct table t;

    table_init(&t, with_delays ? delay_columns : columns,
               with_delays ? ARRAY_SIZE(delay_columns) : ARRAY_SIZE(columns));
    JSON_EACH (results, it) {
        struct str receiver = STR_EMPTY, integration = STR_EMPTY, error = STR_EMPTY;
        bool accepted = false,
             confirmed = json_object_object_get_ex(it.o, "confirmed_after_ms", NULL);

        if (JSON_GET(it.o, NULL, INTO("receiver", &receiver), INTO("integration", &integration),
                     INTO("accepted", &accepted), INTO("error", &error)) < 0)
            error = STR("the result is invalid");
        failed += !confirmed && !accepted && error.n > 0;
        table_add(&t, receiver);
        table_add(&t, integration);
        if (confirmed || accepted)
            table_add_colored(&t, confirmed ? STR("confirmed") : STR("accepted"), CLI_GREEN);
        else
            table_add_colored(&t, error.n > 0 ? STR("failed") : STR("sending"), CLI_RED);
        if (with_delays) {
            add_delay(&t, it.o, "accepted_after_ms");
            add_delay(&t, it.o, "confirmed_after_ms");
        }
        table_add(&t, error);
    }
    if (!quiet)
        table_print(&t, stdout);
    table_clear(&t);
    return failed;
}

/* The table of a new test has no delays unless it is for a terminal, because scripts parse it. */
static int print_response(const struct cli_http *http, const struct cli_response *response,
                          bool is_new)
{
    struct json_object *results = am_list_of(response->json, "results");
    size_t failed;

    if (response->status != 200)
        return cli_fail("%s", cli_response_error(response));
    if (results == NULL)
        return cli_fail("the response contains no results; check that the URL is a global node");
    if (http->json)
        objects_print_json(response);
    if (!is_new && json_object_array_length(results) == 0)
        return cli_fail(
            "this node has no recent test of yours; run \"tocsinctl test-page\" to send one");
    failed = report(results, http->json, !is_new || table_is_compact(stdout));
    if (is_new && !http->json && table_is_compact(stdout) &&
        failed < json_object_array_length(results) &&
        json_object_object_get_ex(response->json, "sending", NULL))
        (void)printf(
            "\nWhen a page arrives, confirm it with: tocsinctl test-page --confirm CODE\n");
    return failed > 0;
}

static int run_test_page(const struct cli_args *a)
{
    const char *code = cli_get(a, "confirm");
    bool only_show = code == NULL && cli_on(a, "results");
    struct buf body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &body};
    struct cli_response response CLEARED_RESPONSE = {0};
    struct cli_http http;
    struct err err;

    json_open_object(&w);
    cli_put_option(&w, "code", a, "confirm");
    json_close_object(&w);
    if (cli_http_open(a, &http, &err) < 0 ||
        cli_http_call(&http, only_show ? "GET" : "POST", code != NULL ? PATH "/confirm" : PATH,
                      only_show ? NULL : body.p, &response, &err) < 0)
        return cli_fail("%s", err.text);
    return print_response(&http, &response, code == NULL && !only_show);
}

static const struct cli_option options[] = {
    {.name = "confirm", .value = "CODE", .help = "Confirm the test page that contains this code"},
    {.name = "results", .help = "Show the results and delays of your latest test"},
};

static const struct cli_command commands[] = {
    {
        .name = "test-page",
        .summary = "Send yourself a test page through each of your contact methods",
        .text =
            "The global node sends the pages immediately, with the configuration and the\n"
            "credentials that it uses for real pages. No incident is opened and no one else is\n"
            "notified. You can request one test per minute.\n"
            "\n"
            "The command shows whether each service accepted its page, and does not wait for\n"
            "you. Each page contains a code. To prove that a page arrived, pass its code to\n"
            "--confirm within 15 minutes. The exit status is 1 if any contact method failed.\n"
            "\n"
            "Examples:\n"
            "  tocsinctl test-page\n"
            "  tocsinctl test-page --confirm 4821",
        .sets = {CLI_SET(options), CLI_SET(cli_http_options)},
        .run = run_test_page,
    },
};

const struct cli_table cli_test_page = {.commands = commands, .n = ARRAY_SIZE(commands)};
