#include "global/core/api/access/schedule_owners.h"

#include "global/core/api/access/authorize.h"
#include "global/core/api/access/sessions.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/config/permissions.h"
#include "global/core/config/schedule.h"

const struct team *schedule_missing_team(const struct global_config *c, const struct schedule *s,
                                         struct subject user, enum role role)
{
    const struct team *first = schedule_next_owner(c, s, NULL);

    for (const struct team *t = first; t != NULL; t = schedule_next_owner(c, s, t)) {
        if (subject_role(c, user, t) >= role)
            return NULL;
    }
    return first;
}

/* Without an `access` section, the users on a schedule may also change its overrides. */
struct str override_denial(const struct global *g, const struct engine_request *r,
                           const struct schedule *s, struct arena *a)
{
    const struct global_config *c = node_config(g);
    const struct team *missing = schedule_missing_team(c, s, request_subject(r), ROLE_RESPONDER);

    if (missing == NULL ||
        (c->access == NULL && schedule_has_member(s, r->who.user, node_now(g).wall_ms,
                                                  zones_of_templates(&node_context(g)->zones))))
        return STR_EMPTY;
    if (c->access != NULL)
        return missing_role_error(c, r->who.user, ROLE_RESPONDER, missing, a);
    return arena_fmt(a,
                     "permission denied: " STR_FMT " is not on schedule " STR_FMT
                     " and is not a member of a team that owns it",
                     STR_ARG(r->who.user), STR_ARG(s->name));
}
