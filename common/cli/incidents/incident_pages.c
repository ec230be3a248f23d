/* Implements "tocsinctl incidents pages", which lists the pages and acknowledgements of all
 * incidents. */
#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/search.h"
#include "common/base/text/time_text.h"
#include "common/cli/history/history_incident_text.h"
#include "common/cli/lib/amtool_list_helpers.h"
#include "common/cli/lib/human_output.h"
#include "common/io/sys/clock_and_entropy.h"

#define INCIDENTS "/api/v1/incidents"

/* Returns whether the time under `key` is at or after `since`. All API times have the same format,
 * so they can be compared as strings. */
static bool is_since(struct json_object *o, const char *key, struct str since)
{
    return str_cmp(am_text_of(o, key), since) >= 0;
}

/* Returns whether the timeline entry is a page or, if `acks` is set, an acknowledgement change.
 * Other entries describe steps, sites and alerts. Every node knows all acknowledgements, so they
 * are collected from one node only. */
static bool is_page_or_ack(struct json_object *entry, bool acks)
{
    struct str what = am_text_of(entry, "what");

    return STR_IS_ONE_OF(what, "paged", "page unconfirmed", "page refused") ||
           (acks && STR_IS_ONE_OF(what, "acknowledged", "unacknowledged"));
}

static void copy_field(struct json_object *to, const char *name, struct json_object *from,
                       const char *key)
{
    struct json_object *v = NULL;

    if (json_object_object_get_ex(from, key, &v))
        json_object_object_add(to, name, json_object_get(v));
}

/* If the page's reason is the generic "step", replaces it with `step`, the description from the
 * preceding step entry of the timeline. */
static void describe_step(struct json_object *row, struct str step)
{
    struct str why = am_text_of(row, "text");
    struct buf b CLEARED = BUF_EMPTY;

    if (step.n == 0 ||
        !(str_eq_c(why, "step") || str_starts(why, STR("step,")) || str_starts(why, STR("step:"))))
        return;
    buf_add_str(&b, step);
    why = str_sub(why, strlen("step"), why.n);
    if (str_starts(why, STR(":reminder:"))) {
        buf_add_fmt(&b, ", reminder ");
        why = str_sub(why, strlen(":reminder:"), why.n);
    }
    buf_add_str(&b, why);
    objects_set_text(row, "text", buf_str(&b));
}

static bool is_same(struct json_object *a, struct json_object *b, const char *key)
{
    return am_text_of(a, key).n > 0 && str_eq(am_text_of(a, key), am_text_of(b, key));
}

/* Returns whether `rows` already contains the timeline entry. Entries are replicated, so every
 * global node that has received an entry returns it. */
static bool is_already_listed(struct json_object *rows, struct json_object *entry,
                              struct json_object *incident)
{
    struct str id = am_text_of(entry, "incident");

    if (id.n == 0)
        id = am_text_of(incident, "id");
    JSON_EACH (rows, it) {
        if (is_same(it.o, entry, "id") ||
            (str_eq(am_text_of(it.o, "incident"), id) && is_same(it.o, entry, "node") &&
             is_same(it.o, entry, "at") && is_same(it.o, entry, "what") &&
             is_same(it.o, entry, "who")))
            return true;
    }
    return false;
}

static void add_rows(struct json_object *rows, struct json_object *response, struct str since,
                     bool acks)
{
    struct json_object *incident = objects_unwrap(response, "incident");
    struct str step = STR_EMPTY;

    JSON_EACH (am_list_of(response, "timeline"), it) {
        static const char *const keys[] = {"at", "what", "who", "text", "id", "node"};
        struct json_object *entry = it.o, *row;

        if (str_eq_c(am_text_of(entry, "what"), "step") &&
            json_get_str(entry, "text", &step, NULL) < 0)
            step = STR_EMPTY;
        if (!is_since(entry, "at", since) || !is_page_or_ack(entry, acks) ||
            is_already_listed(rows, entry, incident))
            continue;
        row = json_object_new_object();
        for (size_t k = 0; k < ARRAY_SIZE(keys); k++)
            copy_field(row, keys[k], entry, keys[k]);
        copy_field(row, "incident", incident, "id");
        /* Prefer the incident ID that the page itself showed, if it differs. */
        copy_field(row, "incident", entry, "incident");
        copy_field(row, "title", incident, "title");
        describe_step(row, step);
        json_object_array_add(rows, row);
    }
}

static int add_incident(const struct cli_http *http, struct json_object *listed, struct str since,
                        bool acks, struct json_object *rows, struct err *err)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct str id = STR_EMPTY;
    int rc = json_get_str(listed, "id", &id, err);

    if (rc < 0)
        return rc;
    /* An incident resolved before `since` has no pages in the period. */
    if (json_object_object_get_ex(listed, "resolved_at", NULL) &&
        !is_since(listed, "resolved_at", since))
        return 0;
    rc = cli_http_get(http, cli_text(INCIDENTS "/%s", cli_escape(id)), &response, err);
    if (rc == 0)
        add_rows(rows, response.json, since, acks);
    return rc;
}

