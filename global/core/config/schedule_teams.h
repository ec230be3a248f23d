/* Determines which teams use a schedule, and which teams own it. */
#pragma once

#include "global/core/config/config.h"

/* Returns whether one of the team's own roles, or a step of its policy, names the schedule. */
bool schedule_is_used_by(const struct schedule *s, const struct team *t);
/* Iterates over the owners, starting with `after` NULL. They are the teams of the schedule's own
 * file that have it as a role according to the files. Without any, they are those that name a
 * policy which pages it, or else that file's top team. Neither a team file, an inherited policy nor
 * an edit therefore gains a permission by using a schedule. */
const struct team *schedule_next_owner(const struct global_config *c, const struct schedule *s,
                                       const struct team *after);
/* Adds a note if a team pages the schedule, but has no permissions for it. */
void schedule_note_owners(const struct global_config *c, const struct schedule *s,
                          struct error_list *ret);
