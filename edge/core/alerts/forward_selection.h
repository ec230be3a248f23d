/* Decides which alerts the federation file selects for the global tier.
 *
 * Without forward.receivers, forward.matchers selects all of them. With it, an alert is selected if
 * the routing tree sends it to one of the named receivers, or if it satisfies matchers that are set
 * in the file. The edge's own alarms and the events of its senders never passed through the
 * Alertmanager that the tree was written for, so only the matchers apply to them.
 *
 * While one of forward.receivers is missing, the alerts that it used to select are unknown, so
 * every alert with a paging severity is selected too. */
#pragma once

#include "edge/core/config/config.h"

/* This alarm is always selected, because it reports that the selection may be broken. */
#define RECEIVER_MISSING_ALERTNAME "TocsinReceiverMissing"

/* Returns whether the route leads to one of forward.receivers. */
bool forward_uses_route(const struct federation_config *f, const struct route *r);
/* Returns the routes to forward.receivers that select the alert. The list is empty if the alert is
 * not forwarded, or only because of forward.matchers. `f` may be NULL. */
struct route_list forward_routes(const struct federation_config *f, const struct route *root,
                                 struct labels labels, struct arena *a);
bool forward_selects(const struct federation_config *f, const struct route *root,
                     struct labels labels);
/* Returns the labels of a typical alert that must page. */
struct labels forward_probe_labels(const struct federation_config *f, struct arena *a);
