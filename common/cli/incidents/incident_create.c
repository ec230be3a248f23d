/* Implements "tocsinctl incidents create". */
#include "common/base/json/json_fields.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/io/sys/clock_and_entropy.h"

#include <errno.h>
#include <stdio.h>

#define API "/api/v1/incidents"
/* Timeout for listing the global nodes. It is short because the page waits for the list. */
#define NODES_TIMEOUT_MS 3000

/* ---- The request ---- */

static int put_labels(struct json_writer *w, const struct cli_args *a, struct err *err)
{
    const char *text;

    json_key_object(w, "labels");
    for (size_t at = 0; (text = cli_next(a, "label", &at)) != NULL;) {
        struct str label = str_from(text);
        size_t equals = str_find_char(label, '=');

        if (equals == label.n)
            return err_set(err, -EINVAL, "invalid --label \"%s\": expected NAME=VALUE", text);
        json_key_str(w, str_sub(label, 0, equals));
        json_add_str(w, str_sub(label, equals + 1, label.n));
    }
    json_close_object(w);
    return 0;
}

static int make_request(struct buf *b, const struct cli_args *a, struct str key, struct err *err)
{
    struct json_writer w = {.out = b};
    int recipients = (cli_get(a, "to-team") != NULL) + (cli_get(a, "to-schedule") != NULL) +
                     (cli_get(a, "to-user") != NULL);

    if (recipients != 1)
        return err_set(err, -EINVAL,
                       "specify exactly one of --to-team, --to-schedule and --to-user");
    json_open_object(&w);
    JSON_PUT(&w, KV("title", a->args[0]), KV("idempotency_key", key));
    cli_put_option(&w, "team", a, "to-team");
    cli_put_option(&w, "schedule", a, "to-schedule");
    cli_put_option(&w, "user", a, "to-user");
    cli_put_option(&w, "description", a, "description");
    cli_put_option(&w, "severity", a, "severity");
    if (put_labels(&w, a, err) < 0)
        return -EINVAL;
    json_close_object(&w);
    return 0;
}

/* ---- Sending it ---- */

/* Returns whether the node has decided on the request. Otherwise the incident may or may not
 * exist, and err says why. */
static bool post(const struct cli_http *http, const char *body, struct cli_response *ret,
                 struct err *err)
{
    cli_response_clear(ret);
    if (cli_http_call(http, "POST", API, body, ret, err) < 0)
        return false;
    if (ret->status >= 500)
        (void)err_set(err, -EIO, "%s (status %ld)", cli_response_error(ret), ret->status);
    return ret->status < 500;
}

/* Tries each of the other nodes in `nodes`, which is a response that lists the global nodes. */
static bool post_elsewhere(const struct cli_http *http, struct json_object *nodes, const char *body,
                           struct cli_response *ret, struct err *err)
{
    JSON_EACH (am_list_of(nodes, "globals"), it) {
        struct str name = am_text_of(it.o, "name"), url = am_text_of(it.o, "url");
        struct cli_http other = *http;
        struct err invalid;

        if (str_eq(name, am_text_of(nodes, "node")) || !cli_http_is_safe_url(http, url) ||
            cli_http_set_url(&other, url, &invalid) < 0)
            continue;
        cli_warn("%s; retrying at global node " STR_FMT, err->text, STR_ARG(name));
        if (post(&other, body, ret, err))
            return true;
    }
    return false;
}

/* The list of nodes is fetched first, because the node may fail while it handles the request. */
static bool post_anywhere(const struct cli_http *http, const char *body, struct cli_response *ret,
                          struct err *err)
{
    struct cli_response nodes CLEARED_RESPONSE = {0};
    struct cli_http quick = *http;
    bool has_nodes;

    quick.timeout_ms = min_i64(http->timeout_ms, NODES_TIMEOUT_MS);
    has_nodes = cli_http_get(&quick, API "?limit=1", &nodes, err) == 0;
    return post(http, body, ret, err) ||
           (has_nodes && post_elsewhere(http, nodes.json, body, ret, err));
}

/* ---- The result ---- */

