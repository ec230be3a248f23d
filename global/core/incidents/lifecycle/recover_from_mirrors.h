/* Recovers incidents that this node does not have because it lost its database or was offline. They
 * are recreated from the mirrors that other nodes and edges have kept (replication/mirrors.h).
 *
 * If the mirror is resolved, the incident is recreated as resolved. That happens immediately if it
 * is a manual incident, if it was resolved by force and its alerts may still be firing, or if a
 * resolved notification is still owed, which is the case for up to an hour after reopen_window.
 * Otherwise it happens later, only so that users can look the incident up.
 *
 * If this node's own earlier mirror is open, but all of its sites have caught up without reporting
 * any of its alerts, the incident must have resolved in the meantime. If a resolved notification is
 * owed, it is then also recreated as resolved. */
#pragma once

#include "common/base/str.h"

struct dedup;
struct global;
struct incident;
struct mirror;
struct out;

/* Recreates a resolved incident from a mirror, which may be this node's own from before a database
 * loss. Returns NULL unless the incident must be recreated immediately, as described above. */
struct incident *recovery_restore_resolved(struct global *g, struct dedup *d,
                                           const struct incident *remote, struct out *out);
/* Schedules a call of recovery_restore_history for the mirror of a resolved incident that this node
 * does not have. */
void recovery_schedule_history(struct global *g, const struct incident *remote);
/* Does the same for another node's open incident, of whose alerts this node has received only the
 * end. That node may have failed or lost the site, so the resolved notification is still owed. */
void recovery_schedule_missed(struct global *g, const struct dedup *d);
/* Recreates an incident from its mirror. If the mirror is resolved, no one is notified.
 * Returns how long to wait if it is too early for that, or 0 when done. */
int64_t recovery_restore_history(struct global *g, struct mirror *m, struct out *out);
/* Records this node's own earlier mirror of an open incident that this node does not have anymore,
 * if a recipient is waiting for its resolved notification. recovery_step later checks whether the
 * incident has resolved in the meantime. */
void recovery_track_lost(struct global *g, struct str incident, const struct incident *remote,
                         struct str body, struct out *out);
/* Recreates the recorded incidents that have turned out to be resolved. Call it once per engine
 * step. Returns the next wake-up time on the monotonic clock. */
int64_t recovery_step(struct global *g, struct out *out);
