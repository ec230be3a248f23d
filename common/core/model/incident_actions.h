/* The actions that a user can take on an incident. The table drives the global tier's routes,
 * permissions and audit log, the bulk actions, the links in pages, and the texts of tocsinctl.
 *
 * To add an action, follow "Add an incident action" in docs/HACKING.md. */
#pragma once

#include "common/base/str.h"

/* The columns are the last segment of the path, the permission, the name in the audit log, and then
 * the other members of struct incident_verb. */
/* clang-format off */
#define INCIDENT_ACTIONS(ACTION) \
    ACTION(ack, RESPOND, "incident.ack", true, "triggered", "acknowledged", "Acknowledge") \
    ACTION(snooze, RESPOND, "incident.snooze", true, NULL, "snoozed", "Snooze") \
    ACTION(unack, RESPOND, "incident.unack", false, "acknowledged", "unacknowledged", "Unacknowledge") \
    ACTION(takeback, RESPOND, "incident.take_back", false, NULL, "taken back from its cause", "Take back") \
    ACTION(resolve, OWN_TEAM, "incident.resolve", false, NULL, "resolved", "Resolve") \
    ACTION(note, RESPOND, "incident.note", true, NULL, "note added", "Add this note to") \
    ACTION(escalate, RESPOND, "incident.escalate", true, NULL, "escalated to the next step", "Escalate") \
    ACTION(responders, RESPOND, "incident.add_responder", false, NULL, "responder added", "Add this responder to") \
    ACTION(reassign, OWN_TEAM, "incident.reassign", false, NULL, "reassigned", "Reassign")
/* clang-format on */

struct incident_verb {
    const char *name, *audit;
    bool by_link;           /* The key in the link of a page allows the action. */
    const char *bulk_state; /* The state that a bulk action selects, or NULL for all open ones. */
    const char *done, *question; /* The result and the confirmation prompt in tocsinctl. */
};

/* The last entry has no name. */
extern const struct incident_verb incident_verbs[];

/* Returns NULL if there is no such action. */
const struct incident_verb *incident_verb_find(struct str name);
