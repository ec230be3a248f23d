/* Implements "tocsinctl digest", which shows and acknowledges the incidents of a digest. */
#include "common/base/json/json_fields.h"
#include "common/cli/incidents/incident_text.h"
#include "common/cli/incidents/incidents.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/table.h"
#include "common/core/notify/digest.h"

#include <stdio.h>

static void print_incidents(const struct cli_response *response)
{
    incident_warn_if_unreachable(response->json);
    incidents_print(am_list_of(response->json, "incidents"));
}

static void print_counts(const struct cli_response *response)
{
    struct json_object *o = response->json;

    printf("%lu acknowledged, %lu already acknowledged, %lu resolved\n",
           am_count_of(o, "acknowledged"), am_count_of(o, "already_acknowledged"),
           am_count_of(o, "resolved"));
    if (am_count_of(o, "skipped") > 0)
        table_print_line(stdout, "%lu skipped: %s", am_count_of(o, "skipped"),
                         am_text_of(o, "skipped_because").p);
    if (am_text_of(o, "warning").n > 0)
        table_print_line(stdout, "%s", am_text_of(o, "warning").p);
    if (response->status == 202)
        printf("The change has not reached all nodes yet, so more pages may still be sent.\n");
}

/* Sends a GET request, or a POST request to acknowledge the digest if `body` is not NULL. */
static int request(const struct cli_args *a, const char *body,
                   void (*print)(const struct cli_response *response))
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct cli_http http;
    struct err err;
    uint64_t id;

    if (!digest_id_parse(str_from(a->args[0]), &id))
        return cli_fail("\"%s\" is not a digest ID; use the %d hexadecimal digits that follow "
                        "\"Digest\" in the message",
                        a->args[0], DIGEST_ID_N);
    if (cli_http_open(a, &http, &err) < 0 ||
        cli_http_call(&http, body != NULL ? "POST" : "GET",
                      cli_text("/api/v1/digests/%016lx%s", id, body != NULL ? "/ack" : ""), body,
                      &response, &err) < 0)
        return cli_fail("%s", err.text);
    if (response.status / 100 != 2 || response.json == NULL)
        return cli_fail("%s (status %ld)", cli_response_error(&response), response.status);
    if (http.json)
        objects_print_json(&response);
    else
        print(&response);
    if (am_count_of(response.json, "missing") > 0)
        cli_warn("this node does not know %lu of the digest's incidents; try again, or use the "
                 "node that sent the digest",
                 am_count_of(response.json, "missing"));
    return 0;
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
        .summary = "List the incidents of a digest",
        .text = "A digest is one message that pages for several incidents. Its ID is shown in\n"
                "the message and in the timeline of each incident.\n\n"
                "Example:\n"
                "  tocsinctl digest show 5be0c2a417d9f3c8",
        .sets = {CLI_SET(cli_http_options)},
        .run = run_show,
    },
    {
        .name = "digest ack",
        .args = "ID",
        .summary = "Acknowledge all incidents of a digest",
        .text = "Incidents that were not part of the digest are not affected. For a digest\n"
                "that an edge sent on standby, run the command against an edge of that site.\n\n"
                "Example:\n"
                "  tocsinctl digest ack 5be0c2a417d9f3c8 -c \"core switch failure\"",
        .sets = {CLI_SET(ack_options), CLI_SET(cli_http_options)},
        .run = run_ack,
    },
};

const struct cli_table cli_digests = {.commands = commands, .n = ARRAY_SIZE(commands)};
