/* Writes the members that several API responses of a global node have. */
#pragma once

#include "common/core/api/response.h"

struct global;

/* Writes this node's name, and the names and URLs of all global nodes, so that a client can query
 * the other nodes too. */
void response_put_globals(struct json_writer *w, const struct global *g);
/* Writes the reason why the user may not send a request to the endpoint, if there is one. */
void response_put_denial(struct json_writer *w, struct global *g, const struct engine_request *r,
                         const char *key, const char *method, struct str path, struct arena *a);
