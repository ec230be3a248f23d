/* Implements the "tocsinctl incidents" commands that change incidents, such as ack, resolve and
 * note. They act either on the given IDs or on all incidents that match a filter. */
#include "common/core/model/incident_actions.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/cli/incidents/incidents.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/time_args.h"
#include "common/core/escalation/snooze.h"
#include "common/io/sys/clock_and_entropy.h"

#include <stdio.h>
#include <unistd.h>

#define API "/api/v1/incidents"
#define ID_MIN 6 /* Minimum number of hex digits that the server needs to find an incident. */

/* ---- Acting on one incident ---- */

/* Writes the command's own options as a JSON object, with enabled switches as true. The fields
 * "user" and "team" come from --to-user and --to-team, because --user is the login name and --team
 * filters incidents. */
static void put_options(struct json_writer *w, const struct cli_args *a)
{
    const struct cli_option_set *own = &a->command->sets[0];

    json_open_object(w);
    for (size_t i = 0; i < own->n; i++) {
        const struct cli_option *o = &own->options[i];
        const char *key = strncmp(o->name, "to-", 3) == 0 ? o->name + 3 : o->name;

        if (o->value == NULL && cli_on(a, o->name))
            json_put_bool(w, key, true);
        else if (o->value != NULL)
            cli_put_option(w, key, a, o->name);
    }
    json_close_object(w);
}

/* Prints the result of an action on one incident and returns the exit status. */
static int print_result(const char *id, const struct incident_verb *v,
                        const struct cli_response *response)
{
    struct buf unreachable CLEARED = BUF_EMPTY;
    struct str node = am_text_of(response->json, "unreachable_node");
    struct str paging = am_text_of(response->json, "paging");
    struct str warning = am_text_of(response->json, "warning");
    bool snoozes = strcmp(v->name, "snooze") == 0, acks = snoozes || strcmp(v->name, "ack") == 0;

    if (warning.n > 0)
        cli_warn("incident %s: " STR_FMT, id, STR_ARG(warning));
    if (response->status == 200) {
        printf("incident %s: %s%s" STR_FMT "\n", id, v->done, paging.n > 0 ? "; paging " : "",
               STR_ARG(paging));
        return 0;
    }
    JSON_EACH (am_list_of(response->json, "cut_off"), it)
        buf_add_fmt(&unreachable, "%s%s", unreachable.n > 0 ? ", " : "",
                    json_object_get_string(it.o));
    if (response->status == 202 && unreachable.n > 0 && (acks || strcmp(v->name, "resolve") == 0)) {
        printf("incident %s: %s, but the change has not reached %s (unreachable). If the edges "
               "there are on standby, they will keep paging until you also %s the "
               "incident on one of them.\n",
               id, v->done, unreachable.p, snoozes ? "snooze" : "acknowledge");
        return 0;
    }
    if (response->status == 202 && acks && node.n > 0) {
        printf("incident %s: %s, but global node " STR_FMT " is unreachable. If that node is still "
               "running, it may keep paging.\n",
               id, v->done, STR_ARG(node));
        return 0;
    }
    if (response->status == 202) {
        printf("incident %s: %s, but the global node with paging duty has not confirmed the change "
               "yet%s\n",
               id, v->done, acks ? ", so more pages may still be sent" : "");
        return 0;
    }
    /* Suggest --force only if the server's error mentions it. It would not help if the incident is
     * already resolved. */
    if (response->status == 409 && strcmp(v->name, "resolve") == 0 &&
        strstr(cli_response_error(response), "force") != NULL)
        return cli_fail("incident %s: %s (--force)", id, cli_response_error(response));
    return cli_fail("incident %s: %s (status %ld)", id, cli_response_error(response),
                    response->status);
}

static int change_one(const struct cli_http *http, const char *id, const struct incident_verb *v,
                      const char *body)
{
    const char *path = cli_text(API "/%s/%s", cli_escape(str_from(id)), v->name);
    struct cli_response response CLEARED_RESPONSE = {0};
    struct err err;

    if (cli_http_call(http, "POST", path, body, &response, &err) < 0)
        return cli_fail("incident %s: %s", id, err.text);
    if (!http->json || response.json == NULL)
        return print_result(id, v, &response);
    objects_print_json(&response);
    return response.status == 200 || response.status == 202 ? 0 : 1;
}

/* ---- Acting on all matching incidents ---- */

static bool wants_matching(const struct cli_args *a, size_t args_n)
{
    for (size_t i = 0; i < args_n; i++) {
        if (strpbrk(a->args[i], "=~{") != NULL)
            return true;
    }
    return cli_get(a, "team") != NULL || cli_get(a, "site") != NULL;
}

