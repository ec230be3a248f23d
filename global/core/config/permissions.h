/* Who belongs to a team (`teams[].members`), and so may speak for it and for those below it. While
 * root has no members, a login that no team lists is root's. */
#pragma once

#include "global/core/config/config.h"

struct team_login {
    struct str login;
    const struct team *team;
};

struct global_loader;

void authority_load(struct global_loader *l); /* once teams are linked */

/* Is the login a member of the team, or of one above it? */
bool authority_over(const struct global_config *c, struct str login, const struct team *t);
/* The same of all teams, by index; in the arena. */
const bool *authority_teams(const struct global_config *c, struct str login, struct arena *a);
