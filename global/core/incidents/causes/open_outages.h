/* Lists the causes that have attached incidents, for pages and views. Finding them takes a pass
 * over all open incidents, so the list is kept between the reviews of the attachments (watch.h). */
#pragma once

#include "global/core/incidents/causes/survivors.h"

struct open_outage {
    char cause[INCIDENT_ID_N + 1];
    size_t incidents;        /* The number of open incidents that are attached. */
    struct site_names sites; /* Where their survivors are firing. */
};

struct open_outages {
    struct open_outage *v;
    size_t n, cap;
    struct arena *arena;
};

struct open_outages *open_outages_new(void);
void open_outages_free(struct open_outages *o);
void open_outages_update(struct global *g);

const struct open_outages *open_outages_of(const struct global *g);
/* Returns the outage's cause, or NULL if it has resolved since the last update. */
struct incident *open_outage_cause(const struct global *g, const struct open_outage *o);
/* Returns whether an alert of the incident is firing at one of the outage's sites. */
bool open_outage_shares_site(const struct open_outage *o, const struct incident *i);
/* Returns "Also open at this site: ..." for a page about the incident, or "". If `names_own_cause`
 * is set, the page already names the cause to which the incident is or was attached. */
struct str open_outages_text(const struct global *g, const struct incident *i, bool names_own_cause,
                             struct arena *a);
