/* The /api/v2/silences and /api/v2/silence/{id} endpoints. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/model/matcher.h"

struct edge;
struct edge_silences;
struct out;

struct edge_silences *edge_silences_new(uint64_t seed);
void edge_silences_free(struct edge_silences *silences);

/* False when the path (behind /api/v2) is neither. */
bool edge_silences_request(struct edge *e, const struct engine_request *r, struct str path,
                           enum matcher_mode mode, struct now now, struct out *out);
/* ENGINE_MORE and ENGINE_GONE; no-ops for requests that are not a list's. */
void edge_silences_more(struct edge *e, uint64_t request_id, struct now now, struct out *out);
void edge_silences_gone(struct edge *e, uint64_t request_id);
/* The fate of a transaction: silences that were refused with it are ended. */
void edge_silences_stored(struct edge *e, uint64_t txn, enum store_result result, struct now now,
                          struct out *out);
