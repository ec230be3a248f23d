/* Copies a user for a message that may outlive the user's source. */
#pragma once

#include "common/core/model/user.h"

/* Returns a deep copy, or NULL if `u` is NULL. */
const struct user *user_copy(struct arena *a, const struct user *u);
