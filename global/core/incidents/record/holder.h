/* Says who holds an incident under the current configuration. A team always does. It may have an
 * assignee, who is paged first whenever the escalation starts. */
#pragma once

#include "common/core/model/labels.h"
#include "global/core/incidents/record/incident.h"

struct holder {
    const struct team *team;
    /* The assignee is a user, or the schedule of a manual incident. Both are NULL if there is none.
     */
    const struct person *user;
    const struct schedule *schedule;
};

struct holder incident_holder(const struct global *g, const struct incident *i);
bool incident_has_assignee(const struct global *g, const struct incident *i);
/* Returns the holding team if a user has chosen it, and NULL if the alerts' labels decide. `i` may
 * be NULL. */
const struct team *incident_assigned_team(const struct global *g, const struct incident *i);
/* Returns the team whose silences apply to an alert of the incident. `i` may be NULL. */
const struct team *incident_team_for(const struct global *g, const struct incident *i,
                                     struct labels alert);
