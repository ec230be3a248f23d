/* Determines which teams a login is authorized for. A member of a team (`teams[].members`) is
 * authorized for that team and all of its descendants. If root has no members, a login that no team
 * lists is treated as a member of root. */
#pragma once

#include "global/core/config/config.h"

struct team_login {
    struct str login;
    const struct team *team;
};

struct global_loader;

/* Validates the team's members, and reports problems at `line`. */
void permissions_check_members(struct global_loader *l, const struct team *t, int line);
/* Builds the sorted index of logins. Call it after the team tree is linked. `warnings` may be
 * NULL. */
void permissions_index(struct global_config *c, struct error_list *warnings);

/* Returns whether the login is a member of the team or of one of its ancestors. A login that no
 * team lists is authorized only if root has no members. */
bool login_is_authorized(const struct global_config *c, struct str login, const struct team *t);
/* Returns an array, allocated in the arena and indexed by team, that marks the teams for which the
 * login is authorized. */
const bool *login_authorized_teams(const struct global_config *c, struct str login,
                                   struct arena *a);
