#include "global/core/replication/snooze_support.h"

#include "global/core/config/config.h"
#include "global/core/node/node.h"
#include "global/core/replication/node_status.h"
#include "global/core/sites/site_liveness.h"
#include "global/core/sites/stream_site_tables.h"

struct str snooze_unsupported_node(const struct global *g)
{
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (!str_eq_c(name, node_name(g)) && !node_status_supports_snooze(g, name))
            return name;
    }
    return STR_EMPTY;
}

/* The streams of edges that were removed or replaced stay in the table, and must not block snoozes
 * forever. A silent stream therefore counts only if no edge of its group has reported support and
 * been in contact more recently. */
static bool is_outlasted(const struct stream *s)
{
    const struct stream *other;

    TAILQ_FOREACH (other, &s->site->streams, site_link) {
        if (s->silent && other->supports_snooze && stream_same_group(s, other) &&
            (!other->silent || other->silence_order > s->silence_order))
            return true;
    }
    return false;
}

const struct stream *snooze_unsupported_edge(const struct site *site)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (!s->supports_snooze && !is_outlasted(s))
            return s;
    }
    return NULL;
}
