/* Parses and validates the `teams` section of global.yml. Builds the team tree and checks that
 * every step of each team's policy has a valid target. */
#include "global/core/config/permissions.h"
#include "global/core/config/sections.h"

#include <stdlib.h>

#define SHOWN(s) STR_ARG(str_sub((s), 0, 70))

/* Resolves the name of a role's holder to a receiver, a user or a schedule. */
static void find_holder(struct global_loader *l, int line, struct str name, struct team_role *ret)
{
    ret->receiver = global_loader_find(l, NAME_RECEIVER, name);
    ret->person = global_loader_find(l, NAME_USER, name);
    ret->schedule = global_loader_find(l, NAME_SCHEDULE, name);
    if (ret->receiver == NULL && ret->person == NULL && ret->schedule == NULL && l->assume != NULL)
        ret->person = l->assume(l, NAME_USER, name, line);
    else if (ret->receiver == NULL && ret->schedule == NULL && l->allows_missing_users)
        ret->person = global_loader_user(l, line, name);
    if ((ret->receiver != NULL) + (ret->person != NULL) + (ret->schedule != NULL) > 1)
        config_error(&l->base, line,
                     "role \"" STR_FMT "\": the name \"" STR_FMT
                     "\" is ambiguous, because more than one receiver, user or schedule has it; "
                     "rename one of them",
                     SHOWN(ret->role), SHOWN(name));
    else if (ret->receiver == NULL && ret->person == NULL && ret->schedule == NULL)
        config_error(&l->base, line,
                     "role \"" STR_FMT "\": undefined receiver, user or schedule \"" STR_FMT "\"%s",
                     SHOWN(ret->role), SHOWN(name), l->file != NULL ? ONLY_NAMES_ABOVE : "");
    else if (ret->receiver != NULL && ret->receiver->n == 0)
        config_error(&l->base, line,
                     "role \"" STR_FMT "\": receiver \"" STR_FMT
                     "\" has no integrations, so it cannot page anyone",
                     SHOWN(ret->role), SHOWN(name));
}

void team_roles_parse(struct config_loader *base, const struct yaml_node *map, void *ret)
{
    struct global_loader *l = (struct global_loader *)base;
    struct team_role *v;
    struct team *t = ret;

    if (!config_is_map(base, map, "roles"))
        return;
    v = ARENA_ARRAY(base->arena, struct team_role, map->n);
    for (size_t i = 0; i < map->n; i++) {
        (void)global_name_check(l, map->key_lines[i], "role", map->keys[i]);
        v[i].role = arena_str(base->arena, map->keys[i]);
        find_holder(l, map->key_lines[i], config_str(base, map->items[i], "role"), &v[i]);
    }
    t->roles = v;
    t->roles_n = map->n;
}

void team_policy_parse(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct str name = config_str(l, n, "escalation_policy");
    const struct policy **to = ret;

    if (name.n > 0)
        *to = global_loader_require((struct global_loader *)l, NAME_POLICY, name, n->line);
}

