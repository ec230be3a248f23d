/* Replicates timelines. An incident's mirror carries its newest entries, and a long timeline also
 * has a separate mirror with all entries. */
#pragma once

#include "global/core/incidents/record/timeline.h"

/* Followed by an incident ID, this names the mirror that holds a full timeline. */
#define TIMELINE_KEY "timeline/"

struct global;
struct incident;
struct mirror;
struct mirror_kind;
struct out;

extern const struct mirror_kind timeline_mirror_kind;

/* A timeline entry together with the node that recorded it. */
struct gathered_entry {
    struct timeline_event event;
    int64_t order_ms;
    struct str node;
};

struct gathered_entries {
    struct gathered_entry *v;
    size_t n, cap;
    /* Number of entries that are missing because their nodes have evicted them. */
    uint64_t left_out;
};

/* Writes the timeline fields of the incident's mirror, which are the newest entries and the total
 * number of entries. */
void timeline_write_mirrored(struct json_writer *w, const struct incident *i);
/* Reads the timeline fields of another node's incident mirror. Only the highest order_ms is kept,
 * not the entries. */
void timeline_read_mirrored(const struct json_view *o, struct incident *remote);
/* Publishes the full timeline in its separate mirror if an update is due. Short timelines do not
 * need that mirror. */
void timeline_publish(struct global *g, struct incident *i, struct out *out);
/* Restores missing entries from a mirror that this node published before it lost its database. */
void timeline_recover_own(struct global *g, struct incident *i, const struct json_view *mirror,
                          struct out *out);
/* Preserves the entries of another node that has lost its database. If that node's new mirror body
 * `now` has fewer entries than its previous mirror `before`, copies the previous entries into this
 * node's timeline. */
void timeline_preserve_lost(struct global *g, const struct mirror *before, struct str now,
                            struct out *out);
/* Collects the entries of all nodes. Their strings are allocated in the arena or borrowed from the
 * incident. */
void timeline_gather(const struct global *g, const struct incident *i, struct arena *a,
                     struct gathered_entries *ret);

/* Returns whether `body` is the abridged form of the timeline mirror `m` of an open incident, which
 * an edge does not need. It does need the resolved form, to expire any full copy that it has. */
bool timeline_mirror_is_empty(const struct mirror *m, struct str body);
