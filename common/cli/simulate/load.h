/* Loads global.yml for the commands that preview what it would do. */
#pragma once

#include "common/base/buf.h"

struct global_config;
struct zoneinfo;

/* Reads and validates the configuration and its team files as a global node would, but reads no
 * secret file. It reads the template files of global.yml only if `with_templates` is set. Returns
 * NULL on failure, after appending one line for each error to `errors`. Release the result with
 * global_config_unref. */
struct global_config *preview_load_config(const char *path, struct zoneinfo *zones,
                                          bool with_templates, struct buf *errors);

/* A rejected team file does not make loading fail, so that it does not block other teams. A node
 * would use its last good version, which is not available here. This prints a warning for each. */
void preview_warn_rejected(const struct global_config *c, const char *path);
