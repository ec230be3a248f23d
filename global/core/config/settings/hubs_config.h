/* The `hubs` list of global.yml, which says which other sites a site's edges may report for. */
#pragma once

#include "common/core/schema/schema.h"

#define HUBS_MAX 1000

struct hub_entry {
    struct str site;
    struct hub_permission {
        struct str_list sites; /* Sorted. Empty if `is_all` is set. */
        bool is_all;
    } reports_for;
    int line;
};
extern const struct config_section hub_section;

bool hub_entry_permits(const struct hub_entry *e, struct str site);
