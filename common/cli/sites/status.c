/* Implements "tocsinctl status", which has the exit statuses of a monitoring plugin, and
 * "tocsinctl receivers retest", which clears its finding about a failed delivery. */
#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/terminal.h"
#include "common/core/model/cert_identity.h"
#include "common/core/monitoring/findings.h"

#include <errno.h>
#include <stdio.h>

#define STATUS_UNKNOWN 3
#define RECEIVERS_SHOWN_MAX 20

/* In the order of the exit statuses. */
static const struct state {
    const char *name, *label;
    enum cli_color color;
} states[] = {{"ok", "OK", CLI_GREEN},
              {"warning", "WARNING", CLI_YELLOW},
              {"critical", "CRITICAL", CLI_RED},
              {"unknown", "UNKNOWN", CLI_YELLOW}};

static const struct state *state_of(struct json_object *o)
{
    size_t i = 0;

    while (i < STATUS_UNKNOWN && !str_eq_c(am_text_of(o, "state"), states[i].name))
        i++;
    return &states[i];
}

/* Receivers' errors come from other systems, so control characters are replaced. */
static void print_wrapped(const char *label, enum cli_color color, struct str text, size_t width)
{
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < text.n; i++)
        buf_add(&b, (unsigned char)text.p[i] < ' ' || text.p[i] == 0x7f ? " " : text.p + i, 1);
    printf("%s%s:%s ", cli_color(color), label, cli_color(CLI_PLAIN));
    terminal_print_wrapped(stdout, buf_str(&b), strlen(label) + 2, 2, width > 0 ? width : SIZE_MAX);
}

static void print_line(const char *label, enum cli_color color, struct str text)
{
    print_wrapped(label, color, text, terminal_width(stdout));
}

/* An action that ends with a command is not wrapped, so that the command can be copied. */
static void print_action(struct str text)
{
    print_wrapped("  Next", CLI_PLAIN, text,
                  str_contains(text, STR(": tocsinctl ")) ? 0 : terminal_width(stdout));
}

static void print_receivers(struct json_object *o)
{
    static const char *const columns[] = {"RECEIVER", "SENT FROM", "LAST DELIVERED"};
    struct json_object *list = am_list_of(o, "receivers");
    size_t n = am_length(list);
    int64_t checked_ms = 0;
    struct table t;

    if (n == 0 || time_parse(am_text_of(o, "checked_at"), &checked_ms, NULL) < 0)
        return;
    table_init(&t, columns, ARRAY_SIZE(columns));
    for (size_t i = 0; i < n && i < RECEIVERS_SHOWN_MAX; i++) {
        struct json_object *r = json_object_array_get_idx(list, i);
        int64_t at_ms = 0;

        (void)!time_parse(am_text_of(r, "last_delivered_at"), &at_ms, NULL);
        table_add(&t, am_text_of(r, "name"));
        table_add(&t, am_text_of(r, "site").n > 0 ? am_text_of(r, "site") : STR("global tier"));
        table_add(&t, at_ms > 0 ? arena_fmt(cli_arena(), "%s ago",
                                            findings_duration(cli_arena(), checked_ms - at_ms))
                                : STR("not since the last restart"));
    }
    printf("\n");
    table_print(&t, stdout);
    table_clear(&t);
    if (n > RECEIVERS_SHOWN_MAX)
        printf("Use -o json to list %zu more.\n", n - RECEIVERS_SHOWN_MAX);
}

static const char *age_of(struct json_object *o, const char *key, int64_t checked_ms)
{
    int64_t at_ms = 0;

    (void)!time_parse(am_text_of(o, key), &at_ms, NULL);
    return findings_duration(cli_arena(), max_i64(checked_ms - at_ms, 0));
}

static void add_drill(struct table *t, struct json_object *site, int64_t checked_ms)
{
    struct json_object *drill = am_object_of(site, "drill");
    struct str name = am_text_of(site, "site"), group = am_text_of(site, "group"), by;

    if (drill == NULL)
        return;
    by = am_text_of(drill, "last_confirmed_by");
    if (!str_eq_c(group, IDENTITY_GROUP_DEFAULT))
        name = arena_fmt(cli_arena(), "%s (group %s)", name.p, group.p);
    table_add(t, name);
    table_add(t, arena_fmt(cli_arena(), "%s ago%s", age_of(drill, "sent_at", checked_ms),
                           am_flag_of(drill, "confirmed", false) ? "" : ", unconfirmed"));
    table_add(t, by.n > 0 ? arena_fmt(cli_arena(), "%s ago by %s",
                                      age_of(drill, "last_confirmed_at", checked_ms), by.p)
                          : STR("never"));
}

static void print_drills(struct json_object *o)
{
    static const char *const columns[] = {"SITE", "LAST DRILL", "LAST CONFIRMED"};
    int64_t checked_ms = 0;
    struct table t;

    if (time_parse(am_text_of(o, "checked_at"), &checked_ms, NULL) < 0)
        return;
    table_init(&t, columns, ARRAY_SIZE(columns));
    JSON_EACH (am_list_of(o, "sites"), it)
        add_drill(&t, it.o, checked_ms);
    if (t.n > 0) {
        printf("\n");
        table_print(&t, stdout);
    }
    table_clear(&t);
}

