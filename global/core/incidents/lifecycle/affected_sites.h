/* Adds sites to an incident, and records each new one in its timeline. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct out;

/* Records that `reporting` has an alert about `site` in the incident. */
void incident_affect_site(struct global *g, struct incident *i, struct str reporting,
                          struct str site, struct out *out);
/* Adds the sites of another node's mirror, because pages must list every affected site, even one
 * that this node cannot reach. */
void incident_merge_sites(struct global *g, struct incident *i, const struct incident *remote,
                          struct out *out);
