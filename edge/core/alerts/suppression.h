/* Tracks when an alert becomes suppressed or unsuppressed, in order to report the change to the
 * global tier and to flush the alert's groups early when a mute ends. */
#pragma once

#include "common/base/now.h"
#include "common/core/model/labels.h"

struct alert;
struct arena;
struct edge;
struct edge_suppress;
struct out;
struct silence_set;

/* Transitions that were forwarded to the global tier. */
struct suppression_counts {
    uint64_t suppressed, unsuppressed;
};

/* Registers itself as the watcher of `silences`. */
struct edge_suppress *edge_suppress_new(struct silence_set *silences);
void edge_suppress_free(struct edge_suppress *s);
void edge_suppress_config(struct edge *e);
/* a->forwarded has changed. */
void edge_suppress_watch(struct edge *e, const struct alert *a, struct arena *scratch);
/* An alert has become a source of inhibition, or is about to be one no longer. */
void edge_suppress_source(struct edge *e, uint64_t origin, uint64_t fp, struct labels l,
                          struct arena *scratch);
/* A flush has left out the firing alert for a silence or a time interval. When that is over, and
 * nobody was notified that the alert fires, its group is notified soon. */
void edge_suppress_muted(struct edge *e, const struct alert *a, struct arena *scratch);
void edge_suppress_ended(struct edge *e, uint64_t fp); /* it fires no more */
/* Why the alert is suppressed, "" when it is not: what was sent, as long as that holds. */
struct str edge_suppress_cause(struct edge *e, const struct alert *a, struct str logged,
                               struct now now, struct arena *arena);
/* Sends what has changed. Returns the next wake-up (mono). */
int64_t edge_suppress_run(struct edge *e, struct now now, struct out *out);

struct suppression_counts edge_suppress_counts(const struct edge *e);
