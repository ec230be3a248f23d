/* Resolves the standby steps to their recipients. A fixed recipient is a receiver whose address is
 * in the edge's files. The other recipients are users from the roster, each with a receiver.
 *
 * The results borrow from the configuration and the roster, so they are valid for one engine step.
 */
#pragma once

#include "common/core/roster/roster.h"
#include "edge/core/config/config.h"

struct edge;

struct standby_recipient {
    /* The name in facts, outboxes and logs: RECEIVER if fixed, and otherwise USER/RECEIVER. */
    struct str target;
    const struct receiver *receiver;
    struct str user; /* The only person who reads the messages, or "". */
    /* These members are NULL for a fixed recipient. */
    const struct user *person;
    const struct roster_target *from;
};

struct standby_recipients {
    struct standby_recipient *v;
    size_t n, cap;
    size_t step;
};

/* Returns the people whom the step can reach at that time. There may be none. */
struct standby_recipients standby_recipients_of(const struct edge *e, size_t step, int64_t wall_ms,
                                                struct arena *a);
/* Returns the recipients of the first step from `step` on that has any, wrapping around. There is
 * always such a step, because the configuration requires a fixed recipient. */
struct standby_recipients standby_recipients_from(const struct edge *e, size_t step,
                                                  int64_t wall_ms, struct arena *a);
/* Returns everyone whom the steps can reach at any time. */
struct standby_recipients standby_recipients_all(const struct edge *e, struct arena *a);
/* Returns false if the target's receiver has left the steps, or its user has left the roster. */
bool standby_recipient_find(const struct edge *e, struct str target, struct standby_recipient *ret);
/* Returns the recipient of an outbox entry, which may also be a receiver outside the steps. Its
 * receiver is NULL if it no longer exists. */
struct standby_recipient edge_entry_recipient(const struct edge *e, struct str entry);

/* Returns whether the recipient has the contacts for one of the receiver's integrations. */
bool standby_recipient_suits(const struct standby_recipient *r,
                             const struct receiver_integration *to);
/* Returns a copy that borrows only from the configuration. */
struct standby_recipient standby_recipient_copy(const struct standby_recipient *r, struct arena *a);

/* Returns the names of the target's users at that time, whether or not they can be reached. */
struct roster_shift roster_target_users(const struct roster *r, const struct roster_target *t,
                                        int64_t wall_ms);
/* Returns a contact key that the user lacks, or "" if any integration can reach the user. */
struct str roster_target_missing_contact(const struct roster_target *t, const struct user *u);

/* Returns the `user` of a fixed recipient, or "". */
struct str standby_receiver_user(const struct standby_config *c, struct str receiver);
/* Returns whether the name is the `user` of a fixed recipient, or is in the roster. */
bool standby_knows_user(const struct edge *e, struct str user);
