#include "global/core/api/status_api.h"

#include "common/core/api/api_v2_common.h"
#include "global/core/access/authorize.h"
#include "global/core/api/response.h"
#include "global/core/api/routes.h"
#include "global/core/config/config.h"
#include "global/core/health/file_alarms.h"
#include "global/core/node/node.h"
#include "global/core/replication/cluster.h"
#include "global/core/replication/file_hashes.h"
#include "global/core/replication/node_status.h"
#include "global/core/sites/paging_duty_lease.h"
#include "global/core/sites/site_liveness.h"
#include "global/core/sites/stream_site_tables.h"
#include "global/core/standby/journal.h"
#include "global/core/status/site_contact.h"

#define UNREACHABLE_NAMED_MAX 5

static void add_stream(struct json_writer *w, const struct global *g, const struct stream *s)
{
    json_open_object(w);
    json_put_str(w, "node", str_from(s->node));
    json_put_str(w, "group", str_from(s->group));
    json_put_str(w, "stream", str_from(s->uuid));
    json_put_bool(w, "live", stream_live(s));
    json_put_bool(w, "reachable", site_contact_has_edge(g, s));
    json_put_i64(w, "last_seen_ms_ago",
                 s->last_heard_mono_ms < 0 ? -1 : node_now(g).mono_ms - s->last_heard_mono_ms);
    json_put_str(w, "duty_holder", duty_reported_lately(g, s) ? str_from(s->holder) : STR_EMPTY);
    json_put_str(w, "granted_by", str_from(s->granter));
    json_put_bool(w, "settled", s->settled);
    json_put_u64(w, "epoch", s->at.epoch);
    json_put_u64(w, "cursor", s->at.cursor);
    json_put_u64(w, "high", s->high);
    json_put_u64(w, "firing", s->firing_n);
    json_close_object(w);
}

/* Writes when the site's edges last paged on standby, if they have reported that to this node. */
static void put_last_standby(struct json_writer *w, const struct site *s)
{
    int64_t last_ms = 0;

    for (const struct standby_report *d = s->standby; d != NULL; d = d->hh.next) {
        for (size_t n = 0; n < d->pages.n; n++)
            last_ms = max_i64(last_ms, d->pages.v[n].page.at_wall_ms);
    }
    if (last_ms > 0)
        json_put_time(w, "last_standby_page_at", last_ms);
}

static void put_denied(struct json_writer *w, struct global *g, const struct engine_request *r,
                       struct arena *a)
{
    struct endpoint_match m =
        endpoint_find(&global_endpoints, STR("DELETE"), STR("/api/v1/sites/any"));
    struct str why = request_denial(g, &m, r, a);

    json_key_object(w, "denied");
    if (why.n > 0)
        json_put_str(w, "retire", why);
    json_close_object(w);
}

/* If only other nodes are in contact with the site, their status shows which one has its duty. */
static struct str holder_of(const struct global *g, const struct site *s)
{
    const struct node_status *peer = node_status_next_on_duty(g, str_from(s->name), NULL);
    struct str holder = duty_holder(g, s);

    return holder.n == 0 && peer != NULL && !site_connected(g, s) && site_contact_has_any_edge(g, s)
               ? node_status_name(peer)
               : holder;
}

void sites_list(struct global *g, const struct engine_request *r, struct out *out)
{
    struct body b;

    body_begin(&b);
    body_add_globals(&b.w, g);
    put_denied(&b.w, g, r, out_arena(out));
    json_key(&b.w, "sites");
    json_open_array(&b.w);
    for (struct site *s = site_first(g); s != NULL; s = site_next(s)) {
        int64_t until = duty_until(g, s);
        struct stream *st;

        json_open_object(&b.w);
        json_put_str(&b.w, "site", str_from(s->name));
        json_put_str(&b.w, "state", s->silent ? STR("silent") : STR("live"));
        json_put_bool(&b.w, "reachable", site_contact_has_any_edge(g, s));
        json_put_bool(&b.w, "duty_here", until > node_now(g).mono_ms);
        json_put_str(&b.w, "duty_holder",
                     until > node_now(g).mono_ms ? str_from(node_name(g)) : holder_of(g, s));
        json_put_str(&b.w, "granted_by", duty_granter(s));
        if (s->silent && s->since_wall_ms > 0)
            json_put_time(&b.w, "unreachable_since", s->since_wall_ms);
        put_last_standby(&b.w, s);
        json_key(&b.w, "streams");
        json_open_array(&b.w);
        TAILQ_FOREACH (st, &s->streams, site_link)
            add_stream(&b.w, g, st);
        json_close_array(&b.w);
        json_close_object(&b.w);
    }
    json_close_array(&b.w);
    body_reply(&b, out, r->id, 200);
}

