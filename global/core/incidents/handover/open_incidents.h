/* Summarizes the open incidents of the teams that a schedule serves. A schedule serves a team if
 * any step of the team's escalation policy pages the schedule. A summary also has the incidents
 * that were resolved by force and are still firing. */
#pragma once

#include "common/base/arena.h"
#include "common/base/str.h"

#define HANDOVER_LISTED_MAX 10 /* Further incidents are only counted. */

struct global;
struct incident;
struct schedule;
struct team;

/* Set `schedule` and leave the rest zero. The pointers are valid until the incidents or the
 * configuration change. */
struct open_incidents {
    const struct schedule *schedule;
    size_t n, unacknowledged, forced; /* `n` includes the other two. */
    const struct team
        *only_team; /* The owner of all the incidents, or NULL if there are several. */
    /* Sorted by severity, then with unacknowledged incidents first, and then by age. */
    struct listed_incident {
        const struct incident *incident;
        unsigned severity;
        bool answered;
        bool in_outage; /* It is attached or a cause, so it precedes the standing incidents. */
    } listed[HANDOVER_LISTED_MAX];
    size_t listed_n;
};

/* Incidents must be added from the oldest to the newest. */
void open_incidents_add(const struct global *g, struct open_incidents *o, const struct incident *i);
/* Fills in the summaries of `n` schedules in a single pass over the incidents. */
void open_incidents_collect(const struct global *g, struct open_incidents *v, size_t n);
/* Returns a phrase such as "3 open incidents, 1 unacknowledged". */
struct str open_incidents_count(const struct open_incidents *o, struct arena *a);
struct str open_incidents_url(const struct global *g, const struct open_incidents *o,
                              struct arena *a);
/* Returns the list of incidents, with a link to the web interface in its last line. */
struct str open_incidents_text(const struct global *g, const struct open_incidents *o,
                               struct arena *a);
