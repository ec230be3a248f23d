/* Applies a change of an alert to inhibition, groups, the store and the spool. Also expires and
 * sweeps alerts, and regroups them after a reload. */
#pragma once

#include "common/core/alerts/alerts.h"

struct arena;
struct edge;
struct edge_transitions;
struct flush;
struct group;
struct nflog_entry;
struct out;
struct route;

/* Alerts get so long to be repeated by their sources after the edge was away. */
#define EDGE_UNREFRESHED_MS ALERTS_GRACE_MS

struct transition_counts {
    uint64_t alerts_timed_out, alerts_resolved;
    uint64_t forwarded_opened, forwarded_resolved;
};

struct edge_transitions *edge_transitions_new(void);
void edge_transitions_free(struct edge_transitions *transitions);

/* admitted: a new episode may be opened at the uplink. */
void edge_alert_changed(struct edge *e, struct alert *a, enum alert_change change, bool admitted,
                        struct now now, struct out *out);
bool edge_forwards(const struct edge *e, struct labels labels); /* matches the forward matchers */
/* Ends that have come without a word, and the wait for those who could not be heard. */
void edge_expire_alerts(struct edge *e, struct now now, struct out *out);
void edge_sweep_alerts(struct edge *e, struct now now, struct out *out);
void edge_regroup(struct edge *e, struct now now, struct out *out); /* after a new configuration */
/* Whether somebody on that route was notified that the alert of these labels fires, by the log. */
bool edge_is_owed(const struct edge *e, const struct route *r, struct labels labels,
                  struct arena *scratch);

/* What one integration of the group's receiver was sent last; NULL: nothing that is known. */
const struct nflog_entry *edge_last_sent(const struct edge *e, const struct group *group,
                                         size_t integration);

/* The edge is back, and its alerts are in their groups. */
void edge_unrefreshed_begin(struct edge *e, struct now now);
/* Returns when the wait for senders to repeat their alerts ends (mono), or TIME_NEVER. */
int64_t edge_unrefreshed_next_ms(const struct edge *e);
/* Takes out of a new flush what is to wait. Before muting. */
void edge_unrefreshed_flush(struct edge *e, struct flush *f);

struct transition_counts edge_transition_counts(const struct edge *e);
