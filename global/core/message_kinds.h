/* The table of the kinds of message that a global node sends to receivers. To add a kind, define
 * its struct outbox_kind in a new file and add a row in message_kinds.c. */
#pragma once

struct outbox_kind;

/* Within a step, messages are sent in this order. The list ends with NULL. */
extern const struct outbox_kind *const global_message_kinds[];
