/* The commands that change incidents are in incident_actions.c. */
#include "common/cli/incidents/incidents.h"
#include "common/base/json/json.h"
#include "common/cli/incidents/incident_text.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/time_args.h"

#include <stdio.h>
#include <unistd.h>

#define API "/api/v1/incidents"

/* Gives each inhibited incident the field "source", which is the ID of its first source. Returns
 * whether there is any such incident. */
static bool add_source_ids(struct json_object *list)
{
    bool any = false;

    JSON_EACH (list, it) {
        struct json_object *id = NULL;

        if (json_pointer_get(it.o, "/inhibited_by/0/id", &id) < 0)
            continue;
        (void)json_object_object_add(it.o, "source", json_object_get(id));
        any = true;
    }
    return any;
}

/* Appends the incident's detail to its title, as in "DiskFull (db)". */
static void complete_title(struct json_object *incident)
{
    struct str title = am_text_of(incident, "title"), detail = am_text_of(incident, "detail");

    if (detail.n == 0)
        return;
    objects_set_text(incident, "title", arena_fmt(cli_arena(), "%s (%s)", title.p, detail.p));
    json_object_object_del(incident, "detail");
}

static void use_display_detail(struct json_object *incident)
{
    if (json_object_object_get_ex(incident, "display_detail", NULL))
        objects_set_text(incident, "detail", am_text_of(incident, "display_detail"));
    json_object_object_del(incident, "display_detail");
}

/* Sets the title for a terminal, such as "DiskFull (db): db1, db2". Scripts get a title that does
 * not change with the incident's alerts, unless its detail is an exporter or too long. */
static void complete_title_with_subject(struct json_object *incident)
{
    struct str subject = am_text_of(incident, "subject");

    use_display_detail(incident);
    complete_title(incident);
    if (subject.n > 0)
        objects_set_text(
            incident, "title",
            arena_fmt(cli_arena(), "%s: %s", am_text_of(incident, "title").p, subject.p));
}

/* Appends the urgency to the severity if it is low, as in "warning (low urgency)". Scripts that
 * read the table get the plain severity. */
static void complete_severity(struct json_object *incident)
{
    const char *note =
        json_object_object_get_ex(incident, "deferred", NULL) ? "waiting" : "low urgency";

    if (str_eq_c(am_text_of(incident, "urgency"), "low") && isatty(STDOUT_FILENO))
        objects_set_text(
            incident, "severity",
            arena_fmt(cli_arena(), "%s (%s)", am_text_of(incident, "severity").p, note));
}

void incidents_print(struct json_object *list)
{
    static const struct object_column columns[] = {
        {"ID", {"id"}, .kind = TABLE_INCIDENT_ID},
        {"STATE", {"suppressed", "state"}},
        {"SEVERITY", {"severity"}},
        {"TEAM", {"team"}},
        {"SITES", {"affected_sites"}},
        {"OPENED", {"opened_at"}},
        {"ACKED BY", {"acked_by"}},
        {"TITLE", {"title"}},
        {"INHIBITED BY", {"source"}, .kind = TABLE_INCIDENT_ID},
    };
    size_t n = ARRAY_SIZE(columns) - (add_source_ids(list) ? 0 : 1);

    JSON_EACH (list, it) {
        if (isatty(STDOUT_FILENO) || json_object_object_get_ex(it.o, "display_detail", NULL))
            complete_title_with_subject(it.o);
        else
            complete_title(it.o);
        if (am_count_of(it.o, "folded_attached") > 0)
            objects_set_text(it.o, "title",
                             arena_fmt(cli_arena(), "(+%lu attached) %s",
                                       am_count_of(it.o, "folded_attached"),
                                       am_text_of(it.o, "title").p));
        complete_severity(it.o);
    }
    objects_print_table(list, columns, n, "no matching incidents");
}

/* Returns the listed cause of an attached incident that needs no response, or NULL. */
static struct json_object *fold_target(struct json_object *by_id, struct json_object *incident)
{
    struct json_object *cause =
        json_object_object_get(by_id, am_text_of(incident, "attached_to").p);

    if (cause == NULL || am_text_of(cause, "attached_to").n > 0 ||
        str_eq_c(am_text_of(cause, "state"), "resolved"))
        return NULL;
    return str_eq_c(am_text_of(incident, "state"), "triggered") ||
                   am_count_of(incident, "new_alerts") > 0
               ? NULL
               : cause;
}

