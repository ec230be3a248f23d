/* Words an update for each of its recipients, and sends it. */
#pragma once

#include "global/core/incidents/record/incident.h"

struct update_content {
    struct str text;           /* What users have written. */
    bool announces;            /* Incidents have just been attached. */
    int64_t announced_wall_ms; /* When the cause was last announced before, or 0. */
};

void update_message_send(struct global *g, struct incident *cause, struct update_content c,
                         struct out *out);
