/* Rejects an edited policy that names a personal receiver, because such a step pages no one. */
#pragma once

#include "global/core/oncall/edit_store/check.h"

/* Returns whether one of the receiver's integrations needs none of a user's contacts. */
bool receiver_works_without_user(const struct receiver *r);
edit_check policy_edit_check;
