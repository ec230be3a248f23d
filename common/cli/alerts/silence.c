/* Implements the "tocsinctl silence" commands, which are compatible with amtool. */
#include "common/base/ascii_and_encodings.h"
#include "common/base/text/time_text.h"
#include "common/cli/alerts/silence_common.h"
#include "common/cli/config/label_typos.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/matcher_args.h"
#include "common/io/sys/clock_and_entropy.h"

#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

/* --- silence query --- */

struct query_filter {
    struct go_time now;
    bool expired;
    int64_t within_ms; /* Value of --within, or 0 for no time limit. */
    const char *created_by, *id;
};

/* Returns whether the silence passes the query options. As in amtool, a silence that ends exactly
 * at w->now is listed both with and without --expired. */
static bool passes_filter(const struct query_filter *w, struct json_object *s)
{
    struct go_time ends = am_time_of(s, "endsAt");
    int order = go_time_cmp(ends, w->now);
    int64_t within_ns = w->within_ms * 1000000;

    if (w->expired ? order > 0 : order < 0)
        return false;
    if (w->within_ms > 0 && !w->expired && go_time_cmp(ends, go_time_add(w->now, within_ns)) > 0)
        return false;
    if (w->within_ms > 0 && w->expired && go_time_cmp(ends, go_time_add(w->now, -within_ns)) < 0)
        return false;
    if (w->created_by != NULL && w->created_by[0] != '\0' &&
        !str_eq_c(am_text_of(s, "createdBy"), w->created_by))
        return false;
    return w->id == NULL || w->id[0] == '\0' || str_eq_c(am_text_of(s, "id"), w->id);
}

static int parse_filter(const struct cli_args *a, struct query_filter *ret, struct err *err)
{
    const char *within = cli_get(a, "within");

    *ret = (struct query_filter){.now = go_time_from_ms(clock_wall_ms()),
                                 .expired = cli_on(a, "expired"),
                                 .created_by = cli_get(a, "created-by"),
                                 .id = cli_get(a, "id")};
    if (within == NULL || within[0] == '\0')
        return 0;
    /* Accept Go's duration syntax, as amtool does, and the syntax of --duration, which has days. */
    if ((go_duration_parse(str_from(within), &ret->within_ms, NULL) < 0 &&
         duration_parse(str_from(within), &ret->within_ms, NULL) < 0) ||
        ret->within_ms > INT64_MAX / 1000000)
        return err_set(err, -EINVAL,
                       "invalid --within \"%s\": expected a duration such as 8h or 1d", within);
    return 0;
}

static void print_silences(const struct cli_args *a, const struct am *am, struct json_object *list)
{
    if (!cli_on(a, "quiet")) {
        silences_print(am, list);
        return;
    }
    JSON_EACH (list, it)
        printf("%s\n", am_text_of(it.o, "id").p);
}

static void print_filtered(const struct cli_args *a, const struct am *am,
                           const struct query_filter *w, struct json_object *all)
{
    struct json_object *selected = json_object_new_array();

    JSON_EACH (all, it) {
        if (passes_filter(w, it.o))
            json_object_array_add(selected, json_object_get(it.o));
    }
    print_silences(a, am, selected);
    json_object_put(selected);
}

static int run_query(const struct cli_args *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct query_filter query_filter;
    const char *const *filters;
    size_t n = a->args_n;
    struct buf path CLEARED = BUF_EMPTY;
    struct err err;
    struct am am;

    if (parse_filter(a, &query_filter, &err) < 0 || am_start(a, &am, &err) < 0)
        return cli_fail("%s", err.text);
    filters = args_expand_matchers(a->args, &n, am.mode, am.arena);
    buf_add_str(&path, STR("/silences"));
    /* Let the server parse the filters, because its matcher mode may differ from the client's. */
    for (size_t i = 0; i < n; i++)
        cli_path_add_param(&path, "filter", filters[i]);

    if (am_get(&am, path.p, json_type_array, &response, &err) < 0)
        return cli_fail("%s", err.text);
    if (am_length(response.json) == 0)
        label_hints_filters(&am, a->args, a->args_n);
    print_filtered(a, &am, &query_filter, response.json);
    return 0;
}

/* --- silence add --- */

