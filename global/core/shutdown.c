#include "global/core/shutdown.h"

#include "global/core/api/federation/mirror_exchange.h"
#include "global/core/cluster/node/state.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/multisite_throttle.h"

#define RECHECK_MS 20

static int64_t drain_deadline(const struct global *g)
{
    return g->stop_mono_ms + SHUTDOWN_DRAIN_MS;
}

/* Returns whether this node has changes that are not yet available to the other nodes. */
static bool has_unsent_changes(const struct global *g)
{
    const struct mirror *last = mirror_own_last(g);

    return incidents_have_dirty(g) || throttle_next_ms(g) != TIME_NEVER ||
           (last != NULL && last->pending);
}

/* Returns whether an edge that grants paging duty to this node has no long poll open. The edge
 * learns of the shutdown from the response to its poll, so the node must wait for one. */
static bool has_edge_without_poll(const struct global *g)
{
    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (s->duty_until_mono_ms > g->context.now.mono_ms && s->poll_request == 0)
            return true;
    }
    return false;
}

/* Returns whether the node must keep waiting before it releases paging duty. Each wait has a
 * deadline. */
static bool must_wait(struct global *g)
{
    if (pages_in_flight(g) && !g->context.drain_expired) {
        /* Once this is set, paging/pages.c marks the pages in flight as possibly delivered, later
         * in this engine step. */
        g->context.drain_expired = g->context.now.mono_ms >= drain_deadline(g);
        return true;
    }
    if (g->send_until_mono_ms == 0)
        g->send_until_mono_ms = g->context.now.mono_ms + SHUTDOWN_FLUSH_MS;
    return (has_unsent_changes(g) || has_edge_without_poll(g)) &&
           g->context.now.mono_ms < g->send_until_mono_ms;
}

int64_t shutdown_run(struct global *g, struct out *out)
{
    if (must_wait(g)) {
        out_keep_http(out);
        return g->send_until_mono_ms == 0 && !g->context.drain_expired
                   ? drain_deadline(g)
                   : g->context.now.mono_ms + RECHECK_MS;
    }
    g->context.handed_over = true;
    duty_release(g, out);
    mirrors_stop(g, out);
    return TIME_NEVER;
}
