/* Applies this edge's silences and senders' resolves to orphaned alerts, which only a disconnected
 * peer or a lost database has reported. A global node lists them in its heartbeat responses, and
 * the edge answers in its heartbeats. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/model/labels.h"

struct json_view;
struct json_writer;
struct out;

struct orphaned_alert {
    uint64_t fp;
    struct labels labels;
    int64_t ended_mono_ms;          /* The time of a resolve that this edge has missed, or 0. */
    int64_t silenced_until_wall_ms; /* 0 if no silence matches. */
    int64_t resolved_mono_ms;       /* When the alert's sender resolved it at this edge, or 0. */
};

/* Applies a missed resolve, and sets the times of the alert. */
typedef void (*orphan_check_fn)(struct orphaned_alert *a, struct now now, struct out *out,
                                void *arg);

struct orphaned_alerts {
    struct arena *arena; /* Owns the list, or is NULL if the node has sent none. */
    struct orphaned_alert *v;
    size_t n;
    uint64_t hash; /* Identifies the result of the last check. */
    int64_t check_mono_ms;
};

void orphaned_alerts_clear(struct orphaned_alerts *o);
/* Replaces the list with the one in a heartbeat response. */
void orphaned_alerts_read(struct orphaned_alerts *o, const struct json_view *response,
                          int64_t asked_mono_ms);
/* Checks the alerts if that is due. Returns whether the node must be sent a new result. */
bool orphaned_alerts_check(struct orphaned_alerts *o, orphan_check_fn check, void *arg,
                           struct now now, struct out *out);
int64_t orphaned_alerts_next_ms(const struct orphaned_alerts *o);
void orphaned_alerts_write(const struct orphaned_alerts *o, struct now now, struct json_writer *w);
