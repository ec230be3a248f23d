/* Applies a change of an alert to inhibition, groups, the database and the spool. Also expires and
 * sweeps alerts, and regroups them after a reload. */
#pragma once

#include "common/core/alerts/alert_table.h"

struct arena;
struct edge;
struct edge_transitions;
struct flush;
struct group;
struct nflog_entry;
struct out;
struct route;

/* How long senders get to repeat their alerts after the edge was stopped or suspended. */
#define EDGE_UNREFRESHED_MS ALERTS_GRACE_MS

struct transition_counts {
    uint64_t alerts_timed_out, alerts_resolved;
    uint64_t forwarded_opened, forwarded_resolved;
};

struct edge_transitions *edge_transitions_new(void);
void edge_transitions_free(struct edge_transitions *transitions);

/* Applies a change of the alert to inhibition, its groups, the spool and the database. `admitted`
 * is true if the spool has room to start forwarding the alert. */
void edge_alert_changed(struct edge *e, struct alert *a, enum alert_change change, bool admitted,
                        struct now now, struct out *out);
/* Applies a change that concerns only paging, and not Alertmanager's view (doubt.h). */
void edge_paging_changed(struct edge *e, struct alert *a, enum alert_change change, struct now now,
                         struct out *out);
/* Returns whether the federation file selects an alert with these labels (forward_selection.h). */
bool edge_forwards(const struct edge *e, struct labels labels);
/* Resolves the alerts that have timed out. Also ends the wait for senders to repeat their alerts
 * (see edge_unrefreshed_begin) when it is due. */
void edge_expire_alerts(struct edge *e, struct now now, struct out *out);
void edge_sweep_alerts(struct edge *e, int64_t reopen_ms, struct now now, struct out *out);
/* Assigns all alerts to the groups of the active routing tree. Called at startup and after a
 * reload. */
void edge_regroup(struct edge *e, struct now now, struct out *out);
/* Returns whether the alert with these labels needs a resolved notification on route `r`. It does
 * if the notification log shows that the receiver or its fallback was notified of the firing
 * alert. */
bool edge_needs_resolved_notification(const struct edge *e, const struct route *r,
                                      struct labels labels, struct arena *scratch);

/* Returns the notification log entry for one integration of the group's receiver, or NULL if there
 * is none. */
const struct nflog_entry *edge_last_sent(const struct edge *e, const struct group *group,
                                         size_t integration);

/* Starts the period in which senders can repeat their alerts after the edge was stopped or
 * suspended. The alerts must already be in their groups. */
void edge_unrefreshed_begin(struct edge *e, struct now now);
/* Returns when the wait for senders to repeat their alerts ends (monotonic), or TIME_NEVER. */
int64_t edge_unrefreshed_next_ms(const struct edge *e);
/* Holds back the notifications in a new flush that must wait until senders have repeated their
 * alerts. Call it before the muting stages. */
void edge_unrefreshed_flush(struct edge *e, struct flush *f);

struct transition_counts edge_transition_counts(const struct edge *e);

struct edge_config;

/* Flushes the groups to which a reload has added a notification, by ending a suppression or adding
 * an integration. All other groups keep their timers. */
void edge_flush_owed(struct edge *e, const struct edge_config *old, struct now now);
