/* Provides the sites' local alerts to the alert overview and to the preview of a silence. */
#pragma once

#include "common/base/id_map.h"
#include "common/core/api/overview/overview.h"

struct global;
struct stream;
struct team;

/* The position of an overview in the local alerts. A zeroed struct is at the beginning. */
struct local_walk {
    size_t sites_done;
    struct id_map hosts; /* The hosts and sites of the query's incident. */
};

void local_walk_init(struct local_walk *w, const struct global *g, const struct overview_query *q);
void local_walk_clear(struct local_walk *w);
/* Returns whether an alert of `team` passes the query's conditions for teams and hosts. */
bool local_walk_selects(const struct local_walk *w, const struct overview_query *q,
                        const struct team *team, struct labels l);

/* These functions work like the members of struct overview_source. A slice is one site. */
bool local_alerts_count(const struct global *g, struct local_walk *w,
                        const struct overview_query *q, struct overview_tally *t, size_t *cost);
bool local_alert_open_group(const struct global *g, const struct overview_query *q,
                            struct overview_ref ref, struct json_writer *w);
bool local_alert_write(const struct global *g, struct overview_ref ref, struct json_writer *w);

struct local_matches {
    size_t covered, others; /* `others` belong to teams that the silence does not cover. */
    bool incomplete;        /* There are further local alerts, which were not compared. */
};

struct local_matches local_alerts_match(const struct global *g, const struct silence *s);

/* Writes "local_silence" if an edge of the stream's site has shared the silence with this ID. */
void local_silence_put(struct json_writer *w, const struct stream *of, struct str id);
