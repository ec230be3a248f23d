/* Loads --http.config.file, which describes how to connect to an Alertmanager in the format of
 * Prometheus' http_config. */
#pragma once

#include "common/cli/lib/http_client.h"
#include "common/core/schema/http_config.h"

/* Sets the credentials, TLS settings, proxy and headers of *h from the file. Paths in the file are
 * relative to its directory. Error messages include the file name and line. */
MUST_CHECK int http_file_load(const char *path, struct cli_http *h, struct err *err);
/* Works like http_file_load for a file that is already parsed. *h borrows strings from `f`. */
MUST_CHECK int http_file_apply(const struct http_config *f, struct cli_http *h, struct err *err);
