/* The role that the client of an authenticated request has at this edge. */
#pragma once

#include "common/core/access/endpoint.h"

/* Returns ROLE_ADMIN if the edge has no roles. */
enum role request_role(const struct engine_request *r);
/* Returns the error message for a client that lacks the role. */
struct str request_role_error(const struct engine_request *r, enum role role, struct arena *a);
/* Returns whether the login is recorded as the creator of a silence. Without a proxy or roles, the
 * client can claim any name, as in Alertmanager. */
bool request_login_is_creator(const struct engine_request *r);
