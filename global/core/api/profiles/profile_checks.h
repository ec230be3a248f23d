/* The rules that a changed profile must satisfy, in addition to the checks of the loader. */
#pragma once

#include "global/core/oncall/edit_store/check.h"

/* Checks everything but the confirmation of a contact. Returns 0, or an HTTP status and a message.
 * `attempt->change.value` becomes the normalized contact. */
int profile_validate(const struct global *g, struct edit_attempt *attempt, struct arena *a,
                     struct err *err);
bool request_is_from_root_admin(const struct global *g, const struct engine_request *r);
/* Returns the contact that the key names, or "". The user must exist. */
struct str profile_contact(const struct global_config *c, struct edit_key key);
