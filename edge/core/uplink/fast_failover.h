/* Moves paging duty within seconds when its holder fails. See "Short leases" in
 * docs/formats/federation.md.
 *
 * While the link to the holder is healthy, the granting edge extends the term with short leases.
 * Everything else, including standby and the site's other edges, still counts a full term for each
 * grant, so a lost message or a restart cannot make two leases overlap. Only the granting edge
 * knows when the last lease really expires, and only that edge may end the term early. */
#pragma once

#include "edge/core/uplink/paging_duty_grant.h"

#define FAILOVER_RENEW_MS (2 * MS_PER_S)
/* The holder is suspected if it has not responded to a renewal within this time. */
#define FAILOVER_OVERDUE_MS MS_PER_S
/* Another node must respond within this time after the suspicion began. Its response shows that the
 * holder has failed, and not the site's connection. */
#define FAILOVER_PROBE_MS (2 * MS_PER_S)
/* The holder gets at least this long to respond, even if the edge itself was stalled. */
#define FAILOVER_SUSPECT_MS (3 * MS_PER_S)
#define FAILOVER_REANNOUNCE_MS 500
/* A node that was suspected gets only full leases for this long. */
#define FAILOVER_UNRELIABLE_MS (2 * MS_PER_MIN)

/* The duty returns to an earlier node in the configuration once it has been stable for this long.
 */
#define FAILOVER_RETURN_MS (5 * MS_PER_MIN)

enum failover_event { FAILOVER_NONE, FAILOVER_SUSPECTED, FAILOVER_MOVED };

/* Returns whether the next grant to node `i` is a short lease. */
bool failover_uses_short_lease(const struct edge_duty *d, size_t i, int64_t now_ms);
/* Returns whether node `i` needs a full lease without waiting for the heartbeat interval. */
bool failover_needs_full_lease(const struct edge_duty *d, size_t i, int64_t now_ms);
/* Returns whether short leases are in use and every full lease has expired. */
bool failover_is_ready(const struct edge_duty *d, int64_t now_ms);
/* Returns whether this edge replaced a failed holder less than a full lease ago. */
bool failover_is_recent(const struct edge_duty *d, int64_t now_ms);
/* Records that node `i` has accepted a renewal and has returned the time of a new token. */
void failover_renewed(struct edge_duty *d, size_t i, int64_t token_mono_ms, int64_t now_ms);
/* Detects a failed holder, and replaces it once its lease has expired. Called in every step. */
enum failover_event failover_run(struct edge_duty *d, int64_t now_ms);
/* Returns when failover_run must be called next, or TIME_NEVER. */
int64_t failover_next_ms(const struct edge_duty *d, int64_t now_ms);

/* Returns whether the next renewal should ask the holder to yield the duty, because an earlier node
 * in the configuration has been stable or the holder's storage is failing. All sites do this, so
 * they end up with one paging node. */
bool failover_wants_return(const struct edge_duty *d, int64_t now_ms);
/* Records that node `i` has yielded its lease. Returns whether the duty has moved. */
bool failover_yielded(struct edge_duty *d, size_t i, int64_t now_ms);
