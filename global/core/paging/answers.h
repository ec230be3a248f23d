/* Decides what an answer to a message is about. A link, a reply and a key press do not identify
 * their page, so they count as answers to the latest page that the recipient got for the incident.
 */
#pragma once

#include "global/core/incident/incident.h"

struct answer_scope {
    /* Why the answer does not apply, such as "was reassigned", or NULL if it applies. */
    const char *outdated;
    int64_t
        seen_wall_ms; /* The answer covers the alerts that had joined by then, or all if it is 0. */
};

/* If the user got no personal page, the pages to shared receivers count. */
struct answer_scope answer_scope(const struct global *g, const struct incident *i, struct str user);
/* Returns why an answer to a digest does not apply to the incident, or NULL if it does. */
const char *answer_to_digest_outdated(const struct global *g, const struct incident *i,
                                      struct str user, int64_t sent_wall_ms);
