/* Implements the "tocsinctl incidents" commands that change incidents, such as ack, resolve and
 * note. They act either on the given IDs or on all incidents that match a filter. */
#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_fields.h"
#include "common/cli/incidents/incidents.h"
#include "common/cli/lib/human_output.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#define API "/api/v1/incidents"
#define ID_MIN 6 /* Minimum number of hex digits that the server needs to find an incident. */

struct action {
    const char *name; /* Last path segment of the API endpoint. */
    const char *done, *question;
};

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
        else if (o->value != NULL && cli_get(a, o->name) != NULL)
            json_put_str(w, key, str_from(cli_get(a, o->name)));
    }
    json_close_object(w);
}

/* Appends the unreachable sites that the action has not been delivered to, such as "ams1, fra1".
 * Appends nothing if there are none. */
static void add_unreachable_sites(struct buf *b, struct json_object *response)
{
    struct json_object *sites = NULL;

    if (response == NULL || json_get_array(response, "cut_off", &sites, NULL) < 0)
        return;
    JSON_EACH (sites, it)
        buf_add_fmt(b, "%s%s", b->n > 0 ? ", " : "", json_object_get_string(it.o));
}

/* Prints the result of an action on one incident and returns the exit status. */
static int print_result(const char *id, const struct action *v, const struct cli_response *response)
{
    struct buf unreachable CLEARED = BUF_EMPTY;

    if (response->status == 200) {
        printf("incident %s: %s\n", id, v->done);
        return 0;
    }
    add_unreachable_sites(&unreachable, response->json);
    if (response->status == 202 && unreachable.n > 0 &&
        (strcmp(v->name, "ack") == 0 || strcmp(v->name, "resolve") == 0)) {
        printf("incident %s: %s, but not at %s, which is cut off: if its edges page, they go on; "
               "acknowledge there, too\n",
               id, v->done, unreachable.p);
        return 0;
    }
    if (response->status == 202) {
        printf("incident %s: %s, but the node that pages does not know yet%s\n", id, v->done,
               strcmp(v->name, "ack") == 0 ? "; a step may still be sent" : "");
        return 0;
    }
    /* Suggest --force only if the server's error mentions it. It would not help if the incident is
     * already resolved. */
    if (response->status == 409 && strcmp(v->name, "resolve") == 0 &&
        strstr(cli_response_error(response), "force") != NULL)
        return cli_fail("incident %s: %s (give --force)", id, cli_response_error(response));
    return cli_fail("incident %s: %s (status %ld)", id, cli_response_error(response),
                    response->status);
}

static int change_one(const struct cli_http *http, const char *id, const struct action *v,
                      const char *body)
{
    struct cli_response response;
    struct buf path CLEARED = BUF_EMPTY;
    struct err err;
    int rc;

    buf_add_fmt(&path, API "/");
    url_escape(&path, str_from(id), "");
    buf_add_fmt(&path, "/%s", v->name);
    if (cli_http_call(http, "POST", path.p, body, &response, &err) < 0) {
        rc = cli_fail("incident %s: %s", id, err.text);
    } else if (http->json && response.json != NULL) {
        objects_print_json(&response);
        rc = response.status == 200 || response.status == 202 ? 0 : 1;
    } else {
        rc = print_result(id, v, &response);
    }
    cli_response_clear(&response);
    return rc;
}

/* ---- Acting on all matching incidents ---- */

static bool is_matcher(const char *text)
{
    return strpbrk(text, "=~{") != NULL;
}

static bool wants_matching(const struct cli_args *a, size_t args_n)
{
    for (size_t i = 0; i < args_n; i++) {
        if (is_matcher(a->args[i]))
            return true;
    }
    return cli_get(a, "team") != NULL || cli_get(a, "site") != NULL;
}

/* Builds the body of a bulk request. `only` restricts the request to the incidents that the user
 * confirmed. It is NULL for the dry run and with --yes. */
