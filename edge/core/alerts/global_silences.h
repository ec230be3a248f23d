/* Applies the global silences that global nodes distribute as mirrors (see
 * docs/formats/federation.md). Each matcher set of a global silence becomes an ordinary local
 * silence, which is gossiped like any other. All edges derive identical silences, so it does not
 * matter which edges receive the mirror, or how often. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/model/labels.h"

struct edge;
struct out;

/* Applies the global silences in the mirror cache at startup, because `reports_for` may have
 * changed while the edge was stopped. */
void org_silences_start(struct edge *e, struct now now, struct out *out);
/* Applies the global silences in the body of an uplink response. Most responses contain none. */
void org_silences_receive(struct edge *e, struct str answer, struct now now, struct out *out);
/* Returns the ID of the global silence whose copy has the given ID, or "" if the mirror cache has
 * no such silence. */
struct str org_silence_of_copy(const struct edge *e, struct str copy, struct arena *a);
/* Moves the copies of recurring silences to the occurrence that a global node would have sent.
 * Returns the monotonic time at which to call it again. */
int64_t org_silences_repeat(struct edge *e, struct now now, struct out *out);
/* Call this before a user changes a silence. If it is a recurring copy, this records the global
 * version in it, so that the next occurrence replaces the change. Returns `annotations` with the
 * same record, for an edited version. */
struct labels org_silence_keep_origin(struct edge *e, struct str id, struct labels annotations,
                                      struct now now, struct arena *a);