/* Removes the incidents that are attached to a listed cause, and returns their number. */
static size_t fold_attached(struct json_object *list)
{
    struct json_object *by_id = json_object_new_object();
    size_t folded = 0;

    JSON_EACH (list, it)
        (void)json_object_object_add(by_id, am_text_of(it.o, "id").p, json_object_get(it.o));
    for (size_t n = am_length(list); n-- > 0;) {
        struct json_object *cause = fold_target(by_id, json_object_array_get_idx(list, n));

        if (cause == NULL)
            continue;
        (void)json_object_object_add(
            cause, "folded_attached",
            json_object_new_uint64(am_count_of(cause, "folded_attached") + 1));
        (void)json_object_array_del_idx(list, n, 1);
        folded++;
    }
    json_object_put(by_id);
    return folded;
}

/* Scripts that read the table get every incident. */
static void print_list(const struct cli_args *a, struct json_object *response,
                       struct json_object *list)
{
    size_t listed = am_length(list);
    size_t folded = isatty(STDOUT_FILENO) && !cli_on(a, "unfold") ? fold_attached(list) : 0;

    if (am_flag_of(response, "standby", false))
        cli_warn("this site is on standby, so only its own open incidents are listed");
    incidents_print(list);
    if (folded > 0)
        printf("%zu attached incident%s folded. Use --unfold to show all incidents.\n", folded,
               folded == 1 ? " is" : "s are");
    if (am_count_of(response, "matching") > listed)
        printf("Showing %zu of %lu incidents. Use --limit to show more.\n", listed,
               am_count_of(response, "matching"));
    objects_warn(response, "idle"); /* An edge explains why it is not on standby. */
}

/* The options of the list command. An option with a `value` is a switch. */
static const struct {
    const char *option, *parameter, *value;
} list_parameters[] = {
    {"state", "state", NULL}, {"team", "team", NULL},   {"site", "site", NULL},
    {"limit", "limit", NULL}, {"search", "q", NULL},    {"urgency", "urgency", NULL},
    {"order", "order", NULL}, {"mine", "mine", "true"}, {"subteams", "subteams", "true"},
};

static const char *list_parameter_value(const struct cli_args *a, size_t n)
{
    if (list_parameters[n].value == NULL)
        return cli_get(a, list_parameters[n].option);
    return cli_on(a, list_parameters[n].option) ? list_parameters[n].value : NULL;
}

static void warn_of_ignored_options(const struct cli_args *a, struct json_object *response)
{
    bool is_edge = json_object_object_get_ex(response, "standby", NULL);

    if (is_edge && (cli_on(a, "mine") || cli_on(a, "subteams")))
        cli_warn("an edge ignores --mine and --subteams");
}

static int run_list(const struct cli_args *a)
{
    struct json_object *list = NULL;
    struct cli_response response CLEARED_RESPONSE = {0};
    struct cli_http http;
    struct buf path CLEARED = BUF_EMPTY;
    struct go_time since = go_time_zero();
    struct err err;

    if (time_option(a, (struct time_context){.flag = "since", .past = true}, &since, &err) < 0)
        return cli_fail("%s", err.text);
    buf_add_fmt(&path, API);
    if (cli_get(a, "since") != NULL)
        cli_path_add_param(&path, "since", cli_rfc3339(since));
    for (size_t i = 0; i < ARRAY_SIZE(list_parameters); i++)
        cli_path_add_param(&path, list_parameters[i].parameter, list_parameter_value(a, i));
    if (cli_http_open(a, &http, &err) < 0 || cli_http_get(&http, path.p, &response, &err) < 0 ||
        json_get_array(response.json, "incidents", &list, &err) < 0)
        return cli_fail("%s", err.text);
    warn_of_ignored_options(a, response.json);
    if (http.json)
        objects_print_json(&response);
    else
        print_list(a, response.json, list);
    return 0;
}

/* Removes fields that are not useful to a reader. These are zero-based counters, values meant for
 * programs, facts that the timeline already describes, and counts that are 0. */
static void drop_details(struct json_object *o)
{
    static const char *const details[] = {"dedup_key", "phase", "round",  "step",   "notified",
                                          "by_link",   "you",   "called", "denied", "escalation"};
    static const char *const counts[] = {"stale_members", "members_left_out", "alerts_left_out",
                                         "inhibits_left_out", "timeline_left_out"};

    for (size_t i = 0; i < ARRAY_SIZE(details); i++)
        json_object_object_del(o, details[i]);
    if (json_object_object_get_ex(o, "snoozed_until", NULL)) /* Both fields have the same time. */
        json_object_object_del(o, "ack_ends_at");
    for (size_t i = 0; i < ARRAY_SIZE(counts); i++) {
        uint64_t n = 1;

        if (json_get_u64(o, counts[i], &n, NULL) == 0 && n == 0)
            json_object_object_del(o, counts[i]);
    }
}

/* Removes duplicate reports so that each alert is shown once. The API's list "members" has one
 * report for each edge that has the alert. */
