/* Implements "tocsinctl heartbeats", which lists the heartbeat monitors of an edge or a global
 * node. */
#include "common/base/json/json.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/amtool_list_helpers.h"
#include "common/cli/lib/human_output.h"

#include <errno.h>

static const struct object_column columns[] = {{"HEARTBEAT", {"name"}},
                                               {"STATE", {"state"}},
                                               {"INTERVAL", {"every"}},
                                               {"LAST RECEIVED", {"last"}, "-", TABLE_EVENT_TIME}};

static int get(const struct am *am, struct cli_response *ret, struct err *err)
{
    /* Try the edge's path first, then the global node's. */
    int rc = cli_http_get(&am->http, "/api/tocsin/v1/heartbeats", ret, err);

    if (ret->status != 404)
        return rc;
    cli_response_clear(ret);
    *ret = (struct cli_response){0};
    rc = cli_http_get(&am->http, "/api/v1/heartbeats", ret, err);
    return ret->status == 404 || ret->status == 410
               ? err_set(err, -ENOTSUP, "this server does not support heartbeat monitors")
               : rc;
}

static bool any_missing(struct json_object *list)
{
    bool any = false;

    for (size_t i = 0; i < json_object_array_length(list); i++)
        any = any || str_eq_c(am_text_of(json_object_array_get_idx(list, i), "state"), "missing");
    return any;
}

static int run(const struct cli_args *a)
{
    struct cli_response response = {0};
    struct json_object *list = NULL;
    struct err err;
    struct am am;
    int rc = am_start(a, &am, &err);

    if (rc < 0)
        return cli_fail("%s", err.text);
    rc = get(&am, &response, &err);
    if (rc == 0)
        rc = json_get_array(response.json, "heartbeats", &list, &err);
    if (rc == 0 && list == NULL)
        rc = err_set(&err, -EIO, "the server's response has no \"heartbeats\" field");
    if (rc == 0 && am.output == AM_JSON)
        list_print_json(list);
    else if (rc == 0)
        objects_print_table(list, columns, ARRAY_SIZE(columns),
                            "no heartbeat monitors are configured");
    if (rc == 0 && any_missing(list))
        rc = 1;
    cli_response_clear(&response);
    am_close(&am);
    return rc < 0 ? cli_fail("%s", err.text) : rc;
}

static const struct cli_command commands[] = {
    {
        .name = "heartbeats",
        .summary = "List heartbeat monitors",
        .text = "Lists each heartbeat monitor with its state and the time of its last\n"
                "heartbeat. An edge monitors alerts that must arrive regularly, such as\n"
                "Watchdog. A global node monitors jobs that must check in regularly.\n\n"
                "Without --alertmanager.url, the command queries the global node that is set\n"
                "in TOCSIN_GLOBAL_URL or as global.url in tocsinctl.yml. If that file also sets\n"
                "alertmanager.url, select the global node with an empty --alertmanager.url=.\n\n"
                "The exit status is 1 if any heartbeat is missing.\n\n"
                "Example:\n"
                "  tocsinctl heartbeats --alertmanager.url http://edge-1:9093",
        .sets = {CLI_SET(am_options)},
        .settings = CLI_SETTINGS_AMTOOL,
        .run = run,
    },
};

const struct cli_table cli_heartbeats = {.commands = commands, .n = ARRAY_SIZE(commands)};
