#include "global/core/config/settings/rosters_config.h"

#include "common/base/vec.h"
#include "common/core/model/cert_identity.h"

#include <errno.h>

#define ALL_SITES "*"

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct roster_entry *e = config;

    if (e->sites.n == 0)
        return err_set(err, -EINVAL, "a roster needs at least one site; use \"*\" for all sites");
    VEC_EACH (&e->sites, const struct str, site) {
        if (!str_eq_c(*site, ALL_SITES) && !identity_name_valid(*site))
            return err_set(err, -EINVAL,
                           "invalid site name \"" STR_FMT "\"; use 1 to 63 lowercase letters, "
                           "digits or hyphens, or \"*\" for all sites",
                           STR_ARG(str_sub(*site, 0, 70)));
    }
    if (e->schedules.n > ROSTER_ENTRY_SCHEDULES_MAX || e->users.n > ROSTER_ENTRY_USERS_MAX)
        return err_set(err, -EINVAL, "a roster can list at most %d schedules and %d users",
                       ROSTER_ENTRY_SCHEDULES_MAX, ROSTER_ENTRY_USERS_MAX);
    return 0;
}

#define KEYS_OF struct roster_entry
static const struct config_field fields[] = {
    KEY(sites, STR_LIST, "Sites whose edges get this roster. Use `\"*\"` for all sites.",
        .required = true),
    KEY(schedules, STR_LIST,
        "Schedules (maximum 50) that standby steps can name as `schedule`. The edges get their "
        "shifts for the next 35 days, with overrides applied."),
    KEY(users, STR_LIST, "Users (maximum 500) that standby steps can name as `roster_user`."),
    KEY(contacts, STR_LIST,
        "Contact keys, such as `phone`, that the edges get for these users and for the people on "
        "call in these schedules. The edges get no other contacts."),
};
const struct config_section roster_section = {
    "roster", KEYS(fields), .line = offsetof(struct roster_entry, line), .check = check};

bool roster_entry_has_site(const struct roster_entry *e, struct str site)
{
    return str_is_among(site, e->sites.v, e->sites.n) ||
           str_is_among(STR(ALL_SITES), e->sites.v, e->sites.n);
}
