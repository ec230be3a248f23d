/* The `rosters` list of global.yml, which says what the edges of each site may know. It has names
 * instead of references, because a team file can remove a schedule or a user at any time. */
#pragma once

#include "common/core/schema/schema.h"

#define ROSTER_ENTRIES_MAX 5000
#define ROSTER_ENTRY_SCHEDULES_MAX 50
#define ROSTER_ENTRY_USERS_MAX 500

struct roster_entry {
    struct str_list sites, schedules, users, contacts;
    int line;
};
extern const struct config_section roster_section;

bool roster_entry_has_site(const struct roster_entry *e, struct str site);
