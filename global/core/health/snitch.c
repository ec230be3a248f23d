#include "global/core/health/snitch.h"

#include "global/core/node/node.h"
#include "global/core/paging/pages.h"
#include "global/core/sites/paging_duty.h"

static bool is_unheld(const struct global *g, const struct site *s)
{
    return !s->silent && s->last_heard_mono_ms >= 0 && duty_until(g, s) <= g->now.mono_ms &&
           duty_holder(g, s).n == 0;
}

static bool any_unheld(const struct global *g)
{
    bool any = false;

    for (const struct site *s = site_first(g); s != NULL && !any; s = site_next(s))
        any = is_unheld(g, s);
    return any;
}

static const char *what_is_wrong(const struct global *g)
{
    if (g->stopping)
        return "stopping";
    if (g->failing || g->health.store_failing)
        return "the store fails";
    if (g->pages != NULL && slots_reach_nobody(&g->pages->attempts.slots))
        return "no receiver accepts anything";
    if (any_unheld(g))
        return "no global node may page for a site";
    return NULL;
}

int64_t global_snitch_run(struct global *g, struct out *out)
{
    const struct snitch_config *c = &g->config->snitch;

    if (g->now.mono_ms < snitch_next_ms(&g->snitch, c))
        return snitch_next_ms(&g->snitch, c);
    return snitch_run(&g->snitch, c, g->config->global.http_config, what_is_wrong(g), g->now, out);
}

bool global_snitch_delivered(struct global *g, const struct engine_delivery *d, struct out *out)
{
    return snitch_delivered(&g->snitch, &g->config->snitch, d, g->now, out);
}
