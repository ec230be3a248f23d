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

void edge_cluster_send_silence(struct edge *e, const struct silence *s); /* of ours, changed */
/* An on_set of the notification log; arg is the edge. */
void edge_cluster_send_entry(struct str key, const struct nflog_entry *entry, void *arg);
void edge_cluster_undelivered(struct edge *e,
                              struct str bytes); /* a message did not reach a peer */
/* A local_state of struct gossip_options; arg is the edge. Whole records, as many as b has room
 * for: silences before the notification log. */
void edge_cluster_add_state(struct buf *b, const struct gossip_peer *peer, void *arg);
void edge_cluster_log_left_out(struct edge *e, struct out *out); /* at the end of a step */

/* The functions of this module's rows in the table of gossip parts. */
int edge_cluster_take_silences(struct edge *e, const struct received_part *in, struct out *out);
int64_t edge_cluster_send_bulk_silences(struct edge *e, struct now now, struct out *out);
int edge_cluster_take_nflog(struct edge *e, const struct received_part *in, struct out *out);
int64_t edge_cluster_send_bulk_nflog(struct edge *e, struct now now, struct out *out);
