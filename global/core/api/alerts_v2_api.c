#include "global/core/api/alerts_v2_api.h"

#include "common/base/json/json_output.h"
#include "common/core/api/api_v2_common.h"
#include "common/core/api/http_params.h"
#include "common/core/model/site_label.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/holder.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/silences/silences.h"

#define SLICE_BYTES KIB(192)
#define SLICE_REPORTS_MAX 2000 /* Maximum number of reports examined for one slice. */
#define LISTINGS_MAX 16 /* Maximum number of concurrent listings. Further requests get a 503. */

/* The state of a GET /api/v2/alerts response that is being written in slices. */
struct listing {
    uint64_t request_id;
    struct arena *arena; /* Holds the memory of `filters`. */
    struct matchers filters;
    struct report_cursor at;
    bool needs_comma;
    TAILQ_ENTRY(listing) link;
};

struct alerts_api {
    TAILQ_HEAD(, listing) listings;
    size_t listings_n;
};

static struct listing *listing_find(const struct global *g, uint64_t request_id)
{
    struct listing *l;

    TAILQ_FOREACH (l, &node_modules(g)->alerts_api->listings, link) {
        if (l->request_id == request_id)
            return l;
    }
    return NULL;
}

static void listing_free(struct global *g, struct listing *l)
{
    matchers_clear(&l->filters);
    report_cursor_clear(g, &l->at);
    TAILQ_REMOVE(&node_modules(g)->alerts_api->listings, l, link);
    node_modules(g)->alerts_api->listings_n--;
    arena_free(l->arena);
    free(l);
}

void alerts_list_client_gone(struct global *g, uint64_t request_id)
{
    struct listing *l = listing_find(g, request_id);

    if (l != NULL)
        listing_free(g, l);
}

struct alerts_api *alerts_api_new(void)
{
    struct alerts_api *t = xcalloc(1, sizeof(*t));

    TAILQ_INIT(&t->listings);
    return t;
}

void alerts_api_free(struct global *g)
{
    struct listing *l;

    while ((l = TAILQ_FIRST(&node_modules(g)->alerts_api->listings)) != NULL)
        listing_free(g, l);

    free(node_modules(g)->alerts_api);
}

static void add_silenced_by(struct json_writer *w, const struct global *g,
                            const struct report *report)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct silence *const *v;
    size_t n = report->silenced
                   ? global_silences_match(g, report->s.labels, ALERT_FROM_EDGE,
                                           incident_assigned_team(g, report->incident), a, &v)
                   : 0;

    json_key_array(w, "silencedBy");
    for (size_t i = 0; i < n; i++)
        json_add_str(w, v[i]->id);
    json_close_array(w);
}

static void add_alert(struct json_writer *w, const struct global *g, const struct report *report)
{
    const struct team *team = report->incident != NULL
                                  ? report->incident->team
                                  : team_owner(node_config(g), report->s.labels);

    json_open_object(w);
    labels_put_json(w, "annotations", report->s.annotations);
    json_put_time(w, "endsAt", report->changed_wall_ms + MS_PER_H);
    JSON_PUT(w, KV_HEX("fingerprint", labels_fingerprint_at_site(report->s.labels, report->fp)));
    json_key_array(w, "receivers");
    JSON_OBJECT(w, KV("name", team->name));
    json_close_array(w);
    json_put_time(w, "startsAt", report->s.starts_wall_ms);
    json_key_object(w, "status");
    json_put_raw(w, "inhibitedBy", STR("[]"));
    json_put_raw(w, "mutedBy", STR("[]"));
    add_silenced_by(w, g, report);
    json_put_str(w, "state", report_suppressed(report) ? STR("suppressed") : STR("active"));
    json_close_object(w);
    json_put_time(w, "updatedAt", report->changed_wall_ms);
    json_put_nonempty(w, "generatorURL", report->s.generator_url);
    labels_put_json(w, "labels", report->s.labels);
    json_close_object(w);
}

/* Appends alerts to `b` until the slice is full. Returns true if the list is complete. */
static bool fill_slice(struct global *g, struct listing *l, struct buf *b)
{
    for (size_t n = 0; l->at.next != NULL; n++) {
        const struct report *report = l->at.next;

        if (b->n >= SLICE_BYTES || n >= SLICE_REPORTS_MAX)
            return false;
        l->at.next = report_next(report);
        if (!report->holds_open || !matchers_match(&l->filters, report->s.labels) ||
            report_is_duplicate(report, NULL))
            continue;
        buf_add_char(b, l->needs_comma ? ',' : '\n');
        l->needs_comma = true;
        add_alert(&(struct json_writer){.out = b}, g, report);
    }
    return true;
}

static void reply_slice(struct global *g, struct listing *l, struct engine_reply *reply,
                        struct out *out)
{
    struct buf b = BUF_EMPTY;
    bool done;

    if (reply->status != 0)
        buf_add_char(&b, '[');
    done = fill_slice(g, l, &b);
    if (done)
        buf_add_str(&b, STR("]\n"));
    /* Never send an empty slice, because the next slice is only requested after the client has read
     * this one. */
    else if (b.n == 0)
        buf_add_char(&b, '\n');
    reply->request_id = l->request_id;
    reply->body = buf_take(&b, out_arena(out));
    reply->more = !done;
    out_reply(out, reply);
    if (done)
        listing_free(g, l);
}

void alerts_list_more(struct global *g, uint64_t request_id, struct out *out)
{
    struct listing *l = listing_find(g, request_id);
    struct engine_reply reply = {.status = 0};

    if (l != NULL)
        reply_slice(g, l, &reply, out);
}

void alerts_list(struct global *g, const struct engine_request *r, struct out *out)
{
    struct engine_reply reply = {.status = 200, .content_type = "application/json"};
    struct http_params q;
    struct listing *l;
    struct err err;

    if (node_modules(g)->alerts_api->listings_n >= LISTINGS_MAX) {
        out_reply_error(out, r->id, 503,
                        "too many concurrent requests to list alerts (maximum %d); try again later",
                        LISTINGS_MAX);
        return;
    }
    l = xcalloc(1, sizeof(*l));
    l->request_id = r->id;
    l->arena = arena_new(1024);
    report_cursor_init(g, &l->at);
    TAILQ_INSERT_TAIL(&node_modules(g)->alerts_api->listings, l, link);
    node_modules(g)->alerts_api->listings_n++;
    q = http_query_parse(r->query, l->arena);
    if (api_params_matchers(&q, "filter", MATCHER_FALLBACK, l->arena, &l->filters, &err) == 0) {
        reply_slice(g, l, &reply, out);
        return;
    }
    out_reply_json(out, r->id, 400, api_json_string(out, str_from(err.text)));
    listing_free(g, l);
}
