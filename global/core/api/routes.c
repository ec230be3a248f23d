/* The web listener: incidents, sites, teams, the merged read view of alerts, health and metrics.
 * docs/formats/global-api.md. */
#include "global/core/api/api.h"

#include "common/base/json/json.h"
#include "common/base/vec.h"
#include "common/core/api/api_v2.h"
#include "common/core/api/cluster_status.h"
#include "common/core/api/http.h"
#include "common/core/metrics/metrics.h"
#include "common/core/web/assets.h"
#include "global/core/api/calendar.h"
#include "global/core/api/incident_view.h"
#include "global/core/api/schedules_api.h"
#include "global/core/api/site_delete.h"
#include "global/core/health/job_heartbeats.h"
#include "global/core/incident/incident.h"
#include "global/core/oncall/user_notices.h"
#include "global/core/paging/ack_links.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/followups.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/responders.h"
#include "global/core/sites/paging_duty.h"
#include "global/core/sites/sites.h"
#include "global/core/webhooks/twilio_acks.h"

#define LIST_DEFAULT 500
#define LIST_MAX 10000
#define ACK_REPEATS_MS (30 * MS_PER_S)
#define COMMENT_MAX 1024
#define SLICE_BYTES KIB(192)
#define SLICE_MEMBERS_MAX 2000 /* looked at for one slice */
#define LISTINGS_MAX 16        /* at the same time; more are answered 503 */

/* A GET /api/v2/alerts that is written in slices. */
struct listing {
    uint64_t request_id;
    struct arena *arena; /* filters */
    struct matchers filters;
    struct member_cursor at;
    bool comma;
    TAILQ_ENTRY(listing) link;
};

struct api {
    TAILQ_HEAD(, listing) listings;
    size_t listings_n;
};

struct action { /* what a POST says of an incident */
    struct str comment;
    bool force;
};

/* ---- writing ---- */

struct body {
    struct buf b;
    struct json_writer w;
};

static void body_begin(struct body *b)
{
    buf_init(&b->b, 0);
    json_writer_init(&b->w, &b->b);
    json_open_object(&b->w);
    json_put_i64(&b->w, "v", 1);
}

static void body_reply(struct body *b, struct out *out, uint64_t request_id, int status)
{
    json_close_object(&b->w);
    out_reply_json(out, request_id, status, arena_str(out_arena(out), buf_str(&b->b)));
    buf_clear(&b->b);
}

/* ---- reading incidents ---- */

static bool has_site(const struct incident *i, struct str site)
{
    for (size_t n = 0; n < i->sites.n; n++) {
        if (str_eq_c(site, i->sites.v[n]))
            return true;
    }
    return false;
}

/* Each node tells of its own pages: where the others' can be asked for. */
static void add_globals(struct json_writer *w, const struct global *g)
{
    json_put_str(w, "node", str_from(g->node));
    json_key(w, "globals");
    json_open_array(w);
    for (size_t n = 0; n < g->config->nodes_n; n++) {
        json_open_object(w);
        json_put_str(w, "name", g->config->nodes[n].name);
        json_put_str(w, "url", g->config->nodes[n].url);
        json_close_object(w);
    }
    json_close_array(w);
}

static void list_incidents(struct global *g, const struct engine_request *r, struct out *out)
{
    struct http_params q = http_query_parse(r->query, out_arena(out));
    struct str state = http_param_get(&q, "state"), team = http_param_get(&q, "team"),
               site = http_param_get(&q, "site"), limit_text = http_param_get(&q, "limit");
    uint64_t limit = LIST_DEFAULT, shown = 0, matching = 0;
    struct incident *i;
    struct body b;

    if (state.n > 0 && !str_eq_c(state, "triggered") && !str_eq_c(state, "acknowledged") &&
        !str_eq_c(state, "resolved") && !str_eq_c(state, "open")) {
        out_reply_error(out, r->id, 400, "state is triggered, acknowledged, resolved or open");
        return;
    }
    if (limit_text.n > 0 && (!str_to_u64(limit_text, &limit) || limit == 0 || limit > LIST_MAX)) {
        out_reply_error(out, r->id, 400, "limit is a number from 1 to %d", LIST_MAX);
        return;
    }
    body_begin(&b);
    json_key(&b.w, "incidents");
    json_open_array(&b.w);
    TAILQ_FOREACH_REVERSE(i, &g->incidents->list, incident_list, list_link)
    {
        if ((state.n > 0 && !str_eq_c(state, incident_state(i)) &&
             !(str_eq_c(state, "open") && !i->resolved)) ||
            (team.n > 0 && !str_eq_c(team, i->team_name)) || (site.n > 0 && !has_site(i, site)))
            continue;
        matching++;
        if (shown >= limit)
            continue;
        shown++;
        json_open_object(&b.w);
        incident_view_fields(&b.w, g, i);
        json_close_object(&b.w);
    }
    json_close_array(&b.w);
    json_put_u64(&b.w, "matching", matching);
    add_globals(&b.w, g);
    body_reply(&b, out, r->id, 200);
}

