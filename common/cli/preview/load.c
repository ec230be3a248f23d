#include "common/cli/preview/load.h"

#include "common/daemon/daemon.h"
#include "common/io/sys/zoneinfo.h"
#include "global/core/config/config.h"

struct global_config *preview_load_config(const char *path, struct zoneinfo *zones,
                                          struct buf *errors)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct global_config *c = NULL;
    struct config_report report;
    struct str text;
    struct err err;

    if (daemon_read_file(path, a, &text, &err) < 0) {
        buf_add_fmt(errors, "%s\n", err.text);
        return NULL;
    }
    config_report_init(&report, str_from(path));
    if (global_config_parse(text, MATCHER_FALLBACK, &c, &report) < 0 ||
        global_config_check_zones(c, &report, zoneinfo_known, zones) < 0) {
        config_report_add_errors(errors, &report);
        global_config_unref(c);
        c = NULL;
    }
    config_report_clear(&report);
    return c;
}
