/* Owns the site's roster at this edge. A roster from a global node always replaces the stored one,
 * and a roster from a peer does so if its version is higher. Nothing else removes it. */
#pragma once

#include "common/base/now.h"
#include "common/core/roster/roster.h"
#include "edge/core/uplink/uplink.h"

/* A connected edge gets a new roster every day. */
#define ROSTER_OUTDATED_MS (2 * MS_PER_DAY)

struct edge;

struct stored_roster {
    struct arena *arena; /* NULL if no roster has arrived. */
    struct roster roster;
    struct str text;
    uint64_t hash;
    int64_t sent_wall_ms; /* When a global node sent the roster. */
    /* Orders the copies of a group. It is sent_wall_ms, unless that would not be an increase. */
    int64_t version;
    uint64_t updates, rejected;
};

enum roster_state {
    ROSTER_UNUSED,
    ROSTER_MISSING,
    ROSTER_CURRENT,
    ROSTER_OUTDATED,
    ROSTER_EXPIRED
};

struct stored_roster *stored_roster_new(void);
void stored_roster_free(struct stored_roster *s);
struct uplink_roster_hooks stored_roster_hooks(struct edge *e);

/* Returns the roster of this site, or NULL. It may be freed by the engine's next input. */
const struct roster *edge_roster(const struct edge *e);
/* Returns 0 if the edge has no roster. */
int64_t edge_roster_version(const struct edge *e);
int64_t edge_roster_age_ms(const struct edge *e, struct now now);
enum roster_state edge_roster_state(const struct edge *e, struct now now);

/* The database row and the message to a peer have the same members. `out` is NULL for a row. */
void stored_roster_write(const struct edge *e, struct json_writer *w);
MUST_CHECK int stored_roster_merge(struct edge *e, const struct json_view *o, struct out *out,
                                   struct err *err);
MUST_CHECK int stored_roster_restore(struct edge *e, struct str row, struct err *err);
void stored_roster_put_row(const struct edge *e, struct out *out);
void stored_roster_metrics(const struct edge *e, struct metrics *m);
