/* Implements "tocsinctl alert query" and "tocsinctl alert add", which are compatible with
 * amtool. */
#include "common/base/arrays.h"
#include "common/base/json/json.h"
#include "common/cli/config/label_typos.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/amtool_list_helpers.h"
#include "common/cli/lib/matcher_args.h"
#include "common/cli/lib/time_args.h"
#include "common/io/sys/clock_and_entropy.h"

#include <stdio.h>

/* --- alert query --- */

static void make_query(const struct cli_args *a, struct am *am, struct buf *path)
{
    static const char *const states[] = {"active", "inhibited", "silenced", "unprocessed"};
    size_t n = a->args_n;
    const char *const *filters = args_expand_matchers(a->args, &n, am->mode, am->arena);
    bool any = false;

    for (size_t i = 0; i < ARRAY_SIZE(states); i++)
        any = any || cli_on(a, states[i]);
    buf_add_str(path, STR("/alerts"));
    for (size_t i = 0; i < ARRAY_SIZE(states); i++)
        cli_path_add_param(path, states[i],
                           cli_on(a, states[i]) || (!any && i == 0) ? "true" : "false");
    if (cli_get(a, "receiver") != NULL && cli_get(a, "receiver")[0] != '\0')
        cli_path_add_param(path, "receiver", cli_get(a, "receiver"));
    /* Let the server parse the filters, because its matcher mode may differ from the client's. */
    for (size_t i = 0; i < n; i++)
        cli_path_add_param(path, "filter", filters[i]);
}

/* Adds a cell with sorted, space-separated name="value" pairs. The values are not escaped. */
static void add_labels(const struct am *am, struct tabbed *t, struct json_object *labels)
{
    bool some = json_object_is_type(labels, json_type_object);
    size_t n = some ? (size_t)json_object_object_length(labels) : 0, at = 0;
    struct str *parts = ARENA_ARRAY(am->arena, struct str, n);
    struct buf b CLEARED = BUF_EMPTY;

    if (n > 0) {
        json_object_object_foreach(labels, key, value)
        {
            struct str text = am_text_of(labels, key);

            (void)value;
            parts[at++] = arena_fmt(am->arena, "%s=\"" STR_FMT "\"", key, STR_ARG(text));
        }
    }
    qsort(parts, n, sizeof(*parts), order_by_str);
    for (size_t i = 0; i < n; i++) {
        if (i > 0)
            buf_add_char(&b, ' ');
        buf_add_str(&b, parts[i]);
    }
    tabbed_add(t, buf_str(&b), CLI_PLAIN);
}

static void add_row(const struct am *am, struct tabbed *t, struct json_object *alert)
{
    struct json_object *labels = json_find_nocase(alert, "labels");
    struct json_object *annotations = json_find_nocase(alert, "annotations");
    struct str state = am_text_of(json_find_nocase(alert, "status"), "state");

    if (am->output == AM_SIMPLE) {
        tabbed_add(t, am_text_of(labels, "alertname"), CLI_PLAIN);
        list_add_date(am, t, alert, "startsAt");
        tabbed_add(t, am_text_of(annotations, "summary"), CLI_PLAIN);
    } else {
        add_labels(am, t, labels);
        add_labels(am, t, annotations);
        list_add_date(am, t, alert, "startsAt");
        list_add_date(am, t, alert, "endsAt");
        tabbed_add(t, am_text_of(alert, "generatorURL"), CLI_PLAIN);
    }
    tabbed_add(t, state, am_state_color(state));
    tabbed_end(t, STR_EMPTY);
}

static int run_query(const struct cli_args *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct buf path CLEARED = BUF_EMPTY;
    struct err err;
    struct am am;

    if (am_start(a, &am, &err) < 0)
        return cli_fail("%s", err.text);
    make_query(a, &am, &path);
    if (am_get(&am, path.p, json_type_array, &response, &err) < 0)
        return cli_fail("%s", err.text);
    if (am_length(response.json) == 0)
        label_hints_filters(&am, a->args, a->args_n);
    if (am.output == AM_JSON)
        list_print_json(response.json);
    else
        list_print_table(&am, response.json, "startsAt",
                         am.output == AM_SIMPLE
                             ? "Alertname,Starts At,Summary,State"
                             : "Labels,Annotations,Starts At,Ends At,Generator URL,State",
                         add_row);
    return 0;
}

/* --- alert add --- */

static int put_time(struct json_writer *w, struct arena *arena, const struct cli_args *a,
                    const char *option, const char *key, struct err *err)
{
    struct time_context c = {
        .flag = option, .past = strcmp(option, "start") == 0, .now_wall_ms = clock_wall_ms()};
    const char *text = cli_get(a, option);
    struct go_time t;

    if (text == NULL || text[0] == '\0')
        return 0;
    if (time_arg(&c, str_from(text), &t, err) < 0)
        return -EINVAL;
    json_put_str(w, key, args_time_text(arena, t));
    return 0;
}

