/* Silences of the organisation, which global nodes send with their mirrors
 * (docs/formats/federation.md): each of their matcher sets is an ordinary silence here, gossiped
 * like any other. All edges make the same of them, so it does not matter which of them hears of it,
 * or how often. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;
struct out;

/* Those that the edge carried already, perhaps before it knew what they are. */
void org_silences_start(struct edge *e, struct now now, struct out *out);
/* An answer to one of the uplink's requests; most have none. */
void org_silences_take(struct edge *e, struct str answer, struct now now, struct out *out);