#define KEYS_OF struct team
static const struct config_field fields[] = {
    KEY(name, STR,
        "Unique name of the team. One team must be named `root`, and it owns all alerts that no "
        "other team owns.",
        .required = true),
    KEY_AT(
        parent, parent_name, STR,
        "Name of the parent team. Defaults to `root`, or in a team file to the team of that file."),
    KEY_AT(
        owns, written_owns, MATCHERS,
        "Matchers that select the alerts that this team owns. An alert must satisfy all of them. "
        "If several teams match, the team that is deepest in the tree owns the alert. Required for "
        "every team except `root`, where it is not allowed."),
    KEY(delegate, STR,
        "[Team file](#team-files) that configures this team and its subteams. The path is relative "
        "to this file. A delegated team can set only `name`, `parent` and `owns` here.",
        .type = "path"),
    KEY_WHOLE(
        roles, CUSTOM,
        "Roles that escalation policies can page. Each role name maps to the name of a receiver, "
        "user or schedule. The team inherits any other roles from its parent teams.",
        .type = "map of strings", .parse = team_roles_parse),
    KEY_AT(escalation_policy, policy, CUSTOM,
           "Name of the team's escalation policy. Required for the root team. Other teams inherit "
           "their parent's policy by default.",
           .type = "policy name", .parse = team_policy_parse),
    KEY(members, STR_LIST,
        "Login names of the team's members, who can silence alerts, reassign incidents and "
        "override schedules for this team and its subteams. If the root team has no members, users "
        "who belong to no team have these permissions for all teams."),
    KEY(support_hours, SECTION_REF,
        "Hours during which the team provides support. They affect only the incidents of rules "
        "that set `outside_support_hours`. Defaults to the parent team's support hours.",
        .section = &support_hours_section),
    KEY(inhibit_rules, CUSTOM,
        "Inhibition rules that can only inhibit incidents of this team and its subteams. The "
        "source alerts can belong to any team.",
        .type = "list", .section = &inhibit_section, .parse = inhibit_rules_parse),
};
const struct config_section team_section = {"team", KEYS(fields),
                                            .line = offsetof(struct team, line)};

static bool is_own(const struct global_loader *l, const struct team *t)
{
    return t->declared_in == l->file;
}

static void check_delegation(struct global_loader *l, const struct team *t)
{
    if (t->delegate.n > 0 && (t->roles_n > 0 || t->policy != NULL || t->members.n > 0 ||
                              t->support_hours != NULL || t->inhibit_rules.n > 0))
        config_error(&l->base, t->line,
                     "team \"" STR_FMT "\" is delegated, so it can set only name, parent and owns "
                     "here; move the other settings to " STR_FMT,
                     STR_ARG(t->name), SHOWN(t->delegate));
}

static void check_team(struct global_loader *l, struct team *t)
{
    if (t->name.n == 0 || !global_name_check(l, t->line, "team", t->name))
        return;
    if (global_config_find_team(l->c, t->name) != t)
        config_error(&l->base, t->line, "team \"" STR_FMT "\" is defined more than once",
                     STR_ARG(t->name));
    check_delegation(l, t);
    if (l->file != NULL || !str_eq(t->name, STR(TEAM_ROOT))) {
        if (t->parent_name.n == 0)
            t->parent_name = l->file != NULL ? l->c->root->name : STR(TEAM_ROOT);
        if (t->written_owns.n == 0)
            config_error(&l->base, t->line,
                         "team \"" STR_FMT
                         "\" owns no alerts; add at least one matcher to \"owns\"",
                         STR_ARG(t->name));
        return;
    }
    if (t->parent_name.n > 0)
        config_error(&l->base, t->line, "the root team cannot have a parent");
    if (t->delegate.n > 0)
        config_error(&l->base, t->line, "the root team cannot be delegated");
    if (t->written_owns.n > 0)
        config_error(&l->base, t->line,
                     "the root team cannot set \"owns\", because it automatically owns all alerts "
                     "that no other team owns");
    t->parent_name = STR_EMPTY;
}

/* Restricts a team of a team file to the alerts that the file's team can own. */
static void set_owns(struct global_loader *l, struct team *t)
{
    t->owns = t->written_owns;
    if (l->file != NULL)
        t->owns = scope_restrict(l, &t->written_owns, "team", t->name, t->line);
}

/* Attaches a team with an invalid parent to root, so that the other teams can still be validated.
 * Checks that depend on the team's real position are skipped, because they would only report
 * follow-on errors. */
static void attach_to_root(struct global_loader *l, struct team *t)
{
    t->parent = l->c->root;
    l->misplaced[t->index] = true;
}

