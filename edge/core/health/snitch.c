#include "edge/core/health/snitch.h"

#include "edge/core/node/node.h"
#include "edge/core/uplink/status.h"

static const char *what_is_wrong(const struct edge *e, struct now now)
{
    if (e->stopping)
        return "stopping";
    if (e->store_failing || e->health.store_failing)
        return "the store fails";
    if (notifier_reaches_nobody(e->notifier))
        return "no receiver accepts anything";
    if (e->config->federation != NULL && uplink_is_down(e->uplink, now))
        return "no global node takes critical alerts";
    return NULL;
}

int64_t edge_snitch_run(struct edge *e, struct now now, struct out *out)
{
    const struct snitch_config *c = &e->config->watch.snitch;

    if (now.mono_ms < snitch_next_ms(&e->snitch, c))
        return snitch_next_ms(&e->snitch, c);
    return snitch_run(&e->snitch, c, e->config->am->global.http_config, what_is_wrong(e, now), now,
                      out);
}

bool edge_snitch_delivered(struct edge *e, const struct engine_delivery *d, struct now now,
                           struct out *out)
{
    return snitch_delivered(&e->snitch, &e->config->watch.snitch, d, now, out);
}
