/* Implements "tocsinctl capacity", which prints the resources that each daemon needs for the load
 * given in the options. */
#include "common/cli/admin/capacity.h"

#include "common/base/json/json.h"
#include "common/base/text/time_text.h"
#include "common/cli/lib/table.h"
#include "common/cli/lib/time_args.h"

#include <errno.h>
#include <math.h>

#define ALERTS_MAX 2e6 /* Default of --alerts.max on an edge. */
#define EDGES_MAX 4096 /* Total over all sites. */
/* Fraction of one core above which a daemon's engine thread responds late. */
#define CPU_BUSY 0.5

/* ---- Parsing the load ---- */

static const struct quantity {
    const char *name, *key; /* Option name and JSON key. */
    size_t offset;          /* Offset of the double in struct capacity_load. */
    double min, max;
    int64_t unit_ms; /* Unit of a duration in milliseconds, or 0 for a plain number. */
} quantities[] = {
#define QUANTITY(name, field, ...) \
    { \
        name, #field, offsetof(struct capacity_load, field), __VA_ARGS__ \
    }
    QUANTITY("alerts", alerts, 1, ALERTS_MAX),
    QUANTITY("groups", groups, 1, ALERTS_MAX),
    QUANTITY("critical", critical, 0, CAPACITY_REPORTS_MAX),
    QUANTITY("incidents", incidents, 0, 1e8),
    QUANTITY("incidents.max", incidents_max, 1000, 1e8),
    QUANTITY("new", begun, 0, 1e8),
    QUANTITY("silences", silences, 0, 1e6),
    QUANTITY("text", text_bytes, 1, 65536),
    QUANTITY("sites", sites, 1, EDGES_MAX),
    QUANTITY("edges", edges, 1, 1024),
    QUANTITY("globals", globals, 1, 16),
    QUANTITY("resend", resend_s, 1, 86400, MS_PER_S),
    QUANTITY("group-interval", interval_s, 1, 86400, MS_PER_S),
    QUANTITY("cut", cut_h, 0, 24 * 30, MS_PER_H),
    QUANTITY("retention", retention_h, 0, 24 * 3650, MS_PER_H),
#undef QUANTITY
};

static double *field_of(struct capacity_load *l, const struct quantity *q)
{
    return (double *)(void *)((char *)l + q->offset);
}

static int read_quantity(const struct quantity *q, const char *text, double *ret, struct err *err)
{
    uint64_t number = 0;
    int64_t ms = 0;

    if (q->unit_ms == 0) {
        if (!str_to_u64(str_from(text), &number) || (double)number < q->min ||
            (double)number > q->max)
            return err_set(err, -EINVAL, "invalid --%s \"%s\": expected a number from %.0f to %.0f",
                           q->name, text, q->min, q->max);
        *ret = (double)number;
        return 0;
    }
    if (duration_parse(str_from(text), &ms, NULL) < 0 || (double)ms < q->min * (double)q->unit_ms ||
        (double)ms > q->max * (double)q->unit_ms)
        return err_set(err, -EINVAL,
                       "invalid --%s \"%s\": expected a duration such as 6h (maximum %s)", q->name,
                       text, cli_duration((int64_t)q->max * q->unit_ms));
    *ret = (double)ms / (double)q->unit_ms;
    return 0;
}

/* Derives defaults for the omitted options from the number of alerts. */
static void fill_defaults(const struct cli_args *a, struct capacity_load *l)
{
    if (cli_get(a, "groups") == NULL)
        l->groups = ceil(l->alerts / 10);
    if (cli_get(a, "critical") == NULL)
        l->critical = fmin(ceil(l->alerts / 10), CAPACITY_REPORTS_MAX);
    if (cli_get(a, "incidents") == NULL)
        l->incidents = fmin(ceil(l->critical * l->groups / l->alerts) * l->sites, l->incidents_max);
    if (cli_get(a, "new") == NULL)
        l->begun = l->alerts;
}

int capacity_read(const struct cli_args *a, struct capacity_load *ret, struct err *err)
{
    struct capacity_load l = {.incidents_max = CAPACITY_INCIDENTS_MAX};

    for (size_t i = 0; i < ARRAY_SIZE(quantities); i++) {
        const char *text = cli_get(a, quantities[i].name);

        if (text != NULL &&
            read_quantity(&quantities[i], text, field_of(&l, &quantities[i]), err) < 0)
            return err->code;
    }
    fill_defaults(a, &l);
    if (l.groups > l.alerts)
        return err_set(err, -EINVAL, "--groups cannot be greater than --alerts");
    if (l.critical > l.alerts)
        return err_set(err, -EINVAL, "--critical cannot be greater than --alerts");
    if (l.incidents > l.critical * l.sites || (l.incidents < 1 && l.critical > 0))
        return err_set(err, -EINVAL,
                       "--incidents must be between 1 and the number of critical alerts in all "
                       "sites, or 0 if there are no critical alerts");
    if (l.incidents > l.incidents_max)
        return err_set(err, -EINVAL, "--incidents cannot be greater than --incidents.max");
    if (l.sites * l.edges > EDGES_MAX)
        return err_set(err, -EINVAL,
                       "too many edges: --sites multiplied by --edges cannot exceed %d", EDGES_MAX);
    *ret = l;
    return 0;
}

