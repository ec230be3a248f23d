/* Alarms are alerts that the edge raises about itself. They are added to its own alert table, so
 * that the datacenter's routes notify an operator. They are never forwarded, because the uplink may
 * be the broken part and the global tier monitors its edges independently.
 *
 *   TocsinUplinkDown          {node, severity=critical, site}
 *   TocsinSpoolFull           {node, severity=critical, site}
 *   TocsinStoreFailing        {node, severity=critical, site}
 *   TocsinPeersMissing        {severity=warning, site}
 *   TocsinClockWrong          {clock, severity=warning, site}
 *   TocsinReceiverFailing     {node, receiver, severity=warning, site}
 *   TocsinWebConfigRejected   {node, severity=warning, site}
 *   TocsinReloadFailing       {node, severity=warning, site}
 *   TocsinAlertsRejected      {node, severity=warning, site}
 *   TocsinEventsRejected      {node, sender, severity=warning, site}
 *   TocsinCertificateExpiring {node, severity, site, what, within}
 *
 * An alarm that is the same for all edges of a cluster has no `node` label, so all edges raise the
 * same alert and only one of them notifies. `site` is absent without a federation. `clock` names
 * the node whose clock is wrong. `what` is certificate, ca, crl or web. `within` names a period in
 * expiry_bands.c. Each period is a separate alert, so that each causes a notification. */
#pragma once

#include "common/core/alerts/alert_table.h"
#include "common/core/engine/engine.h"

struct edge;
struct federation_config;
struct load_alarm;
struct out;

/* Fires or resolves an alert that the edge generates itself. `admitted` allows the alert to be
 * forwarded if it matches forward.matchers. The alarms listed above are never forwarded. */
void edge_alarm_raise(struct edge *e, struct labels labels, struct str summary, bool firing,
                      bool admitted, struct now now, struct out *out);
/* Fires an alert that resolves about an hour after the last call. Frequent calls are cheap. */
void edge_alarm_raise_expiring(struct edge *e, struct labels labels, struct str summary,
                               struct now now, struct out *out);
/* Returns whether the alert is firing and was raised by the edge itself, not by a sender. */
bool edge_alarm_is_own(const struct alert *a);
bool edge_alarm_is_firing(const struct edge *e, struct labels labels);

/* Resolves the alarms whose `site` or `node` label does not match this edge under the federation
 * file `f`, which may be NULL. Called at startup, and before a new configuration is applied. */
void edge_alarms_resolve_renamed(struct edge *e, const struct federation_config *f, struct now now,
                                 struct out *out);

/* Updates TocsinUplinkDown and TocsinSpoolFull. Called at the end of every step if the edge is
 * federated. */
void edge_alarm_uplink(struct edge *e, struct now now, struct out *out);

/* Updates TocsinPeersMissing. `missing` is the number of expected edges that are not in the
 * cluster. The alarm starts only if `due` is set, and then fires until no edge is missing. `renew`
 * updates the numbers in the summary of a firing alarm. */
void edge_alarm_peers(struct edge *e, size_t missing, bool due, bool renew, struct now now,
                      struct out *out);

/* Updates the alarms that depend on edge_health(e), after that has changed. Does nothing before the
 * start. */
void edge_alarm_health(struct edge *e, struct load_alarm *load, struct now now, struct out *out);

/* Raises TocsinClockWrong for the node named `clock`. `summary` describes the offset. */
void edge_alarm_clock(struct edge *e, struct str clock, struct str summary, struct now now,
                      struct out *out);
/* Resolves TocsinClockWrong for every clock that is not among the `n` names in `wrong`. */
void edge_alarm_resolve_clocks(struct edge *e, const struct str *wrong, size_t n, struct now now,
                               struct out *out);

/* Raises TocsinReceiverFailing for the integration `entry`, for example "team/webhook[0]". */
void edge_alarm_receiver(struct edge *e, struct str entry, struct str summary, struct now now,
                         struct out *out);
/* edge_alarm_resolve_receivers resolves TocsinReceiverFailing for every integration for which this
 * callback returns false. */
typedef bool (*edge_alarm_fails)(const struct edge *e, struct str entry, struct now now);
void edge_alarm_resolve_receivers(struct edge *e, edge_alarm_fails fails, struct now now,
                                  struct out *out);

/* Raises TocsinEventsRejected. `sender` is empty if the request had no valid key. */
void edge_alarm_events_rejected(struct edge *e, struct str sender, struct str summary,
                                struct now now, struct out *out);

/* The texts of the alarm about other sites in the cluster, which the status check also uses. */
#define OTHER_SITES_PROBLEM \
    "The edges of site %s share their cluster with edges of %s. A silence for one of these sites " \
    "can mute the standby and the local receivers of the others, and a silence at an edge also " \
    "stops their pages."
#define OTHER_SITES_ACTION \
    "Give each site its own cluster, by setting --cluster.label to the site's name and listing " \
    "only its own edges in --cluster.peer."

void edge_alarm_other_sites(struct edge *e, bool firing, struct now now, struct out *out);
