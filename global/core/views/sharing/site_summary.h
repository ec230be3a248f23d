/* Counts the alerts and silences of each site for GET /api/v1/sites, and names its hubs. An alert
 * counts for the site that it is about. */
#pragma once

#include "common/base/base.h"

struct arena;
struct global;
struct json_writer;
struct site;
struct site_summary;
struct stream;

/* It is valid only during one engine step. */
struct site_summaries {
    struct arena *arena;
    struct site_summary *table; /* By name. */
    size_t name_reads;          /* For each site and severity. */
    bool local, with_alerts;
};

/* `local` adds the local alerts and silences. `with_alerts` then also adds the counts by severity
 * and the names of the worst alerts, which requires reading each forwarded alert once. */
void site_summaries_init(struct site_summaries *all, const struct global *g, bool local,
                         bool with_alerts);
void site_summaries_clear(struct site_summaries *all);
/* Writes the array of the sites that only hubs report for. */
void site_summaries_put_without_edges(struct json_writer *w, const struct global *g,
                                      const struct site_summaries *all);

/* These two functions add members to an open object. */
void site_summary_put(struct json_writer *w, const struct global *g,
                      const struct site_summaries *all, const struct site *site);
void site_summary_put_edge(struct json_writer *w, const struct global *g, const struct stream *s);