/* ---- Output ---- */

static struct str bytes_text(double bytes)
{
    static const char *const units[] = {"KiB", "MiB", "GiB", "TiB"};
    size_t i = 0;

    for (bytes /= 1024; bytes >= 1000 && i + 1 < ARRAY_SIZE(units); i++)
        bytes /= 1024;
    return arena_fmt(cli_arena(), "%.*f %s", bytes < 10 ? 1 : 0, bytes, units[i]);
}

static void add_row(struct table *t, const char *title, double edge, double global)
{
    table_add(t, str_from(title));
    table_add(t, bytes_text(edge));
    table_add(t, bytes_text(global));
}

static void add_cpu(struct table *t, double share)
{
    table_add(t, arena_fmt(cli_arena(), "%.*f %%", share < 0.1 ? 1 : 0, 100 * share));
}

static void print_table(const struct capacity_load *l, const struct capacity_needs *n)
{
    static const char *const columns[] = {"Resource", "Per edge", "Per global node"};
    double edges = l->sites * l->edges;
    struct table t;

    table_init(&t, columns, ARRAY_SIZE(columns));
    add_row(&t, "memory", n->edge.memory, n->global.memory);
    add_row(&t, "disk", n->edge.store + n->edge.history, n->global.store + n->global.history);
    add_row(&t, "  used by the history", n->edge.history, n->global.history);
    table_add(&t, STR("CPU (of one core)"));
    add_cpu(&t, n->edge.cpu);
    add_cpu(&t, n->global.cpu);
    add_row(&t, "edge-global traffic per hour", n->link_bytes_hour * l->globals,
            n->link_bytes_hour * edges);
    add_row(&t, "  backlog after a partition", n->link_bytes_after_cut * l->globals,
            n->link_bytes_after_cut * edges);
    table_print(&t, stdout);
    table_clear(&t);
}

static void warn_about_history(const struct capacity_node *n, const char *who, double retention_h)
{
    double days = n->history / n->history_hour / 24;

    if (n->history < n->history_hour * retention_h)
        cli_warn("the history on %s will cover only %.*f days; increase --history.max-bytes to "
                 "keep more",
                 who, days < 10, days);
}

/* Warns about each limit that the load reaches and suggests a remedy. */
static void warn_about_limits(const struct capacity_load *l, const struct capacity_needs *n)
{
    if (n->spool > CAPACITY_SPOOL_MAX)
        cli_warn("the spool would fill up during the network partition; set spool.max_bytes on the "
                 "edges to at least %s",
                 bytes_text(n->spool).p);
    if (n->edge.cpu > CPU_BUSY)
        cli_warn("this load is too high for an edge's single processing thread and would delay its "
                 "responses; %s",
                 l->sites > 10 ? "reduce the number of critical alerts or split the site"
                               : "split the site into smaller sites");
    if (n->global.cpu > CPU_BUSY)
        cli_warn("this load is too high for a global node's single processing thread and would "
                 "delay pages; reduce the number of critical alerts");
    if (n->reports_max > CAPACITY_REPORTS_MAX)
        cli_warn("the number of firing alerts is too high for the default limit; start the global "
                 "nodes with --alerts.max=%.0f",
                 n->reports_max);
    else if (l->begun > 0 && n->reports > CAPACITY_EVICTION_SHARE * n->reports_max)
        cli_warn("global nodes keep at most %.0f alerts, so they delete resolved alerts before the "
                 "retention period ends",
                 n->reports_max);
    if (n->retention_h < l->retention_h)
        cli_warn("global nodes keep at most %.0f incidents, so they delete resolved incidents "
                 "after %.1f days instead of %.1f; to keep them, set --incidents.max=%.0f",
                 l->incidents_max, n->retention_h / 24, l->retention_h / 24, n->incidents);
    warn_about_history(&n->edge, "each edge", l->retention_h);
    warn_about_history(&n->global, "each global node", l->retention_h);
}

static void put_node(struct json_writer *w, const char *key, const struct capacity_node *n)
{
    json_key_object(w, key);
    JSON_PUT(w, KV("memory_bytes", (uint64_t)n->memory), KV("store_bytes", (uint64_t)n->store),
             KV("history_bytes", (uint64_t)n->history),
             KV("history_bytes_hour", (uint64_t)n->history_hour));
    json_key(w, "cpu_cores");
    json_add_double(w, n->cpu);
    json_close_object(w);
}

