#include "global/core/replication/snooze_support.h"

#include "global/core/sites/site_liveness.h"
#include "global/core/sites/stream_site_tables.h"

/* The streams of edges that were removed or replaced stay in the table, and must not block snoozes
 * forever. A silent stream therefore counts only if no edge of its group has reported support and
 * been in contact more recently. */
static bool is_outlasted(const struct stream *s)
{
    const struct stream *other;

    TAILQ_FOREACH (other, &s->site->streams, site_link) {
        if (s->silent && (other->capabilities & CAN_SNOOZE) && stream_same_group(s, other) &&
            (!other->silent || other->silence_order > s->silence_order))
            return true;
    }
    return false;
}

const struct stream *snooze_unsupported_edge(const struct site *site)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (!(s->capabilities & CAN_SNOOZE) && !is_outlasted(s))
            return s;
    }
    return NULL;
}
