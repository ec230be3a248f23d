/* Fuzzes whole messages of the gossip part for senders. The edge e0 receives the message and
 * replicates its records to e1. After a restart, e0 must load all records again. */
#include "tests/fuzz/fuzz.h"
#include "tests/unit/edge/senders/sender_site.h"

#include "common/core/gossip/wire/state_parts.h"
#include "edge/core/senders/sender_alerts_internal.h"

#define MESSAGE_BYTES_MAX KIB(32) /* fits into a datagram */

static size_t open_bytes(const struct driver *d)
{
    return edge_modules(edge_of(d->engine))->sender_alerts->table.open_bytes;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cluster_net *net = cluster_net_new(2, AM);
    struct driver *d = cluster_net_node(net, 0);
    struct buf b CLEARED = BUF_EMPTY;
    size_t before;

    cluster_net_federate(net, SITE_WITH(""));
    cluster_net_start(net, 0);
    cluster_net_start(net, 1);
    (void)trigger(d, 1);
    cluster_net_advance(net, MS_PER_S);
    assert(firing(cluster_net_node(net, 1), 1) != NULL);

    part_add(&b, STR(PART_SENDERS), str_sub(fuzz_text(data, size), 0, MESSAGE_BYTES_MAX));
    /* The first copy introduces a new run of the peer, and the second belongs to a known run. */
    cluster_net_inject_message(net, 0, buf_str(&b));
    cluster_net_inject_message(net, 0, buf_str(&b));
    cluster_net_advance(net, MS_PER_S);
    before = open_bytes(d);
    cluster_net_kill(net, 0);
    cluster_net_start(net, 0);
    assert(open_bytes(d) == before);
    cluster_net_free(net);
    return 0;
}
