/* How check-config checks the files of --web.config.file and --cluster.tls-config. */
#pragma once

#include "common/core/schema/diagnostics.h"

/* Both add the file's errors to the report. Certificates that cannot be loaded are only a note,
 * because the check often runs on another machine than the node. */

/* Returns true if the file defines a way to log in. */
bool check_web(const char *path, struct str text, struct config_report *report);
void check_cluster_tls(const char *path, struct str text, struct config_report *report);
