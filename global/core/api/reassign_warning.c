#include "global/core/api/reassign_warning.h"

#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/record/holder.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/silences/silences.h"

#define NAMED_MAX 5

struct lost_silences {
    struct str ids[NAMED_MAX];
    size_t n;
    bool has_more;
};

/* Adds the silences of an alert, unless the alert stays silenced in the new team. */
static void add_alert(const struct global *g, const struct incident *i, struct labels l,
                      const struct team *to, struct lost_silences *lost)
{
    enum alert_origin origin = i->system != NULL ? ALERT_FROM_GLOBAL : ALERT_FROM_EDGE;

    if (global_silences_mute(g, l, origin, to))
        return;
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct silence *const *v;
    size_t n = global_silences_match(g, l, origin, incident_assigned_team(g, i), a, &v);

    for (size_t k = 0; k < n; k++) {
        if (str_is_among(v[k]->id, lost->ids, lost->n))
            continue;
        if (lost->n < NAMED_MAX)
            lost->ids[lost->n++] = v[k]->id;
        else
            lost->has_more = true;
    }
}

static struct str describe(const struct lost_silences *lost, const char *team, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    buf_add_fmt(
        &b, "silenced alerts of this incident can now page team %s, which is not covered by %s ",
        team, lost->n == 1 ? "silence" : "silences");
    for (size_t n = 0; n < lost->n; n++)
        buf_add_fmt(&b, "%s" STR_FMT, n > 0 ? ", " : "", STR_ARG(lost->ids[n]));
    buf_add_fmt(&b, "%s; ask that team to silence them", lost->has_more ? " and others" : "");
    return buf_take(&b, a);
}

struct str reassign_warning(const struct global *g, const struct incident *i,
                            const struct incident_action *d, struct arena *a)
{
    if (!action_is(d, ACTION_REASSIGNED) || action_target(d) != NAMES_TEAM)
        return STR_EMPTY;
    const struct team *to = global_config_find_team(node_config(g), str_from(d->name));
    struct lost_silences lost = {.n = 0};
    const struct report *report;

    if (i->system != NULL)
        add_alert(g, i, i->system->labels, to, &lost);
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (report->silenced)
            add_alert(g, i, report->s.labels, to, &lost);
    }
    return lost.n > 0 ? describe(&lost, d->name, a) : STR_EMPTY;
}
