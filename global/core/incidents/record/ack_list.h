/* Helpers for an incident's acknowledgements. lifecycle/acknowledge.h applies their effects. */
#pragma once

#include "common/base/str.h"

struct ack;
struct global;
struct incident;
struct out;

const struct ack *ack_find(const struct incident *i, struct str id);
/* Returns an ack that is not recorded yet. The caller completes it and passes it to ack_record. */
struct ack ack_new(struct str id, struct str user, int64_t at_wall_ms, struct str comment);
/* Records and clears `a`. Returns the recorded ack, or NULL if the ID is invalid, or if the list is
 * full and all of its acks are newer. */
const struct ack *ack_record(const struct global *g, struct incident *i, struct ack *a);
/* Adds a new ack to the ledger. `cause` is its origin. */
void ack_log(const struct incident *i, const struct ack *a, const char *cause, struct out *out);
/* Notes which acks come from configured users, so that removing a user can end them. */
void acks_note_users(const struct global *g, struct incident *i);
/* Replaces *to with a copy of a user's comment, truncated to MIRROR_COMMENT_MAX bytes, or with NULL
 * if the comment is empty. Frees the previous string. */
void comment_set(char **to, struct str comment);

/* Returns the user of the last ack that has not ended, or "". */
struct str ack_last_user(const struct incident *i);
/* Returns the snooze that ends next, or NULL. See ack_list_next_snooze. */
const struct ack *ack_current_snooze(const struct incident *i);
/* Returns the same snooze for a message, or NULL if some firings are only acknowledged. */
const struct ack *ack_announced_snooze(const struct incident *i);
/* Returns when the snooze ends, by this node's wall clock. */
int64_t ack_snooze_end_wall_ms(const struct global *g, const struct ack *snooze);
