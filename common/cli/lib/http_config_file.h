/* Loads --http.config.file, which describes how to connect to an Alertmanager in the format of
 * Prometheus' http_config. */
#pragma once

#include "common/cli/lib/http_client.h"

/* Sets the credentials, TLS settings, proxy and headers of *h from the file. Paths in the file are
 * relative to its directory. Error messages include the file name and line. */
MUST_CHECK int http_file_load(const char *path, struct cli_http *h, struct err *err);