static void link_parent(struct global_loader *l, struct team *t)
{
    struct str parent = t->parent_name;

    if (parent.n == 0)
        return;
    t->parent = l->file != NULL && str_eq(parent, l->c->root->name)
                    ? l->c->root
                    : global_config_find_team(l->c, parent);
    if (t->parent != NULL && is_own(l, t->parent) && t->parent->delegate.n > 0)
        config_error(&l->base, t->line,
                     "team \"" STR_FMT "\": the parent team is delegated, so its subteams belong "
                     "in " STR_FMT,
                     SHOWN(t->name), SHOWN(t->parent->delegate));
    if (t->parent != NULL)
        return;
    attach_to_root(l, t);
    if (l->file != NULL)
        config_error(&l->base, t->line,
                     "team \"" STR_FMT "\": the parent must be \"" STR_FMT
                     "\" or another team in this file",
                     SHOWN(t->name), STR_ARG(l->c->root->name));
    /* A missing root team is reported only once, by teams_check. */
    else if (!str_eq(parent, STR(TEAM_ROOT)))
        config_error(&l->base, t->line,
                     "team \"" STR_FMT "\": undefined parent team \"" STR_FMT "\"",
                     STR_ARG(str_sub(t->name, 0, 70)), STR_ARG(str_sub(parent, 0, 70)));
}

static void break_cycle(struct global_loader *l, struct team *t)
{
    const struct team *up = t->parent;

    for (size_t n = 0; up != NULL && up != t && n < TEAM_DEPTH_MAX; n++)
        up = up->parent;
    if (up != t)
        return;
    config_error(&l->base, t->line,
                 "team \"" STR_FMT
                 "\" is its own ancestor; remove the cycle in the \"parent\" settings",
                 STR_ARG(t->name));
    attach_to_root(l, t);
}

static void set_depth(struct global_loader *l, struct team *t)
{
    t->depth = 0;
    for (const struct team *up = t->parent; up != NULL; up = up->parent) {
        if (++t->depth <= TEAM_DEPTH_MAX)
            continue;
        config_error(&l->base, t->line,
                     "team \"" STR_FMT
                     "\" is nested more than %d levels deep, or its parent teams form a cycle",
                     STR_ARG(t->name), TEAM_DEPTH_MAX);
        attach_to_root(l, t);
        t->depth = 1;
        return;
    }
}

static int cmp_deepest(const void *pa, const void *pb)
{
    const struct team *a = *(const struct team *const *)pa, *b = *(const struct team *const *)pb;

    if (a->depth != b->depth)
        return a->depth > b->depth ? -1 : 1;
    return a->index < b->index ? -1 : a->index > b->index;
}

static void sort_by_depth(struct global_loader *l)
{
    size_t n = l->c->teams_n;
    const struct team **v = ARENA_ARRAY(l->base.arena, const struct team *, n);

    for (size_t i = 0; i < n; i++)
        v[i] = &l->teams[i];
    if (n > 1)
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): the array elements are pointers */
        qsort(v, n, sizeof(*v), cmp_deepest);
    for (size_t i = 0; i < n; i++)
        l->teams[v[i]->index].rank = i;
    l->c->deepest_first = v;
}

/* Propagates escalation policies down the team tree. Visits parents first, so that a parent's
 * policy is known before its children inherit it. */
static void inherit_policies(struct global_loader *l)
{
    for (size_t i = l->c->teams_n; i-- > 0;) {
        struct team *t = &l->teams[l->c->deepest_first[i]->index];

        if (t->parent == NULL)
            continue;
        t->inherits_policy = t->policy == NULL;
        if (t->inherits_policy)
            t->policy = t->parent->policy;
        l->misplaced[t->index] |= is_own(l, t->parent) && l->misplaced[t->parent->index];
    }
    if (l->file == NULL && l->c->root->policy == NULL)
        config_error(
            &l->base, l->c->root->line,
            "the root team must have an escalation_policy, because other teams fall back to it");
}

