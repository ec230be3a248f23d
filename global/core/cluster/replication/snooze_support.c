#include "global/core/cluster/replication/snooze_support.h"

#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"

/* The streams of edges that were removed or replaced stay in the table, and must not block snoozes
 * forever. A silent stream therefore counts only if no edge of its group has reported support and
 * been in contact more recently. */
static bool is_outlasted(const struct stream *s, unsigned capability)
{
    const struct stream *other;

    TAILQ_FOREACH (other, &s->site->streams, site_link) {
        if (s->silent && (other->capabilities & capability) && stream_same_group(s, other) &&
            (!other->silent || other->silence_order > s->silence_order))
            return true;
    }
    return false;
}

const struct stream *edge_lacking(const struct site *site, unsigned capability)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (!(s->capabilities & capability) && !is_outlasted(s, capability))
            return s;
    }
    return NULL;
}

const struct stream *snooze_unsupported_edge(const struct site *site)
{
    return edge_lacking(site, CAN_SNOOZE);
}