static void print_answer(struct json_object *o)
{
    static const char *const columns[] = {"CHECK", "STATE", "DETAILS"};
    struct json_object *checks = am_list_of(o, "checks");
    struct table t;

    print_line(state_of(o)->label, state_of(o)->color, am_text_of(o, "summary"));
    JSON_EACH (am_list_of(o, "problems"), it) {
        printf("\n");
        print_line(state_of(it.o)->label, state_of(it.o)->color, am_text_of(it.o, "problem"));
        print_action(am_text_of(it.o, "action"));
    }
    JSON_EACH (am_list_of(o, "notes"), it) {
        printf("\n");
        print_line("NOTE", CLI_PLAIN, am_text_of(it.o, "note"));
        print_action(am_text_of(it.o, "action"));
    }
    table_init(&t, columns, ARRAY_SIZE(columns));
    JSON_EACH (checks, it) {
        table_add(&t, am_text_of(it.o, "title"));
        table_add_colored(&t, am_text_of(it.o, "state"), state_of(it.o)->color);
        table_add(&t, am_text_of(it.o, "summary"));
    }
    if (checks != NULL) {
        printf("\n");
        table_print(&t, stdout);
    }
    table_clear(&t);
    print_receivers(o);
    print_drills(o);
}

/* Prints an answer in the server's format for a check that could not run. */
static void print_failure(const struct cli_args *a, const char *error, long status)
{
    const char *action = status == 0
                             ? "Check the options, or ask another global node with --global.url."
                         : status == 404 ? "Check that --global.url is a global node."
                                         : "Fix this error, and check again.";
    struct json_object *o = NULL;
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    JSON_PUT(&w, KV("v", 1), KV("state", "unknown"), KV("summary", "Paging could not be checked."));
    json_key_array(&w, "problems");
    JSON_OBJECT(&w, KV("check", "nodes"), KV("state", "unknown"), KV("problem", error),
                KV("action", action));
    json_close_array(&w);
    json_close_object(&w);
    if (str_eq_c(str_from(cli_get(a, "output")), "json"))
        printf("%s\n", b.p);
    else if (json_parse_object(buf_str(&b), &o, NULL) == 0)
        print_answer(o);
    json_object_put(o);
    buf_clear(&b);
}

static int make_path(const struct cli_args *a, struct buf *path, struct err *err)
{
    const char *separator = "?expect=", *edge;

    buf_add_str(path, STR("/api/v1/status"));
    for (size_t at = 0; (edge = cli_next(a, "expect", &at)) != NULL; separator = ",") {
        struct str name = str_from(edge), site = STR_EMPTY;

        (void)str_split(&name, '/', &site);
        if (!identity_name_valid(site) || !identity_name_valid(name))
            return err_set(err, -EINVAL, "--expect: \"%s\" is not of the form SITE/EDGE", edge);
        buf_add_fmt(path, "%s%s", separator, edge);
    }
    return 0;
}

static int run_status(const struct cli_args *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct buf path CLEARED = BUF_EMPTY;
    struct cli_http http;
    struct err err;

    if (make_path(a, &path, &err) < 0 || cli_http_open(a, &http, &err) < 0 ||
        cli_http_get(&http, path.p, &response, &err) < 0) {
        print_failure(a, err.text, response.status);
        return STATUS_UNKNOWN;
    }
    if (http.json)
        objects_print_json(&response);
    else
        print_answer(response.json);
    return (int)(state_of(response.json) - states);
}

static int run_retest(const struct cli_args *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct buf body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &body};
    struct err err;
    struct am am;

    JSON_OBJECT(&w, KV("integration", a->args[0]));
    if (am_start(a, &am, &err) < 0 ||
        cli_http_call(&am.http, "POST", "/api/tocsin/v1/receivers/retest", body.p, &response,
                      &err) < 0)
        return cli_fail("%s", err.text);
    if (response.status != 200)
        return cli_fail("%s", cli_response_error(&response));
    if (am.output == AM_JSON)
        objects_print_json(&response);
    else if (am_flag_of(response.json, "accepted", false))
        print_line("OK", CLI_GREEN, STR("The receiver accepted the test notification."));
    else
        print_line("FAILED", CLI_RED, am_text_of(response.json, "error"));
    return !am_flag_of(response.json, "accepted", false);
}

static const struct cli_option retest_options[] = {
    {.name = "global.url", .value = "URL", .help = "Send from this global node instead of an edge"},
};

static const struct cli_option options[] = {
    {.name = "expect",
     .value = "SITE/EDGE",
     .help = "An edge that must be up, even if it has never connected",
     .repeat = true},
};

static const struct cli_command commands[] = {
    {
        .name = "status",
        .summary = "Check that paging works, without paging anyone",
        .text = "Checks all global nodes and edges, paging duty, standby, the configuration,\n"
                "certificates, storage, heartbeats, silences, schedules and receivers. Each edge\n"
                "also sends a probe, which takes the path of a critical alert and stops just\n"
                "before the delivery.\n\n"
                "Each problem is printed with the next thing to do. The exit status is 0 (OK),\n"
                "1 (warning), 2 (critical) or 3 (unknown), as for a monitoring plugin.",
        .sets = {CLI_SET(options), CLI_SET(cli_http_options)},
        .usage_status = STATUS_UNKNOWN,
        .run = run_status,
    },
    {
        .name = "receivers retest",
        .args = "INTEGRATION",
        .summary = "Make a node test a receiver that has failed",
        .text = "The node sends one test notification to an integration whose last delivery\n"
                "failed. If the integration accepts it, \"tocsinctl status\" stops reporting the\n"
                "failure. The notification reaches the real recipient, and may wake them.\n\n"
                "You need the admin role. The exit status is 1 if the test fails.\n\n"
                "Example:\n"
                "  tocsinctl receivers retest 'ann/sms/twilio[0]' --global.url https://g1:9193",
        .sets = {CLI_SET(retest_options), CLI_SET(am_options)},
        .run = run_retest,
    },
};

const struct cli_table cli_status = {.commands = commands, .n = ARRAY_SIZE(commands)};