/* Builds the body of a bulk request. `only` restricts the request to the incidents that the user
 * confirmed. It is NULL for the dry run and with --yes. */
static void make_request(struct buf *b, const struct cli_args *a, size_t args_n,
                         const struct incident_verb *v, const char *action_body,
                         struct json_object *only, bool dry_run)
{
    struct json_writer w = {.out = b};
    uint64_t max_matches;

    json_open_object(&w);
    json_put_str(&w, "act", str_from(v->name));
    json_key_array(&w, "matchers");
    for (size_t i = 0; i < args_n; i++)
        json_add_str(&w, str_from(a->args[i]));
    json_close_array(&w);
    cli_put_option(&w, "team", a, "team");
    cli_put_option(&w, "site", a, "site");
    if (str_to_u64(str_from(cli_get(a, "most")), &max_matches))
        json_put_u64(&w, "most", max_matches);
    json_put_raw(&w, "with", str_from(action_body));
    if (only != NULL) {
        json_key_array(&w, "only");
        JSON_EACH (only, it)
            json_add_str(&w, am_text_of(it.o, "id"));
        json_close_array(&w);
    }
    json_put_bool(&w, "dry_run", dry_run);
    json_close_object(&w);
}

static int post(const struct cli_http *http, const char *body, struct cli_response *ret,
                struct json_object **ret_list, struct err *err)
{
    int rc = cli_http_call(http, "POST", API "/acts", body, ret, err);

    if (rc < 0)
        return rc;
    if (ret->json == NULL || json_get_array(ret->json, "incidents", ret_list, err) < 0 ||
        *ret_list == NULL)
        return err_set(err, -EIO, "%s (status %ld)", cli_response_error(ret), ret->status);
    return 0;
}

/* Prints the result for each incident of a bulk response. Some actions can only be decided by the
 * node that pages for the incident. Those are sent again individually, which follows the redirect
 * to that node. */
static int print_results(const struct cli_http *http, const struct incident_verb *v,
                         struct json_object *list, const char *action_body)
{
    int rc = 0;

    JSON_EACH (list, it) {
        struct cli_response response = {.status = 0};
        struct str id = STR_EMPTY;

        if (JSON_GET(it.o, NULL, INTO("id", &id), INTO("status", &response.status),
                     INTO_OBJECT("answer", &response.json)) < 0)
            continue;
        if (response.status != 202 && am_text_of(response.json, "url").n > 0)
            rc |= change_one(http, id.p, v, action_body);
        else
            rc |= print_result(id.p, v, &response);
    }
    return rc;
}

static int warn_unchanged(void)
{
    cli_warn("no incidents were changed, because none match or the action does not apply to "
             "them; check your selection with \"tocsinctl incidents list\"");
    return 0;
}

/* Applies the action to all matching incidents. Unless --yes is given, first lists them and asks
 * for confirmation, and then acts only on the listed ones. */
static int change_matching(const struct cli_http *http, const struct cli_args *a, size_t args_n,
                           const struct incident_verb *v, const char *action_body)
{
    struct buf body CLEARED = BUF_EMPTY;
    struct cli_response shown CLEARED_RESPONSE = {0}, response CLEARED_RESPONSE = {0};
    struct json_object *only = NULL, *list = NULL;
    struct err err;
    uint64_t max_matches;

    if (!str_to_u64(str_from(cli_get(a, "most")), &max_matches))
        return cli_fail("--most must be a positive integer");
    if (http->json && !cli_on(a, "yes"))
        return cli_fail("cannot ask for confirmation with -o json; add --yes");
    if (!cli_on(a, "yes")) {
        make_request(&body, a, args_n, v, action_body, NULL, true);
        if (post(http, body.p, &shown, &only, &err) < 0)
            return cli_fail("%s", err.text);
        incidents_print(only);
        if (am_length(only) == 0)
            return warn_unchanged();
        if (!cli_confirm(cli_text("%s %zu incident%s?", v->question, am_length(only),
                                  am_length(only) == 1 ? "" : "s")))
            return cli_fail(
                "canceled, no incidents were changed; use --yes to skip the confirmation prompt");
        buf_reset(&body);
    }
    make_request(&body, a, args_n, v, action_body, only, false);
    if (post(http, body.p, &response, &list, &err) < 0)
        return cli_fail("%s", err.text);
    if (http->json)
        objects_print_json(&response);
    else if (am_length(list) == 0)
        (void)printf("no matching incidents\n");
    if (http->json ? response.status != 200 && response.status != 202
                   : print_results(http, v, list, action_body) != 0)
        return 1;
    return am_length(list) == 0 ? warn_unchanged() : 0;
}

