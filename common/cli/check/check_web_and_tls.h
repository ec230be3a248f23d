/* Checks the files of --web.config.file and --cluster.tls-config for check-config. Errors are added
 * to the report. Certificates that cannot be loaded only produce a note, because the check often
 * runs on a different machine than the node. */
#pragma once

#include "common/core/schema/diagnostics.h"

/* Checks a web configuration file and returns true if it defines a way to log in. */
bool check_web(const char *path, struct str text, struct config_report *report);
void check_cluster_tls(const char *path, struct str text, struct config_report *report);
