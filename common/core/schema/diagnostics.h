/* Collects the errors and warnings for one configuration file, each with its line number. An error
 * causes the file to be rejected, but a warning does not. */
#pragma once

#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/base/yaml/yaml.h"

struct config_report {
    struct str name; /* File path as shown in messages. Borrowed. */
    struct error_list errors;
    struct error_list warnings; /* Also contains notes. */
};

void config_report_init(struct config_report *r, struct str name);
/* Returns the file's directory with a trailing slash, or "" if the path has none. Relative paths in
 * the file are resolved against this directory. */
struct str config_report_directory(const struct config_report *r);
void config_report_clear(struct config_report *r);
/* Parses the file's text into a YAML tree. `own` is true for tocsin's file formats and false for
 * Alertmanager's. See common/base/yaml/yaml.h. */
MUST_CHECK int config_report_parse(struct config_report *r, struct str text, bool own,
                                   struct arena *a, struct yaml_node **ret);
void config_report_sort(struct config_report *r); /* Sorts by line number. The sort is stable. */

/* These functions append one "name:line: text" line per message, omitting ":line" if there is no
 * line number. If messages were dropped, a final line gives their count. Warnings end in "
 * (warning)" and notes in " (note)". */
void config_report_add_errors(struct buf *b, const struct config_report *r);
void config_report_add_warnings(struct buf *b, const struct config_report *r);
