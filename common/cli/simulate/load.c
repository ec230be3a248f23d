#include "common/cli/simulate/load.h"

#include "common/cli/lib/command_framework.h"
#include "common/cli/lib/text_input.h"
#include "common/daemon/daemon.h"
#include "common/io/sys/zoneinfo.h"
#include "global/io/config_loader.h"

struct global_config *preview_load_config(const char *path, struct zoneinfo *zones,
                                          bool with_templates, struct buf *errors)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct global_config *c = NULL;
    const struct config_load_options options = {
        .mode = MATCHER_FALLBACK, .zones = zones, .skip_root_templates = !with_templates};
    struct config_report report CLEARED_REPORT = {.name = str_from(path)};
    struct str text;
    struct err err;

    if (daemon_read_file(path, a, &text, &err) < 0) {
        buf_add_fmt(errors, "%s\n", err.text);
        return NULL;
    }
    if (global_files_load(text, &options, &c, &report) < 0)
        config_report_add_errors(errors, &report);
    return c;
}

void preview_warn_rejected(const struct global_config *c, const char *path)
{
    for (size_t i = 0; i < c->files_n; i++) {
        if (c->files[i]->error.n > 0)
            cli_warn("a file of %s has errors and is left out: " STR_FMT, path,
                     STR_ARG(c->files[i]->error));
    }
}
