/* Finds setups of Prometheus and vmalert that cause extra or late pages, for the status check. */
#pragma once

#include "common/base/now.h"

struct edge;
struct findings;
struct json_writer;

/* Also writes "posts", "repeated_ms" and "unposted_ms", which the global tier compares between the
 * edges of a site. See docs/formats/federation.md. */
void probe_check_senders(const struct edge *e, struct now now, struct findings *f,
                         struct json_writer *w);