static void drop_duplicate_reports(struct json_object *o)
{
    struct json_object *members = am_list_of(o, "members");

    if (members == NULL)
        return;
    for (size_t i = json_object_array_length(members); i-- > 0;) {
        if (json_object_object_get_ex(json_object_array_get_idx(members, i), "duplicate", NULL))
            (void)json_object_array_del_idx(members, i, 1);
    }
    if (json_object_object_get_ex(o, "alerts_left_out", NULL))
        json_object_object_del(o, "members_left_out");
}

static void print_lists(struct json_object *o)
{
    json_object_object_foreach(o, key, value)
    {
        if (objects_is_list(value))
            incident_print_section(key, value);
    }
}

static void print_incident(struct json_object *response)
{
    struct json_object *o = objects_unwrap(response, "incident");

    drop_duplicate_reports(o);
    drop_details(o);
    use_display_detail(o);
    complete_title(o);
    incident_print_status(o);
    incident_warn_if_unreachable(o);
    json_object_object_del(o, "unreachable");
    incident_print_context(response);
    incident_print_fields(o);
    print_lists(o);
    if (o != response)
        print_lists(response);
    objects_warn(response, "idle"); /* An edge explains why it is not on standby. */
}

static int run_show(const struct cli_args *a)
{
    const char *path = cli_text(API "/%s", cli_escape(str_from(a->args[0])));
    struct cli_response response CLEARED_RESPONSE = {0};
    struct cli_http http;
    struct err err;

    if (cli_http_open(a, &http, &err) < 0)
        return cli_fail("%s", err.text);
    if (cli_http_get(&http, path, &response, &err) < 0)
        return cli_fail("incident %s: %s", a->args[0], err.text);
    if (http.json)
        objects_print_json(&response);
    else
        print_incident(response.json);
    return 0;
}

static const struct cli_option list_options[] = {
    {.name = "state",
     .value = "STATE",
     .help = "Filter by state: triggered, acknowledged, resolved or open"},
    {.name = "team", .value = "TEAM", .help = "Show only incidents that this team owns"},
    {.name = "subteams", .help = "With --team, also show the incidents of its subteams"},
    {.name = "site", .value = "SITE", .help = "Show only incidents that affect this site"},
    {.name = "mine",
     .help = "Show only incidents that paged you, that you acknowledged, or that you were asked to "
             "respond to"},
    {.name = "since",
     .value = "TIME",
     .help = "Omit incidents that were resolved before this time, or a duration ago such as 7d"},
    {.name = "urgency", .value = "URGENCY", .help = "Filter by urgency: high or low"},
    {.name = "search",
     .value = "WORDS",
     .help = "Show only incidents with all of these words in their ID, title, subject, summary, "
             "team or "
             "sites"},
    {.name = "order",
     .value = "ORDER",
     .help = "Sort by newest (the default), or by priority for unacknowledged and severe incidents "
             "first"},
    {.name = "unfold",
     .help = "On a terminal, also list the incidents that are attached to a listed cause"},
    {.name = "limit", .value = "N", .help = "Maximum number of incidents to show (default: 500)"},
};

static const struct cli_command commands[] = {
    {
        .name = "incidents list",
        .summary = "List incidents",
        .text = "Lists incidents, newest first. An incident stays triggered until someone\n"
                "acknowledges it or it is resolved. Use --state open to list both triggered\n"
                "and acknowledged incidents.\n\n"
                "If all of an incident's alerts are suppressed, its state is shown as\n"
                "silenced, inhibited or muted, and its escalation is paused. If a rule in\n"
                "global.yml inhibits it, the column INHIBITED BY shows the source incident.\n\n"
                "Example:\n"
                "  tocsinctl incidents list --state open --team storage",
        .sets = {CLI_SET(list_options), CLI_SET(cli_http_options)},
        .run = run_list,
    },
    {
        .name = "incidents show",
        .args = "ID",
        .summary = "Show an incident with its alerts and timeline",
        .text = "Shows the incident's status and who will be paged next, followed by its\n"
                "alerts, acknowledgements, pages and timeline. You can shorten the ID to its\n"
                "first six or more characters.\n\n"
                "An alert is \"stale\" if it was firing when its edge became unreachable. A\n"
                "page is \"accepted\" once the receiver has accepted it for delivery.\n\n"
                "On a terminal, use -o extended to also see each alert's edge, fingerprint\n"
                "and update details, and the node that recorded each timeline entry.\n\n"
                "Example:\n"
                "  tocsinctl incidents show 4f1c0a9b",
        .sets = {CLI_SET(cli_http_options)},
        .run = run_show,
    },
};

const struct cli_table cli_incidents = {.commands = commands, .n = ARRAY_SIZE(commands)};
