/* Decides whether an identified user has the permission that an endpoint requires. Handlers narrow
 * PERMISSION_OWN_TEAM further if the teams depend on the request body or on a schedule, and use
 * missing_role_error for their responses. */
#pragma once

#include "common/core/access/endpoint.h"

struct global;
struct global_config;
struct team;

/* Returns whether the request is allowed. If it is not, responds with 403. */
bool authorize(struct global *g, const struct endpoint_match *m, const struct engine_request *r,
               struct out *out);
/* Works like authorize, but does not respond. */
bool is_authorized(struct global *g, const struct endpoint_match *m, const struct engine_request *r,
                   struct arena *a);
/* Returns the error message if the user's roles do not allow the endpoint, and otherwise "". */
struct str request_denial(struct global *g, const struct endpoint_match *m,
                          const struct engine_request *r, struct arena *a);

/* Returns the error message for a user who lacks the role for the team, or for any team if `t` is
 * NULL. The message says who can grant the role. */
struct str missing_role_error(const struct global_config *c, struct str user, enum role role,
                              const struct team *t, struct arena *a);
