/* Forwards alerts to the global tier: turns their transitions into spool rows, and passes the
 * engine's inputs on to the uplink. Without a federation, nothing is forwarded.
 *
 * Call forward_config with the first configuration, restore the uplink's rows, and then call
 * forward_start. All rows that a step writes go into that step's transaction. */
#pragma once

#include "common/core/alerts/alerts.h"
#include "common/core/engine/engine.h"

struct edge;
struct out;

/* A new configuration is in edge_config(e) (the first: before any row is restored). */
void forward_config(struct edge *e, struct now now, struct out *out);

void forward_start(struct edge *e, const struct engine_start *start, struct now now,
                   struct out *out);

/* False: the spool has no room for so many new episodes, not even after it has given up what only
 * some nodes lack. Then the POST is answered 503, its alerts are dispatched here, and the same
 * alerts are offered again when the source repeats them. */
bool forward_admits(struct edge *e, size_t new_episodes, struct out *out);

/* A transition of a forwarded alert: ALERT_NEW or ALERT_REFIRED opens an episode, ALERT_RESOLVED
 * and ALERT_TIMED_OUT close it (reasons explicit, timeout). a->forwarded is set by the edge after
 * the call. True when rows were added that the answer to the source has to wait for.
 * Forwarding comes before muting: the row that opens an episode says whether the alert is
 * suppressed at that moment, and each later change is a transition of its own (edge_suppress.c).
 * An alert restored from its row is firing with forwarded set, and no call is made for it. */
bool forward_on_alert(struct edge *e, struct alert *a, enum alert_change change, struct now now,
                      struct out *out);

/* Its source has repeated an alert that fires and is forwarded. */
void forward_repeated(struct edge *e, const struct alert *a, struct now now, struct out *out);

/* What the uplink was last sent of an alert that fires: false when it was sent nothing. Lent until
 * the next change. */
bool forward_last_sent(const struct edge *e, const struct alert *a, struct str *ret_suppressed);
/* The alert, which the uplink knows of, is suppressed by this cause; "": no longer. */
void forward_suppressed(struct edge *e, const struct alert *a, struct str cause, struct now now,
                        struct out *out);

void forward_stored(struct edge *e, uint64_t txn, enum store_result result, struct now now,
                    struct out *out);
bool forward_put_again(struct edge *e, size_t bytes_max, struct out *out); /* as uplink_put_again */
/* True when the send was the uplink's. */
bool forward_delivered(struct edge *e, const struct engine_delivery *d, struct now now,
                       struct out *out);

/* Sends what is due at the uplink, and returns the next wake-up (mono). Requires a federation. */
int64_t forward_run(struct edge *e, struct now now, struct out *out);
/* Makes the alerts that a global node knows to be resolved expire in the next step. Returns whether
 * there were any. */
bool forward_end_overruled(struct edge *e, struct now now);
