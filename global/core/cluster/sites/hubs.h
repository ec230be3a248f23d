/* Decides which site an alert is about (R18). A hub's edge names the site, and `hubs` in global.yml
 * permits it. Paging duty, mirrors and all IDs use the reporting site instead. */
#pragma once

#include "common/base/json/json_arena_tree.h"
#include "common/core/model/hub_sites.h"
#include "common/core/schema/schema.h"

struct findings;
struct global;
struct global_config;
struct report_state;
struct stream;

/* The reports_for of an edge, as its heartbeats have reported it. It is not stored. */
struct edge_hub_sites {
    struct arena *arena;
    struct hub_sites list; /* Empty while the edge has reported only the hash. */
    uint64_t reported_hash;
};

void edge_hub_sites_clear(struct edge_hub_sites *h);
void hubs_on_heartbeat(struct stream *s, const struct json_view *heartbeat);
/* Returns whether the edge must send its list. */
bool hubs_want_list(const struct stream *s);

bool hub_permits(const struct global_config *c, struct str hub, struct str site);
/* Returns the site of an alert that the stream has reported with these labels. `named` is the site
 * that its edge has named, or "". */
struct str hub_site_of(const struct global *g, const struct stream *s, struct labels sent,
                       struct str named);
/* Sets the `site` label of a row that report_row_read has read. */
void hub_place_row(const struct global *g, const struct stream *s, struct report_state *row,
                   struct arena *a);

struct hub_site {
    struct str name;
    struct str hub;
};

struct hub_site_list {
    struct hub_site *v;
    size_t n, cap;
};

/* Returns the sites that `hubs` names, and the permitted sites that the edges of a hub list, sorted
 * by name and then by hub. The strings are valid until the next engine step. */
struct hub_site_list hubs_list_sites(const struct global *g, struct arena *a);
/* Returns whether a hub entry names the site as a hub. */
bool site_is_hub(const struct global_config *c, struct str site);
/* Returns the names of the sites that have edges, and then of those that only a hub reports for. */
struct str_list known_site_names(const struct global *g, struct arena *a);
/* Warns about the sites that the edge lists without permission. */
void hubs_check_edge(const struct global *g, const struct stream *s, struct findings *f);
