/* Answers which sites and users the `rosters` list of global.yml applies to. */
#pragma once

#include "global/core/config/config.h"

bool site_has_roster(const struct global_config *c, struct str site);
/* Returns whether the site's roster lists the schedule or the user. One of them is "". */
bool site_roster_lists(const struct global_config *c, struct str site, struct str schedule,
                       struct str user);
/* Returns whether the user is in a layer of the schedule, which may be NULL. */
bool roster_schedule_has_user(const struct schedule *s, struct str user);
/* Returns whether a roster with this contact key lists the user or a schedule of the user. */
bool roster_needs_contact(const struct global_config *c, struct str user, struct str key);
/* Returns whether the site's edges receive this contact of the user. */
bool site_roster_shares(const struct global_config *c, struct str site, struct str user,
                        struct str key);
/* Warns about undefined schedules and users. Call it once all files have been loaded. */
void rosters_check_names(const struct global_config *c, struct error_list *warnings);
