/* Implements "tocsinctl standby", which lists and tests the recipients of an edge's steps. */
#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/core/monitoring/findings.h"

static void print_summary(struct json_object *response)
{
    struct json_object *roster = am_object_of(response, "roster");
    int64_t age_ms = -1;
    bool active = false;

    (void)!JSON_GET(response, NULL, INTO("active", &active));
    table_print_line(stdout, "Site %s is %s.", am_text_of(response, "site").p,
                     active ? "on standby" : "not on standby");
    if (roster != NULL && JSON_GET(roster, NULL, INTO("age_ms", &age_ms)) == 0 && age_ms >= 0)
        table_print_line(stdout, "Roster: %s, updated %s ago, with shifts until %.10s",
                         am_text_of(roster, "state").p, findings_duration(cli_arena(), age_ms),
                         am_text_of(roster, "expires_at").p);
    else
        table_print_line(stdout, "Roster: %s", am_text_of(roster, "state").p);
}

static void print_last_drill(struct json_object *drill)
{
    if (drill == NULL) {
        puts("Last drill: never");
        return;
    }
    table_print_line(stdout, "Last drill: %s%s", am_text_of(drill, "sent_at").p,
                     am_flag_of(drill, "confirmed", false) ? "" : ", unconfirmed");
    if (am_text_of(drill, "last_confirmed_by").n > 0)
        table_print_line(stdout, "Last confirmed: %s by %s",
                         am_text_of(drill, "last_confirmed_at").p,
                         am_text_of(drill, "last_confirmed_by").p);
}

static struct str timing(struct json_object *recipient, int64_t after_ms)
{
    struct buf b = BUF_EMPTY;

    if (am_text_of(recipient, "skipped").n > 0)
        return arena_fmt(cli_arena(), "skipped because %s", am_text_of(recipient, "skipped").p);
    if (after_ms == 0)
        return STR("immediately");
    buf_add_str(&b, STR("after "));
    duration_add(&b, after_ms);
    return buf_take(&b, cli_arena());
}

static void add_step(struct table *t, struct json_object *step)
{
    static const char *const keys[] = {"schedule", "user", "receiver"};
    struct json_object *recipients = NULL;
    int64_t number = 0, after_ms = 0;

    (void)!JSON_GET(step, NULL, INTO("step", &number), INTO("after_ms", &after_ms),
                    INTO_ARRAY("recipients", &recipients));
    JSON_EACH (recipients, it) {
        table_add(t, arena_fmt(cli_arena(), "%ld", number));
        for (size_t n = 0; n < ARRAY_SIZE(keys); n++)
            table_add(t, am_text_of(it.o, keys[n]).n > 0 ? am_text_of(it.o, keys[n]) : STR("-"));
        table_add(t, timing(it.o, after_ms));
    }
}

static void print_steps(struct json_object *steps)
{
    static const char *const columns[] = {"STEP", "SCHEDULE", "USER", "RECEIVER", "PAGED"};
    struct table t;

    table_init(&t, columns, ARRAY_SIZE(columns));
    JSON_EACH (steps, it)
        add_step(&t, it.o);
    putchar('\n');
    if (t.n > 0)
        table_print(&t, stdout);
    else
        puts(
            "No standby steps are configured, so this edge pages no one while it is disconnected.");
    table_clear(&t);
}

static int run_show(const struct cli_args *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct json_object *steps = NULL;
    struct err err;
    struct am am;

    if (am_start(a, &am, &err) < 0 ||
        cli_http_get(&am.http, "/api/v1/standby", &response, &err) < 0 ||
        json_get_array(response.json, "steps", &steps, &err) < 0)
        return cli_fail("%s", response.status == 404 || response.status == 410
                                  ? "this server cannot list standby steps; set --alertmanager.url "
                                    "to an edge that has a federation file"
                                  : err.text);
    if (am.output == AM_JSON) {
        objects_print_json(&response);
        return 0;
    }
    print_summary(response.json);
    print_last_drill(am_object_of(response.json, "drill"));
    print_steps(steps);
    return 0;
}

static size_t count_accepted(struct json_object *results)
{
    size_t n = 0;

    JSON_EACH (results, it)
        n += am_flag_of(it.o, "accepted", false);
    return n;
}

