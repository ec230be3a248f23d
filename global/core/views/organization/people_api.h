/* Serves the directory of people, with each user's teams, schedules and visible contacts. */
#pragma once

#include "common/core/engine/engine.h"

struct global;
struct global_config;
struct json_writer;
struct person;

/* Returns whether the client has logged in, as opposed to using a token or the link in a page. */
bool request_has_login(const struct engine_request *r);
/* Returns the user in a path below /api/v1/users. If there is none, responds with 404. */
const struct person *people_find_in_path(const struct global *g, const struct engine_request *r,
                                         struct out *out);
/* Writes the member "teams", which lists the teams of which the login is a member. */
void people_put_teams(struct json_writer *w, const struct global_config *c, struct str login);

/* Handles GET /api/v1/users. */
void people_list(struct global *g, const struct engine_request *r, struct out *out);
/* Handles GET /api/v1/users/NAME. */
void people_show(struct global *g, const struct engine_request *r, struct out *out);
/* Handles GET /api/v1/full-names. */
void people_list_full_names(struct global *g, const struct engine_request *r, struct out *out);
