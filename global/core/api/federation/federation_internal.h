/* The counters of the federation endpoints, which only the files in federation/ may access. */
#pragma once

#include "global/core/cluster/node/node.h"

struct federation_counts {
    uint64_t batches, rows_applied, rows_duplicate, voids;
    uint64_t
        strings_truncated; /* Labels and annotations that were truncated to their size limit. */
    /* Rows whose `site` label was replaced because it did not match the certificate. */
    uint64_t site_overwritten, site_forbidden;
    uint64_t heartbeats, grants;
    uint64_t digests_matched, digests_differed, digests_deferred;
    uint64_t relay_requests, rows_relayed, relays_deferred;
    uint64_t journals, polls;
};