static void show_incident(struct global *g, const struct engine_request *r, struct incident *i,
                          const struct action *a UNUSED, struct out *out)
{
    struct body b;

    body_begin(&b);
    incident_view_fields(&b.w, g, i);
    incident_view_parts(&b.w, g, i);
    json_put_str(&b.w, "you", r->who.user);
    json_put_bool(&b.w, "by_link", g->by_link);
    json_put_bool(&b.w, "called", responders_await(i, r->who.user));
    body_reply(&b, out, r->id, 200);
}

/* ---- acting on incidents ---- */

static struct str node_url(const struct global *g, struct str name)
{
    const struct config_node *n = global_config_find_node(g->config, name);

    return n != NULL ? n->url : STR_EMPTY;
}

/* Not this node's to decide: says where to go. */
static void misdirected(struct global *g, const struct engine_request *r, int status,
                        struct str winner, struct out *out)
{
    struct body b;

    body_begin(&b);
    json_put_str(&b.w, "error", STR("another node pages for this incident"));
    json_put_str(&b.w, "node", winner);
    json_put_str(&b.w, "url", node_url(g, winner));
    body_reply(&b, out, r->id, status);
}

static bool read_action(const struct engine_request *r, struct action *ret, struct out *out)
{
    struct json_object *o = NULL;
    struct err err = {0};
    struct str comment = STR_EMPTY;
    bool ok = true;

    *ret = (struct action){.comment = STR_EMPTY};
    if (r->body.n == 0)
        return true;
    if (json_parse(r->body, (struct json_opt){0}, &o, &err) < 0 ||
        (o != NULL && !json_object_is_type(o, json_type_object)) ||
        (o != NULL && (json_get_str(o, "comment", &comment, &err) < 0 ||
                       json_get_bool(o, "force", &ret->force, &err) < 0))) {
        out_reply_error(out, r->id, 400, "the body is no object with comment and force: %s",
                        err.text);
        ok = false;
    }
    if (ok && comment.n > COMMENT_MAX) {
        out_reply_error(out, r->id, 400, "comment is longer than %d bytes", COMMENT_MAX);
        ok = false;
    }
    ret->comment = arena_str(out_arena(out), comment);
    json_object_put(o);
    return ok;
}

/* A client that asks again, after a 202 or a lost answer, adds nothing. Later it does: another node
 * may have revoked the first one, which has not been heard here, and this answer is to hold. So it
 * does when there are alerts that the first one does not cover, it was over since, or somebody has
 * called this user since. */
static bool repeats_ack(const struct global *g, const struct incident *i, struct str user)
{
    if (i->new_alerts.n > 0 || responders_await(i, user))
        return false;
    VEC_EACH (&i->acks, struct ack, a) {
        if (!a->revoked && !a->outlived && a->at_mono_ms > g->now.mono_ms - ACK_REPEATS_MS &&
            str_eq_c(str_sub(user, 0, ACK_USER_MAX), a->user))
            return true;
    }
    return false;
}

static void act_ack(struct global *g, const struct engine_request *r, struct incident *i,
                    const struct action *a, struct out *out)
{
    struct str winner = STR_EMPTY;
    enum pager who = escalate_pager(g, i, &winner);

    if (i->resolved) {
        out_reply_error(out, r->id, 409, "the incident is resolved");
        return;
    }
    /* In a cluster any node takes it, and asks the one that pages. */
    if (g->cluster.base.gossip == NULL && who != PAGER_SELF && node_url(g, winner).n > 0 &&
        !str_eq_c(winner, g->node)) {
        misdirected(g, r, 421, winner, out);
        return;
    }
    if (!repeats_ack(g, i, r->who.user) || a->comment.n > 0) {
        if (!act_may_begin(g, r, out))
            return;
        incident_take_ack(g, i, r->who.user, link_comment(g, a->comment, out), out);
    }
    ack_answer_later(g, r->id, i, r->who.user, NULL);
}

