/* A snapshot of the global tier's view of the site's incidents, which includes their
 * acknowledgements and when their next steps are due. It is built from the cached mirrors
 * (docs/formats/federation.md) when standby begins, and is not updated if further mirrors arrive.
 *
 * Queries take a standby ID in `id`. Several global incidents can have alerts with the same standby
 * ID. Returned strings and pointers are borrowed from the snapshot. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct alert;
struct edge;
struct spool;
struct spool_row;
struct standby_ack;
struct standby_global_state;
struct uplink;

struct standby_global_ack {
    struct str id, by, comment;
    int64_t at_wall_ms;
    int64_t at_mono_ms;   /* at_wall_ms on the local monotonic clock. */
    int64_t ends_mono_ms; /* When the acknowledgement times out, or TIME_NEVER. */
    bool snoozed;         /* ends_mono_ms is the end of a snooze. */
};

struct standby_global_state *standby_global_state_new(const struct edge *e, struct now now);
void standby_global_state_free(struct standby_global_state *k);
/* Returns whether the global tier has received this firing from another edge. If so, it backdates
 * the row, because the late arrival at this edge does not make the alert new. */
bool standby_global_knows_from_peer(const struct standby_global_state *k, const struct alert *alert,
                                    struct spool_row *row, int64_t contact_mono_ms);

/* Looks up an alert that the global nodes have received. An output is left unchanged if the
 * snapshot has no information for it.
 *
 * *ret_mono_ms is when the global tier would page next for the alert, which may be in the past. It
 * is TIME_NEVER if the alert is acknowledged, no step follows, or the global node is too old to
 * report it. *ret_ack is the acknowledgement that covers the alert. *ret_incident is the ID of the
 * global incident in which the alert is unacknowledged. Both are borrowed from the snapshot. */
void standby_global_alert_due(const struct standby_global_state *k, const char *id,
                              const struct alert *alert, const struct spool *spool,
                              const struct spool_row *row, struct now now, int64_t *ret_mono_ms,
                              const struct standby_global_ack **ret_ack, struct str *ret_incident);
/* Returns whether a user has force-resolved this firing of the alert. The lookup uses the firing
 * ID, so it still works after the edge was restored from a backup. */
bool standby_global_is_forced(const struct standby_global_state *k, struct str site,
                              const struct alert *a, const struct spool_row *row);
/* Postpones *ret_mono_ms until the global tier's next step, for an alert that resolved and fired
 * again without the global nodes knowing. Returns false and changes nothing if a matching incident
 * has an acknowledgement or has not been paged, or if no step follows. */
bool standby_global_refired_due(const struct standby_global_state *k, const char *id,
                                int64_t *ret_mono_ms);
/* Returns until when such an alert stays acknowledged, which may be in the past. */
int64_t standby_global_refired_ack_ends_mono(const struct standby_global_state *k,
                                             const struct uplink *u, const struct spool_row *row,
                                             int64_t window_ms);
/* Returns the acknowledgement of a firing that was in a gap when the global tier last reported its
 * incident, or NULL. Sets *ret_is_limited if it lasts for only reopen_window after the gap. */
const struct standby_global_ack *standby_global_gap_ack(const struct standby_global_state *k,
                                                        const struct spool *spool,
                                                        const struct spool_row *row,
                                                        bool *ret_is_limited);
/* Returns the shortest ack_timeout among the policies of the global incidents with this standby ID.
 * Returns 0 if they have none, and -1 if no global node has reported it. */
int64_t standby_global_ack_timeout_ms(const struct standby_global_state *k, const char *id);
/* Returns the end of the global tier's snooze that applies to the edges' acknowledgement `ack`,
 * which was given at `ack_mono_ms`, or TIME_NEVER if none applies. If several global incidents with
 * this standby ID are snoozed, the earliest end is returned. */
int64_t standby_global_snooze_ends_mono(const struct standby_global_state *k, const char *id,
                                        const struct standby_ack *ack, int64_t ack_mono_ms);
/* Returns the team that owns the global incidents with this standby ID, or "" if it is unknown or
 * they have different owners. The string is borrowed from the snapshot. */
struct str standby_global_team(const struct standby_global_state *k, const char *id);
/* Returns a hash of the escalation positions of the global incidents with this standby ID. It
 * changes whenever a global node takes a step for one of them. */
uint64_t standby_global_position_hash(const struct standby_global_state *k, const char *id);
/* Returns when a global node last took a step for an incident with this standby ID, or
 * STANDBY_LONG_AGO if none has. */
int64_t standby_global_last_step_mono(const struct standby_global_state *k, const char *id);
/* Returns whether the global tier has revoked the acknowledgement whose ID is `ack`. */
bool standby_global_ack_is_revoked(const struct standby_global_state *k, const char *id,
                                   struct str ack);
/* Returns until when the global tier has asked to hold back this firing of the alert, which may be
 * in the past. `contact_mono_ms` is when the site last had a paging node. */
int64_t standby_global_held_until_mono(const struct standby_global_state *k,
                                       const struct spool_row *row, int64_t contact_mono_ms);
/* Returns whether the global tier pages for the alert although this site suppresses it. */
bool standby_global_overrides_suppression(const struct standby_global_state *k, uint64_t fp,
                                          bool is_reported);
