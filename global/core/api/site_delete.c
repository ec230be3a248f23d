#include "global/core/api/site_delete.h"

#include "common/core/api/http_params.h"
#include "common/core/api/response.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/pending_writes.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_eviction.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/health/system_incidents.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/standby/journal.h"

static void forget_site(struct global *g, struct site *site, struct out *out)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link)
        incident_on_missing_edge(g, s, false, out);
    streams_delete_all(g, site, out);
    site_retire(g, site);
    incident_on_site(g, site, false, out);
    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if (i->ended_site == site)
            i->ended_site = NULL;
    }

    standby_reports_clear(site);
    mirrors_forget_site(site);
    site_forget(g, site, out);
}

static void reply_retired(struct global *g, const struct engine_request *r, const struct site *site,
                          struct out *out)
{
    struct engine_reply reply =
        response_json(r->id, 200,
                      arena_fmt(out_arena(out), "{\"v\":1,\"node\":\"%s\",\"site\":\"%s\"}",
                                node_name(g), site->name));

    global_reply_stored(g, out, &reply);
}

void site_delete(struct global *g, const struct engine_request *r, struct out *out)
{
    struct str name = http_path_segment(r->path, "/api/v1/sites/");
    struct site *site = site_find(g, name);

    if (site == NULL) {
        out_reply_error(out, r->id, 404, "site \"" STR_FMT "\" not found",
                        STR_ARG(str_sub(name, 0, 63)));
        return;
    }
    if (!site->silent) {
        out_reply_error(out, r->id, 409,
                        "site %s is still connected; stop its edges and wait until the site is "
                        "reported as unreachable",
                        site->name);
        return;
    }
    if (!pending_write_may_begin(g, r, out))
        return;
    OUT_LOG(out, LOG_WARN, "sites", "site retired", KV("site", site->name), KV("by", r->who.user));
    reply_retired(g, r, site, out);
    forget_site(g, site, out);
}

/* Sends an error and returns false unless the site has this edge, the edge is silent, and the site
 * has another edge. */
static bool may_retire_edge(const struct site *site, struct str edge,
                            const struct engine_request *r, struct out *out)
{
    size_t named = 0, live = 0;

    for (const struct stream *s = site != NULL ? TAILQ_FIRST(&site->streams) : NULL; s != NULL;
         s = TAILQ_NEXT(s, site_link)) {
        named += str_eq_c(edge, s->node);
        live += str_eq_c(edge, s->node) && (stream_live(s) || s->duty_until_mono_ms != 0);
    }
    if (named == 0)
        out_reply_error(out, r->id, 404, "edge not found");
    else if (live > 0)
        out_reply_error(out, r->id, 409,
                        "the edge was in contact recently; stop it and wait for silent_after, "
                        "which is 90 seconds by default");
    else if (named == site->streams_n)
        out_reply_error(out, r->id, 409,
                        "this is the only edge of site %s; retire the site instead", site->name);
    else
        return true;
    return false;
}

void edge_delete(struct global *g, const struct engine_request *r, struct out *out)
{
    struct str rest = str_sub(r->path, strlen("/api/v1/edges/"), r->path.n), name = STR_EMPTY;
    struct site *site = str_split(&rest, '/', &name) ? site_find(g, name) : NULL;
    struct str edge = rest;
    struct stream *s, *next;

    if (!may_retire_edge(site, edge, r, out) || !pending_write_may_begin(g, r, out))
        return;
    OUT_LOG(out, LOG_WARN, "sites", "edge retired", KV("site", site->name), KV("edge", edge),
            KV("by", r->who.user));
    reply_retired(g, r, site, out);
    TAILQ_FOREACH_SAFE (s, &site->streams, site_link, next) {
        if (!str_eq_c(edge, s->node))
            continue;
        incident_on_missing_edge(g, s, false, out);
        stream_retire(g, s, out);
    }
    node_events(g)->on_contact_change(g);
}
