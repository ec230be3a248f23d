/* Decides whether an acknowledgement from standby stops a team's escalation. Standby knows no teams
 * or users, so one of its incidents can span several teams, and its steps can name a former user.
 */
#pragma once

#include "common/base/str.h"

struct arena;
struct global;
struct report;
struct out;
struct standby_report;
struct team;

bool standby_user_is_member(const struct global *g, const struct team *team, struct str user,
                            struct arena *a);
/* Returns whether the acknowledgement in the standby report `d` applies to the incident of
 * `report`. If it does not, the reason is added to the incident's timeline. */
bool standby_ack_applies(struct global *g, const struct report *report,
                         const struct standby_report *d, struct out *out);
/* R4: returns whether that result may depend on another team's alerts that are still in transit. */
bool standby_ack_awaits_backlog(const struct global *g, const struct report *report,
                                const struct standby_report *d, struct arena *a);

struct ack;
struct incident;
bool standby_ack_was_ignored(const struct incident *i, const struct ack *a);
