/* Writes the members that GET /api/v1/sites?local=true adds to each site and edge. */
#pragma once

#include "common/base/base.h"

struct global;
struct json_writer;
struct site;
struct stream;

/* `with_alerts` adds the counts by severity and the names of the worst alerts, which requires
 * reading all forwarded alerts. */
void site_summary_put(struct json_writer *w, const struct global *g, const struct site *site,
                      bool with_alerts);
void site_summary_put_edge(struct json_writer *w, const struct global *g, const struct stream *s);
