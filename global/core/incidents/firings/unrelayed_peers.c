#include "global/core/incidents/firings/unrelayed_peers.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/mirror_body.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/reported_alert_row.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stale_reports.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/record/firing_by_site.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/page_gate.h"

/* With more sites, the mirror lists only the sites that another node has reported as lost. */
#define ALWAYS_LISTED_SITES_MAX 8
/* Within this time, a node reports that it has lost a site. */
#define LOSS_REPORTED_MS MS_PER_MIN
#define REOPENING_WAIT_MS (10 * MS_PER_MIN)

bool unrelayed_peer_exists(const struct global *g)
{
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (!str_eq_c(name, node_name(g)) && !node_status_relays(g, name))
            return true;
    }
    return false;
}

/* ---- resolved alerts, in the fields `cleared` and `released` ---- */

void unrelayed_write_cleared(struct json_writer *w, const struct global *g,
                             const struct incident *i)
{
    struct stream_cursors cleared = {0}, released = {0};
    const struct stream *skipped = NULL;
    const struct report *report;

    if (i->firing_sites.n == i->sites.n || i->facts.shared.forced || !unrelayed_peer_exists(g))
        return;
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        const struct stream *s = report->stream;

        if (s != skipped && firing_index_first(i, s->site) == NULL &&
            (i->sites.n <= ALWAYS_LISTED_SITES_MAX || node_status_peer_lost(g, s->site))) {
            if (report->s.firing)
                stream_cursors_add_row(&released, str_from(s->uuid), report->s.epoch,
                                       report->s.seq);
            /* Later rows may belong to the incident's next generation. */
            stream_cursors_add(
                &cleared, str_from(s->uuid),
                &(struct stream_position){
                    .epoch = report->s.epoch,
                    .cursor = report->s.epoch == stream_known(s)->epoch
                                  ? (uint64_t)min_i64((int64_t)report->s.seq,
                                                      (int64_t)stream_known(s)->cursor)
                                  : 0});
        } else {
            skipped = s;
        }
    }
    if (cleared.n > 0)
        stream_cursors_write(w, "cleared", &cleared);
    if (cleared.n > 0 && !i->facts.resolved && i->ended_wall_ms > 0)
        json_put_i64(w, "cleared_at_ms", i->ended_wall_ms);
    if (released.n > 0)
        stream_cursors_write(w, "released", &released);
    stream_cursors_clear(&released);
    stream_cursors_clear(&cleared);
}

void unrelayed_apply_cleared(struct global *g, struct incident *i, const struct json_view *mirror,
                             struct out *out)
{
    struct stream_cursors cleared = {0}, released = {0};
    const struct json_view *o = NULL, *rows = NULL;
    int64_t ended_wall_ms = node_now(g).wall_ms;
    struct report *report, *next;

    if (i->facts.resolved ||
        JSON_GET(mirror, NULL, INTO_OBJECT("cleared", &o), INTO_OBJECT("released", &rows),
                 INTO("cleared_at_ms", &ended_wall_ms), INTO("ended_at_ms", &ended_wall_ms)) < 0 ||
        o == NULL)
        return;
    stream_cursors_read(o, &cleared);
    stream_cursors_read(rows, &released);
    TAILQ_FOREACH_SAFE (report, &i->holding, holding_link, next) {
        if (report->ended_elsewhere_wall_ms != 0 ||
            !stream_cursors_has(&cleared, report->stream->uuid, report->s.epoch, report->s.seq))
            continue;
        VEC_EACH (&cleared, const struct stream_cursor, c) {
            if (strcmp(c->uuid, report->stream->uuid) == 0 && c->epoch == report->s.epoch)
                report->ended_by_seq =
                    stream_cursors_has(&released, c->uuid, c->epoch, report->s.seq) ? 0 : c->cursor;
        }
        report_ended_elsewhere(g, report, ended_wall_ms, out);
    }
    stream_cursors_clear(&released);
    stream_cursors_clear(&cleared);
}

/* ---- one firing alert, in the field `relayed` ---- */

static bool needs_relay(const struct global *g, const struct report *report)
{
    const struct incident *i = report->incident;

    if (!report->holds_open || i == NULL || i->facts.resolved)
        return false;
    /* A peer can learn of the incident from another site, or has already claimed its step. */
    if (i->sites.n != 1 || i->claim == CLAIM_OTHER)
        return false;
    /* The peer may page for the alert, so the report must be unsuppressed and current. */
    if (!report_may_page(report) || !stream_connected(report->stream))
        return false;
    return node_status_peer_lost(g, report->stream->site) && unrelayed_peer_exists(g);
}

bool unrelayed_write_alert(struct json_writer *w, const struct global *g, const struct incident *i)
{
    const struct report *report = i->sites.n == 1 ? TAILQ_FIRST(&i->holding) : NULL;

    while (report != NULL && !(report_may_page(report) && stream_connected(report->stream)))
        report = TAILQ_NEXT(report, holding_link);
    if (report == NULL || !needs_relay(g, report))
        return false;
    json_key_object(w, "relayed");
    JSON_PUT(w, KV("stream", str_from(report->stream->uuid)), KV_HEX("fp", report->fp),
             KV("epoch", report->s.epoch));
    report_row_write(w, &report->s);
    json_close_object(w);
    return true;
}

static bool is_behind_cursor(const struct stream *s, uint64_t epoch, uint64_t seq)
{
    const struct stream_position *known = stream_known(s);

    return epoch < known->epoch || (epoch == known->epoch && seq <= known->cursor);
}