/* Adds the rows from one node. For the first node, pass `ret_list` to receive its incident list
 * response, which names the other global nodes. For those other nodes, pass NULL. */
static int collect(const struct cli_http *http, struct str since, struct json_object *rows,
                   struct cli_response *ret_list, struct err *err)
{
    struct cli_response response = {0};
    struct json_object *list = NULL;
    int rc = cli_http_get(http, INCIDENTS "?limit=10000", &response, err);

    if (rc == 0)
        rc = json_get_array(response.json, "incidents", &list, err);
    for (size_t i = 0; rc == 0 && list != NULL && i < json_object_array_length(list); i++)
        rc = add_incident(http, json_object_array_get_idx(list, i), since, ret_list != NULL, rows,
                          err);
    if (rc == 0 && ret_list != NULL)
        *ret_list = response;
    else
        cli_response_clear(&response);
    return rc;
}

/* Queries the other global nodes, because the latest pages may not have been replicated to the
 * first node yet. Prints a warning and returns false if a node could not be queried. */
static bool collect_others(const struct cli_http *http, struct json_object *first, struct str since,
                           struct json_object *rows)
{
    struct str self = am_text_of(first, "node");
    bool all = true;

    JSON_EACH (am_list_of(first, "globals"), it) {
        struct str name = STR_EMPTY, url = STR_EMPTY;
        struct cli_http other = *http;
        struct err err = {0};
        int rc;

        if (JSON_GET(it.o, NULL, INTO("name", &name), INTO("url", &url)) < 0 || str_eq(name, self))
            continue;
        other.url = arena_str(http->arena, url).p;
        if (!cli_http_is_safe_url(http, url))
            rc = err_set(&err, -EINVAL,
                         "its URL under \"globals\" does not use HTTPS, so credentials cannot be "
                         "sent to it safely");
        else
            rc = collect(&other, since, rows, NULL, &err);
        if (rc < 0)
            cli_warn("pages sent by global node " STR_FMT
                     " may be missing because it could not be queried: %s",
                     STR_ARG(name), err.text);
        all &= rc == 0;
    }
    return all;
}

static void print_rows(struct json_object *rows, bool all, bool json)
{
    static const struct object_column columns[] = {
        {"TIME", {"at"}, .kind = TABLE_EVENT_TIME},
        {"EVENT", {"what"}},
        {"WHO", {"who"}},
        {"INCIDENT", {"incident"}, .kind = TABLE_INCIDENT_ID},
        {"TITLE", {"title"}},
        {"DETAILS", {"text"}},
    };

    if (json) {
        list_print_json(rows);
        return;
    }
    JSON_EACH (rows, it)
        history_translate_timeline_entry(it.o);
    objects_print_table(rows, columns, ARRAY_SIZE(columns),
                        all ? "no one was paged in this period"
                            : "no pages were found, but the results may be incomplete");
}

static int run_pages(const struct cli_args *a)
{
    const char *within = cli_get(a, "within");
    struct json_object *rows;
    struct cli_response first CLEARED_RESPONSE = {0};
    struct cli_http http;
    struct str since;
    bool all = true, edge;
    struct err err;
    int64_t within_ms;
    int rc;

    if (duration_parse(str_from(within), &within_ms, NULL) < 0)
        return cli_fail("invalid value \"%s\" for --within: expected a duration such as 8h or 1d",
                        within);
    if (cli_http_open(a, &http, &err) < 0)
        return cli_fail("%s", err.text);
    rows = json_object_new_array();
    since = time_rfc3339_ms(http.arena, max_i64(0, clock_wall_ms() - within_ms));
    rc = collect(&http, since, rows, &first, &err);
    if (rc == 0)
        all = collect_others(&http, first.json, since, rows);
    list_sort(rows, "at", am_time_of);
    /* An edge knows only its own pages, because the other edges of its site report theirs only to
     * the global nodes. */
    edge = rc == 0 && json_object_object_get_ex(first.json, "standby", NULL);
    if (edge)
        cli_warn("an edge only lists the pages that it sent itself; query the other edges in this "
                 "site to see the rest");
    if (rc == 0)
        print_rows(rows, all && !edge, http.json);
    json_object_put(rows);
    return rc < 0 ? cli_fail("%s", err.text) : !all;
}

static const struct cli_option options[] = {
    {.name = "within",
     .value = "DURATION",
     .help = "How far back to look, such as 12h or 7d",
     .fallback = "24h"},
};

static const struct cli_command commands[] = {
    {
        .name = "incidents pages",
        .summary = "List recent pages and acknowledgements",
        .text = "Lists the pages, failed pages and acknowledgements of all incidents in\n"
                "chronological order.\n\n"
                "The command queries every global node, because the latest pages may not have\n"
                "been replicated yet. If a node cannot be queried, some pages may be missing\n"
                "and the exit status is 1.\n\n"
                "Example:\n"
                "  tocsinctl incidents pages --within 7d",
        .sets = {CLI_SET(options), CLI_SET(cli_http_options)},
        .run = run_pages,
    },
};

const struct cli_table cli_incident_pages = {.commands = commands, .n = ARRAY_SIZE(commands)};
