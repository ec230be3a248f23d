/* Reports whether each group of reloadable files was last loaded successfully, for /metrics and
 * `tocsinctl config files`. */
#pragma once

#include "common/io/sys/reload_status.h"

struct buf;
struct daemon;

#define LOADS_PATH "/api/tocsin/v1/files"

/* Returns true if all files that a reload reads were loaded successfully. Receivers' secret files
 * are not included. */
bool loads_in_force(const struct daemon *d);
void loads_metrics(const struct daemon *d, struct buf *b);
/* Writes the status of each group of files as JSON:
 * {"files": [{"name": "web", "in_force": false, "failing_since": …, "reason": …}, …]} */
void loads_json(const struct daemon *d, struct buf *b);
