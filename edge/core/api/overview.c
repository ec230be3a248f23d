/* Provides the alert data for the web interface (see docs/formats/web-api.md). */
#include "edge/core/api/overview.h"

#include "common/base/hash.h"
#include "common/core/api/overview/overview_alert_source.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/node/node.h"

struct edge_overview {
    const struct edge *edge;
    struct overview_alerts shown;
    struct overviews *overviews;
    uint64_t configs; /* number of configurations loaded so far */
};

static uint64_t muted_by(void *arg, const struct inhibit **ret)
{
    const struct edge_overview *o = CONTAINER_OF(arg, struct edge_overview, shown);
    const struct edge *e = o->edge;

    *ret = edge_inhibit(e);
    return hash_mix(silence_set_changes(edge_silence_set(e)), o->configs);
}

static uint64_t version(void *arg)
{
    const struct edge_overview *o = CONTAINER_OF(arg, struct edge_overview, shown);
    const struct edge *e = o->edge;
    uint64_t h = hash_mix(alerts_changes(edge_alerts(e)), silence_set_changes(edge_silence_set(e)));

    return hash_mix(h, hash_mix(edge_mute_version(e), o->configs));
}

static const struct silence *silence(void *arg, struct str id)
{
    const struct edge *e = arg;

    return silence_set_find(edge_silence_set(e), id);
}

struct edge_overview *edge_overview_new(const struct edge *e)
{
    struct edge_overview *o = xcalloc(1, sizeof(*o));

    o->edge = e;
    o->shown = (struct overview_alerts){
        .api = edge_api_v2(e), .version = version, .muted_by = muted_by, .silence = silence};
    o->overviews = overview_alerts_new(&o->shown);
    return o;
}

void edge_overview_free(struct edge_overview *o)
{
    if (o == NULL)
        return;
    overviews_free(o->overviews);
    free(o);
}

void edge_overview_config(struct edge *e)
{
    edge_modules(e)->overview->configs++;
}

bool edge_overview_request(struct edge *e, const struct engine_request *r, struct now now,
                           struct out *out)
{
    bool completes = str_eq_c(r->path, "/api/tocsin/v1/labels");

    if (!completes && !str_eq_c(r->path, "/api/tocsin/v1/alerts"))
        return false;
    if (str_eq_c(r->method, "GET"))
        overviews_request(edge_modules(e)->overview->overviews, r, completes,
                          edge_options(e)->matchers, str_from(edge_start_info(e)->boot), now, out);
    else
        out_reply_error(out, r->id, 405, "method_not_allowed");
    return true;
}

int64_t edge_overview_run(struct edge *e, struct now now, struct out *out)
{
    return overviews_run(edge_modules(e)->overview->overviews, str_from(edge_start_info(e)->boot),
                         now, out);
}

void edge_overview_gone(struct edge *e, uint64_t request_id)
{
    overviews_gone(edge_modules(e)->overview->overviews, request_id);
}

void edge_overview_stop(struct edge *e, struct out *out)
{
    overviews_stop(edge_modules(e)->overview->overviews, out);
}

void edge_overview_metrics(const struct edge *e, struct metrics *m)
{
    overviews_metrics(edge_modules(e)->overview->overviews, m);
}