static void check_step(struct global_loader *l, const struct team *t, size_t step, int line)
{
    const struct policy_step *s = &t->policy->steps[step];

    if (s->wait && step > 0)
        config_error(
            &l->base, s->line,
            "only the first step can have \"wait\"; increase the previous step's delay instead");
    if (s->wait && t->parent == NULL)
        config_error(&l->base, s->line,
                     "the root team's policy cannot have a step with \"wait\", because it is the "
                     "last resort");
    for (size_t i = 0; i < s->targets_n; i++) {
        const struct policy_target *target = &s->targets[i];

        if (target->kind == TARGET_PARENT && t->parent == NULL)
            config_error(
                &l->base, line,
                "the root team cannot use escalation policy \"" STR_FMT
                "\", because step %zu pages the parent team and the root team has no parent",
                STR_ARG(t->policy->name), step + 1);
        if (target->kind == TARGET_ROLE && l->assume == NULL && team_role(t, target->role) == NULL)
            config_error(&l->base, line,
                         "team \"" STR_FMT "\" does not define or inherit the role \"" STR_FMT
                         "\", which is required by step %zu of its escalation policy \"" STR_FMT
                         "\"",
                         STR_ARG(t->name), STR_ARG(str_sub(target->role, 0, 70)), step + 1,
                         STR_ARG(t->policy->name));
    }
}

void team_check_policy(struct global_loader *l, const struct team *t, int line)
{
    for (size_t step = 0; t->policy != NULL && step < t->policy->steps_n; step++)
        check_step(l, t, step, line);
}

static void mark_used(const struct global_loader *l, const struct policy *p, bool *used)
{
    if (p != NULL && p->index < l->c->policies_n && p == &l->policies[p->index])
        used[p->index] = true;
}

static void check_policies(struct global_loader *l)
{
    bool *used = xcalloc(l->c->policies_n + 1, sizeof(*used));
    bool delegates = false; /* A team file may use any policy. */

    mark_used(l, l->c->root->policy, used);
    for (size_t i = 0; i < l->c->teams_n; i++) {
        const struct team *t = &l->teams[i];

        delegates |= t->delegate.n > 0;
        mark_used(l, t->policy, used);
        if (!l->misplaced[i])
            team_check_policy(l, t, t->line);
    }
    for (size_t i = 0; i < l->c->policies_n && !delegates; i++) {
        if (!used[i])
            config_note(&l->base, l->policies[i].line,
                        "escalation policy \"" STR_FMT "\" is not used by any team",
                        STR_ARG(l->policies[i].name));
    }
    free(used);
}

void teams_check(struct global_loader *l, int line)
{
    size_t n = l->c->teams_n;

    l->misplaced = ARENA_ARRAY(l->base.arena, bool, n);
    for (size_t i = 0; i < n; i++) {
        l->teams[i].index = i;
        l->teams[i].declared_in = l->teams[i].file = l->file;
        check_team(l, &l->teams[i]);
        set_owns(l, &l->teams[i]);
    }
    if (l->file == NULL)
        l->c->root = global_config_find_team(l->c, STR(TEAM_ROOT));
    if (l->c->root == NULL)
        config_error(&l->base, line,
                     "the root team is missing; add a team named \"root\" to handle alerts that no "
                     "other team owns");
    for (size_t i = 0; i < n; i++)
        link_parent(l, &l->teams[i]);
    for (size_t i = 0; i < n; i++)
        break_cycle(l, &l->teams[i]);
    if (l->c->root == NULL)
        return;
    for (size_t i = 0; i < n; i++)
        set_depth(l, &l->teams[i]);
    sort_by_depth(l);
    for (size_t i = 0; i < n; i++)
        permissions_check_members(l, &l->teams[i], l->teams[i].line);
    if (l->file == NULL)
        permissions_index(l->c, l->base.warnings);
    if (l->find_elsewhere == NULL)
        permissions_check_names(l->c, l->base.warnings);
    inherit_policies(l);
    check_policies(l);
    teams_check_overlap(l);
}
