/* Explains why a page is sent, if its reason code has several causes or a user has asked for it. */
#pragma once

#include "common/base/arena.h"

struct global;
struct incident;
struct incident_action;
struct reason;

/* Returns a sentence such as "Ann escalated this incident.", or "" if the reason code is enough.
 * `d` is the request that caused the page, or NULL.
 */
struct str page_cause(const struct global *g, const struct incident *i, const struct reason *reason,
                      const struct incident_action *d, struct arena *a);
/* The same for a line of a digest, which explains only the incident's part in an outage. */
struct str page_cause_in_digest(const struct global *g, const struct incident *i,
                                const struct reason *reason, struct arena *a);
/* Returns whether that sentence names the incident's current or latest cause, if it has one. */
bool page_cause_names_attachment(const struct incident *i, const struct reason *reason);
