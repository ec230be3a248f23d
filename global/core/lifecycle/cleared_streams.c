#include "global/core/lifecycle/cleared_streams.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/incident/firing_by_site.h"
#include "global/core/incident/incident.h"
#include "global/core/node/node.h"
#include "global/core/replication/node_status.h"
#include "global/core/sites/reported_alerts.h"
#include "global/core/sites/stale_reports.h"

/* With more sites, the mirror lists only the sites that another node has reported as lost. */
#define ALWAYS_LISTED_SITES_MAX 8

void cleared_streams_write(struct json_writer *w, const struct global *g, const struct incident *i)
{
    struct stream_cursors cleared = {0}, released = {0};
    const struct stream *skipped = NULL;
    const struct member *m;

    if (node_config(g)->nodes_n <= 1 || i->firing_sites.n == i->sites.n || i->forced)
        return;
    TAILQ_FOREACH (m, &i->members, incident_link) {
        const struct stream *s = m->stream;

        if (s != skipped && firing_index_first(i, s->site) == NULL &&
            (i->sites.n <= ALWAYS_LISTED_SITES_MAX || node_status_peer_lost(g, s->site))) {
            if (m->s.firing)
                stream_cursors_add_row(&released, str_from(s->uuid), m->s.epoch, m->s.seq);
            /* Later rows may belong to the incident's next generation. */
            stream_cursors_add(
                &cleared, str_from(s->uuid),
                &(struct stream_position){
                    .epoch = m->s.epoch,
                    .cursor = m->s.epoch == s->at.epoch
                                  ? (uint64_t)min_i64((int64_t)m->s.seq, (int64_t)s->at.cursor)
                                  : 0});
        } else {
            skipped = s;
        }
    }
    if (cleared.n > 0)
        stream_cursors_write(w, "cleared", &cleared);
    if (released.n > 0)
        stream_cursors_write(w, "released", &released);
    stream_cursors_clear(&released);
    stream_cursors_clear(&cleared);
}

void cleared_streams_apply(struct global *g, struct incident *i, const struct json_view *mirror,
                           struct out *out)
{
    struct stream_cursors cleared = {0}, released = {0};
    const struct json_view *o = NULL, *rows = NULL;
    int64_t ended_wall_ms = node_now(g).wall_ms;
    struct member *m, *next;

    if (i->resolved ||
        JSON_GET(mirror, NULL, INTO_OBJECT("cleared", &o), INTO_OBJECT("released", &rows),
                 INTO("ended_at_ms", &ended_wall_ms)) < 0 ||
        o == NULL)
        return;
    stream_cursors_read(o, &cleared);
    stream_cursors_read(rows, &released);
    TAILQ_FOREACH_SAFE (m, &i->holding, holding_link, next) {
        if (m->ended_elsewhere_wall_ms != 0 ||
            !stream_cursors_has(&cleared, m->stream->uuid, m->s.epoch, m->s.seq))
            continue;
        VEC_EACH (&cleared, const struct stream_cursor, c) {
            if (strcmp(c->uuid, m->stream->uuid) == 0 && c->epoch == m->s.epoch)
                m->ended_by_seq =
                    stream_cursors_has(&released, c->uuid, c->epoch, m->s.seq) ? 0 : c->cursor;
        }
        report_ended_elsewhere(g, m, ended_wall_ms, out);
    }
    stream_cursors_clear(&released);
    stream_cursors_clear(&cleared);
}
