#include "global/core/health/reload_removals.h"

#include "common/core/engine/engine.h"
#include "global/core/config/config.h"

#define LISTED_MAX 200

struct removals {
    struct out *out;
    size_t n;
};

static void add(struct removals *r, const char *kind, struct str name)
{
    if (r->n++ < LISTED_MAX)
        out_config_removal(r->out,
                           arena_fmt(out_arena(r->out), "%s " STR_FMT, kind, STR_ARG(name)));
}

static size_t recipients_of(const struct policy *p)
{
    size_t n = 0;

    for (size_t i = 0; i < p->steps_n; i++)
        n += p->steps[i].targets_n;
    return n;
}

static void add_if_fewer(struct removals *r, const char *kind, struct str name, size_t before,
                         size_t after)
{
    if (after < before)
        add(r, kind,
            arena_fmt(out_arena(r->out), STR_FMT " (%zu of %zu left)", STR_ARG(name), after,
                      before));
}

void reload_removals_record(const struct global_config *old, const struct global_config *c,
                            struct out *out)
{
    struct removals r = {.out = out};

    for (size_t i = 0; i < old->teams_n; i++) {
        const struct team *before = &old->teams[i], *t = global_config_find_team(c, before->name);

        if (t == NULL)
            add(&r, "team", before->name);
        else if (t->policy->steps_n != before->policy->steps_n)
            add_if_fewer(&r, "steps of team", t->name, before->policy->steps_n, t->policy->steps_n);
        else
            add_if_fewer(&r, "recipients of team", t->name, recipients_of(before->policy),
                         recipients_of(t->policy));
    }
    for (size_t i = 0; i < old->schedules_n; i++) {
        const struct schedule *before = &old->schedules[i],
                              *s = global_config_find_schedule(c, before->name);

        if (s == NULL)
            add(&r, "schedule", before->name);
        else
            add_if_fewer(&r, "layers of schedule", s->name, before->layers_n, s->layers_n);
    }
    for (size_t i = 0; i < old->users_n; i++) {
        const struct person *before = &old->users[i],
                            *p = global_config_find_user(c, before->user.name);

        if (p == NULL)
            add(&r, "user", before->user.name);
        else if (p->is_locked_out && !before->is_locked_out)
            add(&r, "access of user", p->user.name);
        else
            add_if_fewer(&r, "notification rules of user", p->user.name, before->rules_n,
                         p->rules_n);
    }
    if (r.n > LISTED_MAX)
        out_config_removal(out, arena_fmt(out_arena(out), "%zu more items", r.n - LISTED_MAX));
}
