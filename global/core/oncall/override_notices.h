/* Notifies people immediately when an override changes their shifts, because a person who does not
 * know that they are on call may miss a page. The node that accepted the change sends the notices
 * (user_notices.h). The user who made the change is not notified. */
#pragma once

#include "global/core/config/schedule.h"

struct global;
struct out;
struct override;

/* Notifies the people affected by the override `o`, which the user `by` has just created or
 * canceled. `before` holds the schedule's overrides before that change. */
void shift_notices_send(struct global *g, const struct override *o,
                        struct schedule_overrides before, struct str by, bool canceled,
                        struct out *out);
