/* Reports the state of the uplink, for alarms and for the status API. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct api_status;
struct arena;
struct json_writer;
struct uplink;

/* Returns whether some global node has reported that it has the row with sequence number `seq`.
 * Until the first node reports its position, all rows from before the restart are assumed to have
 * arrived. */
bool uplink_row_is_delivered(const struct uplink *u, uint64_t seq);
/* Returns the row up to which the node that was last granted paging duty has received all rows. */
uint64_t uplink_holder_cursor(const struct uplink *u);

/* ---- conditions for the uplink alarms, which the edge checks after every step ---- */
/* Returns whether the uplink is down. That is the case if rows have waited 60 s without reaching
 * enough global nodes, if too many nodes have been rejecting rows for 60 s, if the duty holder has
 * accepted no rows for 2 minutes, or if no node has responded for 5 minutes. */
bool uplink_is_down(const struct uplink *u, struct now now);
/* Returns whether at least one global node responded to its latest request. */
bool uplink_is_reachable(const struct uplink *u);
/* Returns the current error of each global node as one string, or "" if there are no errors. */
struct str uplink_errors(const struct uplink *u, struct arena *a);
void uplink_status(const struct uplink *u, struct arena *a, struct api_status *ret);

/* Returns a global node's request for a probe once, and otherwise "". */
struct str uplink_take_probe_request(struct uplink *u, struct arena *a);
/* Writes "probes" and "errors", which map a global node to the ID of its last probe and to the
 * error in reaching it. */
void uplink_write_probes(const struct uplink *u, struct json_writer *w);

/* Returns whether a part of the snapshot may be sent now to the node with this index. Alert
 * updates, lease renewals and reconnecting edges take precedence. */
bool uplink_accepts_snapshots(const struct uplink *u, size_t node, struct now now);

bool uplink_spool_full(const struct uplink *u);
/* Returns the name of the node that holds paging duty for this site as far as this edge knows, or
 * "" if there is none. */
struct str uplink_holder(const struct uplink *u, struct now now);

/* Returns the time (monotonic) at which the uplink will count as down if nothing changes, or
 * TIME_NEVER. */
int64_t uplink_down_ms(const struct uplink *u);
