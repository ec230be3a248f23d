/* Records and replicates user actions on an incident, other than acknowledging and resolving. The
 * actions are adding a note (which edges on standby also accept), escalating to the next step,
 * adding a responder, reassigning to another team or user, attaching, and sending an update.
 *
 * Any node can accept an action, and it is replicated to all nodes.
 *
 * Each node publishes all actions that it knows for an incident in one mirror named "deeds/ID",
 * which is stored and replicated like the incident's own mirror (replication/mirrors.h). A merge
 * combines the actions by ID, and a flag that is set stays set. A full list drops an old action. */
#pragma once

#include "common/base/str.h"
#include "common/core/escalation/facts/requests.h"
#include "global/core/incidents/record/timeline.h"

#include <stdbool.h>
#include <stdint.h>

#define ACTIONS_KEY "deeds/"

struct global;
struct incident;
struct metrics;
struct mirror_kind;
struct out;

extern const struct mirror_kind action_mirror_kind;

/* Returns a number that is unique in this process, for the ID of an action or an
 * acknowledgement. */
uint64_t actions_next_number(struct global *g);

/* Records a new action. The caller sets `what`, `by` and `text`, and this function fills in the ID
 * and the times. If the same user has just taken an identical action, it copies that action to *d
 * and returns false without adding anything. A caller that detects duplicates itself sets the ID.
 */
bool action_record(struct global *g, struct incident *i, struct incident_action *d,
                   struct out *out);

/* Appends the incident's active answers to `d->acks`. */
void action_add_known_answers(const struct incident *i, struct incident_action *d);
/* Copies the incident's current escalation position to the action. */
void action_set_position(const struct incident *i, struct incident_action *d);
/* Returns the timeline entry that describes the action. */
struct timeline_event action_timeline_entry(const struct incident_action *d, struct arena *a);

/* Publishes the mirror with the incident's actions. Call it after the incident has changed. */
void actions_publish(struct global *g, const struct incident *i, struct out *out);
/* Merges the actions from mirrors that arrived before the incident existed on this node. */
void actions_merge_mirrors(struct global *g, struct incident *i, struct out *out);
void actions_forget(struct global *g, const struct incident *i, struct out *out);

/* Returns whether the action is stored on this node's disk and published. Another node that asks
 * for a confirmation of the action waits for this. */
bool action_is_stored(const struct global *g, const struct incident *i, struct str id);

void actions_metrics(const struct global *g, struct metrics *m);
