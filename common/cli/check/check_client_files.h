/* Checks the files that only tocsinctl reads, for check-config. Errors and notes are added to the
 * report, whose name must be the file's path. */
#pragma once

#include "common/cli/lib/command_framework.h"
#include "common/core/schema/diagnostics.h"

/* Checks a file for --http.config.file. A credentials file that cannot be read only produces a
 * note, because the check often runs on a different machine. */
void check_http_file(struct str text, struct config_report *report);
/* Checks tocsinctl.yml against the options of all commands. An unknown key only produces a note,
 * because tocsinctl ignores it. */
void check_settings_file(struct str text, struct config_report *report);
