#include "global/core/incidents/causes/related.h"

#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "global/core/incidents/causes/outage_alarm.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"

/* Both lists of sites are sorted. */
static bool share_site(const struct incident *a, const struct incident *b)
{
    for (size_t n = 0, k = 0; n < a->sites.n && k < b->sites.n;) {
        int order = strcmp(a->sites.v[n], b->sites.v[k]);

        if (order == 0)
            return true;
        n += order < 0;
        k += order > 0;
    }
    return false;
}

static bool coincide(const struct incident *a, const struct incident *b)
{
    return llabs(a->opened_wall_ms - b->opened_wall_ms) <= OUTAGE_WINDOW_MS && share_site(a, b);
}

struct incident_set related_incidents(const struct global *g, const struct incident *of)
{
    struct incident_set set = {.n = 0};

    for (struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        if (!i->facts.resolved && (i == of || coincide(i, of) || is_attached_to(&i->facts, of->id)))
            *VEC_PUSH(&set) = i;
    }
    if (system_alert_is_outage(of->system) && !of->facts.resolved) {
        outage_alarm_add_incidents(g, of, &set);
        incident_set_sort(&set);
    }
    return set;
}

void related_add_causes(const struct global *g, struct incident_set *set)
{
    for (size_t n = set->n; n-- > 0;) {
        const struct incident_action *d = attachment_of(&set->v[n]->facts);
        struct incident *cause = d != NULL ? incident_get(g, str_from(d->name)) : NULL;

        if (cause != NULL && !cause->facts.resolved)
            *VEC_PUSH(set) = cause;
    }
    incident_set_sort(set);
}
