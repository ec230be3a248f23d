#include "global/core/config/edit_overlay/schedule_teams.h"

bool schedule_is_used_by(const struct schedule *s, const struct team *t)
{
    for (size_t i = 0; i < t->roles_n; i++) {
        if (t->roles[i].schedule == s)
            return true;
    }
    for (size_t i = 0; i < t->policy->steps_n; i++) {
        for (size_t k = 0; k < t->policy->steps[i].targets_n; k++) {
            if (t->policy->steps[i].targets[k].schedule == s)
                return true;
        }
    }
    return false;
}

const struct team *schedule_next_owner(const struct global_config *c, const struct schedule *s,
                                       const struct team *after)
{
    const struct global_config *files = config_of_files(c);
    const struct schedule *in_file = &files->schedules[s - c->schedules];

    for (size_t i = after != NULL ? after->index + 1 : 0; i < c->teams_n; i++) {
        if (c->teams[i].file == s->file && schedule_is_used_by(in_file, &files->teams[i]))
            return &c->teams[i];
    }
    if (after != NULL)
        return NULL;
    return s->file != NULL ? s->file->team : c->root;
}
