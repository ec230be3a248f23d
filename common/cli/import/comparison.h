/* Compares who is on call according to configuration files with the schedules that the service
 * rendered. It uses only the files on disk, so it works equally on new and on edited files. */
#pragma once

#include "common/cli/import/readers/reader.h"

struct import_comparison {
    struct global_config *config;
    const struct json_view *names; /* Maps the service's IDs to the names in the configuration. */
};

/* Loads the directory's name mapping, and `config_path` as a global node would. Fails if any team
 * file or user file has an error. */
MUST_CHECK int import_comparison_open(struct import_comparison *c, const struct account *a,
                                      const char *directory, const char *config_path,
                                      struct err *err);
void import_comparison_close(struct import_comparison *c);

struct import_comparison_result {
    size_t compared; /* Schedules, except those that are ignored or empty on both sides. */
    size_t differences;
};

/* Appends each difference and a summary to `out`. */
struct import_comparison_result import_comparison_run(const struct import_comparison *c,
                                                      const struct account *a,
                                                      struct rendering rendering, struct buf *out);
