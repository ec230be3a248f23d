#include "common/cli/incidents/causes.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/cli/incidents/incidents.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"

#include <errno.h>
#include <stdio.h>

/* Sends a request about the incident in the first argument. It is a GET request if `body` is NULL.
 */
static int call(const struct cli_http *http, const struct cli_args *a, const char *name,
                const char *body, struct cli_response *ret, struct err *err)
{
    const char *path = cli_text("/api/v1/incidents/%s/%s", cli_escape(str_from(a->args[0])), name);

    if (cli_http_call(http, body != NULL ? "POST" : "GET", path, body, ret, err) < 0)
        return -EIO;
    if (ret->status == 200 || ret->status == 202)
        return 0;
    if (ret->status == 405)
        return err_set(err, -ENOTSUP, "an edge does not support this command; use a global node");
    return err_set(err, -EIO, "%s (status %ld)", cli_response_error(ret), ret->status);
}

static void warn_if_truncated(struct json_object *related)
{
    size_t listed = am_length(am_list_of(related, "incidents"));

    if (am_count_of(related, "matching") > listed)
        cli_warn("only %zu of %lu related incidents are included", listed,
                 am_count_of(related, "matching"));
}

static int run_related(const struct cli_args *a)
{
    static const struct object_column columns[] = {
        {"ID", {"id"}, .kind = TABLE_INCIDENT_ID},
        {"STATE", {"suppressed", "state"}},
        {"TEAM", {"team"}},
        {"RESPONDER", {"acked_by", "responder_names"}},
        {"TITLE", {"title"}},
        {"CAUSE", {"attached_to"}, .kind = TABLE_INCIDENT_ID},
        {"COMMENT", {"comment"}},
    };
    struct cli_response response CLEARED_RESPONSE = {0};
    struct cli_http http;
    struct err err;

    if (cli_http_open(a, &http, &err) < 0 || call(&http, a, "related", NULL, &response, &err) < 0)
        return cli_fail("%s", err.text);
    if (http.json)
        objects_print_json(&response);
    else
        objects_print_table(am_list_of(response.json, "incidents"), columns, ARRAY_SIZE(columns),
                            "no related incidents");
    warn_if_truncated(response.json);
    return 0;
}

/* ---- attaching ---- */

/* Removes the cause, the incidents that someone has attached to another cause, and those that are
 * not preselected. Returns the number of the last kind. */
static size_t keep_candidates(struct json_object *list, struct str cause, bool keeps_all)
{
    size_t unselected = 0;

    for (size_t n = am_length(list); n-- > 0;) {
        struct json_object *o = json_object_array_get_idx(list, n);
        struct str attached_to = am_text_of(o, "attached_to");
        bool is_candidate = !str_starts(am_text_of(o, "id"), cause) &&
                            (attached_to.n == 0 || str_starts(attached_to, cause));

        if (is_candidate && (keeps_all || am_flag_of(o, "preselected", false)))
            continue;
        unselected += is_candidate && am_text_of(o, "not_attachable").n == 0;
        (void)json_object_array_del_idx(list, n, 1);
    }
    return unselected;
}

/* Writes the related incidents after the user has confirmed them. Returns the exit status. */
static int put_related(struct json_writer *w, const struct cli_http *http, const struct cli_args *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct json_object *list;
    struct err err;

    if (http->json && !cli_on(a, "yes"))
        return cli_fail("cannot ask for confirmation with -o json; add --yes");
    if (call(http, a, "related", NULL, &response, &err) < 0)
        return cli_fail("%s", err.text);
    warn_if_truncated(response.json);
    list = am_list_of(response.json, "incidents");
    size_t unselected = keep_candidates(list, str_from(a->args[0]), cli_on(a, "all"));

    if (unselected > 0)
        cli_warn("left out %zu related incident%s that %s answered or also page%s for other "
                 "alerts; see \"tocsinctl incidents related %s\", and use --all or specify the IDs",
                 unselected, unselected == 1 ? "" : "s", unselected == 1 ? "is" : "are",
                 unselected == 1 ? "s" : "", a->args[0]);
    if (am_length(list) == 0)
        return cli_fail(
            "there are no %srelated incidents; specify the IDs of the incidents to attach",
            unselected > 0 ? "other " : "");
    json_key_array(w, "incidents");
    JSON_EACH (list, it)
        json_add_str(w, am_text_of(it.o, "id"));
    json_close_array(w);
    json_key_object(w, "viewed");
    JSON_EACH (list, it)
        json_put_nonempty(w, am_text_of(it.o, "id").p, am_text_of(it.o, "viewed"));
    json_close_object(w);
    if (cli_on(a, "yes"))
        return 0;
    incidents_print(list);
    if (cli_confirm(cli_text("Attach these incidents to %s?", a->args[0])))
        return 0;
    return cli_fail(
        "canceled, no incidents were changed; use --yes to skip the confirmation prompt");
}

