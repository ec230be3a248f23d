/* Implements "tocsinctl digest", which shows and acknowledges the incidents of a digest. */
#include "common/base/json/json_fields.h"
#include "common/cli/incidents/incident_text.h"
#include "common/cli/incidents/incidents.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/table.h"
#include "common/core/notify/digest.h"

#include <stdio.h>

static void warn_if_missing(struct json_object *response)
{
    uint64_t missing = 0;

    if (json_get_u64(response, "missing", &missing, NULL) == 0 && missing > 0)
        cli_warn("this node does not know %lu of the digest's incidents; try again, or use the "
                 "node that sent the digest",
                 missing);
}

static void print_incidents(const struct cli_response *response)
{
    struct json_object *list = NULL;

    (void)!json_get_array(response->json, "incidents", &list, NULL);
    incident_warn_if_unreachable(response->json);
    incidents_print(list);
}

static void print_counts(const struct cli_response *response)
{
    uint64_t acknowledged = 0, already = 0, resolved = 0, skipped = 0;
    struct str because = STR_EMPTY;

    (void)!JSON_GET(response->json, NULL, INTO("acknowledged", &acknowledged),
                    INTO("already_acknowledged", &already), INTO("resolved", &resolved),
                    INTO("skipped", &skipped), INTO("skipped_because", &because));
    printf("%lu acknowledged, %lu already acknowledged, %lu resolved\n", acknowledged, already,
           resolved);
    if (skipped > 0) {
        printf("%lu skipped", skipped);
        table_print_clean(": ", because);
    }
    if (response->status == 202)
        printf("The change has not reached all nodes yet, so more pages may still be sent.\n");
}

/* Sends a GET request, or a POST request to acknowledge the digest if `body` is not NULL. */
static int request(const struct cli_args *a, const char *body,
                   void (*print)(const struct cli_response *response))
{
    struct cli_response response = {0};
    struct buf path CLEARED = BUF_EMPTY;
    struct cli_http http;
    struct err err;
    uint64_t id;
    int status = 0;

    if (!digest_id_parse(str_from(a->args[0]), &id))
        return cli_fail("\"%s\" is not a digest ID; use the %d hexadecimal digits that follow "
                        "\"Digest\" in the message",
                        a->args[0], DIGEST_ID_N);
    if (cli_http_open(a, &http, &err) < 0)
        return cli_fail("%s", err.text);
    buf_add_fmt(&path, "/api/v1/digests/%016lx%s", id, body != NULL ? "/ack" : "");
    if (cli_http_call(&http, body != NULL ? "POST" : "GET", path.p, body, &response, &err) < 0)
        status = cli_fail("%s", err.text);
    else if (response.status / 100 != 2 || response.json == NULL)
        status = cli_fail("%s (status %ld)", cli_response_error(&response), response.status);
    else if (http.json)
        objects_print_json(&response);
    else
        print(&response);
    if (status == 0)
        warn_if_missing(response.json);
    cli_response_clear(&response);
    cli_http_close(&http);
    return status;
}

static int run_show(const struct cli_args *a)
{
    return request(a, NULL, print_incidents);
}

static int run_ack(const struct cli_args *a)
{
    struct buf body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &body};

    JSON_OBJECT(&w, KV("comment", str_from(cli_get(a, "comment"))));
    return request(a, body.p, print_counts);
}

static const struct cli_option ack_options[] = {
    {.name = "comment",
     .letter = 'c',
     .value = "TEXT",
     .help = "Comment to add to the timeline of each incident"},
};

static const struct cli_command commands[] = {
    {
        .name = "digest show",
        .args = "ID",
        .args_min = 1,
        .args_max = 1,
        .summary = "List the incidents of a digest",
        .text = "A digest is one message that pages for several incidents. Its ID is shown in\n"
                "the message and in the timeline of each incident.\n\n"
                "Example:\n"
                "  tocsinctl digest show 5be0c2a417d9f3c8",
        .sets = {CLI_SET(cli_http_options)},
        .settings = CLI_SETTINGS_OWN,
        .run = run_show,
    },
    {
        .name = "digest ack",
        .args = "ID",
        .args_min = 1,
        .args_max = 1,
        .summary = "Acknowledge all incidents of a digest",
        .text = "Incidents that were not part of the digest are not affected. For a digest\n"
                "that an edge sent on standby, run the command against an edge of that site.\n\n"
                "Example:\n"
                "  tocsinctl digest ack 5be0c2a417d9f3c8 -c \"core switch failure\"",
        .sets = {CLI_SET(ack_options), CLI_SET(cli_http_options)},
        .settings = CLI_SETTINGS_OWN,
        .run = run_ack,
    },
};

const struct cli_table cli_digests = {.commands = commands, .n = ARRAY_SIZE(commands)};
