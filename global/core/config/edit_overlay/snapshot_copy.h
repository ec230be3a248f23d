/* Copies the part of a configuration that edits can change. */
#pragma once

#include "global/core/config/config.h"

/* Returns a snapshot with its own users, schedules, policies, teams and files, in which all
 * pointers to those lead to the copies. It keeps a reference to `files`, and has room for
 * `more_policies`. */
struct global_config *snapshot_copy(struct global_config *files, size_t more_policies);
