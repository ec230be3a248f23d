/* Implements "tocsinctl template render", which renders a template with Alertmanager's notification
 * data, and "template defaults". */
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/text_input.h"
#include "common/cli/lib/time_args.h"
#include "common/cli/receivers/template_data.h"
#include "common/core/template/data.h"
#include "common/core/template/defaults/defaults.h"
#include "common/core/template/template.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/template_files.h"

#include <stdio.h>

#define DATA_BYTES_MAX MIB(16)

static int read_data(const struct cli_args *a, struct arena *arena, struct tv *ret, struct err *err)
{
    const char *path = cli_get(a, "template.data");
    struct str text;
    int rc;

    if (path == NULL) {
        *ret = template_data_sample(arena, clock_wall_ms());
        return 0;
    }
    rc = text_input_read(path, DATA_BYTES_MAX, arena, &text, err);
    if (rc == 0 && template_data_read(arena, text, ret, err) < 0)
        rc = err_wrap(err, "%s", path);
    return rc;
}

static int render(const struct cli_args *a, enum template_mode mode, const struct template_set *set,
                  struct arena *arena, struct err *err)
{
    struct template_env env = {.now = clock_now(), .zones = cli_template_zones()};
    struct str out;
    struct tv data;
    int rc = read_data(a, arena, &data, err);

    if (rc == 0) {
        env.route_labels = data.fields[DATA_ROUTE_LABELS];
        /* As in amtool, route labels may be given unrendered, as they appear in a route. */
        env.raw_route_labels = true;
        rc = template_execute(set, mode, str_from(cli_get(a, "template.text")), data, &env, arena,
                              &out, err);
    }
    if (rc == 0)
        (void)fwrite(out.p, 1, out.n, stdout);
    return rc;
}

/* Warns about suspicious template files. Patterns that match no file are not reported, because
 * --template.glob is required even if no files are needed. */
static void warn_about_files(const struct template_set *s)
{
    size_t n;
    const struct template_warning *v = template_set_warnings(s, &n);

    for (size_t i = 0; i < n; i++) {
        if (v[i].kind == TEMPLATE_FILE_SUSPICIOUS)
            cli_warn(STR_FMT, STR_ARG(v[i].text));
    }
}

static int load(const struct cli_args *a, struct template_set **ret, struct err *err)
{
    struct str patterns[TEMPLATE_FILES_MAX];
    const char *pattern;
    struct error_list m CLEARED_ERRORS = {0};
    size_t n = 0, at = 0;
    int rc;

    while (n < ARRAY_SIZE(patterns) && (pattern = cli_next(a, "template.glob", &at)) != NULL)
        patterns[n++] = str_from(pattern);
    rc = template_files_load((struct str_list){.v = patterns, .n = n}, ret, &m);
    if (rc < 0)
        err_set(err, rc, "%s", m.v[0].text);
    if (rc == 0)
        warn_about_files(*ret);
    return rc;
}

static int run(const struct cli_args *a)
{
    const char *type = cli_get(a, "template.type");
    bool html = strcmp(type, "html") == 0;
    struct template_set *set = NULL;
    struct err err;
    int rc;

    if (!html && strcmp(type, "text") != 0)
        return cli_fail("--template.type must be one of html,text, got '%s'", type);
    rc = load(a, &set, &err);
    if (rc == 0)
        rc = render(a, html ? TEMPLATE_HTML : TEMPLATE_TEXT, set, cli_arena(), &err);
    template_set_free(set);
    return rc < 0 ? cli_fail("%s", err.text) : 0;
}

static int print_defaults(const struct cli_args *a)
{
    struct buf names CLEARED = BUF_EMPTY;
    bool found = false;

    for (const struct default_template_file *f = default_template_files; f->name != NULL; f++) {
        buf_add_fmt(&names, "%s%s", names.n > 0 ? ", " : "", f->name);
        if (a->args_n > 0 && strcmp(a->args[0], f->name) != 0)
            continue;
        (void)printf("%s{{/* File: %s */}}\n%s", found ? "\n" : "", f->name, f->text);
        found = true;
    }
    return found
               ? 0
               : cli_fail("unknown template file \"%s\"; expected one of %s", a->args[0], names.p);
}

static const struct cli_option options[] = {
    {.name = "template.glob",
     .value = "PATTERN",
     .help = "Glob pattern of the template files to load",
     .repeat = true,
     .required = true},
    {.name = "template.text", .value = "TEXT", .help = "Template text to render", .required = true},
    {.name = "template.type",
     .value = "TYPE",
     .help = "Template type: text or html",
     .fallback = "text"},
    {.name = "template.data",
     .value = "FILE",
     .help = "JSON file with the notification data (default: two sample alerts)"},
};

static const struct cli_command commands[] = {
    {
        .name = "template render",
        .summary = "Render a notification template",
        .text = "Renders --template.text with the data of a notification. The text can call\n"
                "any template that is defined in the files given with --template.glob. With\n"
                "--template.type html, values are escaped according to their HTML context.\n\n"
                "The data file uses the same field names as the body of a webhook\n"
                "notification. For the available fields, see docs/operate/templates.md.\n\n"
                "Example:\n"
                "  tocsinctl template render --template.glob 'templates/*.tmpl' \\\n"
                "      --template.text '{{ template \"slack.default.title\" . }}'",
        .sets = {CLI_SET(options), CLI_SET(am_options)},
        .run = run,
    },
    {
        .name = "template defaults",
        .args = "[NAME]",
        .summary = "Print the default templates",
        .text = "Prints all built-in template files, or only the file NAME. To change a default,\n"
                "copy its definition to one of your template files and edit it there. Names\n"
                "that start with __tocsin are internal, and can change in a new version.\n\n"
                "The HTML email about an alert group is generated, and is not printed.\n\n"
                "Example:\n"
                "  tocsinctl template defaults phone.tmpl",
        .run = print_defaults,
    },
};

const struct cli_table cli_template = {.commands = commands, .n = ARRAY_SIZE(commands)};