static void print_json(const struct capacity_load *l, const struct capacity_needs *n)
{
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    json_key_object(&w, "load");
    for (size_t i = 0; i < ARRAY_SIZE(quantities); i++) {
        struct capacity_load copy = *l;

        json_key(&w, quantities[i].key);
        json_add_double(&w, *field_of(&copy, &quantities[i]));
    }
    json_close_object(&w);
    put_node(&w, "edge", &n->edge);
    put_node(&w, "global", &n->global);
    json_key(&w, "link"); /* Traffic between one edge and one global node. */
    JSON_OBJECT(&w, KV("bytes_hour", (uint64_t)n->link_bytes_hour),
                KV("bytes_after_cut", (uint64_t)n->link_bytes_after_cut));
    JSON_PUT(&w, KV("spool_bytes", (uint64_t)n->spool),
             KV("global_alerts_max", (uint64_t)n->reports_max),
             KV("global_incidents", (uint64_t)n->incidents),
             KV("incident_retention_seconds", (uint64_t)llround(n->retention_h * 3600)),
             KV("messages_hour", (uint64_t)n->messages_hour));
    printf("%s\n", json_end(&w).p);
    buf_clear(&b);
}

static int run(const struct cli_args *a)
{
    const char *output = cli_get(a, "output");
    struct capacity_load load = {0};
    struct capacity_needs needs;
    struct err err;

    if (strcmp(output, "table") != 0 && strcmp(output, "json") != 0)
        return cli_fail("invalid --output \"%s\": expected table or json", output);
    if (capacity_read(a, &load, &err) < 0)
        return cli_fail("%s", err.text);
    capacity_estimate(&load, &capacity_costs, &needs);
    if (strcmp(output, "json") == 0) {
        print_json(&load, &needs);
        return 0;
    }
    print_table(&load, &needs);
    warn_about_limits(&load, &needs);
    return 0;
}

static const struct cli_option options[] = {
    {.name = "alerts",
     .value = "N",
     .help = "Alerts firing at the same time in each site",
     .fallback = "1000"},
    {.name = "groups",
     .value = "N",
     .help = "Notification groups in each site (default: 10% of --alerts)"},
    {.name = "critical",
     .value = "N",
     .help =
         "Firing alerts per site that are forwarded to the global tier (default: 10% of --alerts)"},
    {.name = "incidents",
     .value = "N",
     .help = "Open incidents across all sites (default: one per group with critical alerts)"},
    {.name = "incidents.max",
     .value = "N",
     .help = "Value of --incidents.max on the global nodes",
     .fallback = "100000"},
    {.name = "new",
     .value = "N",
     .help = "New alerts per hour in each site (default: same as --alerts)"},
    {.name = "text",
     .value = "BYTES",
     .help = "Size of one alert's labels and annotations",
     .fallback = "500"},
    {.name = "silences",
     .value = "N",
     .help = "Silences that exist at the same time",
     .fallback = "0"},
    {.name = "sites", .value = "N", .help = "Number of sites", .fallback = "1"},
    {.name = "edges", .value = "N", .help = "Number of edges in each site", .fallback = "2"},
    {.name = "globals", .value = "N", .help = "Number of global nodes", .fallback = "2"},
    {.name = "cut",
     .value = "DURATION",
     .help = "Longest network partition between a site and the global tier",
     .fallback = "6h"},
    {.name = "retention",
     .value = "DURATION",
     .help = "Retention period for the history and resolved incidents",
     .fallback = "720h"},
    {.name = "resend",
     .value = "DURATION",
     .help = "Interval at which Prometheus resends firing alerts",
     .fallback = "1m"},
    {.name = "group-interval",
     .value = "DURATION",
     .help = "Value of group_interval in the routes",
     .fallback = "5m"},
    {.name = "output",
     .letter = 'o',
     .value = "FORMAT",
     .help = "Output format: table or json",
     .fallback = "table"},
};

static const struct cli_command commands[] = {
    {
        .name = "capacity",
        .summary = "Estimate memory, disk, CPU and network requirements",
        .text = "Estimates the resources that each edge and global node needs for the given\n"
                "load. The estimate is based on benchmark results and assumes that all sites\n"
                "are the same size. The command does not contact any server.\n\n"
                "Add headroom for peak load, such as an alert storm.\n\n"
                "Example:\n"
                "  tocsinctl capacity --alerts 10000 --groups 800 --sites 3 --cut 6h",
        .reads_settings = true,
        .sets = {{.options = options, .n = ARRAY_SIZE(options)}},
        .run = run,
    },
};

const struct cli_table cli_capacity = {.commands = commands, .n = ARRAY_SIZE(commands)};
