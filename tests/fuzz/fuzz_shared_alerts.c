/* Fuzzes the gossip part for shared alerts. The input follows a valid header from the peer, and may
 * override its fields. The edge must survive the message and a restart. */
#include "tests/fuzz/fuzz.h"
#include "tests/unit/edge/senders/sender_site.h"

#include "common/base/hash.h"
#include "common/core/gossip/wire/protobuf.h"
#include "common/core/gossip/wire/state_parts.h"

#define MESSAGE_BYTES_MAX KIB(32) /* fits into a datagram */

enum { FIELD_RUN = 1, FIELD_BATCH = 2, FIELD_GROUP = 4, FIELD_FROM = 6 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cluster_net *net = cluster_net_new(2, AM);
    struct buf message CLEARED = BUF_EMPTY;
    struct buf part CLEARED = BUF_EMPTY;

    cluster_net_federate(net, SITE);
    cluster_net_start(net, 0);
    cluster_net_start(net, 1);
    cluster_net_advance(net, MS_PER_S);

    pb_put_u64(&message, FIELD_RUN, 1);
    pb_put_u64(&message, FIELD_BATCH, 1);
    pb_put_u64(&message, FIELD_GROUP, xxh64("", 0, xxh64("fra1", 4, 0)));
    pb_add_bytes(&message, FIELD_FROM, STR("e1"));
    buf_add_str(&message, str_sub(fuzz_text(data, size), 0, MESSAGE_BYTES_MAX));
    part_add(&part, STR(PART_ALERTS), buf_str(&message));
    cluster_net_inject_message(net, 0, buf_str(&part));
    cluster_net_advance(net, 2 * MS_PER_S);
    cluster_net_kill(net, 0);
    cluster_net_start(net, 0);
    cluster_net_free(net);
    return 0;
}
