/* Chooses the links of the alerts in a snapshot. The alerts of one rule usually have the same
 * links, so only the first alert with each set of links carries it. */
#pragma once

#include "common/base/id_map.h"
#include "common/core/sharing/snapshot.h"

/* The state of one pass over the alerts. It starts zeroed. */
struct shared_links {
    struct id_map carried; /* The sets that an earlier record carries. */
    size_t bytes;
};

/* Sets the record's `link_set` and `links`, as far as SNAPSHOT_LINK_BYTES_MAX allows. `room` is the
 * number of bytes by which the encoded record may grow. */
void shared_links_add(struct shared_links *l, struct snapshot_record *r, struct labels annotations,
                      struct str generator_url, size_t room, struct arena *a);
void shared_links_clear(struct shared_links *l);