void silences_put_matchers(struct json_writer *w, const struct matchers *m)
{
    json_key_array(w, "matchers");
    for (size_t i = 0; i < m->n; i++) {
        enum matcher_op op = m->v[i].op;

        JSON_OBJECT(w, kv_bool("isEqual", op == MATCH_EQ || op == MATCH_RE),
                    kv_bool("isRegex", op == MATCH_RE || op == MATCH_NRE), KV("name", m->v[i].name),
                    KV("value", m->v[i].value));
    }
    json_close_array(w);
}

static const char *user_name(void)
{
    const struct passwd *p = getpwuid(getuid());

    return p != NULL ? p->pw_name : "";
}

static const char *text_or_null(const char *text)
{
    return text != NULL && text[0] != '\0' ? text : NULL;
}

static struct args_span span_of(const struct cli_args *a)
{
    return (struct args_span){.start = text_or_null(cli_get(a, "start")),
                              .end = text_or_null(cli_get(a, "end")),
                              .duration = text_or_null(cli_get(a, "duration"))};
}

/* Converts the matchers to labels for the typo check. A matcher with an operator other than = gets
 * an empty value. */
static struct labels labels_of(const struct matchers *m, struct arena *a)
{
    struct label *v = ARENA_ARRAY(a, struct label, m->n);

    for (size_t i = 0; i < m->n; i++)
        v[i] = (struct label){.name = m->v[i].name,
                              .value = m->v[i].op == MATCH_EQ ? m->v[i].value : STR_EMPTY};
    return (struct labels){.v = v, .n = m->n};
}

static int make_silence(const struct cli_args *a, const struct am *am, struct buf *body,
                        struct labels *ret, struct err *err)
{
    struct go_time now = go_time_from_ms(clock_wall_ms()), start, end = now;
    const char *author = cli_get(a, "author");
    struct str comment = str_from(cli_get(a, "comment"));
    struct args_span span = span_of(a);
    struct matchers m CLEARED_MATCHERS = {0};
    struct json_writer w = {.out = body};
    struct labels annotations;
    size_t pairs_n;
    const char *const *pairs = cli_get_all(a, "annotation", &pairs_n);

    if (args_matchers(a->args, a->args_n, am->mode, am->arena, &m, err) < 0)
        return -EINVAL;
    if (m.n == 0)
        return err_set(err, -EINVAL, "no matchers specified");
    if (args_span(&span, now, &start, &end, err) < 0)
        return -EINVAL;
    if (cli_on(a, "require-comment") && comment.n == 0)
        return err_set(err, -EINVAL, "comment required by config");
    if (args_labels(pairs, pairs_n, "annotations", am->mode, am->arena, &annotations, err) < 0 ||
        silences_add_repeat_zone(a, start, &annotations, err) < 0)
        return -EINVAL;
    silences_warn(&m);
    json_open_object(&w);
    if (pairs_n > 0)
        labels_put_json(&w, "annotations", annotations);
    JSON_PUT(&w, KV("comment", comment), KV("createdBy", author != NULL ? author : user_name()),
             KV("endsAt", args_time_text(am->arena, end)));
    silences_put_matchers(&w, &m);
    json_put_str(&w, "startsAt", args_time_text(am->arena, start));
    json_close_object(&w);
    *ret = labels_of(&m, am->arena);
    return 0;
}

static int run_add(const struct cli_args *a)
{
    struct buf body CLEARED = BUF_EMPTY;
    struct str id = STR_EMPTY;
    struct labels labels = {0};
    struct err err;
    struct am am;

    if (am_open(a, &am, &err) < 0 || make_silence(a, &am, &body, &labels, &err) < 0 ||
        label_hints_connect(a, &am, labels, &err) < 0 ||
        silences_post(&am, body.p, am.arena, &id, &err) < 0)
        return cli_fail("%s", err.text);
    printf(STR_FMT "\n", STR_ARG(id));
    silences_print_scope(&am);
    return 0;
}

/* --- silence update --- */

static int apply_changes(const struct cli_args *a, const struct am *am, struct json_object *s,
                         struct err *err)
{
    struct go_time start, end = am_time_of(s, "endsAt");
    const char *comment = text_or_null(cli_get(a, "comment"));
    struct args_span span = span_of(a);