/* ---- Commands ---- */

/* Returns whether the text is an incident ID or ID prefix of at least `min_digits` hex digits. */
static bool is_id(const char *text, size_t min_digits)
{
    size_t n = strspn(text, "0123456789abcdefABCDEF");

    return n >= min_digits && text[n] == '\0';
}

/* Checks that all arguments look like IDs before any request is sent. Otherwise a note with
 * unquoted text would attach only its last word, and the other words would be treated as IDs. */
static int check_ids(const struct cli_args *a, size_t args_n, const struct incident_verb *v)
{
    bool notes = strcmp(v->name, "note") == 0;

    for (size_t i = 0; i < args_n; i++) {
        const char *text = a->args[i];

        if (is_id(text, notes && i > 0 ? ID_MIN : 1))
            continue;
        if (notes && i > 0)
            return cli_fail("\"%s\" is not an incident ID; if it is part of the note, put the "
                            "whole note in quotes",
                            text);
        return cli_fail("\"%s\" is not an incident ID (IDs are hexadecimal); to select incidents "
                        "by alert name, use a matcher such as 'alertname=\"%s\"'",
                        text, text);
    }
    return 0;
}

/* Applies the action to the incidents selected by the arguments. Continues with the other incidents
 * if one fails. */
static int change(const struct cli_args *a, size_t args_n, const struct incident_verb *v,
                  const char *action_body)
{
    struct cli_http http;
    struct err err;
    int status = 0;

    if (args_n == 0 && !wants_matching(a, 0))
        return cli_fail("no incidents selected; specify incident IDs, matchers, --team or --site");
    if (!wants_matching(a, args_n) && check_ids(a, args_n, v) != 0)
        return 1;
    if (cli_http_open(a, &http, &err) < 0)
        return cli_fail("%s", err.text);
    if (wants_matching(a, args_n))
        return change_matching(&http, a, args_n, v, action_body);
    for (size_t i = 0; i < args_n; i++)
        status |= change_one(&http, a->args[i], v, action_body);
    return status;
}

static int change_by_options(const struct cli_args *a, const struct incident_verb *v)
{
    struct buf action_body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &action_body};

    put_options(&w, a);
    return change(a, a->args_n, v, action_body.p);
}

/* Runs a command whose last word is the name of its action. */
static int run_action(const struct cli_args *a)
{
    return change_by_options(a, incident_verb_find(str_from(strchr(a->command->name, ' ') + 1)));
}

static int run_snooze(const struct cli_args *a)
{
    struct buf action_body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &action_body};
    bool has_duration = cli_get(a, "for") != NULL;
    const char *flag = has_duration ? "for" : "until", *end;
    struct incident_verb verb = *incident_verb_find(STR("snooze"));
    struct go_time until = {0};
    int64_t duration_ms;
    struct err err;

    if (has_duration == (cli_get(a, "until") != NULL))
        return cli_fail("specify either --for DURATION or --until TIME");
    if (time_option(a, (struct time_context){.flag = "until"}, &until, &err) < 0)
        return cli_fail("%s", err.text);
    end = has_duration ? cli_get(a, "for") : cli_rfc3339(until);
    json_open_object(&w);
    json_put_str(&w, has_duration ? "duration" : "until", str_from(end));
    cli_put_option(&w, "comment", a, "comment");
    json_close_object(&w);
    /* Check the request here too, so that an error is reported once and before any prompt. */
    if (snooze_parse_request(buf_str(&action_body), clock_wall_ms(), &duration_ms, &err) < 0)
        return cli_fail("--%s: %s", flag, err.text);
    verb.done = cli_text("snoozed %s %s or until the incident resolves", flag, end);
    return change(a, a->args_n, &verb, action_body.p);
}

static int run_note(const struct cli_args *a)
{
    struct buf action_body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &action_body};
    const char *text = a->args[a->args_n - 1];

    if (text[strspn(text, " \t\n")] == '\0')
        return cli_fail("the note must not be empty");
    JSON_OBJECT(&w, KV("comment", text));
    return change(a, a->args_n - 1, incident_verb_find(STR("note")), action_body.p);
}

static int run_page(const struct cli_args *a)
{
    if (cli_get(a, "to-user") == NULL && cli_get(a, "to-schedule") == NULL &&
        cli_get(a, "to-team") == NULL)
        return cli_fail("no responder specified; use --to-user, --to-schedule or --to-team");
    return change_by_options(a, incident_verb_find(STR("responders")));
}

