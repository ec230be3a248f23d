/* Creates, edits, expires and reads silences through the HTTP API of a simulated edge. */
#pragma once

#include "tests/sim/gossip/gossip_sim.h"

/* A version of a silence, as returned by a node. */
struct silence_version {
    char id[40];
    char comment[24];
    int64_t starts_wall_ms, ends_wall_ms, updated_wall_ms;
    bool expired; /* The silence has expired according to the node's clock. */
};

/* All silences of a node, sorted by ID. */
struct view {
    struct silence_version *v;
    size_t n, cap;
};

/* Edits the silence `id`, or creates one if `id` is empty. It starts at starts_wall_ms, or at the
 * node's current time if that is WALL_ABSENT. It ends for_ms after its start or after the current
 * time, whichever is later.
 *
 * Returns the HTTP status. On 200, `id` is set to the resulting ID, because an edit may create a
 * new silence. */
int silences_put(struct gossip_sim *m, size_t node, char id[40], const char *comment,
                 int64_t starts_wall_ms, int64_t for_ms);
int silences_end(struct gossip_sim *m, size_t node, const char *id);
bool silences_find(struct gossip_sim *m, size_t node, const char *id, struct silence_version *ret);
/* Returns the number of active silences according to the node's metrics. */
size_t silences_active(struct gossip_sim *m, size_t node);
void silences_read(struct gossip_sim *m, size_t node, struct view *ret);
/* Returns the silence with the ID, or NULL. */
const struct silence_version *view_find(const struct view *view, const char *id);
void view_clear(struct view *view);