static void make_request(struct buf *b, const struct cli_args *a, size_t args_n,
                         const struct action *v, const char *action_body, struct json_object *only,
                         bool dry_run)
{
    static const char *const filters[] = {"team", "site"};
    struct json_writer w = {.out = b};
    uint64_t max_matches;

    json_open_object(&w);
    json_put_str(&w, "act", str_from(v->name));
    json_key_array(&w, "matchers");
    for (size_t i = 0; i < args_n; i++)
        json_add_str(&w, str_from(a->args[i]));
    json_close_array(&w);
    for (size_t i = 0; i < ARRAY_SIZE(filters); i++) {
        if (cli_get(a, filters[i]) != NULL)
            json_put_str(&w, filters[i], str_from(cli_get(a, filters[i])));
    }
    if (str_to_u64(str_from(cli_get(a, "most")), &max_matches))
        json_put_u64(&w, "most", max_matches);
    json_key(&w, "with");
    json_add_raw(&w, str_from(action_body));
    if (only != NULL) {
        json_key_array(&w, "only");
        JSON_EACH (only, it) {
            struct str id = STR_EMPTY;

            if (json_get_str(it.o, "id", &id, NULL) == 0)
                json_add_str(&w, id);
        }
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

static bool confirm(const struct action *v, size_t n)
{
    char line[16] = "";

    /* Print the incident list before the prompt, even if the output is redirected. */
    (void)fflush(stdout);
    (void)fprintf(stderr, "%s %zu incident%s? [y/N] ", v->question, n, n == 1 ? "" : "s");
    return fgets(line, sizeof(line), stdin) != NULL && (line[0] == 'y' || line[0] == 'Y');
}

/* Prints the result for each incident of a bulk response. Some actions can only be decided by the
 * node that pages for the incident. Those are sent again individually, which follows the redirect
 * to that node. */
static int print_results(const struct cli_http *http, const struct action *v,
                         struct json_object *list, const char *action_body)
{
    int rc = 0;

    JSON_EACH (list, it) {
        struct cli_response response = {.status = 0};
        struct str id = STR_EMPTY, url = STR_EMPTY;
        int64_t status = 0;

        if (JSON_GET(it.o, NULL, INTO("id", &id), INTO("status", &status),
                     INTO_OBJECT("answer", &response.json)) < 0)
            continue;
        response.status = (long)status;
        if (status != 202 && response.json != NULL)
            (void)!json_get_str(response.json, "url", &url, NULL);
        if (url.n > 0)
            rc |= change_one(http, id.p, v, action_body);
        else
            rc |= print_result(id.p, v, &response);
    }
    return rc;
}

/* Applies the action to all matching incidents. Unless --yes is given, first lists them and asks
 * for confirmation, and then acts only on the listed ones. */
static int change_matching(const struct cli_http *http, const struct cli_args *a, size_t args_n,
                           const struct action *v, const char *action_body)
{
    struct buf body CLEARED = BUF_EMPTY;
    struct cli_response shown = {.status = 0}, response = {.status = 0};
    struct json_object *only = NULL, *list = NULL;
    struct err err;
    uint64_t max_matches;
    int rc = 0;

    if (!str_to_u64(str_from(cli_get(a, "most")), &max_matches))
        return cli_fail("--most is a number");
    if (http->json && !cli_on(a, "yes"))
        return cli_fail("-o json asks nobody: give --yes");
    if (!cli_on(a, "yes")) {
        make_request(&body, a, args_n, v, action_body, NULL, true);
        rc = post(http, body.p, &shown, &only, &err);
        if (rc == 0)
            incidents_print(only);
        if (rc == 0 && json_object_array_length(only) > 0 &&
            !confirm(v, json_object_array_length(only)))
            rc = err_set(&err, -ECANCELED, "nothing was done (--yes asks nobody)");
        buf_reset(&body);
    }
    if (rc == 0 && (only == NULL || json_object_array_length(only) > 0)) {
        make_request(&body, a, args_n, v, action_body, only, false);
        rc = post(http, body.p, &response, &list, &err);
        if (rc == 0 && http->json) {
            objects_print_json(&response);
            rc = response.status == 200 || response.status == 202 ? 0 : 1;
        } else if (rc == 0 && json_object_array_length(list) == 0)
            (void)printf("no incidents\n");
        else if (rc == 0 && print_results(http, v, list, action_body) != 0)
            rc = 1;
    }
    cli_response_clear(&shown);
    cli_response_clear(&response);
    return rc < 0 ? cli_fail("%s", err.text) : rc;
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
static int check_ids(const struct cli_args *a, size_t args_n, const struct action *v)
{
    bool notes = strcmp(v->name, "note") == 0;

    for (size_t i = 0; i < args_n; i++) {
        const char *text = a->args[i];

        if (is_id(text, notes && i > 0 ? ID_MIN : 1))
            continue;
        if (notes && i > 0)
            return cli_fail("\"%s\" is no incident's ID: put the text into quotes", text);
        return cli_fail("\"%s\" is no incident's ID, which has digits and the letters a to f; "
                        "matchers are such as 'alertname=\"%s\"'",
                        text, text);
    }
    return 0;
}

/* Applies the action to the incidents selected by the arguments. Continues with the other incidents
 * if one fails. */
static int change(const struct cli_args *a, size_t args_n, const struct action *v,
                  const char *action_body)
{
    struct cli_http http;
    struct err err;
    int status = 0;

    if (args_n == 0 && !wants_matching(a, 0))
        return cli_fail("which incidents? Give IDs, matchers, --team or --site");
    if (!wants_matching(a, args_n) && check_ids(a, args_n, v) != 0)
        return 1;
    if (cli_http_open(a, &http, &err) < 0)
        return cli_fail("%s", err.text);
    if (wants_matching(a, args_n)) {
        status = change_matching(&http, a, args_n, v, action_body);
    } else {
        for (size_t i = 0; i < args_n; i++)
            status |= change_one(&http, a->args[i], v, action_body);
    }
    cli_http_close(&http);
    return status;
}

static int change_by_options(const struct cli_args *a, const struct action *v)
{
    struct buf action_body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &action_body};

    put_options(&w, a);
    return change(a, a->args_n, v, action_body.p);
}

static int run_ack(const struct cli_args *a)
{
    return change_by_options(a, &(struct action){"ack", "acknowledged", "acknowledge"});
}

static int run_note(const struct cli_args *a)
{
    struct buf action_body CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &action_body};
    const char *text = a->args[a->args_n - 1];

    if (text[strspn(text, " \t\n")] == '\0')
        return cli_fail("the note is empty");
    JSON_OBJECT(&w, KV("comment", text));
    return change(a, a->args_n - 1, &(struct action){"note", "noted", "note this about"},
                  action_body.p);
}

static int run_unack(const struct cli_args *a)
{
    return change_by_options(
        a, &(struct action){"unack", "acknowledgement taken back", "take back the acks of"});
}

static int run_escalate(const struct cli_args *a)
{
    return change_by_options(a, &(struct action){"escalate", "the next step is due", "escalate"});
}

static int run_page(const struct cli_args *a)
{
    if (cli_get(a, "to-user") == NULL && cli_get(a, "to-schedule") == NULL &&
        cli_get(a, "to-team") == NULL)
        return cli_fail("page whom? Give --to-user, --to-schedule or --to-team");
    return change_by_options(a, &(struct action){"responders", "they are paged", "page them for"});
}

static int run_reassign(const struct cli_args *a)
{
    if (cli_get(a, "to-user") == NULL && cli_get(a, "to-team") == NULL)
        return cli_fail("to whom? Give --to-team or --to-user");
    return change_by_options(a, &(struct action){"reassign", "reassigned", "reassign"});
}

static int run_resolve(const struct cli_args *a)
{
    return change_by_options(a, &(struct action){"resolve", "resolved", "resolve"});
}

#define COMMENT \
    { \
        .name = "comment", .letter = 'c', .value = "TEXT", .help = "kept in the timeline" \
    }
static const struct cli_option comment_options[] = {COMMENT};
static const struct cli_option page_options[] = {
    {.name = "to-user", .value = "USER", .help = "this one, by their own rules"},
    {.name = "to-schedule", .value = "SCHEDULE", .help = "whoever is on call by it now"},
    {.name = "to-team", .value = "TEAM", .help = "those whom the first step of its policy names"},
    COMMENT,
};
static const struct cli_option reassign_options[] = {
    {.name = "to-team", .value = "TEAM", .help = "it becomes the owner"},
    {.name = "to-user", .value = "USER", .help = "paged by their own rules"},
    COMMENT,
};
static const struct cli_option resolve_options[] = {
    COMMENT,
    {.name = "force", .help = "resolve although an alert is still firing"},
};
static const struct cli_option matching_options[] = {
    {.name = "team", .value = "TEAM", .help = "all that this team owns"},
    {.name = "site", .value = "SITE", .help = "all that affect this site"},
    {.name = "most", .value = "N", .fallback = "100", .help = "refuse when more match"},
    {.name = "yes", .letter = 'y', .help = "show and ask nothing, for scripts"},
};

#define WHICH "\nMatchers take all open incidents with such an alert. They are shown first."

static const struct cli_command commands[] = {
    {
        .name = "incidents ack",
        .args = "ID|MATCHER...",
        .args_max = CLI_ARGS_ANY,
        .summary = "acknowledge: stop the escalation, take it into your care",
        .text = "Recorded under the user of the credentials. When the node asked is not the one\n"
                "that pages, the request goes there. An edge that escalates by itself takes it, "
                "too." WHICH,
        .sets = {CLI_SET(comment_options), CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .settings = CLI_SETTINGS_OWN,
        .run = run_ack,
    },
    {
        .name = "incidents note",
        .args = "ID|MATCHER... TEXT",
        .args_min = 1,
        .args_max = CLI_ARGS_ANY,
        .summary = "note something about an incident, also after its end",
        .text =
            "Recorded under the user of the credentials, and shown in the incident's timeline at\n"
            "all global nodes. An edge that escalates by itself takes it, too." WHICH,
        .sets = {{.n = 0}, CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .settings = CLI_SETTINGS_OWN,
        .run = run_note,
    },
    {
        .name = "incidents unack",
        .args = "ID|MATCHER...",
        .args_max = CLI_ARGS_ANY,
        .summary = "take an acknowledgement back: the escalation goes on",
        .text = "Decided by the node that pages: the request goes there." WHICH,
        .sets = {CLI_SET(comment_options), CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .settings = CLI_SETTINGS_OWN,
        .run = run_unack,
    },
    {
        .name = "incidents escalate",
        .args = "ID|MATCHER...",
        .args_max = CLI_ARGS_ANY,
        .summary = "page the next step now",
        .text = "The policy goes on from there, also when the incident was acknowledged." WHICH,
        .sets = {CLI_SET(comment_options), CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .settings = CLI_SETTINGS_OWN,
        .run = run_escalate,
    },
    {
        .name = "incidents page",
        .args = "ID|MATCHER...",
        .args_max = CLI_ARGS_ANY,
        .summary = "page somebody else, too",
        .text = "The policy continues as before. They are paged until they, or someone from the\n"
                "requested team or schedule, acknowledge." WHICH,
        .sets = {CLI_SET(page_options), CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .settings = CLI_SETTINGS_OWN,
        .run = run_page,
    },
    {
        .name = "incidents reassign",
        .args = "ID|MATCHER...",
        .args_max = CLI_ARGS_ANY,
        .summary = "give it to another team, or to a user",
        .text =
            "The first step of the team's policy is paged now. Acknowledgements end. It needs a "
            "member\nof the team that has the incident, of the one that gets it, or of one above "
            "them." WHICH,
        .sets = {CLI_SET(reassign_options), CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .settings = CLI_SETTINGS_OWN,
        .run = run_reassign,
    },
    {
        .name = "incidents resolve",
        .args = "ID|MATCHER...",
        .args_max = CLI_ARGS_ANY,
        .summary = "resolve by hand",
        .text = "Refused while an alert of the incident is still firing, unless --force is given.\n"
                "Decided by the node that pages: the request goes there." WHICH,
        .sets = {CLI_SET(resolve_options), CLI_SET(matching_options), CLI_SET(cli_http_options)},
        .settings = CLI_SETTINGS_OWN,
        .run = run_resolve,
    },
};

const struct cli_table cli_incident_actions = {.commands = commands, .n = ARRAY_SIZE(commands)};
