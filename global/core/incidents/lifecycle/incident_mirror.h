/* Replicates incidents: publishes this node's mirror of each incident and merges the mirrors of
 * other nodes. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct mirror_kind;
struct out;

extern const struct mirror_kind incident_mirror_kind;

/* Returns false if it has postponed a mirror that would only repeat another node's claim. */
bool incident_send_mirror(struct global *g, struct incident *i, struct out *out);
/* Merges the mirrors that arrived before the incident existed on this node. */
void incident_merge_mirrors(struct global *g, struct incident *i, struct out *out);
