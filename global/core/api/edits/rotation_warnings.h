/* Warns of side effects of a changed rotation. `edited` is the schedule in the new configuration,
 * and every object has the same index in both configurations. */
#pragma once

#include "global/core/oncall/comparison/comparison.h"

/* Reports overrides that were arranged for shifts that move, unless the report already has them. */
void warn_of_moved_overrides(const struct comparison *c, const struct schedule *edited);
/* Reports people who become their own backup in the policy of one of the selected teams. */
void warn_of_own_backup(const struct comparison *c, const struct schedule *edited,
                        const bool *teams);
/* Reports added people who belong to none of the schedule's teams, if those list any members. */
void warn_of_non_members(const struct comparison *c, const struct schedule *edited);