/* Writes startsAt. If only a future --end is given, the current time is sent as the start.
 * Otherwise Alertmanager would set the start equal to the end, and the alert would begin in the
 * future. */
static int put_start(struct json_writer *w, struct arena *arena, const struct cli_args *a,
                     struct err *err)
{
    struct time_context c = {.now_wall_ms = clock_wall_ms()};
    const char *end = cli_get(a, "end");
    struct go_time t;

    if (cli_get(a, "start") == NULL && end != NULL && time_arg(&c, str_from(end), &t, err) == 0 &&
        t.sec * MS_PER_S > clock_wall_ms())
        json_put_str(w, "startsAt", args_time_text(arena, go_time_from_ms(clock_wall_ms())));
    return put_time(w, arena, a, "start", "startsAt", err);
}

static int make_alert(const struct cli_args *a, const struct am *am, struct buf *body,
                      struct labels *ret, struct err *err)
{
    size_t n = a->args_n, pairs_n;
    const char *const *pairs = cli_get_all(a, "annotation", &pairs_n);
    const char *const *args = args_expand_matchers(a->args, &n, am->mode, am->arena);
    struct labels labels, annotations;
    struct json_writer w = {.out = body};

    if (args_labels(args, n, "labels", am->mode, am->arena, &labels, err) < 0 ||
        args_labels(pairs, pairs_n, "annotations", am->mode, am->arena, &annotations, err) < 0)
        return -EINVAL;
    json_open_array(&w);
    json_open_object(&w);
    labels_put_json(&w, "annotations", annotations);
    if (put_start(&w, am->arena, a, err) < 0 ||
        put_time(&w, am->arena, a, "end", "endsAt", err) < 0)
        return -EINVAL;
    cli_put_option(&w, "generatorURL", a, "generator-url");
    labels_put_json(&w, "labels", labels);
    json_close_object(&w);
    json_close_array(&w);
    *ret = labels;
    return 0;
}

static int run_add(const struct cli_args *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct buf body CLEARED = BUF_EMPTY, hints CLEARED = BUF_EMPTY;
    struct labels labels = {0};
    struct err err;
    struct am am;

    if (am_open(a, &am, &err) < 0 || make_alert(a, &am, &body, &labels, &err) < 0)
        return cli_fail("%s", err.text);
    label_hints_add_suspicious(&hints, labels);
    label_hints_warn(&hints);
    if (label_hints_connect(a, &am, labels, &err) < 0 ||
        am_call(&am, "POST", "/alerts", body.p, &response, &err) < 0)
        return cli_fail("%s", err.text);
    return 0;
}

/* --- Commands --- */

static const struct cli_option query_options[] = {
    {.name = "inhibited", .letter = 'i', .help = "Show inhibited alerts"},
    {.name = "silenced", .letter = 's', .help = "Show silenced alerts"},
    {.name = "active", .letter = 'a', .help = "Show active alerts"},
    {.name = "unprocessed",
     .letter = 'u',
     .help = "Show unprocessed alerts (an edge never has any)"},
    {.name = "receiver",
     .letter = 'r',
     .value = "REGEX",
     .help = "Show only alerts whose receiver matches this regular expression"},
};

static const struct cli_option add_options[] = {
    {.name = "generator-url", .value = "URL", .help = "URL of the system that generated the alert"},
    {.name = "start", .value = "TIME", .help = "Start time of the alert (default: now)"},
    {.name = "end",
     .value = "TIME",
     .help = "End time of the alert (default: after the server's resolve_timeout)"},
    {.name = "annotation",
     .value = "NAME=VALUE",
     .help = "Annotation to add to the alert",
     .repeat = true},
};

static const struct cli_command commands[] = {
    {
        .name = "alert query",
        .args = "[MATCHER...]",
        .summary = "List alerts",
        .text = "Lists the alerts that match all of the given matchers, sorted by start time.\n"
                "By default, only active alerts are listed. Use -a, -i, -s and -u to select\n"
                "other states.\n\n" CLI_HELP_MATCHERS "\n\n"
                "Example:\n"
                "  tocsinctl alert query severity=critical --alertmanager.url http://edge-1:9093",
        .is_group_default = true,
        .sets = {CLI_SET(query_options), CLI_SET(am_options)},
        .run = run_query,
    },
    {
        .name = "alert add",
        .args = "NAME=VALUE...",
        .summary = "Send an alert to an edge or Alertmanager",
        .text = "Sends one alert with the given labels. If the first argument is not in the\n"
                "form NAME=VALUE, it is used as the alert name.\n\n" CLI_HELP_TIMES "\n\n"
                "For --start, a time of day or a duration refers to the past. For example,\n"
                "--start 2h means two hours ago.\n\n"
                "Example:\n"
                "  tocsinctl alert add DiskFull node=n1 --annotation summary=\"Disk is full\"",
        .sets = {CLI_SET(add_options), CLI_SET(am_options)},
        .run = run_add,
    },
};

const struct cli_table cli_alert = {.commands = commands, .n = ARRAY_SIZE(commands)};
