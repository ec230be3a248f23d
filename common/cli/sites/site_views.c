/* Implements "tocsinctl sites overview", "sites alerts" and "sites silences", which include the
 * local alerts and silences that the sites share. */
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/matcher_args.h"
#include "common/cli/lib/time_args.h"
#include "common/cli/sites/site_list.h"

#define SITES_PATH "/api/v1/sites?local=true"

static int64_t number_of(struct json_object *o, const char *key)
{
    return json_object_get_int64(json_find_nocase(o, key));
}

static struct str sharing_text(struct json_object *local)
{
    static const char *const texts[][2] = {
        {"", "not shared"},
        {"off", "not shared"},
        {"no_data", "no data"},
        {"over_limit", "over the limit"},
        {"partial", "possibly incomplete"},
    };
    struct str state = am_text_of(local, "state");

    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        if (str_eq_c(state, texts[i][0]))
            return str_from(texts[i][1]);
    }
    if (str_eq_c(state, "stale"))
        return arena_fmt(cli_arena(), "%s old",
                         cli_duration(number_of(local, "age_ms") / MS_PER_S * MS_PER_S));
    return state;
}

/* Appends a copy of the object, whose members can then be replaced with the texts of cells. */
static struct json_object *add_row(struct json_object *rows, struct json_object *o)
{
    struct json_object *row = json_object_new_object();

    objects_merge(row, o);
    json_object_array_add(rows, row);
    return row;
}

/* ---- sites overview ---- */

static void set_number(struct json_object *row, const char *key, int64_t n)
{
    json_object_object_add(row, key, json_object_new_int64(n));
}

static void add_site(struct json_object *rows, struct json_object *site, struct json_object *counts)
{
    struct json_object *alerts = json_find_nocase(site, "alerts"), *row = add_row(rows, site);
    struct json_object *local = json_find_nocase(site, "local"), *incidents = NULL;

    JSON_EACH (am_list_of(counts, "sites"), it) {
        if (str_eq(am_text_of(it.o, "name"), am_text_of(site, "site")))
            incidents = it.o;
    }
    set_number(row, "triggered",
               number_of(incidents, "triggered") - number_of(incidents, "triggered_suppressed"));
    set_number(row, "unreachable", !am_flag_of(site, "reachable", true));
    objects_set_text(row, "local", sharing_text(local));
    objects_merge(row, alerts);
    set_number(row, "other", number_of(alerts, "info") + number_of(alerts, "other"));
    set_number(row, "critical",
               number_of(alerts, "critical") + number_of(alerts, "page") +
                   number_of(alerts, "error"));
}

static int worst_first(const void *left, const void *right)
{
    static const char *const keys[] = {"unreachable", "triggered", "critical", "warning"};
    struct json_object *const *a = left, *const *b = right;

    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        int64_t difference = number_of(*b, keys[i]) - number_of(*a, keys[i]);

        if (difference != 0)
            return difference > 0 ? 1 : -1;
    }
    return str_cmp(am_text_of(*a, "site"), am_text_of(*b, "site"));
}

static void print_overview(struct json_object *response, struct json_object *counts)
{
    static const struct object_column columns[] = {
        {"SITE", {"site"}},
        {"REACHABLE", {"reachable"}},
        {"TRIGGERED", {"triggered"}},
        {"CRITICAL", {"critical"}},
        {"WARNING", {"warning"}},
        {"OTHER", {"other"}},
        {"SUPPRESSED", {"suppressed"}},
        {"LOCAL DATA", {"local"}},
        {"HUB", {"hub"}},
    };
    struct json_object *sites = site_list_of(response), *rows = json_object_new_array();

    JSON_EACH (sites, site)
        add_site(rows, site.o, counts);
    json_object_array_sort(rows, worst_first);
    objects_print_table(rows, columns, ARRAY_SIZE(columns) - !site_list_has_hub(sites),
                        "no site has connected to this global node");
    json_object_put(rows);
    json_object_put(sites);
}

static int run_overview(const struct cli_args *a)
{
    struct cli_response sites CLEARED_RESPONSE = {0}, counts CLEARED_RESPONSE = {0};
    struct cli_http http;
    struct err err;

    if (cli_http_open(a, &http, &err) < 0 || cli_http_get(&http, SITES_PATH, &sites, &err) < 0 ||
        (!http.json && cli_http_get(&http, "/api/v1/incident-counts", &counts, &err) < 0))
        return cli_fail("%s", err.text);
    if (http.json)
        objects_print_json(&sites);
    else
        print_overview(sites.json, counts.json);
    return 0;
}

/* ---- sites alerts and sites silences ---- */

