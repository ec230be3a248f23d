/* Receives the inhibition sources of peers. inhibit_internal.h describes the protocol. */
#pragma once

#include "common/base/str.h"

struct edge;
struct edge_sources;
struct out;
struct received_part;

void edge_cluster_sources_joined(struct edge *e, struct str peer);
void edge_cluster_sources_gone(struct edge *e, struct str peer, struct out *out);
/* Drops the sources of the peers whose lease has expired. */
void edge_cluster_run_sources(struct edge *e, struct out *out);

/* Adds the peers' sources to the new inhibition state after a reload, or drops them if there are no
 * rules anymore. */
void edge_remote_sources_config(struct edge *e);

void edge_remote_sources_free(struct edge_sources *s);

/* The receive callback for the gossip part with inhibition sources (see gossip_dispatch.h). */
int edge_cluster_receive_sources(struct edge *e, const struct received_part *in, struct out *out);