static int run_reassign(const struct cli_args *a)
{
    if (cli_get(a, "to-user") == NULL && cli_get(a, "to-team") == NULL)
        return cli_fail("no new owner specified; use --to-team or --to-user");
    return run_action(a);
}

#define URGENCY \
    { \
        .name = "urgency", .value = "high", \
        .help = "Raise the incident's urgency, so that pages can wake people" \
    }
#define COMMENT \
    { \
        .name = "comment", .letter = 'c', .value = "TEXT", \
        .help = "Comment to add to the incident's timeline" \
    }
static const struct cli_option comment_options[] = {COMMENT};
static const struct cli_option escalate_options[] = {COMMENT, URGENCY};
static const struct cli_option snooze_options[] = {
    {.name = "for", .value = "DURATION", .help = "Duration of the snooze, such as 30m, 2h or 1d"},
    {.name = "until",
     .value = "TIME",
     .help = "End of the snooze, such as 09:00 or \"2026-01-31 09:00\""},
    COMMENT,
};
static const struct cli_option page_options[] = {
    {.name = "to-user",
     .value = "USER",
     .once = true,
     .help = "Page this user according to their notification rules"},
    {.name = "to-schedule",
     .value = "SCHEDULE",
     .once = true,
     .help = "Page the current on-call engineer of this schedule"},
    {.name = "to-team",
     .value = "TEAM",
     .once = true,
     .help = "Page the first step of this team's escalation policy"},
    COMMENT,
    URGENCY,
};
static const struct cli_option reassign_options[] = {
    {.name = "to-team",
     .value = "TEAM",
     .once = true,
     .help = "Team that becomes the owner of the incident"},
    {.name = "to-user", .value = "USER", .once = true, .help = "User to assign the incident to"},
    COMMENT,
    URGENCY,
};
static const struct cli_option resolve_options[] = {
    COMMENT,
    {.name = "force", .help = "Resolve the incident even if an alert is still firing"},
};
static const struct cli_option matching_options[] = {
    {.name = "team", .value = "TEAM", .help = "Select the open incidents that this team owns"},
    {.name = "site", .value = "SITE", .help = "Select the open incidents that affect this site"},
    {.name = "most",
     .value = "N",
     .fallback = "100",
     .help = "Make no changes if more than N incidents match"},
    {.name = "yes", .letter = 'y', .help = "Skip the list of matches and the confirmation prompt"},
};

#define SELECTION_HELP \
    "You can shorten an ID to its first six or more characters. Instead of IDs,\n" \
    "you can use matchers, --team or --site to select open incidents. Matchers\n" \
    "select the incidents that have a matching firing alert. The command then\n" \
    "lists the incidents and asks for confirmation, unless you use --yes. To\n" \
    "acknowledge, snooze or resolve a suppressed incident, you must use its ID."

