#include "global/core/config/schedule_teams.h"

static bool is_role_of(const struct schedule *s, const struct team *t)
{
    for (size_t i = 0; i < t->roles_n; i++) {
        if (t->roles[i].schedule == s)
            return true;
    }
    return false;
}

static bool is_in_policy_of(const struct schedule *s, const struct team *t)
{
    for (size_t i = 0; i < t->policy->steps_n; i++) {
        for (size_t k = 0; k < t->policy->steps[i].targets_n; k++) {
            if (t->policy->steps[i].targets[k].schedule == s)
                return true;
        }
    }
    return false;
}

static bool is_in_own_policy_of(const struct schedule *s, const struct team *t)
{
    return !t->inherits_policy && is_in_policy_of(s, t);
}

bool schedule_is_used_by(const struct schedule *s, const struct team *t)
{
    return is_role_of(s, t) || is_in_policy_of(s, t);
}

/* Returns the next team of the schedule's file that uses it in this way according to the files. */
static const struct team *next_user(const struct global_config *c, const struct schedule *s,
                                    const struct team *after,
                                    bool (*uses)(const struct schedule *, const struct team *))
{
    const struct global_config *files = config_of_files(c);
    const struct schedule *in_file = &files->schedules[s - c->schedules];

    for (size_t i = after != NULL ? after->index + 1 : 0; i < c->teams_n; i++) {
        if (c->teams[i].file == s->file && uses(in_file, &files->teams[i]))
            return &c->teams[i];
    }
    return NULL;
}

const struct team *schedule_next_owner(const struct global_config *c, const struct schedule *s,
                                       const struct team *after)
{
    bool is_role = next_user(c, s, NULL, is_role_of) != NULL;
    const struct team *next = next_user(c, s, after, is_role ? is_role_of : is_in_own_policy_of);

    if (next != NULL || after != NULL)
        return next;
    return s->file != NULL ? s->file->team : c->root;
}

static bool is_owned_by_or_below(const struct global_config *c, const struct schedule *s,
                                 const struct team *t)
{
    for (const struct team *owner = NULL; (owner = schedule_next_owner(c, s, owner)) != NULL;) {
        for (const struct team *above = owner; above != NULL; above = above->parent) {
            if (above == t)
                return true;
        }
    }
    return false;
}

void schedule_note_owners(const struct global_config *c, const struct schedule *s,
                          struct error_list *ret)
{
    const struct team *t = next_user(c, s, NULL, schedule_is_used_by);

    while (t != NULL && is_owned_by_or_below(c, s, t))
        t = next_user(c, s, t, schedule_is_used_by);
    if (t != NULL)
        error_list_add_note(ret, s->line,
                            "schedule \"" STR_FMT "\" belongs to team \"" STR_FMT "\"; teams such "
                            "as \"" STR_FMT "\" page it, but cannot edit or "
                            "override it unless they have it as a role",
                            STR_ARG(s->name), STR_ARG(schedule_next_owner(c, s, NULL)->name),
                            STR_ARG(t->name));
}