static void print_attached(const char *cause, const struct cli_response *response)
{
    uint64_t n = am_count_of(response->json, "attached");

    printf("incident %s: acknowledged, and %lu incident%s attached to it\n", cause, n,
           n == 1 ? "" : "s");
    if (am_count_of(response->json, "unanswered_alerts") > 0)
        cli_warn("some alerts began after the incidents were listed, so they will still page");
    if (response->status == 202)
        cli_warn("the change has not reached all nodes yet, so more pages may still be sent");
}

static int run_attach(const struct cli_args *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct buf body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &body};
    struct cli_http http;
    struct err err;
    int rc;

    if (cli_http_open(a, &http, &err) < 0)
        return cli_fail("%s", err.text);
    json_open_object(&w);
    cli_put_option(&w, "duration", a, "for");
    cli_put_option(&w, "comment", a, "comment");
    if (a->args_n > 1) {
        json_key_array(&w, "incidents");
        for (size_t n = 1; n < a->args_n; n++)
            json_add_str(&w, str_from(a->args[n]));
        json_close_array(&w);
    } else if (put_related(&w, &http, a) != 0) {
        return 1;
    }
    json_close_object(&w);
    rc = call(&http, a, "attach", body.p, &response, &err);
    JSON_EACH (am_list_of(response.json, "skipped"), it)
        cli_warn("skipped incident %.8s: %s", am_text_of(it.o, "id").p,
                 am_text_of(it.o, "reason").p);
    if (rc < 0)
        return cli_fail("%s", err.text);
    if (http.json)
        objects_print_json(&response);
    else
        print_attached(a->args[0], &response);
    return 0;
}

/* ---- updates ---- */

static int run_update(const struct cli_args *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct buf body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &body};
    const char *text = a->args[1];
    struct cli_http http;
    struct err err;

    if (text[strspn(text, " \t\n")] == '\0')
        return cli_fail("the update must not be empty");
    JSON_OBJECT(&w, KV("comment", text));
    if (cli_http_open(a, &http, &err) < 0 || call(&http, a, "update", body.p, &response, &err) < 0)
        return cli_fail("%s", err.text);
    objects_warn(response.json, "warning");
    if (http.json)
        objects_print_json(&response);
    else
        printf("incident %s: update accepted\n", a->args[0]);
    return 0;
}

static const struct cli_option attach_options[] = {
    {.name = "for",
     .value = "DURATION",
     .fallback = "4h",
     .help = "Maximum time for which the incidents stay attached"},
    {.name = "comment",
     .letter = 'c',
     .value = "TEXT",
     .help = "Text to add to the message for the people who were paged"},
    {.name = "all",
     .help = "Without IDs, also attach the related incidents that are answered or have unrelated "
             "alerts"},
    {.name = "yes", .letter = 'y', .help = "Skip the list and the confirmation prompt"},
};

static const struct cli_command commands[] = {
    {
        .name = "incidents related",
        .args = "ID",
        .summary = "List the incidents that began together with an incident",
        .text = "Lists the incidents with firing alerts that began at the same site within\n"
                "5 minutes of one of the incident's alerts. It also lists the incident's\n"
                "attached incidents, and the causes of other outages at its sites.\n\n"
                "Example:\n"
                "  tocsinctl incidents related 4f1c0a9b",
        .sets = {CLI_SET(cli_http_options)},
        .run = run_related,
    },
    {
        .name = "incidents attach",
        .args = "CAUSE [ID...]",
        .summary = "Attach incidents to the incident that caused them",
        .text = "Acknowledges the cause, snoozes up to 500 other incidents, and notifies the\n"
                "people who were paged. An attached incident pages again if it gets a new\n"
                "alert, or if it is still firing 5 minutes after the cause has resolved.\n\n"
                "If you specify only the cause, the command lists the incidents whose\n"
                "unanswered alerts all began together with it, and asks for confirmation.\n\n"
                "Examples:\n"
                "  tocsinctl incidents attach 4f1c0a9b -c \"switch 3 is down\"\n"
                "  tocsinctl incidents attach 4f1c0a9b 77d2e01c 9be04a31 --for 8h",
        .sets = {CLI_SET(attach_options), CLI_SET(cli_http_options)},
        .run = run_attach,
    },
    {
        .name = "incidents update",
        .args = "ID TEXT",
        .summary = "Send an update to the people who were paged",
        .text = "Adds a note of up to 1,000 bytes to the incident, and sends it to each person\n"
                "and channel that was paged for the incident or for those attached to it, and\n"
                "to the people who are on call for their teams. An update never makes a phone\n"
                "call. After an update, the next one waits for a minute.\n\n"
                "Example:\n"
                "  tocsinctl incidents update 4f1c0a9b \"the spare switch is booting\"",
        .sets = {CLI_SET(cli_http_options)},
        .run = run_update,
    },
};

const struct cli_table cli_incident_causes = {.commands = commands, .n = ARRAY_SIZE(commands)};
