#include "global/core/incidents/causes/open_outages.h"

#include "common/base/arrays.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/causes/attach.h"
#include "global/core/incidents/record/firing_by_site.h"
#include "global/core/incidents/record/incident_table.h"

#define CAUSES_NAMED_MAX 2

struct open_outages *open_outages_new(void)
{
    return xcalloc(1, sizeof(struct open_outages));
}

void open_outages_free(struct open_outages *o)
{
    arena_free(o->arena);
    free(o);
}

static struct open_outage *outage_of(struct open_outages *all, const struct incident *cause)
{
    struct open_outage *added;

    VEC_EACH (all, struct open_outage, o) {
        if (strcmp(o->cause, cause->id) == 0)
            return o;
    }
    added = ARENA_PUSH(all->arena, all);
    *added = (struct open_outage){.incidents = 0};
    memcpy(added->cause, cause->id, sizeof(added->cause));
    return added;
}

void open_outages_update(struct global *g)
{
    struct open_outages *all = node_modules(g)->open_outages;

    arena_free(all->arena);
    *all = (struct open_outages){.arena = arena_new(0)};
    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        const struct incident *cause = i->facts.resolved ? NULL : attachment_cause(g, i);
        struct open_outage *o;

        if (cause == NULL || i->outage.release_mono_ms != 0)
            continue;
        o = outage_of(all, cause);
        o->incidents++;
        survivors_add_sites(g, i, &o->sites, all->arena);
    }
}

const struct open_outages *open_outages_of(const struct global *g)
{
    return node_modules(g)->open_outages;
}

struct incident *open_outage_cause(const struct global *g, const struct open_outage *o)
{
    struct incident *cause = incident_get(g, str_from(o->cause));

    return cause != NULL && !cause->facts.resolved ? cause : NULL;
}

bool open_outage_shares_site(const struct open_outage *o, const struct incident *i)
{
    for (const struct report *r = NULL; (r = firing_index_next_alert_site(i, r)) != NULL;) {
        if (str_is_among(report_site(r), o->sites.v, o->sites.n))
            return true;
    }
    return false;
}

/* ---- the text for pages ---- */

/* A page is not about an answered host that has been down at the outage's site for days. */
static bool pages_for_site_of(const struct open_outage *o, const struct incident *i)
{
    if (!open_outage_shares_site(o, i))
        return false;
    for (const struct report *r = NULL; (r = firing_index_next_uncovered(i, r)) != NULL;) {
        if (report_is_pageable(r) && str_is_among(report_site(r), o->sites.v, o->sites.n))
            return true;
    }
    return false;
}

/* Returns the cause if it is still active, and the incident pages for an alert that it once
 * covered. */
static const struct incident *former_cause(const struct global *g, const struct incident *i)
{
    const char *id = latest_cause_id(&i->facts);
    const struct incident *cause = id != NULL ? incident_get(g, str_from(id)) : NULL;

    if (cause_obstacle(g, cause) != NULL)
        return NULL;
    for (const struct report *r = NULL; (r = firing_index_next_uncovered(i, r)) != NULL;) {
        VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
            if (ack_is_attachment(a) && report_is_in_set(g, r, &a->firings))
                return outage_start_of(g, cause, a->at_mono_ms).only_old_alerts_fire ? NULL : cause;
        }
    }
    return NULL;
}

struct str open_outages_text(const struct global *g, const struct incident *i, bool names_own_cause,
                             struct arena *a)
{
    const struct incident *named[CAUSES_NAMED_MAX] = {names_own_cause ? NULL : former_cause(g, i)};
    const char *own = names_own_cause || named[0] != NULL ? latest_cause_id(&i->facts) : NULL;
    size_t n = named[0] != NULL;

    VEC_EACH (open_outages_of(g), const struct open_outage, o) {
        const struct incident *cause = open_outage_cause(g, o);

        if (n == CAUSES_NAMED_MAX || cause == NULL || cause == i ||
            (own != NULL && strcmp(own, o->cause) == 0))
            continue;
        if (pages_for_site_of(o, i))
            named[n++] = cause;
    }
    if (n == 0)
        return STR_EMPTY;
    return arena_fmt(a, "Also open at this site: %s%s%s.", short_title(named[0], a).p,
                     n > 1 ? ", " : "", n > 1 ? short_title(named[1], a).p : "");
}
