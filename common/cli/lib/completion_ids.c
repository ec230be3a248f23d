/* Completes silence and incident IDs by querying the server. Requests use a short timeout, and
 * failures are silent. */
#include "common/base/json/json_fields.h"
#include "common/base/text/search.h"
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

static void limit_time(struct cli_http *http)
{
    http->timeout_ms = COMPLETION_TIMEOUT_MS;
    http->deadline_mono_ms = clock_mono_ms() + COMPLETION_TIMEOUT_MS;
}

int cli_complete_ids(const struct cli_args *a)
{
    struct str name = str_from(a->command->name);
    /* These commands also work on resolved incidents. */
    bool all = STR_IS_ONE_OF(name, "incidents show", "incidents note");
    struct cli_response response CLEARED_RESPONSE = {0};
    struct cli_http http;
    struct err err;
    struct am am;

    if (str_starts(name, STR("silence ")) && am_open(a, &am, &err) == 0 &&
        am_connect(a, &am, false, &err) == 0) {
        limit_time(&am.http);
        if (am_get(&am, "/silences", json_type_array, &response, &err) == 0)
            print_ids(response.json, false);
    } else if (str_starts(name, STR("incidents ")) && !str_eq_c(name, "incidents create") &&
               cli_http_open(a, &http, &err) == 0) {
        limit_time(&http);
        if (cli_http_get(&http, all ? "/api/v1/incidents" : "/api/v1/incidents?state=open",
                         &response, &err) == 0)
            print_ids(am_list_of(response.json, "incidents"), true);
    }
    return 0;
}
