#include "global/core/health/missing_users.h"

#include "global/core/config/config.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/system_alert.h"
#include "global/core/lifecycle/lifecycle.h"
#include "global/core/node/node.h"

static const struct person *missing_in(const struct person *p, const struct schedule *s)
{
    for (size_t i = 0; s != NULL && i < s->layers_n; i++) {
        for (size_t k = 0; k < s->layers[i].people_n; k++) {
            if (s->layers[i].people[k]->is_missing)
                return s->layers[i].people[k];
        }
    }
    return p != NULL && p->is_missing ? p : NULL;
}

/* An inherited role or policy counts only for the team that sets it. */
static const struct person *missing_recipient(const struct team *t)
{
    bool has_own_policy = t->parent == NULL || t->policy != t->parent->policy;
    const struct person *p = NULL;

    for (size_t i = 0; i < t->roles_n && p == NULL; i++)
        p = missing_in(t->roles[i].person, t->roles[i].schedule);
    for (size_t i = 0; has_own_policy && i < t->policy->steps_n; i++) {
        const struct policy_step *step = &t->policy->steps[i];

        for (size_t k = 0; k < step->targets_n && p == NULL; k++)
            p = missing_in(step->targets[k].person, step->targets[k].schedule);
    }
    return p;
}

/* A file's top team also answers for the schedules and policies that none of its teams uses. */
static const struct person *missing_user_of(const struct global_config *c, const struct team *t)
{
    const struct global_config *part;
    const struct person *p;

    if (t == NULL)
        return NULL;
    part = t->file != NULL ? t->file->part : c;
    p = missing_recipient(t);
    if (p != NULL || part == NULL || part->root != t || part->missing_users == NULL)
        return p;
    for (size_t i = 0; i < part->teams_n; i++) {
        if (missing_recipient(&part->teams[i]) != NULL)
            return NULL;
    }
    return part->missing_users;
}

/* Opens or updates the team's incident, or resolves it if `p` is NULL. */
static void update(struct global *g, struct str team, const struct person *p, struct out *out)
{
    struct arena *a = out_arena(out);
    struct label v[] = {{STR_INIT("alertname"), STR_INIT(USER_MISSING_ALERTNAME)},
                        {STR_INIT("severity"), STR_INIT("warning")},
                        {STR_INIT("team"), team}};
    struct system_alert alert = {
        .labels = {v, ARRAY_SIZE(v)}, .summary = STR_EMPTY, .resolved = p == NULL};
    struct str title = arena_fmt(a, USER_MISSING_ALERTNAME " " STR_FMT, STR_ARG(team));
    struct incident *i;

    if (p != NULL)
        alert.summary =
            arena_fmt(a,
                      "Team " STR_FMT " refers to \"" STR_FMT
                      "\", who is not a user. No one is paged in their place. Run \"tocsinctl "
                      "check-config\" to find all references, and replace them.",
                      STR_ARG(team), STR_ARG(p->user.name));
    i = incident_update_system(g, title, &alert, STR("user-missing"), title,
                               "the team no longer refers to an undefined user", out);
    if (p != NULL)
        incident_set_system_summary(g, i, alert.summary);
}

/* A node resolves only an incident that it has had a reason for, because another node may have read
 * a newer version of the files. */
void missing_users_on_config(struct global *g, const struct global_config *old, struct out *out)
{
    const struct global_config *c = node_config(g);

    for (const struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        struct str team;

        if (i->system == NULL || i->system->resolved || strcmp(i->rule_name, "user-missing") != 0)
            continue;
        team = labels_get(i->system->labels, STR("team"));
        if (missing_user_of(c, global_config_find_team(c, team)) == NULL &&
            (old == NULL || missing_user_of(old, global_config_find_team(old, team)) != NULL))
            update(g, team, NULL, out);
    }
    for (size_t n = 0; n < c->teams_n; n++) {
        const struct person *p = missing_user_of(c, &c->teams[n]);

        if (p != NULL)
            update(g, c->teams[n].name, p, out);
    }
}
