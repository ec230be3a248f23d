/* The name of a user in text that people read. IDs, logs and API fields use the user name. */
#pragma once

#include "global/core/config/config.h"

static inline struct str person_display_name(const struct person *p)
{
    return p->user.full_name.n > 0 ? p->user.full_name : p->user.name;
}

/* Returns the user's full name, or `name` itself if there is no such user or full name. */
static inline struct str user_display_name(const struct global_config *c, struct str name)
{
    const struct person *p = global_config_find_user(c, name);

    return p != NULL ? person_display_name(p) : name;
}
