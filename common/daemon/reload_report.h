/* Reports whether each group of reloadable files was last loaded successfully, for /metrics and
 * `tocsinctl config files`. */
#pragma once

#include "common/io/sys/reload_result.h"

struct buf;
struct daemon;

#define RELOAD_STATUS_PATH "/api/tocsin/v1/files"

/* Returns true if the last load of each group of files succeeded. Receivers' secret files are not
 * included. */
bool reload_status_ok(const struct daemon *d);
/* Copies the first error to `ret`, if any file is failing to load. */
void reload_status_error(const struct daemon *d, char *ret, size_t size);
void reload_status_metrics(const struct daemon *d, struct buf *b);
/* Writes the status of each group of files as JSON:
 * {"files": [{"name": "web", "in_force": false, "failing_since": …, "reason": …}, …]} */
void reload_status_json(const struct daemon *d, struct buf *b);
