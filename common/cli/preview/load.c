#include "common/cli/preview/load.h"

#include "common/daemon/daemon.h"
#include "common/io/sys/zoneinfo.h"
#include "global/io/config_loader.h"

static struct global_config *load(const char *path, struct zoneinfo *zones, bool with_templates,
                                  struct buf *errors)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct global_config *c = NULL;
    const struct config_load_options options = {
        .mode = MATCHER_FALLBACK, .zones = zones, .skip_root_templates = !with_templates};
    size_t errors_before = errors->n;
    struct config_report report;
    struct str text;
    struct err err;

    if (daemon_read_file(path, a, &text, &err) < 0) {
        buf_add_fmt(errors, "%s\n", err.text);
        return NULL;
    }
    config_report_init(&report, str_from(path));
    if (global_files_load(text, &options, &c, &report) < 0)
        config_report_add_errors(errors, &report);
    config_report_clear(&report);
    /* A node would use the last good version of a rejected file, which is not available here. */
    for (size_t i = 0; c != NULL && i < c->files_n; i++)
        config_report_add_errors(errors, &c->files[i]->report);
    if (errors->n == errors_before)
        return c;
    global_config_unref(c);
    return NULL;
}

struct global_config *preview_load_config(const char *path, struct zoneinfo *zones,
                                          struct buf *errors)
{
    return load(path, zones, false, errors);
}

struct global_config *preview_load_with_templates(const char *path, struct zoneinfo *zones,
                                                  struct buf *errors)
{
    return load(path, zones, true, errors);
}