    if (args_span(&span, am_time_of(s, "startsAt"), &start, &end, err) < 0)
        return -EINVAL;
    objects_set_text(s, "startsAt", args_time_text(am->arena, start));
    objects_set_text(s, "endsAt", args_time_text(am->arena, end));
    if (comment != NULL)
        objects_set_text(s, "comment", str_from(comment));
    return 0;
}

/* Updates one silence on the server and appends its new version to `updated`. */
static int update_one(const struct cli_args *a, const struct am *am, const char *id,
                      struct json_object *updated, struct err *err)
{
    const char *path = cli_text("/silence/%s", cli_escape(str_from(id)));
    struct cli_response response CLEARED_RESPONSE = {0};
    struct str new_id;

    if (am_get(am, path, json_type_object, &response, err) < 0 ||
        apply_changes(a, am, response.json, err) < 0 ||
        silences_post(am, silences_postable(response.json, am_text_of(response.json, "id").p),
                      am->arena, &new_id, err) < 0)
        return err_wrap(err, "silence %s", id);
    /* Some changes make the server create a new silence with a new ID. */
    objects_set_text(response.json, "id", new_id);
    json_object_array_add(updated, json_object_get(response.json));
    return 0;
}

static int run_update(const struct cli_args *a)
{
    struct json_object *updated;
    struct err err;
    struct am am;
    int rc = 0;

    if (a->args_n == 0)
        return cli_fail("no silence IDs specified");
    if (am_start(a, &am, &err) < 0)
        return cli_fail("%s", err.text);
    updated = json_object_new_array();
    for (size_t i = 0; i < a->args_n && rc == 0; i++)
        rc = update_one(a, &am, a->args[i], updated, &err);
    /* Unlike amtool, print the silences that were updated before a failure. */
    if (rc == 0 || json_object_array_length(updated) > 0)
        print_silences(a, &am, updated);
    json_object_put(updated);
    return rc < 0 ? cli_fail("%s", err.text) : 0;
}

/* --- silence expire --- */

static int run_expire(const struct cli_args *a)
{
    struct err err;
    struct am am;

    if (a->args_n == 0)
        return cli_fail("no silence IDs specified");
    if (am_start(a, &am, &err) < 0)
        return cli_fail("%s", err.text);
    for (size_t i = 0; i < a->args_n; i++) {
        const char *path = cli_text("/silence/%s", cli_escape(str_from(a->args[i])));
        struct cli_response response CLEARED_RESPONSE = {0};

        if (am_call(&am, "DELETE", path, NULL, &response, &err) < 0)
            return cli_fail("silence %s: %s", a->args[i], err.text);
    }
    return 0;
}

/* --- Commands --- */

static const struct cli_option scope_options[] = {
    {.name = "all-sites", .help = "Use the global tier, whose silences apply at every site"},
    {.name = "global.url", .value = "URL", .help = "URL of a global node; implies --all-sites"},
};

static const struct cli_option query_options[] = {
    {.name = "expired", .help = "Show expired silences instead of active and pending silences"},
    {.name = "quiet", .letter = 'q', .help = "Print only the silence IDs"},
    {.name = "created-by", .value = "NAME", .help = "Show only silences created by this author"},
    {.name = "id", .value = "ID", .help = "Show only the silence with this ID"},
    {.name = "within",
     .value = "DURATION",
     .help = "Show only silences that expire within this duration, such as 8h"},
};

static const struct cli_option add_options[] = {
    {.name = "author",
     .letter = 'a',
     .value = "NAME",
     .help = "Author of the silence (default: your user name)"},
    {.name = "duration",
     .letter = 'd',
     .value = "DURATION",
     .help = "Duration of the silence",
     .fallback = "1h"},
    {.name = "start", .value = "TIME", .help = "Start time of the silence (default: now)"},
    {.name = "end", .value = "TIME", .help = "End time of the silence; overrides --duration"},
    {.name = "comment", .letter = 'c', .value = "TEXT", .help = "Reason for the silence"},
    {.name = "annotation",
     .value = "NAME=VALUE",
     .help = "Annotation to add to the silence",
     .repeat = true},
    {.name = "require-comment", .help = "Require a comment", .fallback = "true"},
};

