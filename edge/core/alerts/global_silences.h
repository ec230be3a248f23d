/* Applies the global silences that global nodes distribute as mirrors (see
 * docs/formats/federation.md). Each matcher set of a global silence becomes an ordinary local
 * silence, which is gossiped like any other. All edges derive identical silences, so it does not
 * matter which edges receive the mirror, or how often. */
#pragma once

#include "common/core/engine/engine.h"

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