void teams_list(struct global *g, const struct engine_request *r, struct out *out)
{
    struct body b;

    body_begin(&b);
    json_key(&b.w, "teams");
    json_open_array(&b.w);
    for (size_t n = 0; n < node_config(g)->teams_n; n++) {
        const struct team *t = &node_config(g)->teams[n];
        struct buf owns;

        buf_init(&owns, 0);
        matchers_add_text(&owns, &t->owns);
        json_open_object(&b.w);
        json_put_str(&b.w, "name", t->name);
        json_put_str(&b.w, "parent", t->parent != NULL ? t->parent->name : STR_EMPTY);
        json_put_str(&b.w, "owns", buf_str(&owns));
        json_put_str(&b.w, "escalation_policy", t->policy->name);
        json_key(&b.w, "roles");
        json_open_object(&b.w);
        for (size_t k = 0; k < t->roles_n; k++) {
            json_key_str(&b.w, t->roles[k].role);
            json_add_str(&b.w, team_role_holder(&t->roles[k]));
        }
        json_close_object(&b.w);
        json_close_object(&b.w);
        buf_clear(&owns);
    }
    json_close_array(&b.w);
    body_reply(&b, out, r->id, 200);
}

static void add_file(struct json_writer *w, const struct global *g, const struct config_file *f)
{
    json_open_object(w);
    JSON_PUT(w, KV("name", f->name), KV("kind", f->has_only_users ? STR("users") : STR("team")),
             KV("team", f->team->name), KV("state", config_file_state_name(f->state)),
             kv_bool("differs", file_differs(g, f->name)));
    if (f->hash != 0) {
        json_key(w, "hash");
        json_add_hex(w, file_shown_hash(g, f));
    }
    if (f->error.n > 0)
        json_put_str(w, "error", f->error);
    json_close_object(w);
}

static void put_differences(struct json_writer *w, const struct global *g, struct arena *a)
{
    struct config_differences all = config_differences(g, a);

    json_key_array(w, "differences");
    for (const struct config_difference *d = all.v; d != all.v + all.n; d++) {
        json_open_object(w);
        JSON_PUT(w, KV("file", d->place.file), KV("team", d->place.team), KV("site", d->place.site),
                 KV("group", d->place.group), KV("description", d->text));
        json_put_time(w, "since", d->since_wall_ms);
        json_close_object(w);
    }
    json_close_array(w);
    json_key_array(w, "not_compared");
    for (size_t i = 0; i < all.uncompared_n; i++) {
        const struct uncompared_node *n = &all.uncompared[i];

        JSON_OBJECT(w, KV("node", n->node), KV("site", n->site), KV("group", n->group));
    }
    json_close_array(w);
}

void team_files_list(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct global_config *c = node_config(g);
    struct http_params q = http_query_parse(r->query, out_arena(out));
    size_t files_n = http_param_bool(&q, "files", true) ? c->files_n : 0;
    struct body b;

    body_begin(&b);
    body_add_globals(&b.w, g);
    json_put_u64(&b.w, "differing", file_hashes_differing(g));
    put_differences(&b.w, g, out_arena(out));
    json_key_array(&b.w, "files");
    for (size_t i = 0; i < files_n; i++)
        add_file(&b.w, g, c->files[i]);
    json_close_array(&b.w);
    body_reply(&b, out, r->id, 200);
}

void status_show(struct global *g, const struct engine_request *r, struct out *out)
{
    struct api_status s = {.version = str_from(node_context(g)->version),
                           .started_wall_ms =
                               node_now(g).wall_ms -
                               (node_now(g).mono_ms - node_context(g)->started_mono_ms)};

    global_cluster_status(g, out_arena(out), &s);
    api_v2_get_status(r, &s, out);
}

static void put_denial(struct json_writer *w, struct global *g, const struct engine_request *r,
                       struct str method, struct str path, struct arena *a)
{
    struct endpoint_match m = endpoint_find(&global_endpoints, method, path);
    struct str error = request_denial(g, &m, r, a);

    if (error.n > 0)
        json_put_str(w, m.exact->action, error);
}

void node_info_show(struct global *g, const struct engine_request *r, struct out *out)
{
    uint64_t unreachable = 0;
    struct body b;

    body_begin(&b);
    JSON_PUT(&b.w, KV("tier", STR("global")), KV("node", str_from(node_name(g))));
    json_key_array(&b.w, "unreachable_sites");
    for (struct site *s = site_first(g); s != NULL; s = site_next(s)) {
        if (!site_contact_has_any_edge(g, s) && unreachable++ < UNREACHABLE_NAMED_MAX)
            json_add_str(&b.w, str_from(s->name));
    }
    json_close_array(&b.w);
    json_put_u64(&b.w, "unreachable", unreachable);
    json_key(&b.w, "denied");
    json_open_object(&b.w);
    put_denial(&b.w, g, r, STR("POST"), STR("/api/v2/silences"), out_arena(out));
    put_denial(&b.w, g, r, STR("DELETE"), STR("/api/v2/silence/id"), out_arena(out));
    put_denial(&b.w, g, r, STR("POST"), STR("/-/reload"), out_arena(out));
    json_close_object(&b.w);
    body_reply(&b, out, r->id, 200);
}

void health_show(struct global *g, const struct engine_request *r, struct out *out)
{
    bool ok = str_starts(r->path, STR("/-/healthy")) ||
              (node_context(g)->started && !node_context(g)->stopping && !node_context(g)->failing);

    out_reply(
        out, &(struct engine_reply){.request_id = r->id,
                                    .status = ok ? 200 : 503,
                                    .content_type = "text/plain; charset=utf-8",
                                    .body = ok ? STR("OK")
                                               : STR("not ready: the node is starting, shutting "
                                                     "down or unable to write to its database\n")});
}
