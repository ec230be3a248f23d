/* An incident's two lists of sites (R18). The reporting sites determine paging duty and the
 * destinations of its mirror. People see and match the sites that its alerts are about. */
#pragma once

#include "common/base/str.h"

#define INCIDENT_SITES_MAX 4096

struct incident;

struct site_list {
    char **v; /* Sorted. */
    size_t n, cap;
};

/* Returns whether the site is in the list. Sets *ret to its index, or to the index at which to
 * insert it. */
bool site_list_find(const struct site_list *l, struct str site, size_t *ret);
bool site_list_has(const struct site_list *l, struct str site);
/* Returns false if the site is already listed or the list is full. */
bool site_list_add(struct site_list *l, struct str site);

/* Returns the sites that the incident's alerts are about. */
const struct site_list *incident_alert_sites(const struct incident *i);
/* Gives the incident a separate list of its alerts' sites, which begins with its reporting sites.
 */
void incident_separate_sites(struct incident *i);
/* Adds both sites of an alert. Returns whether `site` is new among the alerts' sites. */
bool incident_add_sites(struct incident *i, struct str reporting, struct str site);
/* Adds a site that reports only for itself. */
bool incident_add_site(struct incident *i, struct str site);
bool incident_has_reporting_site(const struct incident *i, struct str site);
bool incident_has_alert_site(const struct incident *i, struct str site);
/* Adds the sites of both lists of another incident. */
void incident_copy_sites(struct incident *i, const struct incident *from);
void incident_clear_sites(struct incident *i);
