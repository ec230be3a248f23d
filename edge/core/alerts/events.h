/* Alertmanager's events, for the outputs of its `event_recorder`: what happens to alerts, silences
 * and notifications, as JSON objects of the form that its eventrecorder.proto has (by protojson:
 * 64-bit numbers are texts, and what is zero, false or empty is left out).
 *
 * Each function is called where the thing happens, and does nothing unless somebody wants events.
 */
#pragma once

#include "common/core/alerts/alerts.h"

struct edge;
struct edge_events;
struct flush;
struct notifier_accepted;
struct out;
struct silence_change;

struct edge_events *edge_events_new(void);
void edge_events_free(struct edge_events *events);

void edge_events_begin(struct edge *e, struct now now, struct out *out); /* first in a step */
void edge_events_started(struct edge *e);
void edge_events_stopping(struct edge *e);

/* A source has spoken of the alert, which is in its groups. */
void edge_events_alert(struct edge *e, const struct alert *a, enum alert_change change);
/* A flush has begun, and is to leave out what is muted. */
void edge_events_muted(struct edge *e, const struct flush *f);
/* A notifier_options.on_accepted; arg is the edge. */
void edge_events_accepted(const struct notifier_accepted *n, void *arg);
/* It has succeeded: what has ended is about to leave the group. */
void edge_events_flushed(struct edge *e, const struct flush *f);
void edge_events_silence(struct edge *e, const struct silence_change *change);