/* The node that pages has to hear of it at once. */
static bool decides_here(struct global *g, const struct engine_request *r, const struct incident *i,
                         struct out *out)
{
    struct str winner = STR_EMPTY;

    if (escalate_pager(g, i, &winner) == PAGER_SELF || winner.n == 0 || str_eq_c(winner, g->node) ||
        global_cluster_life(g, winner) == CLUSTER_LIFE_ALIVE)
        return true;
    misdirected(g, r, 503, winner, out);
    return false;
}

static void act_unack(struct global *g, const struct engine_request *r, struct incident *i,
                      const struct action *a, struct out *out)
{
    if (!decides_here(g, r, i, out))
        return;
    if (!incident_acked(i) || i->resolved) {
        out_reply_error(out, r->id, 409, "the incident is %s", incident_state(i));
        return;
    }
    if (!act_may_begin(g, r, out))
        return;
    incident_revoke_acks(g, i, r->who.user, a->comment.p, out);
    escalate_restart(g, i, r->who.user);
    act_note(g, i, ACT_UNACK, r->id, out);
}

static void act_resolve(struct global *g, const struct engine_request *r, struct incident *i,
                        const struct action *a, struct out *out)
{
    struct member *m;

    if (!decides_here(g, r, i, out))
        return;
    if (i->resolved) {
        out_reply_error(out, r->id, 409, "the incident is resolved");
        return;
    }
    TAILQ_FOREACH (m, &i->members, incident_link) {
        if (member_holds_open(g, m) && !member_stale(m) && !a->force) {
            out_reply_error(out, r->id, 409,
                            "an alert at site " STR_FMT " still fires; force resolves all the same",
                            STR_ARG(member_site(m)));
            return;
        }
    }
    if (!act_may_begin(g, r, out))
        return;
    incident_note_known(i, &i->notified_known); /* it is closed for these */
    forced_alerts_note(i);
    incident_force(g, i, r->who.user, a->comment, out);
    act_note(g, i, ACT_RESOLVE, r->id, out);
}

/* A browser that has this user's credentials may carry a foreign page's request: it says so. */
static bool same_origin(const struct global *g, struct str origin)
{
    struct str own[] = {str_from(g->external_url), link_base(g)};

    for (size_t n = 0; n < ARRAY_SIZE(own); n++) {
        if (str_starts(own[n], origin) &&
            (own[n].n == origin.n || origin.n == 0 || own[n].p[origin.n] == '/'))
            return true;
    }
    return false;
}

static struct listing *listing_find(const struct global *g, uint64_t request_id)
{
    struct listing *l;

    if (g->api == NULL)
        return NULL;
    TAILQ_FOREACH (l, &g->api->listings, link) {
        if (l->request_id == request_id)
            return l;
    }
    return NULL;
}

static void listing_free(struct global *g, struct listing *l)
{
    for (size_t n = 0; n < l->filters.n; n++)
        regex_free(l->filters.v[n].regex);
    member_cursor_clear(g, &l->at);
    TAILQ_REMOVE(&g->api->listings, l, link);
    g->api->listings_n--;
    arena_free(l->arena);
    free(l);
}

void global_api_gone(struct global *g, uint64_t request_id)
{
    struct listing *l = listing_find(g, request_id);

    if (l != NULL)
        listing_free(g, l);
    acts_gone(g, request_id);
    many_gone(g, request_id);
}

void api_free(struct global *g)
{
    struct listing *l;

    if (g->api == NULL)
        return;
    while ((l = TAILQ_FIRST(&g->api->listings)) != NULL)
        listing_free(g, l);
    free(g->api);
    g->api = NULL;
}

/* ---- sites and teams ---- */

