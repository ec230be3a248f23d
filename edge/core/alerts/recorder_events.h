/* Generates the events for the outputs of Alertmanager's `event_recorder`, which describe what
 * happens to alerts, silences and notifications. Events are JSON objects that follow Alertmanager's
 * eventrecorder.proto in protojson encoding, so 64-bit numbers are strings, and zero, false and
 * empty values are omitted.
 *
 * Each function is called at the point where its event occurs, and does nothing unless an output is
 * configured. */
#pragma once

#include "common/core/alerts/alert_table.h"

struct edge;
struct edge_events;
struct flush;
struct notifier_accepted;
struct out;
struct silence_change;

struct edge_events *edge_events_new(void);

/* Prepares for recording events. Must be called at the start of every step. */
void edge_events_begin(struct edge *e, struct now now, struct out *out);
void edge_events_started(struct edge *e);
void edge_events_stopping(struct edge *e);

/* Records that a sender has posted the alert. Call it after the alert has been added to its
 * groups. */
void edge_events_alert(struct edge *e, const struct alert *a, enum alert_change change);
/* Records the alerts that are inhibited or silenced in a flush that has just started. */
void edge_events_muted(struct edge *e, const struct flush *f);
/* Records a notification that a receiver has accepted. This is the notifier_options.on_accepted
 * callback, and `arg` is the edge. */
void edge_events_accepted(const struct notifier_accepted *n, void *arg);
/* Records the resolved alerts that are about to leave the group after a successful flush. */
void edge_events_flushed(struct edge *e, const struct flush *f);
void edge_events_silence(struct edge *e, const struct silence_change *change);
