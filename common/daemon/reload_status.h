/* What a running daemon reads again, at a reload or by itself, and whether it is in force: for
 * /metrics and for tocsinctl config files. */
#pragma once

#include "common/io/sys/reload_status.h"

struct buf;
struct daemon;

#define LOADS_PATH "/api/tocsin/v1/files"

/* Whether what a reload reads is in force; receivers' files are not part of it. */
bool loads_in_force(const struct daemon *d);
void loads_metrics(const struct daemon *d, struct buf *b);
/* {"files": [{"name": "web", "in_force": false, "failing_since": …, "reason": …}, …]} */
void loads_json(const struct daemon *d, struct buf *b);
