#include "edge/core/node/request_role.h"

#include "common/core/access/local_logins.h"

enum role request_role(const struct engine_request *r)
{
    if (r->local == NULL || r->local->access == NULL)
        return ROLE_ADMIN;
    return r->who.token != NULL ? r->who.token->role
                                : edge_access_role(r->local->access, r->who.user);
}

struct str request_role_error(const struct engine_request *r, enum role role, struct arena *a)
{
    return arena_fmt(a,
                     "permission denied: " STR_FMT " needs the %s role; an operator of this "
                     "edge can grant it under \"access\" in the web configuration file",
                     STR_ARG(r->who.user), role_name(role));
}

bool request_login_is_creator(const struct engine_request *r)
{
    return r->who.by == LOGIN_PROXY || (r->local != NULL && r->local->access != NULL);
}
