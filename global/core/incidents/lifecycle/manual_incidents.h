/* Opens manual incidents, which a user creates to page a team, a schedule or a user.
 *
 * A manual incident is a system incident (incidents/record/system_alert.h) with the labels of
 * config/manual_labels.h. It needs no paging duty, and it stays open until a user resolves it.
 * Other nodes cannot observe its cause, so its mirror also contains its title and its alert. A node
 * that lacks the incident creates it from the same mirror that reports its acknowledgements and its
 * resolution.
 *
 * An incident for a user or a schedule starts at the position before the first step, with an action
 * that assigns it to the recipient. The owning team's policy follows after
 * the delay of its first step. Every node derives the same position and the same action, so it does
 * not matter how many nodes accept a repeated request. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_arena_tree.h"

/* A node rejects new manual incidents while it has this many open. Replication ignores the
 * limit. */
#define MANUAL_OPEN_MAX 1000

struct dedup;
struct global;
struct incident;
struct manual_request;
struct metrics;
struct out;

/* Returns the incident that the same request has created before, or NULL. It may be resolved. */
struct incident *manual_incident_find(const struct global *g, const struct manual_request *r);
struct incident *manual_incident_create(struct global *g, const struct manual_request *r,
                                        struct out *out);

/* Write and read the `manual` field of the incident's mirror. If the field is missing or invalid,
 * remote->system stays NULL. */
void manual_incident_write_mirrored(struct json_writer *w, const struct incident *i);
void manual_incident_read_mirrored(const struct json_view *o, struct arena *a,
                                   struct incident *remote);
/* Creates the open manual incident that `remote` describes. The caller then merges the mirrors.
 * Returns NULL if `remote` is resolved, or if this node has had that generation before. */
struct incident *manual_incident_adopt(struct global *g, struct dedup *d,
                                       const struct incident *remote, struct out *out);

size_t manual_incidents_open_count(const struct global *g);
void manual_incidents_metrics(const struct global *g, struct metrics *m);
