/* The /api/v2/silences and /api/v2/silence/{id} endpoints. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/model/matcher.h"

struct edge;
struct edge_silences;
struct out;

struct edge_silences *edge_silences_new(uint64_t seed);
void edge_silences_free(struct edge_silences *silences);

/* Returns the error for changing a copy of a global silence, or "" while the edge allows that.
 * `original` is the ID of the global silence, or "" for a message about any copy. */
struct str edge_silence_copy_error(const struct edge *e, struct str original, struct now now,
                                   struct arena *a);

/* Serves the silence endpoints. `path` is the part after /api/v2. Returns false if it is not one of
 * these endpoints. */
bool edge_silences_request(struct edge *e, const struct engine_request *r, struct str path,
                           enum matcher_mode mode, struct now now, struct out *out);
/* These functions handle ENGINE_MORE and ENGINE_CLIENT_GONE for a streamed list of silences. They
 * ignore other requests. */
void edge_silences_more(struct edge *e, uint64_t request_id, struct now now, struct out *out);
void edge_silences_gone(struct edge *e, uint64_t request_id);
/* Handles the result of a transaction. If it failed, the new silences that it contained are
 * expired. */
void edge_silences_stored(struct edge *e, uint64_t txn, enum store_result result, struct now now,
                          struct out *out);
