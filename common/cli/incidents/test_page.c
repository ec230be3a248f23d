/* Implements "tocsinctl test-page". */
#include "common/base/json/json_fields.h"
#include "common/cli/lib/human_output.h"

#include <stdio.h>

/* Returns how many contact methods failed. Prints a table unless `quiet` is set. */
static size_t report(struct json_object *results, bool quiet)
{
    static const char *const columns[] = {"CONTACT METHOD", "INTEGRATION", "RESULT", "ERROR"};
    size_t failed = 0;
    struct table t;

    table_init(&t, columns, ARRAY_SIZE(columns));
    JSON_EACH (results, it) {
        struct str receiver = STR_EMPTY, integration = STR_EMPTY, error = STR_EMPTY;
        bool accepted = false;

        if (JSON_GET(it.o, NULL, INTO("receiver", &receiver), INTO("integration", &integration),
                     INTO("accepted", &accepted), INTO("error", &error)) < 0)
            accepted = false;
        failed += !accepted;
        table_add(&t, receiver);
        table_add(&t, integration);
        table_add_colored(&t, accepted ? STR("accepted") : STR("failed"),
                          accepted ? CLI_GREEN : CLI_RED);
        table_add(&t, error);
    }
    if (!quiet)
        table_print(&t, stdout);
    table_clear(&t);
    return failed;
}

static int print_response(const struct cli_http *http, const struct cli_response *response)
{
    struct json_object *results = NULL;

    if (response->status != 200)
        return cli_fail("%s", cli_response_error(response));
    if (json_get_array(response->json, "results", &results, NULL) < 0 || results == NULL)
        return cli_fail("the response contains no results; check that the URL is a global node");
    if (http->json)
        objects_print_json(response);
    return report(results, http->json) > 0;
}

static int run_test_page(const struct cli_args *a)
{
    struct cli_response response = {0};
    struct cli_http http;
    struct err err;
    int status;

    if (cli_http_open(a, &http, &err) < 0)
        return cli_fail("%s", err.text);
    if (cli_http_call(&http, "POST", "/api/v1/test-page", "{}", &response, &err) < 0)
        status = cli_fail("%s", err.text);
    else
        status = print_response(&http, &response);
    cli_response_clear(&response);
    cli_http_close(&http);
    return status;
}

static const struct cli_command commands[] = {
    {
        .name = "test-page",
        .summary = "Send yourself a test page through each of your contact methods",
        .text =
            "The global node sends the pages immediately, with the configuration and the\n"
            "credentials that it uses for real pages. No incident is opened and no one else is\n"
            "notified. You can request one test per minute.\n"
            "\n"
            "The command shows whether each service accepted its page, so also check that the\n"
            "pages arrive. The exit status is 1 if any contact method failed.",
        .sets = {CLI_SET(cli_http_options)},
        .settings = CLI_SETTINGS_OWN,
        .run = run_test_page,
    },
};

const struct cli_table cli_test_page = {.commands = commands, .n = ARRAY_SIZE(commands)};
