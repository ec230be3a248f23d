/* What the web page shows of alerts: docs/formats/edge-api.md. */
#include "edge/core/api/overview.h"

#include "common/base/hash.h"
#include "edge/core/node/node.h"

static uint64_t muted_by(void *arg, const struct inhibit **ret)
{
    const struct edge *e = CONTAINER_OF(arg, struct edge, shown);

    *ret = e->mute->inhibit;
    return hash_mix(silence_set_changes(e->mute->silences), e->configs);
}

static uint64_t version(void *arg)
{
    const struct edge *e = CONTAINER_OF(arg, struct edge, shown);
    uint64_t h = hash_mix(alerts_changes(e->alerts), silence_set_changes(e->mute->silences));

    return hash_mix(h, hash_mix(e->mute->verdicts, e->configs));
}

static const struct silence *silence(void *arg, struct str id)
{
    const struct edge *e = arg;

    return silence_set_find(e->mute->silences, id);
}

void edge_overview_init(struct edge *e)
{
    e->shown = (struct overview_alerts){
        .api = e->api, .version = version, .muted_by = muted_by, .silence = silence};
    e->overviews = overview_alerts_new(&e->shown);
}

bool edge_overview_request(struct edge *e, const struct engine_request *r, struct now now,
                           struct out *out)
{
    bool completes = str_eq_c(r->path, "/api/tocsin/v1/labels");

    if (!completes && !str_eq_c(r->path, "/api/tocsin/v1/alerts"))
        return false;
    if (str_eq_c(r->method, "GET"))
        overviews_request(e->overviews, r, completes, e->options.matchers, str_from(e->start.boot),
                          now, out);
    else
        out_reply_error(out, r->id, 405, "method_not_allowed");
    return true;
}

int64_t edge_overview_run(struct edge *e, struct now now, struct out *out)
{
    return overviews_run(e->overviews, str_from(e->start.boot), now, out);
}
