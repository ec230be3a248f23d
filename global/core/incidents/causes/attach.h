/* Attaches incidents, the symptoms, to the incident that has caused them. Each symptom keeps its
 * ID, team and alerts. See common/core/escalation/facts/attachments.h for the recorded facts. */
#pragma once

#include "common/base/id_map.h"
#include "global/core/incidents/record/incident.h"

#define ATTACH_INCIDENTS_MAX 500
#define ATTACH_DEFAULT_MS (4 * MS_PER_H)

struct attach_request {
    struct incident *cause;
    struct str user, comment;
    int64_t duration_ms;
    struct id_map causes; /* The result of current_causes before the request. */
};

/* Returns the title by which messages about other incidents refer to this one. */
struct str short_title(const struct incident *i, struct arena *a);

/* Returns why the incident cannot be a cause, such as "is resolved", or NULL. `i` may be NULL. */
const char *cause_obstacle(const struct global *g, const struct incident *i);
/* Returns why the incident cannot be attached to any cause, in the same form. */
const char *symptom_obstacle(const struct global *g, const struct incident *i,
                             const struct id_map *causes);

/* Returns the hashed IDs of the incidents that have open symptoms. The caller clears the map. */
struct id_map current_causes(const struct global *g);

/* Snoozes the symptom, or fails and changes nothing. The outage alarm is only acknowledged.
 * `viewed` is the token of the alerts that the user has seen (firings/viewed_firings.h), or "" for
 * all alerts. */
MUST_CHECK int attach_symptom(struct global *g, const struct attach_request *r, struct incident *i,
                              struct str viewed, struct err *err, struct out *out);
void cause_acknowledge(struct global *g, struct incident *cause, struct str user, struct out *out);
/* Acknowledges the cause if necessary, and records the update that announces its symptoms. */
void attach_finish(struct global *g, const struct attach_request *r, struct out *out);
/* Acknowledges an attached incident, and ends its attachment. */
void attachment_take_back(struct global *g, struct incident *i, struct str user, struct str comment,
                          struct out *out);
