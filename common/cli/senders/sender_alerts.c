/* The commands "sender alerts" and "sender resolve". */
#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_fields.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/senders/sender.h"

#include <stdio.h>

#define SENDERS_PATH "/api/tocsin/v1/senders"

static const struct object_column columns[] = {
    {"SENDER", {"sender"}},
    {"KEY", {"dedup_key"}},
    {"SEVERITY", {"severity"}},
    {"LAST TRIGGER", {"triggered_at"}, NULL, TABLE_EVENT_TIME},
    {"ALERT", {"alertname"}}};

static int print_alerts(const struct cli_response *response, struct err *err)
{
    struct json_object *list = NULL;
    uint64_t total = 0;

    if (JSON_GET(response->json, err, INTO_ARRAY("alerts", &list), INTO("total", &total)) < 0)
        return -EIO;
    objects_print_table(list, columns, ARRAY_SIZE(columns), "no open alerts from senders");
    if (list != NULL && total > json_object_array_length(list))
        cli_warn("showing %zu of %lu alerts; to list all of them, use \"tocsinctl alert query "
                 "sender=NAME\"",
                 json_object_array_length(list), total);
    return 0;
}

int sender_alerts_list_run(const struct cli_args *args)
{
    const char *sender = cli_escape(args->args_n > 0 ? str_from(args->args[0]) : STR_EMPTY);
    struct cli_response response CLEARED_RESPONSE = {0};
    struct err err;
    struct am am;

    if (am_start(args, &am, &err) < 0 ||
        cli_http_get(&am.http, cli_text(SENDERS_PATH "/alerts?sender=%s", sender), &response,
                     &err) < 0)
        return cli_fail(
            "%s", response.status == 404
                      ? "this server does not support senders; set --alertmanager.url to an edge"
                      : err.text);
    if (am.output == AM_JSON)
        objects_print_json(&response);
    else if (print_alerts(&response, &err) < 0)
        return cli_fail("%s", err.text);
    return 0;
}

static int post_resolve(const struct am *am, const char *body, uint64_t *ret_resolved,
                        uint64_t *ret_open, struct err *err)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    int rc = cli_http_call(&am->http, "POST", SENDERS_PATH "/resolve", body, &response, err);

    if (rc == 0 && (response.status != 200 || response.json == NULL))
        rc = err_set(err, -EIO, "%s", cli_response_error(&response));
    if (rc == 0)
        rc = JSON_GET(response.json, err, INTO("resolved", ret_resolved), INTO("open", ret_open));
    return rc;
}

int sender_resolve_run(const struct cli_args *args)
{
    struct buf body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &body};
    uint64_t total = 0, resolved = 0, open = 0;
    bool all = cli_on(args, "all");
    struct err err;
    struct am am;
    int rc;

    if (all == (args->args_n == 2))
        return cli_fail("specify either a deduplication key or --all");
    if (am_start(args, &am, &err) < 0)
        return cli_fail("%s", err.text);
    JSON_OBJECT(&w, KV("sender", args->args[0]), KV("dedup_key", all ? "" : args->args[1]),
                kv_bool("all", all));
    do {
        rc = post_resolve(&am, body.p, &resolved, &open, &err);
        total += resolved;
    } while (rc == 0 && all && open > 0 && resolved > 0);
    if (rc == 0 && am.output == AM_JSON)
        printf("{\"resolved\":%lu}\n", total);
    else if (rc == 0)
        printf("Resolved %lu %s.\n", total, total == 1 ? "alert" : "alerts");
    return rc < 0 ? cli_fail("%s", err.text) : 0;
}
