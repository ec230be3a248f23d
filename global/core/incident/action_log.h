/* Records and replicates user actions on an incident, other than acknowledging and resolving. The
 * actions are adding a note (which edges on standby also accept), escalating to the next step,
 * adding a responder, and reassigning to another team or user.
 *
 * Any node can accept an action, and it is replicated to all nodes. An action is immutable, except
 * for its flags `paged`, `announced` and `answered`.
 *
 * Each node publishes all actions that it knows for an incident in one mirror named "deeds/ID",
 * which is stored and replicated like the incident's own mirror (replication/mirrors.h). Merging
 * two such mirrors takes the union of their actions. */
#pragma once

#include "common/base/str.h"
#include "global/core/incident/timeline.h"

#include <stdbool.h>
#include <stdint.h>

#define ACTIONS_KEY "deeds/"
/* Maximum number of actions per incident. Older actions are dropped, but stay in the timeline. */
#define INCIDENT_ACTIONS_MAX 40
/* Maximum bytes in an action's text. Edges apply the same limit to notes. */
#define ACTION_TEXT_MAX 1000
/* Number of leading characters of an ack's ID that an action stores in `acks`. */
#define ACTION_ACK_ID_N 16

struct global;
struct incident;
struct metrics;
struct mirror_kind;
struct out;

enum incident_action_kind {
    ACTION_NOTE,
    ACTION_ESCALATED,
    ACTION_RESPONDER,
    ACTION_REASSIGNED,
    ACTION_KINDS
};

struct incident_action {
    char id[17];
    char what[16]; /* Name of the action's kind, as returned by action_kind_name. */
    char by[129], text[ACTION_TEXT_MAX + 1];
    int64_t at_wall_ms;
    int64_t received_mono_ms; /* When this process accepted or received the action. */
    struct {
        unsigned lap, phase, round;
        int step;
    } at; /* Escalation position when the action was taken. ACTION_ESCALATED and ACTION_REASSIGNED
             affect only the step that follows this position. */

    /* The remaining members describe whom to page for ACTION_RESPONDER and ACTION_REASSIGNED. See
     * paging/responders.h. */
    char target_kind[9]; /* What `name` refers to: "user", "schedule" or "team". */
    char name[129];
    unsigned n;
    bool paged; /* The paging node has scheduled the pages for the requested people. */
    /* A node other than the paging node has scheduled the pages, so that a paging node that runs an
     * older version receives them in the incident's mirror. */
    bool announced;
    bool answered;   /* One of the requested people has acknowledged. */
    bool outranks;   /* The policy ignores suppressions until the request is answered. */
    bool urgent;     /* The incident has high urgency from now on. */
    bool begins_run; /* False for the assignment of an older release, whose run has continued. */
    char recipients[256]; /* Who is paged first, for the response. It is not replicated. */
    char acks[64 * ACTION_ACK_ID_N + 1];
};

struct incident_actions { /* Sorted from oldest to newest. */
    struct incident_action *v;
    size_t n, cap;
};

extern const struct mirror_kind action_mirror_kind;

/* Returns a number that is unique in this process, for the ID of an action or an
 * acknowledgement. */
uint64_t actions_next_number(struct global *g);

const char *action_kind_name(enum incident_action_kind kind);
/* Returns the action with this ID, or NULL. */
const struct incident_action *action_find(const struct incident *i, struct str id);

/* Records a new action. The caller sets `what`, `by` and `text`, and this function fills in the ID
 * and the times. If the same user has just taken an identical action, it copies that action to *d
 * and returns false without adding anything. A caller that detects duplicates itself sets the ID.
 */
bool action_record(struct global *g, struct incident *i, struct incident_action *d,
                   struct out *out);

/* Adds a complete action that every node derives in the same way. It gets no timeline entry, and
 * does not count in the metrics. */
void action_add_derived(struct incident *i, const struct incident_action *d);

/* Copies the incident's current escalation position to the action. */
void action_set_position(const struct incident *i, struct incident_action *d);
bool action_is(const struct incident_action *d, enum incident_action_kind kind);
/* Returns the timeline entry that describes the action. */
struct timeline_event action_timeline_entry(const struct incident_action *d, struct arena *a);

/* Returns the latest action that changes when the next escalation step is due, or NULL. An
 * escalation makes the step due immediately, and an assignment to a user or a schedule postpones
 * it. */
const struct incident_action *actions_step_override(const struct incident *i);
/* Returns the latest escalation or reassignment, or NULL. */
const struct incident_action *actions_last_request(const struct incident *i);
/* Returns whether the action is a request that no one has answered and no reassignment has
 * replaced. */
bool action_is_open(const struct incident *i, const struct incident_action *d);

/* Publishes the mirror with the incident's actions. Call it after the incident has changed. */
void actions_publish(struct global *g, const struct incident *i, struct out *out);
/* Merges the actions from mirrors that arrived before the incident existed on this node. */
void actions_merge_mirrors(struct global *g, struct incident *i, struct out *out);
void actions_forget(struct global *g, const struct incident *i, struct out *out);

/* Returns whether the action is stored on this node's disk and published. Another node that asks
 * for a confirmation of the action waits for this. */
bool action_is_stored(const struct global *g, const struct incident *i, struct str id);

void actions_metrics(const struct global *g, struct metrics *m);
