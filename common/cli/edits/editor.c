#include "common/cli/edits/editor.h"

#include "common/base/text/time_text.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/text_input.h"
#include "global/core/config/written_value.h"

#include <errno.h>

const struct cli_option editor_options[EDITOR_OPTIONS_N] = {
    {.name = "file", .value = "FILE", .help = "Replace the whole value with the YAML in this file"},
    {.name = "reset", .help = "Return to the value in the configuration files"},
    {.name = "dry-run", .help = "Show the effect without saving"},
    {.name = "yes", .letter = 'y', .help = "Save without asking for confirmation"},
};

int editor_index(const struct cli_args *a, const char *option, size_t max, size_t *ret,
                 struct err *err)
{
    uint64_t n = max == 1;

    if (cli_get(a, option) != NULL && !str_to_u64(str_from(cli_get(a, option)), &n))
        n = 0;
    *ret = n - 1;
    return n >= 1 && n <= max
               ? 0
               : err_set(err, -EINVAL, "set --%s to a number from 1 to %zu", option, max);
}

void editor_set(struct json_object *o, const char *key, const struct cli_args *a,
                const char *option)
{
    if (cli_get(a, option) != NULL)
        objects_set_text(o, key, str_from(cli_get(a, option)));
}

/* ---- the effect ---- */

static const char *names_text(struct json_object *names, const char *none)
{
    struct buf b = BUF_EMPTY;

    if (am_length(names) == 0)
        return none;
    cli_add_json(&b, names);
    return buf_take(&b, cli_arena()).p;
}

static void print_shifts(struct json_object *preview)
{
    static const struct object_column columns[] = {{"FROM", {"from"}},
                                                   {"UNTIL", {"until"}},
                                                   {"OLD", {"old"}, "NO ONE"},
                                                   {"NEW", {"new"}, "NO ONE"}};

    objects_print_table(am_list_of(preview, "shifts"), columns, ARRAY_SIZE(columns),
                        "no shift changes");
    table_print_line(stdout, "On call after saving: %s",
                     names_text(am_list_of(am_object_of(preview, "on_call"), "new"), "no one"));
    JSON_EACH (am_list_of(preview, "kept"), it)
        table_print_clean("", json_str(it.o));
}

static void print_steps(struct json_object *policy)
{
    static const char *const columns[] = {"STEP", "WOULD PAGE NOW", "DELAY"};
    struct table t;
    size_t n = 0;

    table_init(&t, columns, ARRAY_SIZE(columns));
    JSON_EACH (am_list_of(policy, "steps"), step) {
        struct buf who CLEARED = BUF_EMPTY, delay CLEARED = BUF_EMPTY;

        JSON_EACH (am_list_of(step.o, "targets"), it) {
            struct str receiver = am_text_of(it.o, "receiver");

            buf_add_fmt(&who, "%s%s", who.n > 0 ? "," : "",
                        receiver.n > 0 ? receiver.p
                                       : names_text(am_list_of(it.o, "users"), "NO ONE"));
        }
        duration_add(&delay, am_int_of(step.o, "delay_ms"));
        table_add(&t, arena_fmt(cli_arena(), "%zu", ++n));
        table_add(&t, buf_str(&who));
        table_add(&t, buf_str(&delay));
    }
    table_print(&t, stdout);
    table_clear(&t);
}

static void print_effect(struct json_object *preview)
{
    if (am_object_of(preview, "policy") != NULL)
        print_steps(am_object_of(preview, "policy"));
    else
        print_shifts(preview);
    table_print_line(stdout, "Affected teams: %s",
                     names_text(am_list_of(preview, "teams"), "none"));
    table_print_line(stdout, "Checked for new gaps and absent people until " STR_FMT ".",
                     STR_ARG(str_sub(am_text_of(preview, "until"), 0, strlen("2006-01-02"))));
    (void)fflush(stdout);
    if (am_text_of(preview, "replaces").n > 0)
        cli_warn(STR_FMT, STR_ARG(am_text_of(preview, "replaces")));
    JSON_EACH (am_list_of(preview, "warnings"), it)
        cli_warn(STR_FMT, STR_ARG(json_str(it.o)));
}

/* ---- requests ---- */

static int call(const struct cli_http *http, const char *method, const char *path, const char *body,
                struct cli_response *ret, struct err *err)
{
    int rc = cli_http_call(http, method, path, body, ret, err);

    return rc == 0 && ret->status / 100 != 2 ? err_set(err, -EIO, "%s", cli_response_error(ret))
                                             : rc;
}

static const char *member_text(struct json_object *o, const char *key)
{
    return cli_text("%s", json_object_to_json_string(json_object_object_get(o, key)));
}

static int read_file(const char *path, const char **ret, struct err *err)
{
    const struct yaml_node *value;
    struct str text;

    if (text_input_read(path, YAML_BYTES_MAX, cli_arena(), &text, err) < 0)
        return err->code;
    value = text_input_peek(text, cli_arena());
    if (value == NULL)
        return err_set(err, -EINVAL, "%s is not valid YAML", path);
    *ret = written_value_json(value, NULL, cli_arena()).p;
    return 0;
}

