/* The optional features that a node reports to its peers. A set of them is a bit mask. In JSON,
 * each one is a boolean member, and a node ignores the members that it does not know. */
#pragma once

enum capability {
    CAN_SNOOZE = 1,
    CAN_SHORT_LEASE = 2,
    CAN_MANUAL_INCIDENTS = 4,
    CAN_OUTRANK = 8, /* A request outranks suppressions, and can raise the urgency. */
    CAN_PROBE = 16,  /* The node takes part in status checks. */
    CAN_LINK_PAGE = 32,
    CAN_ABRIDGED_MIRRORS = 64,
    CAN_MESSAGE_LINKS = 128, /* The node accepts link keys that name their message. */
    CAN_PARTIAL_MIRRORS = 256,
    CAN_LEAVE_SUPPRESSED = 512, /* Suppressed alerts do not keep an incident open (M9). */
    CAN_EDITS = 1024,
    CAN_SNAPSHOTS = 2048, /* The edge shares its local alerts and silences. */
    CAN_ATTACH = 4096,
    CAN_KEEP_ATTACHED = 8192, /* An acknowledgement does not end an attachment (R13). */
    CAN_PEOPLE = 16384, /* The node applies recorded people, memberships, locks and passwords. */
};

struct json_view;
struct json_writer;

void capabilities_write(struct json_writer *w, unsigned set);
unsigned capabilities_read(const struct json_view *o);
