/* The state that the files in this directory share. */
#pragma once

#include "common/base/hash.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/drill/drill.h"
#include "edge/core/standby/drill/record.h"
#include "edge/core/standby/standby_internal.h"

#define DRILL_SUBJECT "drill" /* The subject of its reply codes. */

struct drill {
    struct drill_record record;

    struct outbox outbox;
    struct rand rand;
    int64_t began_mono_ms; /* When this edge last sent a drill. */
    uint64_t request_id;
    size_t pending;               /* The number of pages that the request is waiting for. */
    struct arena *arena;          /* Holds the response. */
    struct json_writer *response; /* Each page appends its result. */

    unsigned announcements; /* The number of gossip messages that are due after a change. */
    int64_t announced_mono_ms;
    size_t edges;
};

static inline struct drill *drill_of(const struct edge *e)
{
    return edge_standby(e)->drill;
}

static inline uint64_t drill_target_hash(struct str target)
{
    return xxh64(target.p, target.n, 0);
}
