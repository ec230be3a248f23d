/* Keeps a new user from inheriting the edits and the calendar URL of an earlier user with the same
 * name. Each node remembers the users that its files have defined. If one has been absent for
 * DEPARTURE_MS, the node records the departure in the table of edits. A shorter absence changes
 * nothing, because it is usually an error in a file or a move between files. */
#pragma once

#include "common/core/engine/engine.h"

#define DEPARTURE_MS MS_PER_H
#define KNOWN_USER_ROW_PREFIX "known-user/"

struct global;
struct json_view;

struct departed_users *departed_users_new(void);
void departed_users_free(struct global *g);
MUST_CHECK bool departed_users_restore(struct global *g, struct str row_key,
                                       const struct json_view *o);
/* Returns the next wake-up time. */
int64_t departed_users_run(struct global *g, struct out *out);
/* Returns whether the files have recently lost a user whose name collides with the login. */
bool departed_users_include(const struct global *g, struct str login);