static const struct cli_command commands[] = {
    {
        .name = "incidents ack",
        .args = "ID|MATCHER...",
        .summary = "Acknowledge incidents and stop their escalation",
        .text = "Acknowledging an incident stops its escalation and shows others that you are\n"
                "working on it. The acknowledgement is recorded under the user you are logged\n"
                "in as. New alerts that join the incident later can page you again.\n\n"
                "You can send the request to any global node, or to an edge that is on\n"
                "standby. If the acknowledgement is saved but the node with paging duty has\n"
                "not confirmed it yet, the command says so and still exits with status "
                "0.\n\n" SELECTION_HELP "\n\n"
                "Examples:\n"
                "  tocsinctl incidents ack 4f1c0a9b -c \"looking into it\"\n"
                "  tocsinctl incidents ack --team storage alertname=DiskFull",
        .sets = {CLI_SET(comment_options), CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .run = run_action,
    },
    {
        .name = "incidents snooze",
        .args = "ID|MATCHER...",
        .summary = "Acknowledge incidents for a limited time",
        .text =
            "Acknowledges the incident for a duration (--for) or until a time (--until),\n"
            "up to a maximum of 7 days. If the incident is still open when the snooze\n"
            "ends, its escalation policy restarts at the first step. To change the end of\n"
            "a snooze, snooze the incident again.\n\n"
            "You can send the request to any global node, or to an edge that is on\n"
            "standby. A time without a zone is in your local time zone.\n\n" SELECTION_HELP "\n\n"
            "Examples:\n"
            "  tocsinctl incidents snooze 4f1c0a9b --for 2h -c \"waiting for the rebuild\"\n"
            "  tocsinctl incidents snooze --team storage alertname=DiskFull --until 09:00",
        .sets = {CLI_SET(snooze_options), CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .run = run_snooze,
    },
    {
        .name = "incidents note",
        .args = "ID|MATCHER... TEXT",
        .summary = "Add a note to incidents",
        .text =
            "Adds a note of up to 1,000 bytes to the incident's timeline on all global\n"
            "nodes, under the user you are logged in as. You can also add a note to a\n"
            "resolved incident, or through an edge that is on standby.\n\n" SELECTION_HELP "\n\n"
            "Example:\n"
            "  tocsinctl incidents note 4f1c0a9b \"replaced the disk in rack 4\"",
        .sets = {{.n = 0}, CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .run = run_note,
    },
    {
        .name = "incidents unack",
        .args = "ID|MATCHER...",
        .summary = "Unacknowledge incidents and resume paging",
        .text = "Removes all acknowledgements from the incident and restarts its escalation\n"
                "policy. If necessary, the request is forwarded to the global node that has\n"
                "paging duty.\n\n" SELECTION_HELP "\n\n"
                "Example:\n"
                "  tocsinctl incidents unack 4f1c0a9b -c \"I cannot get to this in time\"",
        .sets = {CLI_SET(comment_options), CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .run = run_action,
    },
    {
        .name = "incidents takeback",
        .args = "ID|MATCHER...",
        .summary = "Take incidents back from their cause",
        .text = "Acknowledges an attached incident and ends its attachment, so that it does not\n"
                "page when the cause is resolved. Acknowledging or snoozing alone leaves the\n"
                "incident attached.\n\n" SELECTION_HELP "\n\n"
                "Example:\n"
                "  tocsinctl incidents takeback 77d2e01c -c \"the disk has failed too\"",
        .sets = {CLI_SET(comment_options), CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .run = run_action,
    },
    {
        .name = "incidents escalate",
        .args = "ID|MATCHER...",
        .summary = "Escalate incidents to the next step immediately",
        .text = "Pages the next step of the escalation policy without waiting, and the policy\n"
                "continues from that step. If the incident was acknowledged, the\n"
                "acknowledgement is removed. The escalation ignores silences, inhibitions and\n"
                "support hours until someone acknowledges. If you raise the urgency, the\n"
                "policy starts again instead.\n\n" SELECTION_HELP "\n\n"
                "Example:\n"
                "  tocsinctl incidents escalate 4f1c0a9b -c \"need help from the team lead\"",
        .sets = {CLI_SET(escalate_options), CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .run = run_action,
    },
    {
        .name = "incidents page",
        .args = "ID|MATCHER...",
        .summary = "Add a responder to incidents",
        .text = "Pages an additional user, schedule or team. Specify exactly one of\n"
                "--to-user, --to-schedule and --to-team. The incident's own escalation\n"
                "continues unchanged.\n\n"
                "The responder is paged until they acknowledge the incident, or until another\n"
                "member of the requested team or schedule does.\n\n" SELECTION_HELP "\n\n"
                "Example:\n"
                "  tocsinctl incidents page 4f1c0a9b --to-team network -c \"packet loss\"",
        .sets = {CLI_SET(page_options), CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .run = run_page,
    },
    {
        .name = "incidents reassign",
        .args = "ID|MATCHER...",
        .summary = "Reassign incidents to another team or a user",
        .text = "Removes all acknowledgements and immediately pages the new owner. For a\n"
                "team, the first step of its escalation policy is paged. A user is paged\n"
                "according to their notification rules.\n\n"
                "You must be a member of the current team or a team above it. If the\n"
                "configuration has no \"access\" section, you can also reassign any incident\n"
                "to yourself or to your own team.\n\n" SELECTION_HELP "\n\n"
                "Example:\n"
                "  tocsinctl incidents reassign 4f1c0a9b --to-team storage",
        .sets = {CLI_SET(reassign_options), CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .run = run_reassign,
    },
    {
        .name = "incidents resolve",
        .args = "ID|MATCHER...",
        .summary = "Resolve incidents manually",
        .text = "An incident normally resolves automatically when its last alert resolves. If\n"
                "one of its alerts is still firing, this command fails unless you use\n"
                "--force. If necessary, the request is forwarded to the global node that has\n"
                "paging duty.\n\n" SELECTION_HELP "\n\n"
                "Example:\n"
                "  tocsinctl incidents resolve 4f1c0a9b --force -c \"host was decommissioned\"",
        .sets = {CLI_SET(resolve_options), CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .run = run_action,
    },
};

const struct cli_table cli_incident_actions = {.commands = commands, .n = ARRAY_SIZE(commands)};
