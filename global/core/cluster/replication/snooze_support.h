/* Decides whether other nodes support snoozes. An older node would treat a snooze as a plain
 * acknowledgement and would not page when it ends.
 *
 * Global nodes report their support in their status (node_status.h), and edges in their heartbeats.
 * Both are stored, so a node that is down is judged by its last report. */
#pragma once

#include "common/base/str.h"

struct global;
struct site;
struct stream;

/* Returns an edge of the site that has not reported support, or NULL if there is none. */
const struct stream *snooze_unsupported_edge(const struct site *site);
/* Does the same for any capability. */
const struct stream *edge_lacking(const struct site *site, unsigned capability);
