#include "edge/core/health/snitch.h"

#include "common/core/notify/notifier.h"
#include "edge/core/alerts/store_backlog.h"
#include "edge/core/node/node.h"
#include "edge/core/uplink/status.h"

struct edge_snitch {
    struct snitch base;
};

struct edge_snitch *edge_snitch_new(void)
{
    return xcalloc(1, sizeof(struct edge_snitch));
}

static const char *health_problem(const struct edge *e, struct now now)
{
    if (edge_is_stopping(e))
        return "stopping";
    if (edge_store_is_failing(e) || edge_health(e)->store_failing)
        return "database writes are failing";
    if (notifier_all_receivers_down(edge_notifier(e)))
        return "all receivers are failing";
    if (edge_config(e)->federation != NULL && uplink_is_down(edge_uplink(e), now))
        return "critical alerts cannot be forwarded to the global tier";
    return NULL;
}

int64_t edge_snitch_run(struct edge *e, struct now now, struct out *out)
{
    struct edge_snitch *snitch = edge_modules(e)->snitch;
    const struct snitch_config *c = &edge_config(e)->watch.snitch;

    if (now.mono_ms < snitch_next_ms(&snitch->base, c))
        return snitch_next_ms(&snitch->base, c);
    return snitch_run(&snitch->base, c, edge_config(e)->am->global.http_config,
                      health_problem(e, now), now, out);
}

bool edge_snitch_delivered(struct edge *e, const struct engine_delivery *d, struct now now,
                           struct out *out)
{
    return snitch_delivered(&edge_modules(e)->snitch->base, &edge_config(e)->watch.snitch, d, now,
                            out);
}

void edge_snitch_metrics(const struct edge *e, struct metrics *m)
{
    snitch_metrics(&edge_modules(e)->snitch->base, &edge_config(e)->watch.snitch, m);
}
