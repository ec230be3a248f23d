/* Publishes this node's status to the other global nodes, and owns the table of their statuses. A
 * status contains the node's global_config.root_ownership_hash, the sites and edge groups for which
 * it has paging duty, and the job heartbeats that it has received. It is replicated as a mirror
 * (mirrors.h) named NODE_STATUS_KEY. A node without other configured nodes publishes no status.
 *
 * This module also detects global nodes that have become silent. */
#pragma once

#include "common/core/engine/engine.h"

#define NODE_STATUS_KEY "node"
/* Minimum interval between status updates. It combines the many changes at startup, when duty is
 * granted one site at a time. */
#define NODE_STATUS_INTERVAL_MS (10 * MS_PER_S)
#define NODE_STATUS_FAILOVER_MS MS_PER_S

struct global;
struct node_status;
struct mirror_kind;
struct shift_receipts;
struct site;
struct stream;

extern const struct mirror_kind node_status_mirror_kind;

/* Publishes this node's status if it has changed. Returns the next wake-up time. */
int64_t node_status_publish(struct global *g, struct out *out);
/* Marks this node's status as changed, so that it is published again. */
void node_status_changed(struct global *g);
/* Publishes the status within NODE_STATUS_FAILOVER_MS. The previous holder of a site's duty may
 * still page for other sites of the same incidents, so it must learn of the failover quickly. */
void node_status_took_over(struct global *g);
/* Like node_status_changed, but does not wait for NODE_STATUS_INTERVAL_MS to pass. */
void node_status_changed_urgently(struct global *g);

/* Returns the receipts of all nodes, which this node publishes as part of its status. */
struct shift_receipts *node_status_shift_receipts(const struct global *g);

/* Raises the on_silent_node event, which opens an incident, when neither this node nor any edge has
 * had contact with another global node for silent_after. Only nodes that are configured and have
 * published a status are reported. Returns the next wake-up time. */
int64_t node_status_check_silent(struct global *g, struct out *out);
/* Restarts the silence timers of all other nodes. Call it after this process was paused and could
 * not receive anything. */
void node_status_restart_timers(struct global *g);

/* Returns whether all live global nodes have the same teams and rules as this node, and therefore
 * assign alerts to the same owners. A live node without a status counts as different. */
bool node_status_configs_agree(const struct global *g);
/* Returns the protocol number in the node's latest status, or 0 if there is none. */
unsigned node_status_protocol(const struct global *g, struct str name);
/* Returns the streams_hash in the node's latest status, or 0 if there is none. */
uint64_t node_status_streams_hash(const struct global *g, struct str name);
/* Returns whether another node takes part in the relay (M7), because it has published a status
 * and is alive in the cluster. */
bool node_status_relays(const struct global *g, struct str name);
/* Iterates over the other live nodes whose status says that they have duty for the site. Pass NULL
 * as `after` to start. Returns NULL at the end. */
const struct node_status *node_status_next_on_duty(const struct global *g, struct str site,
                                                   const struct node_status *after);
/* Returns whether another live node has duty for the stream's edge group. */
bool node_status_group_on_duty(const struct global *g, const struct stream *s);
struct str node_status_name(const struct node_status *f);
/* Returns whether a live node has duty for a site whose updates do not reach this node. */
bool node_status_has_duty_for_unheard_site(const struct global *g);
/* Returns whether this node has lost a peer, or reaches it only through the edges although both are
 * in a cluster. A configured node that has never run does not count. */
bool node_status_lacks_peer(const struct global *g);
/* Returns whether this node has heard from the site, directly or through the relay, within the last
 * lease period, and has not lost its duty since. If not, only the other nodes know which node has
 * the site's duty. */
bool node_hears_site(const struct global *g, struct str site);

/* Notes that the contact of this node or another node with an edge may have changed. */
void node_status_contact_changed(struct global *g);
/* Publishes such a change if the other nodes need it. Returns whether one was noted. */
bool node_status_review_contact(struct global *g);
/* Returns whether another node has reported that an edge of the site is disconnected from it. */
bool node_status_peer_lost(const struct global *g, const struct site *site);
/* Returns TIME_NEVER if no other live node reports contact with the edge, or with any edge of the
 * site if `edge` is NULL. Otherwise returns the greatest possible age of that contact. The other
 * nodes report it only for sites that lack an edge here. */
int64_t node_status_peer_contact_ago(const struct global *g, const struct site *site,
                                     const struct stream *edge);
/* Returns whether a node was still in contact with the site when that node became unreachable. */
bool node_status_lost_with_peer(const struct global *g, const struct site *site);
