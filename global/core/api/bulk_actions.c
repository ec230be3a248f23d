#include "global/core/api/bulk_actions.h"

#include "common/core/api/bulk_params.h"
#include "common/core/api/response.h"
#include "global/core/api/incident_response.h"
#include "global/core/api/routes.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/standing.h"
#include "global/core/incidents/record/system_alert.h"

struct bulk_actions {
    TAILQ_HEAD(, bulk_request) list;
    size_t n;
    uint64_t next_id;
};

struct bulk_item {
    char incident[INCIDENT_ID_N + 1];
    int status;     /* HTTP status of the response, or 0 if it has not arrived yet. */
    char *response; /* Body of the response. */
};

struct bulk_request {
    uint64_t request_id; /* ID of the client's request, or 0 if the client has disconnected. */
    /* ID of the first internal request. The request for v[k] has the ID first_id + k. */
    uint64_t first_id;
    struct bulk_item *v;
    size_t n, waiting;
    TAILQ_ENTRY(bulk_request) link;
};

static void bulk_request_free(struct global *g, struct bulk_request *m)
{
    for (size_t n = 0; n < m->n; n++)
        free(m->v[n].response);
    free(m->v);
    TAILQ_REMOVE(&node_modules(g)->bulk_actions->list, m, link);
    node_modules(g)->bulk_actions->n--;
    free(m);
}

struct bulk_actions *bulk_actions_new(void)
{
    struct bulk_actions *t = xcalloc(1, sizeof(*t));

    TAILQ_INIT(&t->list);
    t->next_id = BULK_FIRST_REQUEST_ID;
    return t;
}

void bulk_actions_free(struct global *g)
{
    struct bulk_request *m;

    while ((m = TAILQ_FIRST(&node_modules(g)->bulk_actions->list)) != NULL)
        bulk_request_free(g, m);
    free(node_modules(g)->bulk_actions);
}

void bulk_actions_client_gone(struct global *g, uint64_t request_id)
{
    struct bulk_request *m;

    TAILQ_FOREACH (m, &node_modules(g)->bulk_actions->list, link) {
        if (m->request_id == request_id)
            m->request_id = 0; /* Actions that have already started still complete. */
    }
}

size_t bulk_actions_count(const struct global *g)
{
    return node_modules(g)->bulk_actions->n;
}

/* ---- Selecting incidents ---- */

static bool has_matching_alert(const struct incident *i, const struct bulk_params *w)
{
    const struct report *report;

    if (i->system != NULL)
        return matchers_match(&w->matchers, i->system->labels);
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        bool is_left_out = i->inhibition.active ? report_has_suppressed_standing(report)
                                                : report_is_left_out(report);

        if (w->skips_suppressed && is_left_out)
            continue;
        if (report->holds_open && matchers_match(&w->matchers, report->s.labels))
            return true;
    }
    return false;
}

/* Stores up to BULK_INCIDENTS_MAX matching incidents in `ret`, newest first. Returns the total
 * number of matches, which may be larger. */
static size_t find_incidents(const struct global *g, const struct bulk_params *w,
                             struct incident **ret)
{
    size_t n = 0;

    for (struct incident *i = incident_last(g); i != NULL; i = incident_prev(i)) {
        if (i->facts.resolved || (w->team.n > 0 && !str_eq_c(w->team, i->facts.shared.team_name)) ||
            (w->site.n > 0 && !incident_has_alert_site(i, w->site)) ||
            !bulk_params_allow(w, incident_id(i), incident_state(i)) || !has_matching_alert(i, w))
            continue;
        if (w->skips_suppressed && incident_suppressed(g, i))
            continue;
        if (n < BULK_INCIDENTS_MAX)
            ret[n] = i;
        n++;
    }
    return n;
}

/* ---- Request handling ---- */

static void reply_incident_list(struct global *g, struct incident *const *v, size_t n,
                                uint64_t request, struct out *out)
{
    struct json_writer *w = response_begin(out);

    json_put_u64(w, "matching", n);
    json_key_array(w, "incidents");
    for (size_t k = 0; k < n; k++) {
        json_open_object(w);
        incident_view_fields(w, g, v[k]);
        json_close_object(w);
    }
    json_close_array(w);
    out_reply_json(out, request, 200, json_finish(w));
}

