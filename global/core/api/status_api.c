#include "global/core/api/status_api.h"

#include "common/core/api/api_v2_common.h"
#include "global/core/api/causes_api.h"
#include "global/core/api/response.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/file_hashes.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/health/file_alarms.h"
#include "global/core/health/status/site_contact.h"
#include "global/core/incidents/standby/journal.h"
#include "global/core/views/sharing/site_summary.h"

#define UNREACHABLE_NAMED_MAX 5

static void add_stream(struct json_writer *w, const struct global *g, const struct stream *s,
                       bool local)
{
    json_open_object(w);
    JSON_PUT(w, KV("node", s->node), KV("group", s->group), KV("stream", s->uuid),
             kv_bool("live", stream_live(s)), kv_bool("reachable", site_contact_has_edge(g, s)),
             KV("last_seen_ms_ago",
                s->last_heard_mono_ms < 0 ? -1 : node_now(g).mono_ms - s->last_heard_mono_ms),
             KV("duty_holder", duty_reported_lately(g, s) ? str_from(s->holder) : STR_EMPTY),
             KV("granted_by", s->granter), kv_bool("settled", s->settled), KV("epoch", s->at.epoch),
             KV("cursor", s->at.cursor), KV("high", s->high), KV("firing", s->firing_n));
    if (local)
        site_summary_put_edge(w, g, s);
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
    struct http_params q = http_query_parse(r->query, out_arena(out));
    bool local = http_param_bool(&q, "local", false);
    struct json_writer *w = response_begin(out);
    struct site_summaries summaries;

    site_summaries_init(&summaries, g, local, http_param_bool(&q, "alerts", true));
    response_put_globals(w, g);
    json_key_object(w, "denied");
    response_put_denial(w, g, r, "retire", "DELETE", STR("/api/v1/sites/any"), out_arena(out));
    json_close_object(w);
    open_outages_put(w, g);
    json_key_array(w, "sites");
    for (struct site *s = site_first(g); s != NULL; s = site_next(s)) {
        int64_t until = duty_until(g, s);
        struct stream *st;

        json_open_object(w);
        json_put_str(w, "site", str_from(s->name));
        json_put_str(w, "state", s->silent ? STR("silent") : STR("live"));
        json_put_bool(w, "reachable", site_contact_has_any_edge(g, s));
        json_put_bool(w, "duty_here", until > node_now(g).mono_ms);
        json_put_str(w, "duty_holder",
                     until > node_now(g).mono_ms ? str_from(node_name(g)) : holder_of(g, s));
        json_put_str(w, "granted_by", duty_granter(s));
        if (s->silent && s->since_wall_ms > 0)
            json_put_time(w, "unreachable_since", s->since_wall_ms);
        put_last_standby(w, s);
        site_summary_put(w, g, &summaries, s);
        json_key_array(w, "streams");
        TAILQ_FOREACH (st, &s->streams, site_link)
            add_stream(w, g, st, local);
        json_close_array(w);
        json_close_object(w);
    }
    json_close_array(w);
    site_summaries_put_without_edges(w, g, &summaries);
    site_summaries_clear(&summaries);
    out_reply_json(out, r->id, 200, json_finish(w));
}

void teams_list(struct global *g, const struct engine_request *r, struct out *out)
{
    struct json_writer *w = response_begin(out);

    json_key_array(w, "teams");
    for (size_t n = 0; n < node_config(g)->teams_n; n++) {
        const struct team *t = &node_config(g)->teams[n];
        struct buf owns CLEARED = BUF_EMPTY;

        matchers_add_text(&owns, &t->owns);
        json_open_object(w);
        json_put_str(w, "name", t->name);
        json_put_str(w, "parent", t->parent != NULL ? t->parent->name : STR_EMPTY);
        json_put_str(w, "owns", buf_str(&owns));
        json_put_str(w, "escalation_policy", t->policy->name);
        json_key_object(w, "roles");
        for (size_t k = 0; k < t->roles_n; k++) {
            json_key_str(w, t->roles[k].role);
            json_add_str(w, team_role_holder(&t->roles[k]));
        }
        json_close_object(w);
        json_close_object(w);
    }
    json_close_array(w);
    out_reply_json(out, r->id, 200, json_finish(w));
}

static void add_file(struct json_writer *w, const struct global *g, const struct config_file *f)
{
    json_open_object(w);
    JSON_PUT(w, KV("name", f->name), KV("kind", f->has_only_users ? STR("users") : STR("team")),
             KV("team", f->team->name), KV("state", config_file_state_name(f->state)),
             kv_bool("differs", file_differs(g, f->name)));
    if (f->hash != 0)
        JSON_PUT(w, KV_HEX("hash", file_shown_hash(g, f)));
    json_put_nonempty(w, "error", f->error);
    json_close_object(w);
}

static void put_differences(struct json_writer *w, const struct global *g, struct arena *a)
{
    struct config_differences all = config_differences(g, a);

    json_key_array(w, "differences");
    for (const struct config_difference *d = all.v; d != all.v + all.n; d++)
        JSON_OBJECT(w, KV("file", d->place.file), KV("team", d->place.team),
                    KV("site", d->place.site), KV("group", d->place.group),
                    KV("description", d->text), KV_TIME("since", d->since_wall_ms));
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
    struct json_writer *w = response_begin(out);

    response_put_globals(w, g);
    json_put_u64(w, "differing", file_hashes_differing(g));
    put_differences(w, g, out_arena(out));
    json_key_array(w, "files");
    for (size_t i = 0; i < files_n; i++)
        add_file(w, g, c->files[i]);
    json_close_array(w);
    out_reply_json(out, r->id, 200, json_finish(w));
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

void node_info_show(struct global *g, const struct engine_request *r, struct out *out)
{
    struct arena *a = out_arena(out);
    uint64_t unreachable = 0;
    struct json_writer *w = response_begin(out);

    JSON_PUT(w, KV("tier", STR("global")), KV("node", str_from(node_name(g))));
    json_key_array(w, "unreachable_sites");
    for (struct site *s = site_first(g); s != NULL; s = site_next(s)) {
        if (!site_contact_has_any_edge(g, s) && unreachable++ < UNREACHABLE_NAMED_MAX)
            json_add_str(w, str_from(s->name));
    }
    json_close_array(w);
    json_put_u64(w, "unreachable", unreachable);
    json_key_object(w, "denied");
    response_put_denial(w, g, r, "silence.save", "POST", STR("/api/v2/silences"), a);
    response_put_denial(w, g, r, "silence.expire", "DELETE", STR("/api/v2/silence/id"), a);
    response_put_denial(w, g, r, "config.reload", "POST", STR("/-/reload"), a);
    json_close_object(w);
    out_reply_json(out, r->id, 200, json_finish(w));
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
