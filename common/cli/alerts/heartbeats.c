/* Implements "tocsinctl heartbeats", which lists the heartbeat monitors of an edge or a global
 * node. */
#include "common/base/json/json.h"
#include "common/base/text/search.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/amtool_list_helpers.h"
#include "common/cli/lib/human_output.h"

#include <errno.h>

static const struct object_column columns[] = {{"HEARTBEAT", {"name"}},
                                               {"STATE", {"state"}},
                                               {"INTERVAL", {"every"}},
                                               {"LAST RECEIVED", {"last"}, "-", TABLE_EVENT_TIME},
                                               {"DEADLINE", {"deadline"}, NULL, TABLE_EVENT_TIME},
                                               {"SCHEDULE", {"schedule"}},
                                               {"FAILURE", {"failure_text"}}};
/* The columns that every node can fill. The others are shown only as far as a monitor needs them.
 */
#define COMMON_COLUMNS 4

static int get(const struct am *am, struct cli_response *ret, struct err *err)
{
    /* Try the edge's path first, then the global node's. */
    int rc = cli_http_get(&am->http, "/api/tocsin/v1/heartbeats", ret, err);

    if (ret->status != 404)
        return rc;
    cli_response_clear(ret);
    rc = cli_http_get(&am->http, "/api/v1/heartbeats", ret, err);
    return ret->status == 404 || ret->status == 410
               ? err_set(err, -ENOTSUP, "this server does not support heartbeat monitors")
               : rc;
}

static bool any_unhealthy(struct json_object *list)
{
    JSON_EACH (list, it) {
        if (STR_IS_ONE_OF(am_text_of(it.o, "state"), "missing", "failed"))
            return true;
    }
    return false;
}

/* Adds the fields that only the table uses. */
static void add_table_fields(struct json_object *monitor)
{
    struct json_object *failure = am_object_of(monitor, "failure");
    struct str message = am_text_of(failure, "message");

    if (am_text_of(monitor, "cron").n > 0)
        objects_set_text(monitor, "schedule",
                         arena_fmt(cli_arena(), "%s (%s, grace %s)", am_text_of(monitor, "cron").p,
                                   am_text_of(monitor, "time_zone").p,
                                   am_text_of(monitor, "grace").p));
    if (failure != NULL)
        objects_set_text(monitor, "failure_text", message.n > 0 ? message : STR("(no message)"));
}

static void print_table(struct json_object *list)
{
    size_t n = COMMON_COLUMNS;

    JSON_EACH (list, it) {
        if (json_object_is_type(it.o, json_type_object))
            add_table_fields(it.o);
        for (size_t i = n; i < ARRAY_SIZE(columns); i++) {
            if (am_text_of(it.o, columns[i].keys[0]).n > 0)
                n = i + 1;
        }
    }
    objects_print_table(list, columns, n, "no heartbeat monitors are configured");
}

static int run(const struct cli_args *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct json_object *list = NULL;
    struct err err;
    struct am am;

    if (am_start(a, &am, &err) < 0 || get(&am, &response, &err) < 0 ||
        json_get_array(response.json, "heartbeats", &list, &err) < 0)
        return cli_fail("%s", err.text);
    if (list == NULL)
        return cli_fail("the server's response has no \"heartbeats\" field");
    if (am.output == AM_JSON)
        list_print_json(list);
    else
        print_table(list);
    return any_unhealthy(list);
}

static const struct cli_option options[] = {
    {.name = "global.url", .value = "URL", .help = "Query this global node instead of an edge"},
};

static const struct cli_command commands[] = {
    {
        .name = "heartbeats",
        .summary = "List heartbeat monitors",
        .text = "Lists each heartbeat monitor with its state and the time of its last\n"
                "heartbeat. An edge monitors alerts that must arrive regularly, such as\n"
                "Watchdog. A global node monitors jobs that must check in regularly. For a\n"
                "job, the list also shows the next deadline, the cron schedule and the message\n"
                "of a reported failure.\n\n"
                "Without --alertmanager.url, the command queries the global node that is set\n"
                "in TOCSIN_GLOBAL_URL or as global.url in tocsinctl.yml. If that file also sets\n"
                "alertmanager.url, select the global node with --global.url.\n\n"
                "The exit status is 1 if any heartbeat is missing or any job has failed.\n\n"
                "Example:\n"
                "  tocsinctl heartbeats --alertmanager.url http://edge-1:9093",
        .sets = {CLI_SET(options), CLI_SET(am_options)},
        .run = run,
    },
};

const struct cli_table cli_heartbeats = {.commands = commands, .n = ARRAY_SIZE(commands)};
