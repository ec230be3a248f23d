/* The state of one check-config command, and the functions that print its findings. */
#pragma once

#include "common/cli/check/check_file_list.h"
#include "common/core/config/template_check.h"
#include "common/core/schema/diagnostics.h"

/* Errors always fail the check. --strict adds warnings, and --pedantic adds warnings and notes. */
enum strictness { CHECK_LENIENT, CHECK_STRICT, CHECK_PEDANTIC };

/* The options and files of one check-config command. */
struct check {
    struct file_list files;
    /* Value of --cluster.listen-address, or NULL if it is not given. */
    const char *cluster_address;
    enum matcher_mode mode;
    enum strictness strict;
    bool ignore_team_errors;
    struct check_contexts *contexts;
};

/* Prints the result line and the report for one file. Returns false if the report fails the check
 * at this strictness. */
bool print_result(const struct named_file *f, const struct config_report *r,
                  enum strictness strict);
/* Prints findings that are valid but probably unintended, and clears `found`. Returns false if they
 * fail the check at this strictness. */
bool print_warnings(const char *path, struct error_list *found, enum strictness strict);
/* Test-renders every templated field. The caller fills in `s` except for the time zones and the
 * current time. */
void check_rendering(struct template_check_input s, struct error_list *found);
/* Parses the template files and test-renders every templated field. The caller fills in `s` except
 * for the templates, the time zones and the current time. */
bool check_templates(const char *path, struct str_list patterns, struct template_check_input s,
                     enum strictness strict);
bool print_receiver_lints(const char *path, const struct receivers *all, enum strictness strict);