static void warn_about_site(struct json_object *site, const char *kind)
{
    struct json_object *local = json_find_nocase(site, "local");
    struct str name = am_text_of(site, "site"), text = sharing_text(local);

    if (!str_eq_c(text, "current"))
        cli_warn("local %s of " STR_FMT ": " STR_FMT "%s", kind, STR_ARG(name), STR_ARG(text),
                 str_eq_c(text, "no data") ? "; another global node may have them" : "");
    if (strcmp(kind, "silences") == 0 && am_flag_of(local, "silences_off", false))
        cli_warn("local silences of " STR_FMT ": not shared", STR_ARG(name));
    if (number_of(local, arena_fmt(cli_arena(), "omitted_%s", kind).p) > 0)
        cli_warn("local %s of " STR_FMT ": too many to list or search; query one of its edges",
                 kind, STR_ARG(name));
}

/* Prints a list, and warns about the sites whose part of it is missing or old. */
static int show_list(const struct cli_args *a, struct buf *path, const char *kind,
                     void (*print)(struct json_object *o))
{
    struct cli_response sites CLEARED_RESPONSE = {0}, list CLEARED_RESPONSE = {0};
    const char *wanted = cli_get(a, "site");
    bool is_known = wanted == NULL;
    struct cli_http http;
    struct err err;

    cli_path_add_param(path, "local", "true");
    cli_path_add_param(path, "team", cli_get(a, "team"));
    if (cli_http_open(a, &http, &err) < 0 || cli_http_get(&http, SITES_PATH, &sites, &err) < 0 ||
        cli_http_get(&http, path->p, &list, &err) < 0)
        return cli_fail("%s", err.text);
    JSON_EACH (am_list_of(sites.json, "sites"), site) {
        if (wanted != NULL && !str_eq_c(am_text_of(site.o, "site"), wanted))
            continue;
        is_known = true;
        warn_about_site(site.o, kind);
    }
    /* Without --site, the warning about a hub covers all of its sites. */
    JSON_EACH (am_list_of(sites.json, "sites_without_edges"), site) {
        if (is_known || !str_eq_c(am_text_of(site.o, "site"), wanted))
            continue;
        is_known = true;
        warn_about_site(site.o, kind);
    }
    if (!is_known)
        return cli_fail("site \"%s\" not found; run \"tocsinctl sites\" to list the sites", wanted);
    if (http.json)
        objects_print_json(&list);
    else
        print(list.json);
    return 0;
}

static void add_alert(struct json_object *rows, struct json_object *alert)
{
    struct json_object *row = add_row(rows, json_find_nocase(alert, "labels"));
    struct json_object *local = json_find_nocase(alert, "local");
    struct json_object *annotations = json_find_nocase(alert, "annotations");
    bool is_suppressed = am_length(am_list_of(alert, "silenced_by")) > 0 ||
                         am_text_of(alert, "suppressed").n > 0 ||
                         am_flag_of(alert, "inhibited", false);

    objects_merge(row, alert);
    objects_set_text(row, "summary", am_text_of(annotations, "summary"));
    objects_set_text(row, "runbook_link",
                     am_text_of(annotations, am_text_of(annotations, "runbook_url").n > 0
                                                 ? "runbook_url"
                                                 : "runbook"));
    objects_set_text(row, "scope", local != NULL ? STR("local") : STR("pages"));
    objects_set_text(row, "state",
                     local != NULL   ? am_text_of(local, "state")
                     : is_suppressed ? STR("suppressed")
                                     : STR("active"));
}

static void print_alerts(struct json_object *response)
{
    static const struct object_column columns[] = {
        {"SITE", {"site"}},
        {"ALERT", {"alertname"}},
        {"SEVERITY", {"severity"}},
        {"TEAM", {"team"}},
        {"KIND", {"scope"}},
        {"STATE", {"state"}},
        {"SUMMARY", {"summary"}},
        {"STARTED", {"starts_at"}, .kind = TABLE_INTERNAL},
        {"LABELS", {"labels"}, .kind = TABLE_INTERNAL},
        {"RUNBOOK", {"runbook_link"}, .kind = TABLE_INTERNAL},
    };
    struct json_object *rows = json_object_new_array();

    JSON_EACH (am_list_of(response, "groups"), group) {
        JSON_EACH (am_list_of(group.o, "shown"), alert)
            add_alert(rows, alert.o);
    }
    objects_print_table(rows, columns, ARRAY_SIZE(columns), "no alerts match");
    if (number_of(response, "alerts") > (int64_t)am_length(rows))
        cli_warn("only %zu of %ld alerts are listed; add matchers to narrow the list",
                 am_length(rows), number_of(response, "alerts"));
    json_object_put(rows);
}

static void add_label_filter(struct buf *path, const struct cli_args *a, const char *name)
{
    const struct matcher m = {
        .op = MATCH_EQ, .name = str_from(name), .value = str_from(cli_get(a, name))};

    if (m.value.n > 0)
        cli_path_add_param(path, "filter", matcher_text(&m, cli_arena()).p);
}