static const struct cli_option update_options[] = {
    {.name = "quiet", .letter = 'q', .help = "Print only the silence IDs"},
    {.name = "duration",
     .letter = 'd',
     .value = "DURATION",
     .help = "New duration, measured from the start of the silence"},
    {.name = "start", .value = "TIME", .help = "New start time"},
    {.name = "end", .value = "TIME", .help = "New end time; overrides --duration"},
    {.name = "comment", .letter = 'c', .value = "TEXT", .help = "New comment"},
};

static const struct cli_option import_options[] = {
    {.name = "force",
     .letter = 'f',
     .help = "Always create new silences instead of updating existing ones"},
    {.name = "worker",
     .letter = 'w',
     .value = "N",
     .help = "Number of concurrent requests, up to 64",
     .fallback = "8"},
};

static const struct cli_command commands[] = {
    {
        .name = "silence query",
        .args = "[MATCHER...]",
        .summary = "List silences",
        .text =
            "Lists active and pending silences, sorted by end time. If you give matchers,\n"
            "a silence is listed only if it contains each of them literally.\n\n" CLI_HELP_MATCHERS
            "\n\n"
            "With --expired, the --within option selects silences that expired within\n"
            "that duration.\n\n"
            "Examples:\n"
            "  tocsinctl silence query DiskFull\n"
            "  tocsinctl silence query --expired --within 1d",
        .is_group_default = true,
        .sets = {CLI_SET(query_options), CLI_SET(scope_options), CLI_SET(am_options)},
        .run = run_query,
    },
    {
        .name = "silence add",
        .args = "MATCHER...",
        .summary = "Create a silence",
        .text = "Silences the alerts that match all of the given matchers, and prints the ID\n"
                "of the new silence. A silence on an edge applies only in that edge's cluster. To\n"
                "silence the alerts at every site, use --all-sites.\n\n" CLI_HELP_MATCHERS
                "\n\n" CLI_HELP_TIMES "\n\n"
                "Example:\n"
                "  tocsinctl silence add DiskFull node=n1 -d 2h -c \"replacing the disk\"",
        .sets = {CLI_SET(add_options), CLI_SET(scope_options), CLI_SET(am_options)},
        .run = run_add,
    },
    {
        .name = "silence update",
        .args = "ID...",
        .summary = "Change the start, end or comment of silences",
        .text = "Updates the given silences and prints the result. Fields that you do not\n"
                "specify keep their values. If you change the start time of an active\n"
                "silence, the server replaces it with a new silence that has a different "
                "ID.\n\n" CLI_HELP_TIMES "\n\n"
                "Example:\n"
                "  tocsinctl silence update 6f1c0a9b-2d4e-4c57-9a3b-8e5d7f012c64 --end 18:00",
        .sets = {CLI_SET(update_options), CLI_SET(scope_options), CLI_SET(am_options)},
        .run = run_update,
    },
    {
        .name = "silence expire",
        .args = "ID...",
        .summary = "Expire silences",
        .text = "Ends the given silences immediately. The command stops at the first silence\n"
                "that cannot be expired.\n\n"
                "Example:\n"
                "  tocsinctl silence expire $(tocsinctl silence query -q DiskFull)",
        .sets = {CLI_SET(scope_options), CLI_SET(am_options)},
        .run = run_expire,
    },
    {
        .name = "silence import",
        .args = "[FILE]",
        .summary = "Import silences from a JSON file or standard input",
        .text = "Imports silences in the format that \"silence query -o json\" prints. Without\n"
                "FILE, the command reads standard input.\n\n"
                "If the server already has a silence with the same ID, that silence is\n"
                "updated. Otherwise, a new silence is created. The resulting IDs are printed\n"
                "in the order of the input.\n\n"
                "Example:\n"
                "  tocsinctl silence query -o json --alertmanager.url http://old:9093 > all.json\n"
                "  tocsinctl silence import all.json --alertmanager.url http://edge-1:9093",
        .sets = {CLI_SET(import_options), CLI_SET(scope_options), CLI_SET(am_options)},
        .run = silences_run_import,
    },
};

const struct cli_table cli_silence = {.commands = commands, .n = ARRAY_SIZE(commands)};
