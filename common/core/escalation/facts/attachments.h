/* An attachment is a snooze and an ACTION_ATTACHED, which refers to that snooze and names the
 * cause. `decide` and the edges see only an ordinary snooze. The action is replicated separately,
 * so the answers that attaching adds are recognized by their IDs. */
#pragma once

#include "common/core/escalation/facts/facts.h"

#define ATTACHMENT_ID_PREFIX "attach" /* The snooze of a symptom. */
#define CAUSE_ID_PREFIX "cause"    /* The acknowledgement of the cause, or of the outage alarm. */
#define TAKE_BACK_ID_PREFIX "back" /* The acknowledgement that has ended an attachment. */
/* Shown in place of a user when the release of an attachment unacknowledges an incident. */
#define ATTACHMENT_ACTOR "attachment"
/* The same for a further outage that unacknowledges TocsinOutageAcrossTeams. */
#define OUTAGE_ALARM_ACTOR "outage_alarm"

bool ack_is_attachment(const struct ack *a);
/* Returns whether the answer has one of the first two prefixes. */
bool ack_is_from_attaching(const struct ack *a);

/* Returns the snooze of the newest active attachment, or NULL if the incident is not attached. */
const struct ack *attachment_snooze(const struct incident_facts *f);
/* Returns the action for that snooze, or NULL. Its `name` and `text` are the cause's ID and title.
 */
const struct incident_action *attachment_of(const struct incident_facts *f);
/* Returns whether `d`, which need not be recorded yet, is that action. */
bool action_is_attachment(const struct incident_facts *f, const struct incident_action *d);
bool is_attached_to(const struct incident_facts *f, const char *cause);
/* Returns the ID of the incident's latest cause, even after a release. Returns NULL if the incident
 * was never attached, or was taken back. */
const char *latest_cause_id(const struct incident_facts *f);
/* Returns the last action that attached the incident, even if it has ended, or NULL. */
const struct incident_action *latest_attachment(const struct incident_facts *f);
