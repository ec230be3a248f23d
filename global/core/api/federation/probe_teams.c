#include "global/core/api/federation/probe_teams.h"

#include "common/core/monitoring/team_path.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"

/* Returns the labels of each team's newest alert from this edge, by the team's rank. */
static struct labels *newest_alerts(const struct global_config *c, const struct stream *s,
                                    struct arena *a)
{
    struct labels *newest = ARENA_ARRAY(a, struct labels, c->teams_n);
    const struct report *report;
    size_t left = 0;

    TAILQ_FOREACH (report, &s->reports, stream_link)
        left++;
    TAILQ_FOREACH (report, &s->reports, stream_link) {
        if (left-- <= PATH_ALERTS_MAX && labels_copy_bytes(report->s.labels) <= KIB(2))
            newest[team_owner(c, report->s.labels)->rank] = report->s.labels;
    }
    return newest;
}

void probe_teams_write(const struct global *g, const struct stream *s, struct json_writer *w,
                       struct arena *a)
{
    const struct global_config *c = node_config(g);
    const struct labels *newest = newest_alerts(c, s, a);
    size_t end = w->out->n + PATHS_BYTES_MAX;

    json_key_array(w, "probe_teams");
    for (size_t i = 0; i < c->teams_n && i < PATH_TEAMS_MAX && w->out->n < end; i++) {
        const struct team *team = c->deepest_first[i];

        json_open_object(w);
        json_put_str(w, "name", team->name);
        json_key_array(w, "owns");
        for (size_t k = 0; k < team->owns.n; k++)
            JSON_OBJECT(w, KV("name", team->owns.v[k].name), KV("op", (unsigned)team->owns.v[k].op),
                        KV("value", team->owns.v[k].value));
        json_close_array(w);
        labels_put_json(w, "seen", newest[team->rank]);
        json_close_object(w);
    }
    json_close_array(w);
}
