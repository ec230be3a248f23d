/* Replicates incidents: publishes this node's mirror of each incident and merges the mirrors of
 * other nodes. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct out;

void incident_send_mirror(struct global *g, struct incident *i, struct out *out);
void incident_merge_mirrors(struct global *g, struct incident *i,
                            struct out *out); /* what others told before it existed here */

/* Another node's position of an incident, authenticated, newer than any before. body is JSON text
 * (a mirror's body), valid JSON but otherwise unchecked. */
void incident_on_mirror(struct global *g, struct str origin, struct str incident, struct str body,
                        struct out *out);
