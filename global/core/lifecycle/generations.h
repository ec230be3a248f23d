/* The number of an incident among those of its key, from which its id follows. Global nodes give
 * the same one without asking each other: the next after all that people were told of. What only
 * one node has had, as another was away, and nobody was told of, uses up none: else the two would
 * speak of different incidents for ever after, and an ack of one of them would not hold for the
 * other. */
#pragma once

#include "common/base/base.h"

struct arena;
struct dedup;
struct global;
struct incident;
struct member;

/* Of a new incident. */
uint64_t generation_next(const struct global *g, const struct dedup *d);
/* Nobody has been told of i, nor has another node said anything of that number. */
bool generation_is_unused(const struct global *g, const struct incident *i);
/* i was over; another incident begins under its number. */
void generation_use_again(struct global *g, struct incident *i);
/* The last incident of the key is over here, and m fires: since when was it, in that alert's eyes?
 * What the others have told of this very firing goes on. */
void generation_note_pause(const struct global *g, struct incident *last, const struct member *m);

/* m fires by the word of an edge that has an old backup, and is in no list. Has its incident ended
 * since, by what any node has told? */
bool incident_ended_since(const struct global *g, const struct member *m, struct arena *a);
/* Returns whether another node has seen this alert resolve while this node did not hear its site.
 */
bool incident_resolved_elsewhere(const struct global *g, const struct member *m, struct arena *a);
