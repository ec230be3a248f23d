/* The owner of an incident follows the configuration. Its id and its keys stay for life; the owner
 * is a register with a counter, ordered before the position, which the node that pages changes once
 * all live global nodes find owners by the same configuration. It keeps its ack; without one the
 * new team's first step is due.
 *
 * Somebody may give it to another team. Then it stays there while there is such a team, and that
 * one's policy begins as if nobody had been notified. Or to a user: the team stays, and so does the
 * position.
 *
 * While it is open, the key that its alerts have by the new configuration leads to it, on every
 * node and from that node's own reload on. */
#pragma once

#include "common/base/str.h"

struct arena;
struct global;
struct incident;
struct out;
struct owners;

struct owners *owners_new(void);
void owners_free(struct global *g);

/* Its alerts have other keys by the present configuration: those lead to it. */
void owner_link(struct global *g, struct incident *i, struct out *out);
/* Has another team become the owner? No-op while that is not this node's to decide. */
void owner_review(struct global *g, struct incident *i, struct out *out);
/* The same for all open incidents, after a change of the configuration, once the live nodes agree;
 * the next wake-up. */
int64_t owners_step(struct global *g, struct out *out);
/* Call it after a reload, so that owners_step checks the other nodes immediately. */
void owners_on_config(struct global *g);
/* Somebody gives it to a team, or to a user. Acks end. */
void owner_give_team(struct global *g, struct incident *i, struct str team, struct out *out);
void owner_give_user(struct global *g, struct incident *i, struct str user, struct out *out);
/* Another node tells of an owner. False: that is no news, or the position stays. */
bool owner_merge(struct global *g, struct incident *i, const struct incident *said,
                 struct out *out);
/* Why the team that it has is the owner, or is no longer; in the arena. */
struct str owner_reason(const struct global *g, const struct incident *i, struct arena *a);
