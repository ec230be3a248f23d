/* Receives the inhibition sources of peers. inhibit_internal.h describes the protocol. */
#pragma once

#include "common/base/str.h"

struct edge;
struct edge_sources;
struct out;
struct received_part;

void edge_cluster_sources_joined(struct edge *e, struct str peer);
void edge_cluster_sources_gone(struct edge *e, struct str peer, struct out *out);
void edge_cluster_run_sources(struct edge *e, struct out *out); /* leases */

void edge_others_config(struct edge *e); /* of inhibition, which is new */

void edge_others_free(struct edge_sources *s);

/* The receive function of the inhibition row in the table of gossip parts. */
int edge_cluster_take_sources(struct edge *e, const struct received_part *in, struct out *out);
