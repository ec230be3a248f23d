/* Chooses the people and channels that get an update, and their contact methods. */
#pragma once

#include "global/core/incidents/record/incident.h"

struct user_notice_content;

/* Sends the notice once to each recipient of the incidents' pages. With `includes_on_call`, it also
 * goes to the first step of each team that has not been paged for any of them. */
void update_deliver(struct global *g, const struct user_notice_content *notice,
                    const struct incident_set *incidents, bool includes_on_call, struct out *out);
