/* Chooses who gets an update about an outage, and by which contact methods. */
#pragma once

#include "common/base/id_map.h"
#include "global/core/incidents/record/incident.h"

struct update_recipient {
    const struct person *person; /* NULL for a shared receiver. */
    const struct receiver *receiver;
    const struct receiver_integration *integration;
    struct str target;
};

struct update_recipients {
    struct update_recipient *v;
    size_t n, cap;
    struct id_map teams; /* See update_recipient_has_team. The caller clears it. */
};

/* Returns each contact method once. The recipients have been paged for one of the incidents since
 * the given time, or are on call for one of their teams. */
struct update_recipients update_recipients_of(const struct global *g,
                                              const struct incident_set *incidents,
                                              int64_t since_wall_ms, struct arena *a);
/* Returns whether the recipient was paged for the team, or is on call for it. */
bool update_recipient_has_team(const struct update_recipients *all,
                               const struct update_recipient *r, const struct team *team);
