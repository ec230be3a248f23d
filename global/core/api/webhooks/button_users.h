/* Finds the user who pressed a button from their ID at the service.
 *
 * Any team file can list any ID, and must not affect other teams by doing so. If several users have
 * the ID, a user who was paged for the incident therefore takes precedence, followed by a user whom
 * the incident's team can use in its own file. */
#pragma once

#include "global/core/config/config.h"
#include "global/core/incidents/record/digest_members.h"

/* Counts the users with the highest precedence whose `contact` is `id`, and stores one in *ret. */
size_t button_users_find(const struct global_config *c, struct digest_members incidents,
                         struct str contact, struct str id, const struct person **ret);
