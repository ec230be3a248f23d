#include "common/cli/receivers/receiver_select.h"

#include "common/cli/lib/time_args.h"
#include "common/io/sys/files.h"
#include "common/io/sys/template_files.h"
#include "edge/core/config/config.h"
#include "global/io/config_loader.h"

#include <errno.h>

static int report_error(struct config_report *report, int rc, struct err *err)
{
    if (rc < 0 && report->errors.n > 0)
        err_set(err, rc, STR_FMT ":%d: %s", STR_ARG(report->name), report->errors.v[0].line,
                report->errors.v[0].text);
    config_report_clear(report);
    return rc;
}

static int load_edge(struct receiver_selection *s, const char *path, const char *federation_path,
                     struct err *err)
{
    struct buf text CLEARED = BUF_UP_TO(YAML_BYTES_MAX + 1);
    struct config_report am = {.name = str_from(path)},
                         federation = {.name = str_from(federation_path)};
    struct str federation_text = buf_str(&s->text);
    struct template_set *set;
    int rc = file_read(path, YAML_BYTES_MAX, &text, err);

    if (rc < 0)
        return rc;
    rc = edge_config_parse(buf_str(&text), federation_path != NULL ? &federation_text : NULL,
                           MATCHER_FALLBACK, &s->edge, &am,
                           federation_path != NULL ? &federation : NULL);
    if (rc == 0)
        rc = template_files_load(s->edge->am->templates, &set, &am.errors);
    if (rc == 0)
        edge_config_set_templates(s->edge, set);
    rc = report_error(&federation, report_error(&am, rc, err), err);
    if (rc == 0)
        s->templates = s->edge->templates;
    return rc;
}

static int load_global(struct receiver_selection *s, const char *path, struct err *err)
{
    const struct config_load_options options = {.mode = MATCHER_FALLBACK, .zones = cli_zones()};
    struct config_report report = {.name = str_from(path)};
    int rc = global_files_load(buf_str(&s->text), &options, &s->global, &report);
    if (rc == 0)
        s->templates = s->global->templates;
    for (size_t i = 0; rc == 0 && i < s->global->files_n; i++) {
        if (s->global->files[i]->error.n > 0)
            cli_warn("ignoring a rejected file: " STR_FMT, STR_ARG(s->global->files[i]->error));
    }
    return report_error(&report, rc, err);
}

bool receiver_selection_is_named(const struct cli_args *a)
{
    return a->args_n > 0 && strchr(a->args[0], '=') == NULL;
}

static int choose(const struct cli_args *a, struct receiver_selection *s, struct err *err)
{
    const char *user = cli_get(a, "user");
    struct str name = receiver_selection_is_named(a) ? str_from(a->args[0]) : STR_EMPTY;

    if (user != NULL && s->global == NULL)
        return err_set(err, -EINVAL,
                       "--user requires --global.config, because users are defined in the global "
                       "configuration");
    if (name.n == 0 && user == NULL)
        return err_set(
            err, -EINVAL,
            "specify a receiver to test, or use --user to test a user's contact methods");
    if (user != NULL && (s->person = global_config_find_user(s->global, str_from(user))) == NULL)
        return err_set(err, -EINVAL, "user \"%s\" is not defined in the configuration", user);
    if (name.n == 0)
        return 0;
    s->receiver = s->global != NULL ? receivers_find(&s->global->receivers, name)
                                    : edge_config_find_receiver(s->edge, name);
    if (s->receiver == NULL)
        return err_set(err, -EINVAL, "receiver \"%s\" is not defined in the configuration",
                       a->args[0]);
    s->pages =
        s->pages && (s->global != NULL || receivers_find(&s->edge->am->receivers, name) == NULL);
    return 0;
}

int receiver_selection_load(const struct cli_args *a, struct receiver_selection *s, struct err *err)
{
    const char *edge = cli_get(a, "config.file"), *global = cli_get(a, "global.config");
    const char *federation = cli_get(a, "federation.config");
    int rc;

    *s = (struct receiver_selection){.pages = global != NULL || federation != NULL};
    buf_init(&s->text, YAML_BYTES_MAX + 1);
    if ((edge != NULL) == (global != NULL) || (federation != NULL && edge == NULL))
        return err_set(err, -EINVAL,
                       "specify the file that defines the receiver with either --config.file or "
                       "--global.config%s",
                       federation != NULL
                           ? "; --federation.config can only be used together with --config.file"
                           : "");
    s->path = global != NULL ? global : federation != NULL ? federation : edge;
    rc = file_read(s->path, YAML_BYTES_MAX, &s->text, err);
    if (rc == 0)
        rc = global != NULL ? load_global(s, global, err) : load_edge(s, edge, federation, err);
    return rc == 0 ? choose(a, s, err) : rc;
}

void receiver_selection_clear(struct receiver_selection *s)
{
    edge_config_unref(s->edge);
    global_config_unref(s->global);
    buf_clear(&s->text);
}
