/* Alarms of the edge itself: alerts that it puts into its own table, so that the DC's routes tell
 * somebody. They are not offered to the spool: what is broken may be the way up, and global watches
 * its edges by itself.
 *
 *   TocsinUplinkDown          {node, severity=critical, site}
 *   TocsinSpoolFull           {node, severity=critical, site}
 *   TocsinStoreFailing        {node, severity=critical, site}
 *   TocsinPeersMissing        {severity=warning, site}
 *   TocsinClockWrong          {clock, severity=warning, site}
 *   TocsinReceiverFailing     {node, receiver, severity=warning, site}
 *   TocsinWebConfigRejected   {node, severity=warning, site}
 *   TocsinAlertsRejected      {node, severity=warning, site}
 *   TocsinCertificateExpiring {node, severity, site, what, within}
 *
 * What is the same for all edges of a cluster has no `node`: they raise the same alert, and one of
 * them notifies. `site` is absent without a federation. `clock` names whose it is. `what` is
 * certificate, ca or crl; `within` is 30d (severity warning), 7d or 1d (critical): each is an alert
 * of its own, so that each is told. */
#pragma once

#include "common/core/alerts/alerts.h"
#include "common/core/engine/engine.h"

struct edge;
struct federation_config;
struct out;

/* An alert of the edge's own begins (firing) or ends. admitted: it may go up, if it is one of those
 * that do; alarms do not. */
void edge_alarm_raise(struct edge *e, struct labels labels, struct str summary, bool firing,
                      bool admitted, struct now now, struct out *out);
bool edge_alarm_is_own(const struct alert *a); /* it fires, and no source has said so */

/* Ends those that no alarm would have the labels of by this federation file (NULL: none). At the
 * start, and before such a file is taken. */
void edge_alarms_follow(struct edge *e, const struct federation_config *f, struct now now,
                        struct out *out);

/* With a federation, at the end of every step. */
void edge_alarm_uplink(struct edge *e, struct now now, struct out *out);

/* So many of the edges that the federation file expects are missing. due: for long enough to be
 * told; one that fires goes on until none is missing. renew: the numbers have changed. */
void edge_alarm_peers(struct edge *e, size_t missing, bool due, bool renew, struct now now,
                      struct out *out);

/* edge_health(e) is new. Does nothing before the start. */
void edge_alarm_health(struct edge *e, struct now now, struct out *out);

/* That clock is wrong: the summary says how. */
void edge_alarm_clock(struct edge *e, struct str clock, struct str summary, struct now now,
                      struct out *out);
/* Ends those about clocks that are right by now. */
void edge_alarm_clocks_right(struct edge *e, const struct str *wrong, size_t n, struct now now,
                             struct out *out);

/* That entry of a receiver ("team/webhook[0]") accepts nothing. */
void edge_alarm_receiver(struct edge *e, struct str entry, struct str summary, struct now now,
                         struct out *out);
/* Ends those about entries of which `fails` says no. */
typedef bool (*edge_alarm_fails)(const struct edge *e, struct str entry, struct now now);
void edge_alarm_receivers_right(struct edge *e, edge_alarm_fails fails, struct now now,
                                struct out *out);