/* Leaves only the layers that the editors show, so that --layer counts in the same way. */
static void select_layers(struct json_object *layers, struct json_object *editable)
{
    size_t n = 0;

    JSON_EACH (editable, it) {
        struct json_object *layer = json_object_array_get_idx(layers, json_object_get_uint64(it.o));

        json_object_array_put_idx(layers, n++, json_object_get(layer));
    }
    json_object_array_del_idx(layers, n, am_length(layers) - n);
}

/* Sets *ret to the members of the request that say when a change of layers takes effect. */
static int describe_timing(const struct cli_args *a, const char **ret, struct err *err)
{
    const char *when = cli_get(a, "effective");
    bool is_now = when != NULL ? strcmp(when, "now") == 0 : !cli_on(a, "keep-shift");
    bool is_later = when != NULL && !is_now;
    struct buf b = BUF_EMPTY;

    if (is_later && (cli_on(a, "reset") || !cli_on(a, "keep-shift")))
        return err_set(err, -EINVAL, "--reset and --no-keep-shift apply now; omit --effective");
    buf_add_fmt(&b, ",\"keep_current_shift\":%s", is_now ? "false" : "true");
    if (is_later || cli_get(a, "file") == NULL) { /* A file can have its own dates. */
        buf_add_fmt(&b, ",\"effective\":");
        json_quote(&b, str_from(is_later ? when : is_now ? "now" : "next-handoff"));
    }
    *ret = buf_take(&b, cli_arena()).p;
    return 0;
}

/* Sets *ret to the body of the request for the preview. */
static int describe_change(const struct cli_args *a, struct json_object *setting,
                           editor_change *change, const char **ret, struct err *err)
{
    struct json_object *editable = am_list_of(am_object_of(setting, "choices"), "editable_layers");
    const char *file = cli_get(a, "file"), *timing = "", *before, *value;
    int sources;

    if (cli_has_option(a, "effective") && describe_timing(a, &timing, err) < 0)
        return err->code;
    if (editable != NULL && am_list_of(setting, "value") != NULL)
        select_layers(am_list_of(setting, "value"), editable);
    before = member_text(setting, "value");
    if (change(a, json_object_object_get(setting, "value"), err) < 0)
        return err->code;
    value = member_text(setting, "value");
    sources = (strcmp(before, value) != 0) + (file != NULL) + cli_on(a, "reset");
    if (sources == 0)
        return err_set(err, -EINVAL, "the options change nothing; see --help for examples");
    if (sources > 1)
        return err_set(err, -EINVAL, "--file and --reset cannot be combined with other changes");
    if (file != NULL && read_file(file, &value, err) < 0)
        return err->code;
    *ret = cli_on(a, "reset") ? "{\"reset\":true}"
                              : cli_text("{\"value\":%s,\"version\":%s%s}", value,
                                         member_text(setting, "version"), timing);
    return 0;
}

static int save(const struct cli_args *a, const struct cli_http *http, const char *key,
                struct json_object *preview)
{
    const char *body = cli_text("{\"value\":%s,\"version\":%s}", member_text(preview, "value"),
                                member_text(preview, "version"));
    const char *path = cli_text("/api/v1/edits/%s", key);
    struct cli_response saved CLEARED_RESPONSE = {0};
    bool resets = cli_on(a, "reset"), replaces = am_text_of(preview, "replaces").n > 0;
    struct err err;

    if (!cli_on(a, "yes") &&
        !cli_confirm(replaces ? "Start the scheduled change together with this one?" : "Save?"))
        return cli_fail("nothing was saved; use --yes to skip the confirmation prompt");
    if (resets)
        path = cli_text("%s?version=%s", path, cli_escape(am_text_of(preview, "version")));
    if (call(http, resets ? "DELETE" : "PUT", path, resets ? NULL : body, &saved, &err) < 0)
        return cli_fail("%s", err.text);
    if (saved.status == 202)
        cli_warn("the change has not reached %s yet",
                 names_text(am_list_of(saved.json, "missing_nodes"), "all nodes"));
    if (!http->json)
        puts("Saved.");
    return 0;
}

int editor_run(const struct cli_args *a, const char *kind, const char *setting,
               editor_change *change)
{
    const char *key = cli_text("%s/%s/%s", kind, cli_escape(str_from(a->args[0])), setting);
    struct cli_response current CLEARED_RESPONSE = {0}, preview CLEARED_RESPONSE = {0};
    const char *body = NULL;
    struct cli_http http;
    struct err err;

    if (cli_http_open(a, &http, &err) < 0 ||
        cli_http_get(&http, cli_text("/api/v1/editors/%s", key), &current, &err) < 0)
        return cli_fail("%s", err.text);
    if (describe_change(a, current.json, change, &body, &err) < 0 ||
        call(&http, "POST", cli_text("/api/v1/editors/%s/preview", key), body, &preview, &err) < 0)
        return cli_fail("%s", err.text);
    if (http.json)
        objects_print_json(&preview);
    else
        print_effect(preview.json);
    return cli_on(a, "dry-run") ? 0 : save(a, &http, key, preview.json);
}
