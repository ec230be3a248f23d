/* Lists the kinds of messages that a global node sends to receivers. To add a kind, define its
 * struct outbox_kind in a new file and add an entry in message_kinds.c. */
#pragma once

struct outbox_kind;

/* Within an engine step, messages are sent in this order. The list is terminated by NULL. */
extern const struct outbox_kind *const global_message_kinds[];