void unrelayed_apply_alert(struct global *g, const struct json_view *mirror, struct out *out)
{
    struct str uuid = STR_EMPTY, hex = STR_EMPTY;
    struct report_row_limits limits = {0};
    const struct json_view *o = NULL;
    struct report_state row;
    uint64_t epoch = 0, fp;
    struct stream *s;

    if (JSON_GET(mirror, NULL, INTO_OBJECT("relayed", &o)) < 0 || o == NULL ||
        JSON_GET(o, NULL, INTO("stream", &uuid), INTO("fp", &hex), INTO("epoch", &epoch)) < 0)
        return;
    s = stream_find(g, uuid);
    /* R1: a connected edge's own reports are never overridden. */
    if (s == NULL || stream_connected(s))
        return;
    if (!str_to_hex_u64(hex, &fp) ||
        report_row_read(o, str_from(s->site->name), out_arena(out), &row, &limits, NULL) < 0)
        return;
    /* The report of a row that was received before may have been resolved and deleted since. */
    if (is_behind_cursor(s, epoch, row.seq))
        return;
    if (report_count(g) >= node_context(g)->limits.reports_max)
        return;
    hub_place_row(g, s, &row, out_arena(out));
    row.epoch = epoch;
    (void)report_apply(g, s, fp, &row, out);
}

void unrelayed_review(struct global *g)
{
    int64_t now_ms = node_now(g).mono_ms;

    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        const struct report *report;

        if (!node_status_peer_lost(g, s->site) || site_lacks_edge(s->site))
            continue;
        TAILQ_FOREACH (report, &s->reports, stream_link) {
            const struct mirror *sent =
                now_ms - report->opened_mono_ms < LOSS_REPORTED_MS && needs_relay(g, report)
                    ? mirror_find(g, str_from(node_name(g)), incident_id(report->incident))
                    : NULL;

            if (sent != NULL && !sent->all_sites && !report->incident->dirty &&
                !report->incident->has_relayed)
                incident_changed(g, report->incident);
        }
    }
}

/* ---- what a peer's mirror shows ---- */

/* Returns whether the mirror reports that all of the incident's alerts at the site have resolved.
 */
static bool reports_cleared(const struct mirror *m, const struct site *site)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL, *cleared = NULL;
    const struct stream *s;

    if (site == NULL || !m->has_cleared)
        return false;
    if (json_view_parse_object(mirror_body(m, a), a, &o, NULL) < 0 ||
        JSON_GET(o, NULL, INTO_OBJECT("cleared", &cleared)) < 0 || cleared == NULL)
        return false;
    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (json_view_find(cleared, str_from(s->uuid)) != NULL)
            return true;
    }
    return false;
}

struct str unrelayed_firing_peer(const struct global *g, const struct incident *i)
{
    VEC_EACH (&i->sites, char *, name) {
        const struct node_status *f = NULL;

        if (i->system != NULL || i->facts.shared.forced || node_hears_site(g, str_from(*name)))
            continue;
        while ((f = node_status_next_on_duty(g, str_from(*name), f)) != NULL) {
            const struct mirror *m = mirror_find(g, node_status_name(f), incident_id(i));

            if (m != NULL && m->ended_wall_ms == 0 &&
                !reports_cleared(m, site_find(g, str_from(*name))))
                return node_status_name(f);
        }
    }
    return STR_EMPTY;
}

/* No alert reopens a system incident, or an incident after its forced resolve. */
static bool missing_peer_may_know_more(const struct global *g, const struct incident *i)
{
    return i->system == NULL && !i->facts.shared.forced && node_status_lacks_peer(g);
}

bool unrelayed_peer_may_reopen(const struct global *g, const struct incident *i)
{
    if (!missing_peer_may_know_more(g, i))
        return false;
    /* This node has paging duty where the incident resolved, so it would see a reopening there. */
    if (i->ended_site != NULL && i->ended_site->duty)
        return false;
    if (node_now(g).mono_ms - i->resolved_mono_ms >= REOPENING_WAIT_MS)
        return false;
    VEC_EACH (&i->sites, char *const, name) {
        const struct site *site = site_find(g, str_from(*name));
        const struct stream *s =
            site != NULL && !site_connected(g, site) ? TAILQ_FIRST(&site->streams) : NULL;

        for (; s != NULL; s = TAILQ_NEXT(s, site_link)) {
            if (!s->is_relayed && s->last_heard_mono_ms == site->last_heard_mono_ms &&
                strcmp(s->holder, node_name(g)) != 0)
                return true;
        }
    }
    return false;
}

bool unrelayed_site_awaits_contact(const struct global *g, const struct incident *i)
{
    int64_t started_ms = node_context(g)->started_mono_ms;

    if (!missing_peer_may_know_more(g, i))
        return false;
    if (node_now(g).mono_ms - started_ms >= REOPENING_WAIT_MS)
        return false;
    VEC_EACH (&i->sites, char *const, name) {
        const struct site *site = site_find(g, str_from(*name));

        if (site != NULL && site->last_heard_mono_ms < started_ms)
            return true;
    }
    return false;
}

bool unrelayed_peer_may_lack(const struct global *g, const struct incident *i, struct str node)
{
    const struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (stream_live(report->stream))
            return false;
    }
    return node.n > 0 && !str_eq_c(node, node_name(g)) && !TAILQ_EMPTY(&i->holding) &&
           mirror_find(g, node, incident_id(i)) == NULL;
}

bool unrelayed_peer_cannot_name(const struct global *g, const struct incident *i, struct str node)
{
    if (i->facts.shared.at.step < 0 || str_eq_c(node, node_name(g)) || node_status_relays(g, node))
        return false;
    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        if (!first->site->duty || !node_status_peer_lost(g, first->site))
            continue;
        for (const struct report *report = first->report; report != NULL;
             report = firing_index_next(report)) {
            if (named_awaits_page(g, i, report))
                return true;
        }
    }
    return false;
}
