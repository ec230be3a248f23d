#include "global/core/incidents/record/site_lists.h"

#include "common/base/vec.h"
#include "global/core/incidents/record/incident.h"

bool site_list_find(const struct site_list *l, struct str site, size_t *ret)
{
    size_t low = 0, high = l->n;

    while (low < high) {
        size_t mid = low + (high - low) / 2;

        if (str_cmp(str_from(l->v[mid]), site) < 0)
            low = mid + 1;
        else
            high = mid;
    }
    *ret = low;
    return low < l->n && str_eq_c(site, l->v[low]);
}

bool site_list_has(const struct site_list *l, struct str site)
{
    size_t at;

    return site_list_find(l, site, &at);
}

bool site_list_add(struct site_list *l, struct str site)
{
    size_t at;

    if (site_list_find(l, site, &at) || l->n >= INCIDENT_SITES_MAX)
        return false;
    (void)VEC_PUSH(l);
    memmove(&l->v[at + 1], &l->v[at], (l->n - 1 - at) * sizeof(char *));
    l->v[at] = xstrndup(site.p, site.n);
    return true;
}

static void add_all(struct site_list *l, const struct site_list *from)
{
    VEC_EACH (from, char *const, site)
        (void)site_list_add(l, str_from(*site));
}

static void clear(struct site_list *l)
{
    VEC_EACH (l, char *, site)
        free(*site);
    VEC_CLEAR(l);
}

const struct site_list *incident_alert_sites(const struct incident *i)
{
    return i->has_alert_sites ? &i->alert_sites : &i->sites;
}

void incident_separate_sites(struct incident *i)
{
    if (!i->has_alert_sites)
        add_all(&i->alert_sites, &i->sites);
    i->has_alert_sites = true;
}

bool incident_add_sites(struct incident *i, struct str reporting, struct str site)
{
    bool is_new;

    if (!str_eq(reporting, site))
        incident_separate_sites(i);
    is_new = site_list_add(&i->sites, reporting);
    return i->has_alert_sites ? site_list_add(&i->alert_sites, site) : is_new;
}

bool incident_add_site(struct incident *i, struct str site)
{
    return incident_add_sites(i, site, site);
}

bool incident_has_reporting_site(const struct incident *i, struct str site)
{
    return site_list_has(&i->sites, site);
}

bool incident_has_alert_site(const struct incident *i, struct str site)
{
    return site_list_has(incident_alert_sites(i), site);
}

void incident_copy_sites(struct incident *i, const struct incident *from)
{
    if (from->has_alert_sites)
        incident_separate_sites(i);
    if (i->has_alert_sites)
        add_all(&i->alert_sites, incident_alert_sites(from));
    add_all(&i->sites, &from->sites);
}

void incident_clear_sites(struct incident *i)
{
    clear(&i->sites);
    clear(&i->alert_sites);
    i->has_alert_sites = false;
}
