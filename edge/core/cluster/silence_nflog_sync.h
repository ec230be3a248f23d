/* Replicates silences and the notification log between peers, in Alertmanager's format. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct buf;
struct edge;
struct gossip_peer;
struct nflog_entry;
struct out;
struct received_part;
struct silence;

/* Broadcasts a silence that was created or changed at this edge. */
void edge_cluster_send_silence(struct edge *e, const struct silence *s);
/* Broadcasts a notification log entry that this edge has written. This is the callback for
 * nflog_watch, and `arg` is the edge. */
void edge_cluster_send_entry(struct str key, const struct nflog_entry *entry, void *arg);
/* Counts a message that could not be delivered to a peer. */
void edge_cluster_undelivered(struct edge *e, struct str bytes);
/* Appends the full state to `b`: the silences, then the notification log. Records that do not fit
 * are omitted. This is the gossip_options.local_state callback, and `arg` is the edge. */
void edge_cluster_add_state(struct buf *b, const struct gossip_peer *peer, void *arg);
/* Logs a warning if records did not fit into a full state. Called at the end of a step. */
void edge_cluster_log_left_out(struct edge *e, struct out *out);

/* The receive and send callbacks for the gossip parts with silences and notification log entries
 * (see gossip_dispatch.h). */
int edge_cluster_receive_silences(struct edge *e, const struct received_part *in, struct out *out);
int64_t edge_cluster_send_bulk_silences(struct edge *e, struct now now, struct out *out);
int edge_cluster_receive_nflog(struct edge *e, const struct received_part *in, struct out *out);
int64_t edge_cluster_send_bulk_nflog(struct edge *e, struct now now, struct out *out);
