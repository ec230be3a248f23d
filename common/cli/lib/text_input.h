/* Reads text files that users pass to a command, including the encodings that Windows and some
 * editors produce, and reports the errors in them. */
#pragma once

#include "common/base/arena.h"
#include "common/core/schema/diagnostics.h"

/* Reads the file, or standard input if `path` is NULL, into the arena as UTF-8 without a byte order
 * mark. If the content cannot be decoded, prints a warning and returns it unchanged. */
MUST_CHECK int text_input_read(const char *path, size_t bytes_max, struct arena *a, struct str *ret,
                               struct err *err);

/* These attributes clear a variable automatically when it goes out of scope. */
#define CLEARED_ERRORS __attribute__((cleanup(error_list_clear)))
#define CLEARED_REPORT __attribute__((cleanup(config_report_clear)))

/* Returns 0 if the report has no errors. Otherwise, sets *err to all of them. */
MUST_CHECK int text_input_check(const struct config_report *report, struct err *err);
/* Parses one of tocsin's YAML files to look at its keys. Returns NULL if it is not valid YAML. */
const struct yaml_node *text_input_peek(struct str text, struct arena *a);