static void send_internal_requests(struct global *g, const struct engine_request *r,
                                   const struct bulk_params *params, struct incident *const *v,
                                   size_t n, struct out *out)
{
    struct bulk_request *m = xcalloc(1, sizeof(*m));
    struct engine_request internal = *r;

    *m = (struct bulk_request){.request_id = r->id,
                               .first_id = node_modules(g)->bulk_actions->next_id,
                               .v = xcalloc(n + 1, sizeof(*m->v)),
                               .n = n,
                               .waiting = n};
    node_modules(g)->bulk_actions->next_id += n;
    node_modules(g)->bulk_actions->n++;
    TAILQ_INSERT_TAIL(&node_modules(g)->bulk_actions->list, m, link);
    internal.body = params->with;
    for (size_t k = 0; k < n; k++) {
        memcpy(m->v[k].incident, v[k]->id, sizeof(m->v[k].incident));
        internal.id = m->first_id + k;
        internal.path = arena_fmt(out_arena(out), "/api/v1/incidents/%s/" STR_FMT, v[k]->id,
                                  STR_ARG(params->act));
        global_api_request(g, &internal, out);
    }
}

static void run_bulk_action(struct global *g, const struct engine_request *r,
                            const struct bulk_params *w, struct out *out)
{
    struct incident **v = ARENA_ARRAY(out_arena(out), struct incident *, BULK_INCIDENTS_MAX);
    size_t n = find_incidents(g, w, v);

    if (n == 0 && w->team.n > 0 && global_config_find_team(node_config(g), w->team) == NULL)
        out_reply_error(out, r->id, 400, "team \"" STR_FMT "\" is not defined in global.yml",
                        STR_ARG(w->team));
    else if (n > w->most)
        out_reply_error(out, r->id, 409, BULK_ERROR_TOO_MANY, n, w->most);
    else if (w->dry_run || n == 0)
        reply_incident_list(g, v, n, r->id, out);
    else if (node_modules(g)->bulk_actions->n >= BULK_REQUESTS_MAX)
        out_reply_error(out, r->id, 503,
                        "too many concurrent bulk requests (maximum %d); try again later",
                        BULK_REQUESTS_MAX);
    else
        send_internal_requests(g, r, w, v, n, out);
}

void bulk_actions_post(struct global *g, const struct engine_request *r, struct out *out)
{
    struct bulk_params w;
    struct err err = {0};

    if (bulk_params_parse(r->query, r->body, &w, out_arena(out), &err) < 0)
        out_reply_error(out, r->id, 400, "%s", err.text);
    else
        run_bulk_action(g, r, &w, out);
    bulk_params_clear(&w);
}

/* ---- Collecting responses ---- */

static void record_reply(struct global *g, const struct engine_reply *reply)
{
    struct bulk_request *m;

    TAILQ_FOREACH (m, &node_modules(g)->bulk_actions->list, link) {
        uint64_t at = reply->request_id - m->first_id;

        if (reply->request_id < m->first_id || at >= m->n || m->v[at].status != 0)
            continue;
        m->v[at].status = reply->status;
        m->v[at].response = xstrndup(reply->body.p, reply->body.n);
        m->waiting--;
        return;
    }
}

/* Sends the combined response. The status is 409 if any action was rejected, 202 if any action is
 * still in transit to the paging node, and 200 otherwise. */
static void reply_combined(const struct bulk_request *m, struct out *out)
{
    struct json_writer *w = response_begin(out);
    int status = 200;

    json_key_array(w, "incidents");
    for (size_t n = 0; n < m->n; n++) {
        const struct bulk_item *it = &m->v[n];

        if (it->status != 200 && status != 409)
            status = it->status == 202 ? 202 : 409;
        json_open_object(w);
        JSON_PUT(w, KV("id", it->incident), KV("status", it->status));
        json_put_raw(w, "answer", str_from(it->response));
        json_close_object(w);
    }
    json_close_array(w);
    out_reply_json(out, m->request_id, status, json_finish(w));
}

void bulk_actions_collect(struct global *g, struct out *out)
{
    const struct engine_reply *v;
    struct bulk_request *m, *next;
    size_t n;

    if (node_modules(g)->bulk_actions->n == 0)
        return;
    n = out_take_replies(out, BULK_FIRST_REQUEST_ID, &v);
    for (size_t k = 0; k < n; k++)
        record_reply(g, &v[k]);
    TAILQ_FOREACH_SAFE (m, &node_modules(g)->bulk_actions->list, link, next) {
        if (m->waiting > 0)
            continue;
        if (m->request_id != 0)
            reply_combined(m, out);
        bulk_request_free(g, m);
    }
}
