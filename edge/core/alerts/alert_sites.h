/* Finds the sites that alerts are about. They differ from the edge's site only at a hub. The edge
 * must be federated. */
#pragma once

#include "common/core/schema/schema.h"

struct alert;
struct edge;

/* Returns the listed site that the alert is about, or "" if it is about the edge's own site. */
struct str edge_alert_other_site(const struct edge *e, const struct alert *a);
struct str edge_alert_site(const struct edge *e, const struct alert *a);
/* Returns the sorted, distinct sites of these alerts, or the edge's site if it has none of them.
 * The strings are in `a`. */
struct str_list edge_alert_sites(const struct edge *e, const uint64_t *fps, size_t n,
                                 struct arena *a);
