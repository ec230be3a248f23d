/* Completes silence and incident IDs by querying the server. Requests use a short timeout, and
 * failures are silent. */
#include "common/base/json/json_fields.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/command_framework.h"
#include "common/io/sys/clock_and_entropy.h"

#include <stdio.h>

#define COMPLETION_TIMEOUT_MS 2000 /* Short because the user is waiting at the prompt. */

static void print_ids(struct json_object *list, bool all)
{
    JSON_EACH (list, it) {
        struct json_object *status = json_find_nocase(it.o, "status");

        if (all || !str_eq_c(am_text_of(status, "state"), "expired"))
            printf(STR_FMT "\n", STR_ARG(am_text_of(it.o, "id")));
    }
}

static void print_silences(const struct cli_args *a)
{
    struct cli_response response = {0};
    struct err err;
    struct am am;

    if (am_open(a, &am, &err) < 0)
        return;
    if (am_connect(a, &am, false, &err) == 0) {
        am.http.timeout_ms = COMPLETION_TIMEOUT_MS;
        am.http.deadline_mono_ms = clock_mono_ms() + COMPLETION_TIMEOUT_MS;
        if (am_get(&am, "/silences", json_type_array, &response, &err) == 0)
            print_ids(response.json, false);
        cli_response_clear(&response);
    }
    am_close(&am);
}

/* Prints the IDs of open incidents. "incidents show" and "incidents note" also work on resolved
 * incidents, so they get all IDs. */
static void print_incidents(const struct cli_args *a)
{
    bool all = strcmp(a->command->name, "incidents show") == 0 ||
               strcmp(a->command->name, "incidents note") == 0;
    struct json_object *list = NULL;
    struct cli_response response = {0};
    struct cli_http http;
    struct err err;

    if (cli_http_open(a, &http, &err) < 0)
        return;
    http.timeout_ms = COMPLETION_TIMEOUT_MS;
    http.deadline_mono_ms = clock_mono_ms() + COMPLETION_TIMEOUT_MS;
    if (cli_http_get(&http, all ? "/api/v1/incidents" : "/api/v1/incidents?state=open", &response,
                     &err) == 0 &&
        json_get_array(response.json, "incidents", &list, &err) == 0)
        print_ids(list, true);
    cli_response_clear(&response);
    cli_http_close(&http);
}

void cli_complete_ids(const struct cli_args *a)
{
    if (strncmp(a->command->name, "silence ", strlen("silence ")) == 0)
        print_silences(a);
    else if (strncmp(a->command->name, "incidents ", strlen("incidents ")) == 0 &&
             strcmp(a->command->name, "incidents create") != 0)
        print_incidents(a);
}
