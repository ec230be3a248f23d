/* Answers which sites and users the `rosters` list of global.yml applies to. */
#pragma once

#include "global/core/config/config.h"

bool site_has_roster(const struct global_config *c, struct str site);
/* Returns whether the site's roster lists the schedule or the user. One of them is "". */
bool site_roster_lists(const struct global_config *c, struct str site, struct str schedule,
                       struct str user);
/* Returns whether a roster with this contact key lists the user or a schedule of the user. */
bool roster_needs_contact(const struct global_config *c, struct str user, struct str key);
/* Warns about undefined schedules and users. Call it once all files have been loaded. */
void rosters_check_names(const struct global_config *c, struct error_list *warnings);