static void add_stream(struct json_writer *w, const struct global *g, const struct stream *s)
{
    json_open_object(w);
    json_put_str(w, "node", str_from(s->node));
    json_put_str(w, "stream", str_from(s->uuid));
    json_put_bool(w, "live", stream_live(s));
    json_put_i64(w, "last_seen_ms_ago",
                 s->last_heard_mono_ms < 0 ? -1 : g->now.mono_ms - s->last_heard_mono_ms);
    json_put_str(w, "duty_holder", duty_reported_lately(g, s) ? str_from(s->holder) : STR_EMPTY);
    json_put_str(w, "granted_by", str_from(s->granter));
    json_put_bool(w, "settled", s->settled);
    json_put_u64(w, "epoch", s->at.epoch);
    json_put_u64(w, "cursor", s->at.cursor);
    json_put_u64(w, "high", s->high);
    json_put_u64(w, "firing", s->firing_n);
    json_close_object(w);
}

static void list_sites(struct global *g, const struct engine_request *r, struct out *out)
{
    struct body b;

    body_begin(&b);
    json_put_str(&b.w, "node", str_from(g->node));
    json_key(&b.w, "sites");
    json_open_array(&b.w);
    for (struct site *s = site_first(g); s != NULL; s = site_next(s)) {
        int64_t until = duty_until(g, s);
        struct stream *st;

        json_open_object(&b.w);
        json_put_str(&b.w, "site", str_from(s->name));
        json_put_str(&b.w, "state", s->silent ? STR("silent") : STR("live"));
        json_put_bool(&b.w, "duty_here", until > g->now.mono_ms);
        json_put_str(&b.w, "duty_holder",
                     until > g->now.mono_ms ? str_from(g->node) : duty_holder(g, s));
        json_put_str(&b.w, "granted_by", duty_granter(s));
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

static void list_teams(struct global *g, const struct engine_request *r, struct out *out)
{
    struct body b;

    body_begin(&b);
    json_key(&b.w, "teams");
    json_open_array(&b.w);
    for (size_t n = 0; n < g->config->teams_n; n++) {
        const struct team *t = &g->config->teams[n];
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

/* ---- the merged read view of Alertmanager's API ---- */

static bool filters_parse(const struct engine_request *r, struct listing *l, struct out *out)
{
    struct http_params q = http_query_parse(r->query, l->arena);
    struct matchers *f = &l->filters;
    struct err err;

    for (size_t n = 0; n < q.n; n++) {
        if (!str_eq_c(q.v[n].name, "filter"))
            continue;
        if (matchers_parse_typed(q.v[n].value, MATCHER_FALLBACK, l->arena, f, &err) < 0) {
            struct buf b;
            struct json_writer w;

            buf_init(&b, 0);
            json_writer_init(&w, &b);
            json_add_str(&w, str_from(err.text));
            out_reply_json(out, r->id, 400, arena_str(out_arena(out), buf_str(&b)));
            buf_clear(&b);
            return false;
        }
    }
    return true;
}

static void add_silenced_by(struct json_writer *w, const struct global *g, const struct member *m)
{
    struct arena *a = arena_new(0);
    const struct silence *const *v;
    size_t n = m->silenced ? global_silences_match(g, m->s.labels, a, &v) : 0;

    json_key_array(w, "silencedBy");
    for (size_t i = 0; i < n; i++)
        json_add_str(w, v[i]->id);
    json_close_array(w);
    arena_free(a);
}

static void add_alert(struct json_writer *w, const struct global *g, const struct member *m)
{
    const struct team *team =
        m->incident != NULL ? m->incident->team : team_owner(g->config, m->s.labels);
    char fp[17];

    (void)snprintf(fp, sizeof(fp), "%016lx", labels_fingerprint(m->s.labels));
    json_open_object(w);
    labels_put_json(w, "annotations", m->s.annotations);
    json_put_time(w, "endsAt", m->changed_wall_ms + MS_PER_H);
    json_put_str(w, "fingerprint", str_from(fp));
    json_key(w, "receivers");
    json_open_array(w);
    json_open_object(w);
    json_put_str(w, "name", team->name);
    json_close_object(w);
    json_close_array(w);
    json_put_time(w, "startsAt", m->s.starts_wall_ms);
    json_key(w, "status");
    json_open_object(w);
    json_put_raw(w, "inhibitedBy", STR("[]"));
    json_put_raw(w, "mutedBy", STR("[]"));
    add_silenced_by(w, g, m);
    json_put_str(w, "state", member_suppressed(m) ? STR("suppressed") : STR("active"));
    json_close_object(w);
    json_put_time(w, "updatedAt", m->changed_wall_ms);
    if (m->s.generator_url.n > 0)
        json_put_str(w, "generatorURL", m->s.generator_url);
    labels_put_json(w, "labels", m->s.labels);
    json_close_object(w);
}

/* Elements until the slice is full; true when the list is complete. */
static bool fill_slice(struct global *g, struct listing *l, struct buf *b)
{
    for (size_t n = 0; l->at.next != NULL; n++) {
        const struct member *m = l->at.next;
        struct json_writer w;

        if (b->n >= SLICE_BYTES || n >= SLICE_MEMBERS_MAX)
            return false;
        l->at.next = member_next(m);
        if (!member_holds_open(g, m) || !matchers_match(&l->filters, m->s.labels) ||
            member_repeats(g, m, NULL))
            continue;
        buf_add_char(b, l->comma ? ',' : '\n');
        l->comma = true;
        json_writer_init(&w, b);
        add_alert(&w, g, m);
    }
    return true;
}

static void reply_slice(struct global *g, struct listing *l, struct engine_reply *reply,
                        struct out *out)
{
    bool done;
    struct buf b;

    buf_init(&b, 0);
    if (reply->status != 0)
        buf_add_char(&b, '[');
    done = fill_slice(g, l, &b);
    if (done)
        buf_add_str(&b, STR("]\n"));
    else if (b.n == 0)
        buf_add_char(&b, '\n'); /* a slice is never empty: the client's taking it brings the next */
    reply->request_id = l->request_id;
    reply->body = arena_str(out_arena(out), buf_str(&b));
    reply->more = !done;
    out_reply(out, reply);
    buf_clear(&b);
    if (done)
        listing_free(g, l);
}

void global_api_more(struct global *g, uint64_t request_id, struct out *out)
{
    struct listing *l = listing_find(g, request_id);
    struct engine_reply reply = {.status = 0};

    if (l != NULL)
        reply_slice(g, l, &reply, out);
}

static void list_alerts(struct global *g, const struct engine_request *r, struct out *out)
{
    struct engine_reply reply = {.status = 200, .content_type = "application/json"};
    struct listing *l;

    if (g->api->listings_n >= LISTINGS_MAX) {
        out_reply_error(out, r->id, 503, "%d lists are being written already", LISTINGS_MAX);
        return;
    }
    l = xcalloc(1, sizeof(*l));
    l->request_id = r->id;
    l->arena = arena_new(1024);
    member_cursor_init(g, &l->at);
    TAILQ_INSERT_TAIL(&g->api->listings, l, link);
    g->api->listings_n++;
    if (filters_parse(r, l, out))
        reply_slice(g, l, &reply, out);
    else
        listing_free(g, l);
}

static void show_status(struct global *g, const struct engine_request *r, struct out *out)
{
    struct api_status s = {.version = str_from(g->version),
                           .started_wall_ms =
                               g->now.wall_ms - (g->now.mono_ms - g->started_mono_ms)};

    cluster_status(&g->cluster.base, out_arena(out), &s);
    api_v2_get_status(r, &s, out);
}

/* ---- the door ---- */

static void show_health(struct global *g, const struct engine_request *r, struct out *out)
{
    bool ok = str_eq_c(r->path, "/-/healthy") || (g->started && !g->stopping && !g->failing);

    out_reply(out,
              &(struct engine_reply){
                  .request_id = r->id,
                  .status = ok ? 200 : 503,
                  .content_type = "text/plain; charset=utf-8",
                  .body = ok ? STR("OK") : STR("not ready: the store fails or we are stopping\n")});
}

static void show_metrics(struct global *g, const struct engine_request *r, struct out *out)
{
    struct buf b;

    buf_init(&b, 0);
    global_metrics(g, &b);
    out_reply(out, &(struct engine_reply){.request_id = r->id,
                                          .status = 200,
                                          .content_type = METRICS_CONTENT_TYPE,
                                          .body = arena_str(out_arena(out), buf_str(&b)),
                                          .io_metrics = true});
    buf_clear(&b);
}

static void show_page(struct global *g UNUSED, const struct engine_request *r, struct out *out)
{
    const struct web_asset *asset = web_asset_find(r->path);

    if (asset != NULL)
        web_asset_reply(asset, r, out);
    else
        out_reply_error(out, r->id, 404, "no such path: " STR_FMT, STR_ARG(r->path));
}

static void unauthorized(const struct engine_request *r, struct out *out)
{
    out_reply(
        out,
        &(struct engine_reply){
            .request_id = r->id,
            .status = 401,
            .content_type = "application/json",
            .headers = {{.name = "WWW-Authenticate", .value = STR_INIT("Basic realm=\"tocsin\"")}},
            .body =
                STR("{\"error\":\"credentials are needed: basic auth or a client certificate\"}")});
}

/* Who may act for a site on the federation port is nobody here: acks and resolves are people's. */
static void refuse_machine(struct global *g, const struct engine_request *r, struct out *out)
{
    global_count_refusal(g, out, r, REFUSED_IDENTITY);
    out_reply_error(out, r->id, 403,
                    "the client certificate is no person's: its URI SAN must be "
                    "spiffe://TRUST-DOMAIN/user/NAME");
}

/* An endpoint is a row here, a function, and its row in docs/formats/global-api.md, which a test
 * compares. {id} is an incident's id: `act` gets the incident and, of a POST, the body. */
static const struct endpoint {
    const char *method, *path;
    /* LINK: also by the key of a page's link, which act_link_path must let in. ANYBODY by any
     * method: some load balancers ask by OPTIONS. */
    enum { PERSON, LINK, ANYBODY } who;
    void (*answer)(struct global *g, const struct engine_request *r, struct out *out);
    void (*act)(struct global *g, const struct engine_request *r, struct incident *i,
                const struct action *a, struct out *out);
    void (*deed)(struct global *g, const struct engine_request *r, struct incident *i,
                 struct out *out); /* reads the body by itself */
} endpoints[] = {
    {"GET", "/api/v1/incidents", PERSON, list_incidents},
    {"GET", "/api/v1/incidents/{id}", LINK, .act = show_incident},
    {"POST", "/api/v1/incidents/acts", PERSON, many_post},
    {"POST", "/api/v1/incidents/{id}/ack", LINK, .act = act_ack},
    {"POST", "/api/v1/incidents/{id}/unack", PERSON, .act = act_unack},
    {"POST", "/api/v1/incidents/{id}/resolve", PERSON, .act = act_resolve},
    {"POST", "/api/v1/incidents/{id}/note", LINK, .deed = deed_post_note},
    {"POST", "/api/v1/incidents/{id}/escalate", LINK, .deed = deed_post_escalate},
    {"POST", "/api/v1/incidents/{id}/reassign", PERSON, .deed = deed_post_reassign},
    {"POST", "/api/v1/incidents/{id}/responders", PERSON, .deed = deed_post_responder},
    {"GET", "/api/v1/heartbeats", PERSON, global_monitors_list},
    {"POST", "/api/v1/heartbeats/{name}", PERSON, global_monitor_post},
    {"POST", "/api/v1/pagerduty", ANYBODY, pagerduty_hook}, /* it is signed */
    {"GET", "/api/v1/oncall", PERSON, on_call_list},
    {"DELETE", "/api/v1/overrides/{id}", PERSON, override_delete},
    {"GET", "/api/v1/schedules", PERSON, schedules_list},
    {"GET", "/api/v1/schedules/{name}", PERSON, schedule_show},
    {"GET", "/api/v1/schedules/{name}/calendar", PERSON, calendar_of_schedule},
    {"POST", "/api/v1/schedules/{name}/overrides", PERSON, override_post},
    {"GET", "/api/v1/silences", PERSON, global_silences_overview},
    {"POST", "/api/v1/silences/preview", PERSON, global_silences_preview},
    {"GET", "/api/v1/sites", PERSON, list_sites},
    {"DELETE", "/api/v1/sites/{site}", PERSON, site_delete},
    {"GET", "/api/v1/teams", PERSON, list_teams},
    {"GET", "/api/v1/users/{name}/calendar", PERSON, calendar_of_user},
    {"GET", "/api/v2/alerts", PERSON, list_alerts},
    {"GET", "/api/v2/silence/{id}", PERSON, global_silence_show},
    {"DELETE", "/api/v2/silence/{id}", PERSON, global_silence_delete},
    {"GET", "/api/v2/silences", PERSON, global_silences_list},
    {"POST", "/api/v2/silences", PERSON, global_silences_post},
    {"GET", "/api/v2/status", PERSON, show_status},
    {"GET", "/metrics", PERSON, show_metrics},
    {"POST", "/api/v1/twilio", ANYBODY, phone_answer},
    {"GET", "/calendar.ics", ANYBODY, calendar_get}, /* the address is the key */
    {"GET", "/", ANYBODY, show_page},
    {"GET", "/web/{file}", ANYBODY, show_page},
    {"GET", "/robots.txt", ANYBODY, show_page},
    {"GET", "/-/healthy", ANYBODY, show_health},
    {"GET", "/-/ready", ANYBODY, show_health},
};

static bool path_fits(struct str path, struct str wanted, struct str *ret_id)
{
    size_t at = str_find_char(wanted, '{');
    struct str rest = str_sub(path, at, path.n);

    if (at == wanted.n)
        return str_eq(path, wanted);
    *ret_id = str_sub(rest, 0, str_find_char(rest, '/'));
    return str_starts(path, str_sub(wanted, 0, at)) &&
           str_eq(str_sub(rest, ret_id->n, rest.n),
                  str_sub(wanted, str_find_char(wanted, '}') + 1, wanted.n));
}

/* NULL: *ret_allow has the methods that the path takes, none where there is no such path. */
static const struct endpoint *find_endpoint(const struct engine_request *r, struct arena *a,
                                            struct str *ret_id, struct str *ret_allow)
{
    struct str path = r->path;

    while (path.n > 1 && path.p[path.n - 1] == '/') /* one too many does no harm */
        path.n--;
    *ret_id = *ret_allow = STR_EMPTY;
    for (size_t n = 0; n < ARRAY_SIZE(endpoints); n++) {
        const struct endpoint *e = &endpoints[n];

        if (!path_fits(path, str_from(e->path), ret_id))
            continue;
        if (e->who == ANYBODY || str_eq_c(r->method, e->method))
            return e;
        *ret_allow = arena_fmt(a, STR_FMT "%s%s", STR_ARG(*ret_allow), ret_allow->n > 0 ? ", " : "",
                               e->method);
    }
    return NULL;
}

static void refuse_method(const struct engine_request *r, struct str allow, struct out *out)
{
    struct engine_reply reply = {.request_id = r->id,
                                 .status = 405,
                                 .content_type = "application/json",
                                 .headers = {{.name = "Allow", .value = allow}}};

    reply.body = arena_fmt(out_arena(out), "{\"error\":\"method " STR_FMT " is not allowed here\"}",
                           STR_ARG(r->method));
    out_reply(out, &reply);
}

static void act_on_incident(struct global *g, const struct engine_request *r,
                            const struct endpoint *e, struct str id, struct out *out)
{
    struct incident *i = incident_find(g, id);
    bool post = strcmp(e->method, "POST") == 0;
    struct action a = {.comment = STR_EMPTY};

    if (i == NULL)
        out_reply_error(out, r->id, 404, "no incident " STR_FMT, STR_ARG(id));
    else if (e->deed != NULL)
        e->deed(g, r, i, out);
    else if (!post || read_action(r, &a, out))
        e->act(g, r, i, &a, out);
}

void global_api_request(struct global *g, const struct engine_request *r, struct out *out)
{
    struct str id, allow;
    const struct endpoint *e = find_endpoint(r, out_arena(out), &id, &allow);
    bool open = e != NULL && e->who == ANYBODY;
    struct engine_request by_link;

    if (g->api == NULL) {
        g->api = xcalloc(1, sizeof(*g->api));
        TAILQ_INIT(&g->api->listings);
    }
    g->by_link = false;
    if (e != NULL && e->who == LINK && r->who.kind == PRINCIPAL_NONE && link_key(r).n > 0) {
        if (!link_admits(g, r, id, &by_link, out))
            return;
        r = &by_link;
    }
    if (!open && r->who.kind == PRINCIPAL_PEER)
        refuse_machine(g, r, out);
    else if (!open && r->who.kind != PRINCIPAL_USER)
        unauthorized(r, out);
    else if (e == NULL && allow.n > 0)
        refuse_method(r, allow, out);
    else if (e == NULL)
        out_reply_error(out, r->id, 404, "no such path: " STR_FMT, STR_ARG(r->path));
    else if (!open && !str_eq_c(r->method, "GET") && !r->origin_allowed &&
             !same_origin(g, r->origin))
        out_reply_error(out, r->id, 403, "not from another origin: " STR_FMT, STR_ARG(r->origin));
    else if (e->act != NULL || e->deed != NULL)
        act_on_incident(g, r, e, id, out);
    else
        e->answer(g, r, out);
}

void incident_metrics(const struct global *g, struct buf *b)
{
    struct metrics m;

    if (g->incidents == NULL)
        return;
    metrics_init(&m, b);
    monitors_metrics(&g->monitors, &m);
    phone_metrics(g, &m);
    snitch_metrics(&g->snitch, &g->config->snitch, &m);
    pagerduty_metrics(g, &m);
    uncovered_metrics(g, &m);
    metrics_gauge(&m, "tocsin_global_incidents", "Incidents kept.", (int64_t)g->incidents->n);
    metrics_gauge(&m, "tocsin_global_incident_retention_seconds",
                  "Effective retention of resolved incidents.",
                  incidents_retention_ms(g) / MS_PER_S);
    metrics_gauge(&m, "tocsin_global_incidents_open", "Incidents not resolved.",
                  (int64_t)g->incidents->open_n);
    metrics_counter(&m, "tocsin_global_incidents_opened_total", "Incidents opened.",
                    g->incidents->counts.opened);
    metrics_counter(&m, "tocsin_global_incidents_reopened_total",
                    "Incidents that fired again within the window.", g->incidents->counts.reopened);
    metrics_counter(&m, "tocsin_global_incidents_resolved_total", "Incidents resolved.",
                    g->incidents->counts.resolved);
    metrics_counter(&m, "tocsin_global_steps_claimed_total",
                    "Escalation steps claimed by this node.", g->incidents->counts.claims);
    metrics_counter(&m, "tocsin_global_new_alert_rounds_total",
                    "Policies begun anew for alerts that no ack covers.",
                    g->incidents->counts.new_alerts_laps);
    metrics_counter(&m, "tocsin_global_owner_changes_total",
                    "Open incidents whose owner followed the configuration.",
                    g->incidents->counts.owners_changed);
    metrics_counter(&m, "tocsin_global_rounds_in_vain_total",
                    "Rounds of a policy in which nobody was on call.",
                    g->incidents->counts.in_vain);
    metrics_counter(&m, "tocsin_global_takeovers_total",
                    "Steps claimed because their node did not.", g->incidents->counts.takeovers);
    metrics_counter(&m, "tocsin_global_acks_total", "Acks taken by this node.",
                    g->incidents->counts.acks);
    metrics_counter(&m, "tocsin_global_acks_in_transit_total", "Acks answered 202.",
                    g->incidents->counts.acks_in_transit);
    metrics_counter(&m, "tocsin_global_members_forgotten_total",
                    "Ended members forgotten early, as the table fills.",
                    g->incidents->counts.members_forgotten);
    metrics_counter(&m, "tocsin_global_terminal_total",
                    "Incidents whose policy ended without an ack.", g->incidents->counts.terminal);
    metrics_counter(&m, "tocsin_global_incidents_superseded_total",
                    "Incidents closed because another node has the next generation open.",
                    g->incidents->counts.superseded);
    metrics_counter(&m, "tocsin_global_mirror_bodies_refused_total",
                    "Mirrors of other nodes that were not understood.",
                    g->incidents->counts.refused);
    metrics_counter(&m, "tocsin_global_mirror_bodies_cut_total",
                    "Mirrors that left out sites or pages to stay within their bound.",
                    g->incidents->counts.mirrors_cut);
    metrics_gauge(&m, "tocsin_global_pages_under_way", "Pages not accepted yet.",
                  (int64_t)g->pages->n);
    metrics_counter(&m, "tocsin_global_page_attempts_total", "Pages sent, retries included.",
                    g->pages->counts.sent);
    metrics_counter(&m, "tocsin_global_pages_total", "Pages accepted by a receiver.",
                    g->pages->counts.accepted);
    metrics_counter(&m, "tocsin_global_page_failures_total", "Attempts that failed.",
                    g->pages->counts.failed);
    metrics_counter(
        &m, "tocsin_global_pages_given_up_total",
        "Pages refused finally, or not accepted long after a policy that stops had ended.",
        g->pages->counts.given_up);
    metrics_counter(&m, "tocsin_global_possible_duplicates_total",
                    "Pages that may have been sent before.", g->pages->counts.possible_duplicates);
    attempts_metrics(&g->pages->attempts, &m);
    paged_metrics(g, &m);
    reminders_metrics(g, &m);
    global_silences_metrics(g, &m);
    overrides_metrics(g, &m);
    deeds_metrics(g, &m);
}
