/* Words an update for each of its recipients, and sends it. */
#pragma once

#include "global/core/incidents/record/incident.h"

/* `text` is what users have written. If `announces` is set, incidents have just been attached. */
void update_message_send(struct global *g, struct incident *cause, struct str text, bool announces,
                         struct out *out);
