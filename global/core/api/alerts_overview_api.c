#include "global/core/api/alerts_overview_api.h"

#include "common/base/hash.h"
#include "common/base/json/json_output.h"
#include "common/core/api/etag.h"
#include "common/core/api/overview/overview.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/holder.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/silences/silences.h"
#include "global/core/views/sharing/local_alerts.h"
#include "global/core/views/sharing/receive.h"

struct alerts_view {
    struct overviews *overviews; /* NULL until the first request. */
};

/* Returns a value that changes whenever the displayed data changes. All of that data is stored in
 * the database, except for values derived from the current time or the configuration, so the value
 * combines the next transaction number with the silence and configuration change counters. */
static uint64_t version(void *arg)
{
    const struct global *g = arg;
    uint64_t silences = silence_set_changes(global_silences_set(g));

    return hash_mix(hash_mix(node_next_txn(g), silences), node_context(g)->configs);
}

static uint64_t version_with_local(void *arg)
{
    return hash_mix(version(arg), snapshots_version(arg));
}

struct walk {
    struct report_cursor forwarded;
    struct local_walk local;
};

static void *begin(void *arg, const struct overview_query *q)
{
    struct walk *w = xcalloc(1, sizeof(*w));

    report_cursor_init(arg, &w->forwarded);
    local_walk_init(&w->local, arg, q);
    return w;
}

static void end(void *arg, void *walk)
{
    struct walk *w = walk;

    report_cursor_clear(arg, &w->forwarded);
    local_walk_clear(&w->local);
    free(w);
}

/* ---- Counting alerts ---- */

static const struct team *team_of(const struct global *g, const struct report *report)
{
    return report->incident != NULL ? report->incident->team
                                    : team_owner(node_config(g), report->s.labels);
}

static bool matches_query(const struct global *g, const struct walk *w,
                          const struct overview_query *q, const struct report *report)
{
    const struct api_filter *f = &q->filter;
    struct str cause = report_edge_cause(report);

    return report->holds_open && (!q->one || report->fp == q->fp) &&
           (f->active || !report_is_pageable(report)) &&
           (f->silenced || !(report->silenced || str_starts(cause, STR("silence:")))) &&
           (f->inhibited ||
            !(report_is_inhibited(report) || str_starts(cause, STR("inhibited:")))) &&
           (f->muted || !str_starts(cause, STR("muted:"))) &&
           api_filter_labels(&f->labels, report->s.labels) &&
           (q->words_n == 0 ||
            overview_finds(q, report->s.labels, overview_summary(report->s.annotations))) &&
           local_walk_selects(&w->local, q, team_of(g, report), report->s.labels) &&
           !report_is_duplicate(report, NULL);
}

static uint64_t stream_hash(const struct stream *s)
{
    return xxh64(s->uuid, strlen(s->uuid), 0);
}

static struct str instance_of(const void *report)
{
    return labels_get(((const struct report *)report)->s.labels, STR("instance"));
}

static void count_report(struct overview_tally *t, const struct overview_query *q,
                         const struct report *report)
{
    struct overview_item item = {.ref = {{report->fp, stream_hash(report->stream)}},
                                 .severity =
                                     overview_rank(labels_get(report->s.labels, STR("severity"))),
                                 .starts_wall_ms = report->s.starts_wall_ms,
                                 .active = report_is_pageable(report),
                                 .word = instance_of,
                                 .of = report};

    t->alerts++;
    t->active += item.active;
    if (q->is_completion)
        overview_count_texts(t, q, report->s.labels);
    else
        overview_count_by(t, q, report->s.labels, &item);
}

static bool count_slice(void *arg, void *walk, const struct overview_query *q,
                        struct overview_tally *t, struct now now UNUSED, size_t *cost)
{
    struct walk *w = walk;
    struct report_cursor *c = &w->forwarded;
    size_t until = *cost + API_SLICE_COST_MAX;

    while (q->forwarded && c->next != NULL && *cost < until) {
        const struct report *report = c->next;

        c->next = report_next(report);
        *cost += OVERVIEW_COST_SEEN + q->words_n * OVERVIEW_COST_WORD;
        if (!matches_query(arg, w, q, report))
            continue;
        count_report(t, q, report);
        *cost += OVERVIEW_COST_COUNTED;
    }
    if (q->forwarded && c->next != NULL)
        return false;
    return !q->local || local_alerts_count(arg, &w->local, q, t, cost);
}

/* ---- Writing the response ---- */

/* Returns the report that `ref` refers to, or NULL. The alert may have resolved since it was
 * counted, and its stream may have been removed. */
static const struct report *find_report(const struct global *g, struct overview_ref ref)
{
    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (stream_hash(s) == ref.v[1])
            return report_find(s, ref.v[0]);
    }
    return NULL;
}

