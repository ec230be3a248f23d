#include "global/core/incidents/causes/related.h"

#include "common/base/arrays.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/causes/open_outages.h"
#include "global/core/incidents/causes/outage_alarm.h"
#include "global/core/incidents/record/firing_by_site.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"

static void add_onset(struct onsets *onsets, struct onset o, struct arena *a)
{
    if (o.wall_ms != 0 && !onsets_end_with(onsets, &o))
        *ARENA_PUSH(a, onsets) = o;
}

/* An alarm about a site, such as TocsinSiteSilent, begins when it opens. */
static struct onsets system_onsets(const struct global *g, const struct incident *i,
                                   struct arena *a)
{
    struct onsets ret = {.n = 0};

    if (system_alert_is_outage(i->system))
        return outage_alarm_onsets(g, i, a);
    VEC_EACH (incident_alert_sites(i), char *const, site)
        *ARENA_PUSH(a, &ret) =
            (struct onset){.site = str_from(*site), .wall_ms = i->opened_wall_ms};
    return ret;
}

struct onsets related_onsets(const struct global *g, const struct incident *of, struct arena *a)
{
    struct onsets began = {.n = 0}, unsuppressed = {.n = 0};
    const struct report *r;

    if (of->system != NULL && !of->facts.resolved)
        return system_onsets(g, of, a);
    TAILQ_FOREACH (r, &of->holding, holding_link) {
        struct str site = report_site(r);

        add_onset(&began, (struct onset){.site = site, .wall_ms = report_began_wall_ms(g, r)}, a);
        add_onset(&unsuppressed,
                  (struct onset){.site = site, .wall_ms = r->suppression.ended_wall_ms}, a);
    }
    VEC_EACH (&unsuppressed, const struct onset, o)
        *ARENA_PUSH(a, &began) = *o;
    onsets_sort(&began);
    return began;
}

static bool is_near(const struct onsets *onsets, struct str site, int64_t wall_ms)
{
    size_t low = 0, high = onsets->n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct onset *o = &onsets->v[middle];
        int order = str_cmp(o->site, site);

        if (order == 0 && llabs(o->wall_ms - wall_ms) <= OUTAGE_WINDOW_MS)
            return true;
        if (order != 0 ? order < 0 : o->wall_ms < wall_ms)
            low = middle + 1;
        else
            high = middle;
    }
    return false;
}

static bool is_related_alert(const struct global *g, const struct report *r,
                             const struct onsets *onsets)
{
    struct str site = report_site(r);

    return is_near(onsets, site, report_began_wall_ms(g, r)) ||
           (r->suppression.ended_wall_ms != 0 &&
            is_near(onsets, site, r->suppression.ended_wall_ms));
}

struct site_counts {
    size_t all, related;
};

/* The outage alarm has many onsets at a site, which may span more than one window. */
static struct site_counts count_system_sites(const struct global *g, const struct incident *i,
                                             const struct onsets *onsets)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct onsets own = system_onsets(g, i, a);
    struct site_counts ret = {.all = 0};
    bool is_counted = false;

    for (size_t n = 0; n < own.n; n++) {
        if (n == 0 || !str_eq(own.v[n].site, own.v[n - 1].site)) {
            ret.all++;
            is_counted = false;
        }
        if (!is_counted && is_near(onsets, own.v[n].site, own.v[n].wall_ms)) {
            ret.related++;
            is_counted = true;
        }
    }
    return ret;
}

static bool is_related(const struct global *g, const struct incident *i,
                       const struct onsets *onsets)
{
    const struct report *r;

    if (onsets->n == 0)
        return false;
    if (i->system != NULL)
        return count_system_sites(g, i, onsets).related > 0;
    TAILQ_FOREACH (r, &i->holding, holding_link) {
        if (is_related_alert(g, r, onsets))
            return true;
    }
    return false;
}

struct incident_set related_incidents(const struct global *g, const struct incident *of,
                                      const struct onsets *onsets)
{
    struct incident_set set = {.n = 0};

    for (struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        if (!i->facts.resolved &&
            (i == of || is_attached_to(&i->facts, of->id) || is_related(g, i, onsets)))
            *VEC_PUSH(&set) = i;
    }
    return set;
}

void related_add_causes(const struct global *g, const struct incident *of, struct incident_set *set)
{
    for (size_t n = set->n; n-- > 0;) {
        struct incident *cause = attachment_cause(g, set->v[n]);

        if (cause != NULL && !cause->facts.resolved)
            *VEC_PUSH(set) = cause;
    }
    VEC_EACH (open_outages_of(g), const struct open_outage, o) {
        if (open_outage_shares_site(o, of) && open_outage_cause(g, o) != NULL)
            *VEC_PUSH(set) = open_outage_cause(g, o);
    }
    incident_set_sort(set);
}

bool related_is_preselected(const struct global *g, const struct incident *i,
                            const struct onsets *onsets)
{
    bool has_unanswered = false;

    if (i->system != NULL) {
        const struct site_counts sites = count_system_sites(g, i, onsets);

        return !incident_acked(i) && sites.all > 0 && sites.related == sites.all;
    }
    for (const struct report *r = NULL; (r = firing_index_next_uncovered(i, r)) != NULL;) {
        if (report_is_left_out(r))
            continue;
        if (!is_related_alert(g, r, onsets))
            return false;
        has_unanswered = true;
    }
    return has_unanswered;
}
