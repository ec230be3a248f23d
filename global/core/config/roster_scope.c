#include "global/core/config/roster_scope.h"

#include "common/base/vec.h"

bool site_has_roster(const struct global_config *c, struct str site)
{
    for (size_t n = 0; n < c->rosters_n; n++) {
        if (roster_entry_has_site(&c->rosters[n], site))
            return true;
    }
    return false;
}

bool site_roster_lists(const struct global_config *c, struct str site, struct str schedule,
                       struct str user)
{
    for (size_t n = 0; n < c->rosters_n; n++) {
        const struct roster_entry *e = &c->rosters[n];

        if (!roster_entry_has_site(e, site))
            continue;
        if (str_is_among(schedule, e->schedules.v, e->schedules.n) ||
            str_is_among(user, e->users.v, e->users.n))
            return true;
    }
    return false;
}

bool roster_schedule_has_user(const struct schedule *s, struct str user)
{
    for (size_t n = 0; s != NULL && n < s->layers_n; n++) {
        for (size_t k = 0; k < s->layers[n].people_n; k++) {
            if (str_eq(s->layers[n].people[k]->user.name, user))
                return true;
        }
    }
    return false;
}

static bool has_user(const struct global_config *c, const struct roster_entry *e, struct str user)
{
    VEC_EACH (&e->schedules, const struct str, name) {
        if (roster_schedule_has_user(global_config_find_schedule(c, *name), user))
            return true;
    }
    return str_is_among(user, e->users.v, e->users.n);
}

bool roster_needs_contact(const struct global_config *c, struct str user, struct str key)
{
    for (size_t n = 0; n < c->rosters_n; n++) {
        const struct roster_entry *e = &c->rosters[n];

        if (str_is_among(key, e->contacts.v, e->contacts.n) && has_user(c, e, user))
            return true;
    }
    return false;
}

bool site_roster_shares(const struct global_config *c, struct str site, struct str user,
                        struct str key)
{
    for (size_t n = 0; n < c->rosters_n; n++) {
        const struct roster_entry *e = &c->rosters[n];

        if (roster_entry_has_site(e, site) && str_is_among(key, e->contacts.v, e->contacts.n) &&
            has_user(c, e, user))
            return true;
    }
    return false;
}

static void warn_undefined(struct config_loader *l, int line, const char *kind, struct str name)
{
    config_warn(l, line, "the roster lists the undefined %s \"" STR_FMT "\", which standby skips",
                kind, STR_ARG(str_sub(name, 0, 70)));
}

void rosters_check_names(const struct global_config *c, struct error_list *warnings)
{
    struct config_loader l = {.warnings = warnings};

    for (size_t n = 0; n < c->rosters_n; n++) {
        const struct roster_entry *e = &c->rosters[n];

        VEC_EACH (&e->schedules, const struct str, name) {
            if (global_config_find_schedule(c, *name) == NULL)
                warn_undefined(&l, e->line, "schedule", *name);
        }
        VEC_EACH (&e->users, const struct str, name) {
            if (global_config_find_user(c, *name) == NULL)
                warn_undefined(&l, e->line, "user", *name);
        }
    }
}