static bool open_group(void *arg, const struct overview_query *q, const struct overview_group *g,
                       struct json_writer *w)
{
    const struct report *report = find_report(arg, g->best.ref);

    if (report != NULL)
        overview_open_by(w, q, report->s.labels);
    return report != NULL || local_alert_open_group(arg, q, g->best.ref, w);
}

static void put_silences(struct json_writer *w, const struct global *g, const struct report *report)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct silence *const *v;
    size_t n = report->silenced
                   ? global_silences_match(g, report->s.labels, ALERT_FROM_EDGE,
                                           incident_assigned_team(g, report->incident), a, &v)
                   : 0;

    json_key_array(w, "silenced_by");
    for (size_t i = 0; i < n; i++)
        overview_add_silence(w, v[i]);
    json_close_array(w);
}

static bool write_alert(void *arg, struct overview_ref ref, struct now now UNUSED,
                        struct json_writer *w)
{
    const struct global *g = arg;
    const struct report *report = find_report(g, ref);

    if (report == NULL)
        return local_alert_write(g, ref, w);
    if (!report->holds_open)
        return false;
    json_open_object(w);
    JSON_PUT(w, KV_HEX("fingerprint", report->fp));
    json_put_time(w, "starts_at", report->s.starts_wall_ms);
    labels_put_json(w, "labels", report->s.labels);
    overview_put_annotations(w, report->s.annotations);
    json_put_nonempty(w, "generator_url", report->s.generator_url);
    json_put_str(w, "team", team_of(g, report)->name);
    put_silences(w, g, report);
    json_put_str(w, "suppressed", report_edge_cause(report));
    if (str_starts(report_edge_cause(report), STR("silence:")))
        local_silence_put(
            w, report->stream,
            str_sub(report_edge_cause(report), strlen("silence:"), report_edge_cause(report).n));
    json_put_flag(w, "inhibited", report_is_inhibited(report));
    json_close_object(w);
    return true;
}

/* ---- Request handling ---- */

void alerts_view_get(struct global *g, const struct engine_request *r, struct out *out)
{
    bool is_completion = str_starts(r->path, STR("/api/tocsin/v1/labels"));
    struct http_params q = http_query_parse(r->query, out_arena(out));
    struct str team = http_param_get(&q, "team");

    if (team.n > 0 && global_config_find_team(node_config(g), team) == NULL) {
        out_reply_error(out, r->id, 400, "team not found");
        return;
    }
    if (node_modules(g)->alerts_view->overviews == NULL)
        node_modules(g)->alerts_view->overviews =
            overviews_new(&(struct overview_source){.arg = g,
                                                    .by = STR("alertname"),
                                                    .version = version_with_local,
                                                    .begin = begin,
                                                    .count_slice = count_slice,
                                                    .end = end,
                                                    .open_group = open_group,
                                                    .write_alert = write_alert});
    overviews_request(node_modules(g)->alerts_view->overviews, r, is_completion, MATCHER_FALLBACK,
                      str_from(node_context(g)->boot), node_now(g), out);
}

void alerts_view_client_gone(struct global *g, uint64_t request_id)
{
    if (node_modules(g)->alerts_view->overviews != NULL)
        overviews_gone(node_modules(g)->alerts_view->overviews, request_id);
}

void alerts_view_stop(struct global *g, struct out *out)
{
    if (node_modules(g)->alerts_view->overviews != NULL)
        overviews_stop(node_modules(g)->alerts_view->overviews, out);
}

struct alerts_view *alerts_view_new(void)
{
    return xcalloc(1, sizeof(struct alerts_view));
}

void alerts_view_free(struct global *g)
{
    overviews_free(node_modules(g)->alerts_view->overviews);
    free(node_modules(g)->alerts_view);
}

int64_t alerts_view_run(struct global *g, struct out *out)
{
    return node_modules(g)->alerts_view->overviews != NULL
               ? overviews_run(node_modules(g)->alerts_view->overviews,
                               str_from(node_context(g)->boot), node_now(g), out)
               : TIME_NEVER;
}

struct str alerts_view_etag(struct global *g, const struct engine_request *r, struct arena *a)
{
    struct http_params q = http_query_parse(r->query, a);

    return etag_make(r, str_from(node_context(g)->boot),
                     http_param_bool(&q, "local", false) ? version_with_local(g) : version(g),
                     node_now(g), a);
}

void alerts_view_metrics(const struct global *g, struct metrics *m)
{
    if (node_modules(g)->alerts_view->overviews != NULL)
        overviews_metrics(node_modules(g)->alerts_view->overviews, m);
}
