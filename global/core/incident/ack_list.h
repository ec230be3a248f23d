/* Maintains an incident's list of acknowledgements. These functions change only the list. The
 * effects on paging are applied by lifecycle/acknowledge.h and paging/ack_revoke.h. */
#pragma once

#include "common/base/str.h"

struct ack;
struct global;
struct incident;

struct ack *ack_find(struct incident *i, struct str id);
/* Adds an ack to the incident. Returns NULL if the ID is empty or too long, or if the list is full
 * and all of its acks are newer. */
struct ack *ack_add(const struct global *g, struct incident *i, struct str id, struct str user,
                    int64_t at_wall_ms);
/* Compares an ack, given by its time and ID, with `b`. Returns a negative value if it is older than
 * `b` and a positive value if it is newer. The order is the same on all nodes. */
int ack_cmp(int64_t at_wall_ms, struct str id, const struct ack *b);
/* Replaces *to with a copy of a user's comment, truncated to MIRROR_COMMENT_MAX bytes, or with NULL
 * if the comment is empty. Frees the previous string. */
void comment_set(char **to, struct str comment);

/* Returns the snooze that determines when the incident's acks end, or NULL if there is none. This
 * is the newest active snooze, unless an active ack was given after its end. */
const struct ack *ack_current_snooze(const struct incident *i);
/* Returns when the snooze ends, by this node's wall clock. */
int64_t ack_snooze_end_wall_ms(const struct global *g, const struct ack *snooze);