static void print_incident(const struct cli_response *response)
{
    struct str id = am_text_of(response->json, "id"), paging = am_text_of(response->json, "paging");

    if (am_flag_of(response->json, "created", true))
        table_print_line(stdout, "incident " STR_FMT ": created%s" STR_FMT, STR_ARG(id),
                         paging.n > 0 ? "; paging " : "", STR_ARG(paging));
    else
        table_print_line(stdout, "incident " STR_FMT ": already exists and is " STR_FMT,
                         STR_ARG(id), STR_ARG(am_text_of(response->json, "state")));
}

static int print_result(const struct cli_http *http, const struct cli_response *response)
{
    if (response->status == 404 || response->status == 405 || response->status == 410)
        return cli_fail("this node cannot create incidents; check that the URL points to a global "
                        "node");
    if ((response->status != 200 && response->status != 202) ||
        am_text_of(response->json, "id").n == 0)
        return cli_fail("%s (status %ld)", cli_response_error(response), response->status);
    if (http->json)
        objects_print_json(response);
    else
        print_incident(response);
    if (am_text_of(response->json, "suppressed").n > 0)
        cli_warn("no one is being paged, because a silence matches the incident");
    if (response->status == 202)
        cli_warn("no other global node or edge has confirmed the incident yet, so its escalation "
                 "may stop if this node fails");
    return 0;
}

static int run_create(const struct cli_args *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    const char *key = cli_get(a, "idempotency-key");
    struct buf body CLEARED = BUF_EMPTY;
    struct cli_http http;
    struct err err;

    if (key == NULL || key[0] == '\0')
        key = cli_text("%016lx", entropy_seed());
    if (make_request(&body, a, str_from(key), &err) < 0 || cli_http_open(a, &http, &err) < 0)
        return cli_fail("%s", err.text);
    if (post_anywhere(&http, body.p, &response, &err))
        return print_result(&http, &response);
    return cli_fail("%s; to retry without creating a duplicate, repeat the command at any "
                    "global node with --idempotency-key %s",
                    err.text, key);
}

static const struct cli_option options[] = {
    {.name = "to-team", .value = "TEAM", .once = true, .help = "Run this team's escalation policy"},
    {.name = "to-schedule",
     .value = "SCHEDULE",
     .once = true,
     .help = "Page the current on-call engineer of this schedule"},
    {.name = "to-user",
     .value = "USER",
     .once = true,
     .help = "Page this user according to their notification rules"},
    {.name = "description",
     .letter = 'd',
     .value = "TEXT",
     .help = "Details to include in the page, up to 1,000 bytes"},
    {.name = "severity",
     .value = "SEVERITY",
     .fallback = "critical",
     .help = "Severity of the incident: critical, error, warning or info"},
    {.name = "label",
     .value = "NAME=VALUE",
     .repeat = true,
     .help = "Label to add to the incident"},
    {.name = "idempotency-key",
     .value = "KEY",
     .help = "If you repeat the command with the same key, no second incident is created"},
};

static const struct cli_command commands[] = {
    {
        .name = "incidents create",
        .args = "TITLE",
        .summary = "Page a team, a schedule or a user without an alert",
        .text = "Creates a manual incident, which stays open until someone resolves it.\n"
                "Specify exactly one of --to-team, --to-schedule and --to-user. The page names\n"
                "you as the creator.\n\n"
                "If the user or the schedule's on-call engineer does not acknowledge, the\n"
                "incident escalates to the team that owns its labels. Without labels, that is\n"
                "normally the root team.\n\n"
                "If the global node fails during the request, the command retries at the other\n"
                "global nodes without creating a duplicate.\n\n"
                "Examples:\n"
                "  tocsinctl incidents create \"Checkout is down\" --to-team platform\n"
                "  tocsinctl incidents create \"Water leak\" --to-user bob -d \"Rack 4 in fra1\"",
        .sets = {CLI_SET(options), CLI_SET(cli_http_options)},
        .run = run_create,
    },
};

const struct cli_table cli_incident_create = {.commands = commands, .n = ARRAY_SIZE(commands)};
