/* Implements "tocsinctl sites" and "tocsinctl teams", which list the sites and teams known to the
 * global tier. Also defines "sites retire", which site_retire.c implements. */
#include "common/base/json/json.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/time_args.h"
#include "common/cli/sites/site_list.h"
#include "common/cli/sites/site_retire.h"
#include "common/core/model/cert_identity.h"

#include <stdio.h>

/* Returns one row per stream, combining the fields of the site and the stream. A site without
 * streams gets a single row. The rows are new objects that share their values with `sites`. */
static struct json_object *flatten(struct json_object *sites)
{
    struct json_object *rows = json_object_new_array();

    JSON_EACH (sites, site) {
        struct json_object *streams = am_list_of(site.o, "streams");

        if (!json_object_is_type(site.o, json_type_object))
            continue;
        for (size_t k = 0; k == 0 || k < am_length(streams); k++) {
            struct json_object *row = json_object_new_object();

            objects_merge(row, site.o);
            if (k < am_length(streams))
                objects_merge(row, json_object_array_get_idx(streams, k));
            json_object_array_add(rows, row);
        }
    }
    return rows;
}

/* Replaces the milliseconds since the edge was last seen with text such as "1m5s ago". */
static void format_last_seen(struct json_object *row)
{
    struct json_object *value = NULL;
    int64_t ms;

    if (!json_object_object_get_ex(row, "last_seen_ms_ago", &value))
        return;
    ms = json_object_get_int64(value);
    objects_set_text(row, "last_seen_ms_ago",
                     ms >= 0 ? arena_fmt(cli_arena(), "%s ago", cli_duration(ms - ms % MS_PER_S))
                             : STR("unknown"));
}

/* Returns whether any edge belongs to a group other than the default one. */
static bool has_groups(struct json_object *rows)
{
    JSON_EACH (rows, row) {
        const char *group = json_object_get_string(json_object_object_get(row.o, "group"));

        if (group != NULL && strcmp(group, IDENTITY_GROUP_DEFAULT) != 0)
            return true;
    }
    return false;
}

static void print_sites(struct json_object *response)
{
    bool compact = table_is_compact(stdout);
    struct json_object *sites = site_list_of(response), *rows = flatten(sites);
    const struct object_column columns[] = {
        {"SITE", {"site"}},
        {"STATE", {"state"}},
        {"EDGE", {"node"}},
        {"SPOOL ID", {"stream"}, .kind = TABLE_INTERNAL},
        {"REACHABLE", {"live"}},
        {compact ? "LAST SEEN" : "LAST SEEN (MS AGO)", {"last_seen_ms_ago"}},
        {"PAGING DUTY", {"duty_holder"}, "-"},
        {"ASSIGNED BY", {"granted_by"}, .kind = TABLE_INTERNAL},
        {"SPOOL POSITION", {"cursor"}, .kind = TABLE_INTERNAL},
        {"GROUP", {"group"}, .kind = has_groups(rows) ? TABLE_TEXT : TABLE_INTERNAL},
        {"HUB", {"hub"}},
    };

    for (size_t i = 0; compact && i < json_object_array_length(rows); i++)
        format_last_seen(json_object_array_get_idx(rows, i));
    objects_print_table(rows, columns, ARRAY_SIZE(columns) - !site_list_has_hub(sites),
                        "no site has connected to this global node");
    json_object_put(rows);
    json_object_put(sites);
}

static void print_teams(struct json_object *teams)
{
    static const struct object_column columns[] = {
        {"NAME", {"name"}},   {"PARENT", {"parent"}},
        {"OWNS", {"owns"}},   {"ESCALATION POLICY", {"escalation_policy"}},
        {"ROLES", {"roles"}},
    };

    objects_print_table(teams, columns, ARRAY_SIZE(columns), "no teams are configured");
}

static int run_sites(const struct cli_args *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct json_object *sites = NULL;
    struct cli_http http;
    struct err err;

    if (cli_http_open(a, &http, &err) < 0 ||
        cli_http_get(&http, "/api/v1/sites", &response, &err) < 0 ||
        json_get_array(response.json, "sites", &sites, &err) < 0)
        return cli_fail("%s", err.text);
    if (http.json)
        objects_print_json(&response);
    else
        print_sites(response.json);
    return 0;
}

static int run_teams(const struct cli_args *a)
{
    return objects_show(a, "/api/v1/teams", "teams", print_teams);
}

static const struct cli_command commands[] = {
    {
        .name = "sites",
        .summary = "List sites, their edges and paging duty",
        .text = "Shows one row for each edge. A site's STATE is \"live\" if its edges are\n"
                "reporting to the global node, and \"silent\" if the site is unreachable.\n\n"
                "PAGING DUTY is the global node that sends pages for the site. LAST SEEN is\n"
                "\"unknown\" or -1 if the edge has not connected since the global node started.\n\n"
                "HUB is shown if a hub reports for a site. A site without edges has one row and\n"
                "no STATE, because it is neither reachable nor unreachable.\n\n"
                "GROUP is the edge group in the edge's certificate. On a terminal, this column\n"
                "is hidden by default if all edges belong to the group \"main\".\n\n"
                "On a terminal, use -o extended to see three more columns. ASSIGNED BY is the\n"
                "edge that assigned paging duty, SPOOL ID identifies the edge's spool, and\n"
                "SPOOL POSITION is the number of the last alert update that the global node\n"
                "received from it.\n\n"
                "Example:\n"
                "  tocsinctl sites --global.url https://g1:9193",
        .sets = {CLI_SET(cli_http_options)},
        .run = run_sites,
    },
    {
        .name = "sites retire",
        .args = "SITE[/EDGE]",
        .summary = "Remove a site or edge that is permanently shut down",
        .text = "Removes the site from every global node and resolves the alerts that were\n"
                "still firing there. Stop the site's edges first, and wait until \"tocsinctl\n"
                "sites\" shows its state as \"silent\". You must be an admin of the root team.\n\n"
                "With SITE/EDGE, removes only that edge and resolves its TocsinEdgeMissing\n"
                "incident.\n\n"
                "If a global node cannot be reached, the exit status is 1. Run the command\n"
                "again when the node is back.\n\n"
                "Example:\n"
                "  tocsinctl sites retire ams1",
        .sets = {CLI_SET(cli_http_options)},
        .run = cli_site_retire,
    },
    {
        .name = "teams",
        .summary = "List teams and the alerts that they own",
        .text = "Shows each team with its parent team, the matchers for the alerts that it\n"
                "owns, its escalation policy and its roles.\n\n"
                "Example:\n"
                "  tocsinctl teams --global.url https://g1:9193",
        .sets = {CLI_SET(cli_http_options)},
        .run = run_teams,
    },
};

const struct cli_table cli_sites_and_teams = {.commands = commands, .n = ARRAY_SIZE(commands)};
