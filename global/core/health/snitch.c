#include "global/core/health/snitch.h"

#include "common/core/metrics/metrics_writer.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/incidents/paging/pages.h"

struct snitch *global_snitch_new(void)
{
    return xcalloc(1, sizeof(struct snitch));
}

void global_snitch_free(struct global *g)
{
    free(node_modules(g)->snitch);
}

static bool lacks_duty_holder(const struct global *g, const struct site *s)
{
    return !s->silent && s->last_heard_mono_ms >= 0 && duty_until(g, s) <= node_now(g).mono_ms &&
           duty_holder(g, s).n == 0;
}

static bool any_site_lacks_duty_holder(const struct global *g)
{
    bool any = false;

    for (const struct site *s = site_first(g); s != NULL && !any; s = site_next(s))
        any = lacks_duty_holder(g, s);
    return any;
}

static const char *unhealthy_reason(const struct global *g)
{
    if (node_context(g)->stopping)
        return "stopping";
    if (node_storage_is_failing(g))
        return "database writes are failing";
    if (pages_all_integrations_down(g))
        return "all receivers are failing";
    if (any_site_lacks_duty_holder(g))
        return "at least one site has no global node with paging duty";
    return NULL;
}

int64_t global_snitch_run(struct global *g, struct out *out)
{
    const struct snitch_config *c = &node_config(g)->snitch;

    if (node_now(g).mono_ms < snitch_next_ms(node_modules(g)->snitch, c))
        return snitch_next_ms(node_modules(g)->snitch, c);
    return snitch_run(node_modules(g)->snitch, c, node_config(g)->global.http_config,
                      unhealthy_reason(g), node_now(g), out);
}

bool global_snitch_delivered(struct global *g, const struct engine_delivery *d, struct out *out)
{
    return snitch_delivered(node_modules(g)->snitch, &node_config(g)->snitch, d, node_now(g), out);
}

void global_snitch_metrics(const struct global *g, struct metrics *m)
{
    snitch_metrics(node_modules(g)->snitch, &node_config(g)->snitch, m);
}