static int run_alerts(const struct cli_args *a)
{
    size_t n = a->args_n;
    const char *const *filters = args_expand_matchers(a->args, &n, MATCHER_FALLBACK, cli_arena());
    struct buf path CLEARED = BUF_EMPTY;

    buf_add_str(&path, STR("/api/tocsin/v1/alerts?by=severity&groups=500&alerts=500"));
    for (size_t i = 0; i < n; i++)
        cli_path_add_param(&path, "filter", filters[i]);
    cli_path_add_param(&path, "q", cli_get(a, "search"));
    add_label_filter(&path, a, "site");
    add_label_filter(&path, a, "severity");
    return show_list(a, &path, "alerts", print_alerts);
}

static void print_silences(struct json_object *response)
{
    static const struct object_column columns[] = {
        {"ORIGIN", {"site"}},
        {"STATE", {"state"}},
        {"MATCHERS", {"matchers"}},
        {"ENDS", {"ends_at"}},
        {"CREATOR", {"created_by"}},
        {"COMMENT", {"comment"}},
        {"ID", {"id"}, .kind = TABLE_INTERNAL},
        {"EDGE", {"edge_url"}, .kind = TABLE_INTERNAL},
    };
    struct json_object *rows = json_object_new_array();

    JSON_EACH (am_list_of(response, "silences"), s) {
        if (!str_eq_c(am_text_of(s.o, "state"), "expired"))
            objects_set_text(add_row(rows, s.o), "site", STR("(global)"));
    }
    JSON_EACH (am_list_of(response, "local_silences"), s)
        (void)add_row(rows, s.o);
    objects_print_table(rows, columns, ARRAY_SIZE(columns), "no silences match");
    if (number_of(response, "local_omitted") > 0)
        cli_warn("%ld more local silences are not listed", number_of(response, "local_omitted"));
    json_object_put(rows);
}

static int run_silences(const struct cli_args *a)
{
    struct buf path CLEARED = BUF_EMPTY;

    buf_add_str(&path, STR("/api/v1/silences"));
    cli_path_add_param(&path, "site", cli_get(a, "site"));
    cli_path_add_param(&path, "severity", cli_get(a, "severity"));
    return show_list(a, &path, "silences", print_silences);
}

static const struct cli_option filter_options[] = {
    {.name = "site", .value = "SITE", .help = "Show only this site"},
    {.name = "team", .value = "TEAM", .help = "Show only this team and the teams below it"},
    {.name = "severity", .value = "SEVERITY", .help = "Show only this severity"},
};

static const struct cli_option search_options[] = {
    {.name = "search",
     .value = "WORDS",
     .help = "Show only alerts with all of these words in their label values or summary"},
};

static const struct cli_command commands[] = {
    {
        .name = "sites overview",
        .summary = "Count the alerts of each site by severity",
        .text = "Counts the alerts that page and the local alerts that the sites share.\n"
                "Unreachable sites come first, then those with the most TRIGGERED incidents.\n"
                "CRITICAL includes the severities \"page\" and \"error\". If LOCAL DATA is not\n"
                "\"current\", the site may have more alerts. HUB is shown if a hub reports for a\n"
                "site. REACHABLE is empty for a site without edges.\n\n"
                "Example:\n"
                "  tocsinctl sites overview",
        .sets = {CLI_SET(cli_http_options)},
        .run = run_overview,
    },
    {
        .name = "sites alerts",
        .args = "[MATCHER...]",
        .summary = "List the alerts of all sites, including warnings",
        .text = "Lists up to 1,000 alerts, most severe first. KIND is \"pages\" for a forwarded\n"
                "alert, and \"local\" for an alert that its site only shares. A warning names\n"
                "each site whose local alerts are missing or out of date.\n\n"
                "Examples:\n"
                "  tocsinctl sites alerts --search nas1\n"
                "  tocsinctl sites alerts --site fra1 --severity warning rack=r12",
        .sets = {CLI_SET(search_options), CLI_SET(filter_options), CLI_SET(cli_http_options)},
        .run = run_alerts,
    },
    {
        .name = "sites silences",
        .summary = "List the global and local silences of all sites",
        .text = "Lists the active and pending silences. The options hide the silences that\n"
                "cannot apply to the selected alerts. To change a silence whose ORIGIN is a\n"
                "site, use \"tocsinctl silence\" with the ID and EDGE that -o extended shows.\n\n"
                "Example:\n"
                "  tocsinctl sites silences --site fra1",
        .sets = {CLI_SET(filter_options), CLI_SET(cli_http_options)},
        .run = run_silences,
    },
};

const struct cli_table cli_site_views = {.commands = commands, .n = ARRAY_SIZE(commands)};