static void print_results(struct json_object *results)
{
    static const char *const columns[] = {"USER", "RECEIVER", "INTEGRATION", "RESULT", "ERROR"};
    struct table t;

    table_init(&t, columns, ARRAY_SIZE(columns));
    JSON_EACH (results, it) {
        bool accepted = am_flag_of(it.o, "accepted", false);

        table_add(&t, am_text_of(it.o, "user").n > 0 ? am_text_of(it.o, "user") : STR("-"));
        table_add(&t, am_text_of(it.o, "receiver"));
        table_add(&t, am_text_of(it.o, "integration"));
        table_add_colored(&t, accepted ? STR("accepted") : STR("failed"),
                          accepted ? CLI_GREEN : CLI_RED);
        table_add(&t, am_text_of(it.o, "error"));
    }
    table_print(&t, stdout);
    table_clear(&t);
    puts(count_accepted(results) > 0
             ? "\nRun \"tocsinctl status\" to see whether a recipient has confirmed the drill."
             : "\nNo receiver accepted the drill. Check the receivers in the standby steps.");
}

static int run_drill(const struct cli_args *a)
{
    bool confirms = cli_get(a, "confirm") != NULL;
    struct cli_response response CLEARED_RESPONSE = {0};
    struct buf body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &body};
    struct json_object *results;
    struct err err;
    struct am am;

    json_open_object(&w);
    cli_put_option(&w, "code", a, "confirm");
    json_close_object(&w);
    if (am_start(a, &am, &err) < 0 ||
        cli_http_call(&am.http, "POST",
                      confirms ? "/api/v1/standby/drill/confirm" : "/api/v1/standby/drill", body.p,
                      &response, &err) < 0)
        return cli_fail("%s", err.text);
    if (response.status == 404 || response.status == 410)
        return cli_fail("this server has no drills; set --alertmanager.url to an edge");
    if (response.status != 200)
        return cli_fail("%s", cli_response_error(&response));
    results = am_list_of(response.json, "results");
    if (am.output == AM_JSON)
        objects_print_json(&response);
    else if (confirms)
        table_print_line(stdout, "The drill is confirmed by %s.",
                         am_text_of(am_object_of(response.json, "drill"), "last_confirmed_by").p);
    else
        print_results(results);
    if (confirms)
        return 0;
    return am_length(results) == 0 || count_accepted(results) < am_length(results);
}

static const struct cli_option drill_options[] = {
    {.name = "confirm", .value = "CODE", .help = "Confirm the drill that contains this code"},
};

static const struct cli_command commands[] = {
    {
        .name = "standby show",
        .summary = "Show whom an edge would page on standby",
        .text = "Lists the people and receivers that an edge would page now if it could not\n"
                "reach the global tier, and shows the age of its roster. The command also works\n"
                "while the site is disconnected.\n\n"
                "A roster is outdated after 2 days without an update. It expires after 35 days,\n"
                "and standby then pages the last shift of each schedule.\n\n"
                "Example:\n"
                "  tocsinctl standby show --alertmanager.url http://edge-1:9093",
        .sets = {CLI_SET(am_options)},
        .run = run_show,
    },
    {
        .name = "standby drill",
        .summary = "Send a test page through a site's standby path",
        .text =
            "The edge sends a test page to the first standby step that has recipients. The\n"
            "page may wake them. No incident is opened, and the site stays connected.\n\n"
            "To confirm a text from an SMS gateway, reply with its code. For other receivers,\n"
            "pass the page's code to --confirm at any edge of the group. Codes are valid for\n"
            "48 hours, or until the next drill. \"tocsinctl status\" shows the confirmation.\n\n"
            "An edge sends one drill per minute, to at most 32 recipients. The exit status is\n"
            "1 if any page failed.\n\n"
            "Examples:\n"
            "  tocsinctl standby drill --alertmanager.url http://edge-1:9093\n"
            "  tocsinctl standby drill --confirm 482107 --alertmanager.url http://edge-2:9093",
        .sets = {CLI_SET(drill_options), CLI_SET(am_options)},
        .run = run_drill,
    },
};

const struct cli_table cli_standby = {.commands = commands, .n = ARRAY_SIZE(commands)};
