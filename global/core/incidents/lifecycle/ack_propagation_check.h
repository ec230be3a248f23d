/* Determines whether an ack or a forced resolve on this node has reached all sites of an incident.
 * If a site's edges have not received it and no other global node has paging duty for the site,
 * those edges may keep paging on standby. Each edge group of a site is checked separately. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct json_writer;

enum propagation {
    PROPAGATION_COMPLETE, /* Every site has received the change, or another global node pages for
                             it. */
    PROPAGATION_PENDING,  /* A site that is not silent has yet to receive the change. */
    PROPAGATION_CUT_OFF   /* Only silent sites have not received the change. */
};

enum propagation ack_propagation_status(const struct global *g, const struct incident *i);
/* Writes `"cut_off":[…]` with the names of up to 20 sites that have not received the change. If
 * `silent` is set, only silent sites are listed. Returns false, and writes nothing, if there are no
 * such sites. */
bool ack_propagation_write_sites(const struct global *g, const struct incident *i, bool silent,
                                 struct json_writer *w);
