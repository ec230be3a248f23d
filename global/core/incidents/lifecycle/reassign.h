/* Changes the owner of an incident, after a configuration change or at a user's request. The
 * incident always keeps its ID and its dedup key.
 *
 * The owner is replicated with a change counter, which takes precedence over the escalation
 * position in a merge. After a configuration change, the paging node changes the owner once all
 * live global nodes have the same ownership configuration. An acknowledged incident stays
 * acknowledged. The new team's policy either restarts or continues from the current position (see
 * decide_new_team_restarts).
 *
 * If a user reassigns the incident to another team, it stays with that team for as long as the team
 * exists, and that team's policy starts as if no one had been notified. Reassigning it to a user
 * keeps the team.
 *
 * A new configuration may give the incident's alerts a different dedup key. While the incident is
 * open or can reopen, each node links that key to the incident, starting with its own reload. */
#pragma once

#include "common/base/str.h"

struct arena;
struct global;
struct incident;
struct out;
struct owners;

struct owners *owners_new(void);

/* Links the dedup keys that the incident's alerts have under the current configuration to the
 * incident. */
void owner_link_keys(struct global *g, struct incident *i, struct out *out);
/* Changes the owner if the configuration assigns the incident to another team. Only the paging node
 * does this, and only once all live nodes agree on the configuration. */
void owner_review(struct global *g, struct incident *i, struct out *out);
/* Runs owner_review for all incidents after a configuration change, once the live nodes agree on
 * the configuration. Returns the next wake-up time. */
int64_t owners_step(struct global *g, struct out *out);
/* Returns until when the next step waits because the incident is about to move to another team, or
 * 0. */
int64_t owner_decided_mono(const struct global *g, const struct incident *i);
/* Reassign the incident to a team or to a user, at a user's request. The caller revokes the
 * acks. */
void owner_reassign_to_team(struct global *g, struct incident *i, struct str team, struct out *out);
void owner_reassign_to_user(struct global *g, struct incident *i, struct str user, struct out *out);
/* Applies the effects of a change of the owner that has been recorded or merged. */
void owner_changed(struct global *g, struct incident *i, struct str previous_team, struct out *out);
/* Returns a sentence that explains why the current team owns the incident, or why it should not
 * anymore. The string is static or allocated in the arena. */
struct str owner_reason(const struct global *g, const struct incident *i, struct arena *a);
/* Updates the silences of the incident's alerts, which depend on the team that holds it. */
void owner_apply_silences(const struct global *g, struct incident *i);
