/* Replicates timelines. An incident's mirror carries its newest entries, and a long timeline has
 * a separate mirror. */
#pragma once

#include "global/core/incident/timeline.h"

#define TIMELINE_KEY "timeline/" /* before the incident's id: the mirror of all of a long one */

struct global;
struct incident;
struct mirror;
struct mirror_kind;
struct out;

extern const struct mirror_kind timeline_mirror_kind;

/* One that a node has told of. */
struct told_entry {
    struct new_entry said;
    int64_t order_ms;
    struct str node;
};

struct told_entries {
    struct told_entry *v;
    size_t n, cap;
    uint64_t left_out; /* that made room for others at their nodes */
};

/* Fields of the incident's mirror: the newest ones, and how many there were. */
void timeline_write_mirrored(struct json_writer *w, const struct incident *i);
/* Into an incident as another node tells it: only how far it goes. */
void timeline_read_mirrored(const struct json_view *o, struct incident *said);
/* Brings the mirror of a long one up to date, now and then. */
void timeline_tell(struct global *g, struct incident *i, struct out *out);
/* What this node said before it lost its store. */
void timeline_take_back(struct global *g, struct incident *i, const struct json_view *mirror,
                        struct out *out);
/* Another node has begun anew, with `now` in place of `before`: what is missing there stays here.
 */
void timeline_keep(struct global *g, const struct mirror *before, struct str now, struct out *out);
/* All that the nodes have told; texts lie in the arena or in i. */
void timeline_gather(const struct global *g, const struct incident *i, struct arena *a,
                     struct told_entries *ret);
