/* Assigns generation numbers. The generation distinguishes incidents with the same dedup key, and
 * determines the incident ID together with that key.
 *
 * All global nodes must choose the same number without coordination, so they use the number after
 * the last incident that people were notified of. An incident that notified no one does not use up
 * its number, because a node that was offline may never have seen it. Otherwise the nodes would
 * permanently use different IDs, and an ack on one node would not apply on the other. */
#pragma once

#include "common/base/base.h"
#include "common/base/str.h"

struct arena;
struct dedup;
struct global;
struct incident;
struct report;
struct out;

/* Returns the generation number for a new incident with this key. */
uint64_t generation_next(const struct global *g, const struct dedup *d);
/* Returns whether `generation` is the key's newest, is open elsewhere, and has not begun here. */
bool generation_is_open_elsewhere(const struct dedup *d, uint64_t generation);
/* Returns whether no one has been notified of the incident or has acted on it. Always returns false
 * for a system incident, and if there is only one global node. */
bool generation_is_untouched(const struct global *g, const struct incident *i);
/* Returns whether the incident's generation number can be reused, because it is untouched and no
 * other node has reported that number. */
bool generation_is_unused(const struct global *g, const struct incident *i);
/* Resets a resolved incident so that a new incident can reuse its generation number. */
void generation_reuse(struct global *g, struct incident *i);
/* Returns how long the resolved incident had no firing alert before `report`, which is NULL for an
 * alarm. It is 0 if a fact of that incident already refers to the report's episode. */
int64_t generation_gap_ms(const struct global *g, const struct incident *last,
                          const struct report *report);
/* Returns whether the firing of `report` belongs to the newest generation of `d` on any node. */
bool generation_continues(const struct global *g, const struct dedup *d,
                          const struct report *report);
/* Returns the entry whose incident receives `report`, which has `key`. That is the linked entry
 * (see dedup_link) if its incident continues and `key` has no open incident. */
struct dedup *generation_key_for(struct global *g, struct str key, const struct report *report);

/* Returns whether a mirror shows that the incident for `report` resolved after the alert was first
 * seen. This detects an outdated firing report from an edge that was restored from a backup.
 * `report` does not have to be in the report table. */
bool incident_ended_since(const struct global *g, const struct report *report, struct arena *a);
/* Returns whether another node saw this alert resolve while this node could not reach its site. */
bool incident_resolved_elsewhere(const struct global *g, const struct report *report,
                                 struct arena *a);

/* The following functions take the mirror of an incident that this node does not have (M10). */

/* If `remote` is past its retention, records only when it resolved and returns true. */
bool generation_absorb_expired(struct global *g, const struct incident *remote);
/* A node that has forgotten a key numbers its incidents from 1 again. Nodes forget a key at
 * different times, so a node that remembers only deleted incidents adopts the number of `remote`.
 * Returns the incident with that number if this node already had the alerts, and otherwise NULL. */
struct incident *generation_follow_numbering(struct global *g, const struct incident *remote,
                                             struct out *out);
