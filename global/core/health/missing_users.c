#include "global/core/health/missing_users.h"

#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/config/rotation.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"

/* A name in a schedule counts only if it has a shift at or after this time. */
struct since {
    int64_t wall_ms;
    struct interval_zones zones;
};

static const struct person *missing_in(const struct person *p, const struct schedule *s,
                                       struct since since)
{
    if (s != NULL)
        return rotation_missing_user(s, since.wall_ms, since.zones);
    return p != NULL && p->is_missing ? p : NULL;
}

static const struct person *missing_in_policy(const struct policy *policy, struct since since)
{
    const struct person *p = NULL;

    for (size_t i = 0; i < policy->steps_n; i++) {
        const struct policy_step *step = &policy->steps[i];

        for (size_t k = 0; k < step->targets_n && p == NULL; k++)
            p = missing_in(step->targets[k].person, step->targets[k].schedule, since);
    }
    return p;
}

/* An inherited role or policy counts only for the team that sets it. */
static const struct person *missing_recipient(const struct team *t, struct since since)
{
    bool has_own_policy = t->parent == NULL || t->policy != t->parent->policy;
    const struct person *p = NULL;

    for (size_t i = 0; i < t->roles_n && p == NULL; i++)
        p = missing_in(t->roles[i].person, t->roles[i].schedule, since);
    return p == NULL && has_own_policy ? missing_in_policy(t->policy, since) : p;
}

/* A file's top team also answers for the schedules and policies that none of its teams uses. */
static const struct person *missing_user_of(const struct global_config *c, const struct team *t,
                                            struct since since)
{
    const struct global_config *part;
    const struct person *p;

    if (t == NULL)
        return NULL;
    part = t->file != NULL ? t->file->part : c;
    p = missing_recipient(t, since);
    if (p != NULL || part == NULL || part->root != t || part->missing_users == NULL)
        return p;
    for (size_t i = 0; i < part->teams_n; i++) {
        if (missing_recipient(&part->teams[i], since) != NULL)
            return NULL;
    }
    for (size_t i = 0; i < part->schedules_n && p == NULL; i++)
        p = missing_in(NULL, &part->schedules[i], since);
    for (size_t i = 0; i < part->policies_n && p == NULL; i++)
        p = missing_in_policy(&part->policies[i], since);
    return p;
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
    const struct since now = {node_now(g).wall_ms, zones_of_templates(&node_context(g)->zones)};
    const struct since ever = {0, now.zones};

    for (const struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        struct str team;

        if (i->system == NULL || i->system->resolved || strcmp(i->rule_name, "user-missing") != 0)
            continue;
        team = labels_get(i->system->labels, STR("team"));
        if (missing_user_of(c, global_config_find_team(c, team), now) == NULL &&
            (old == NULL || missing_user_of(old, global_config_find_team(old, team), ever) != NULL))
            update(g, team, NULL, out);
    }
    for (size_t n = 0; n < c->teams_n; n++) {
        const struct person *p = missing_user_of(c, &c->teams[n], now);

        if (p != NULL)
            update(g, c->teams[n].name, p, out);
    }
}
