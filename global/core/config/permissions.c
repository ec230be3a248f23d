#include "global/core/config/permissions.h"

#include "common/base/arrays.h"
#include "common/base/ascii_and_encodings.h"
#include "common/base/text/typo.h"
#include "common/base/vec.h"
#include "global/core/config/logins.h"
#include "global/core/config/sections.h"

#include <stdlib.h>

static int cmp_login(const void *pa, const void *pb)
{
    const struct team_login *a = pa, *b = pb;
    int c = str_cmp(a->login, b->login);

    if (c == 0)
        c = str_cmp(a->site, b->site);
    if (c != 0 || a->team == b->team)
        return c != 0 ? c : (int)a->role - (int)b->role;
    return a->team->index < b->team->index ? -1 : 1;
}

/* Adds a note if the member's name looks like a misspelled user name. This is not an error, because
 * a member is a login and does not have to be a configured user. */
static void note_similar_user(struct global_loader *l, const struct team *t, struct str member,
                              int line)
{
    if (global_loader_find(l, NAME_USER, member) != NULL)
        return;
    for (size_t i = 0; i < l->c->users_n; i++) {
        struct str user = l->c->users[i].user.name;

        if (str_eq_nocase(member, user) || word_is_typo(member, user)) {
            config_note(&l->base, line,
                        "team \"" STR_FMT "\": member \"" STR_FMT
                        "\" is not a user; did you mean \"" STR_FMT "\"?",
                        STR_ARG(t->name), STR_ARG(member), STR_ARG(user));
            return;
        }
    }
}

void permissions_check_members(struct global_loader *l, const struct team *t, int line)
{
    for (size_t k = 0; k < t->members.n; k++) {
        if (t->members.v[k].n == 0)
            config_error(&l->base, line, "team \"" STR_FMT "\": \"members\" contains an empty name",
                         STR_ARG(t->name));
        note_similar_user(l, t, t->members.v[k], line);
    }
}

/* ---- building the indexes ---- */

struct entries {
    struct team_login *v;
    size_t n, cap;
};

static const struct team_login *finish_index(struct entries *e, struct arena *a, size_t *ret_n)
{
    struct team_login *v = ARENA_ARRAY(a, struct team_login, e->n);

    *ret_n = e->n;
    if (e->n > 0) {
        memcpy(v, e->v, e->n * sizeof(*v));
        qsort(v, e->n, sizeof(*v), cmp_login);
    }
    VEC_CLEAR(e);
    return v;
}

static void group_tag(struct str group, char ret[GROUP_TAG_N + 1])
{
    uint8_t hash[SHA256_BYTES];

    sha256(group.p, group.n, hash);
    hex_text(hash, GROUP_TAG_N / 2, ret);
}

/* A member or a grant may name a user by any of the user's logins. */
static void add_person(struct entries *e, const struct global_config *c, struct str login,
                       const struct team *t, enum role role, struct str site)
{
    struct str name = login_holder(c, login, c->arena);

    if (user_offboarding(c, name) != NULL)
        return;
    if (name.n > 0 || c->access == NULL)
        *VEC_PUSH(e) = (struct team_login){name.n > 0 ? name : login, t, role, .site = site};
}

static void add_grant(struct entries *logins, struct entries *groups, const struct global_config *c,
                      const struct grant *g, struct str site)
{
    const struct team *t = global_config_find_team(c, g->team);
    char tag[GROUP_TAG_N + 1];

    for (size_t i = 0; t != NULL && i < g->users.n; i++) {
        /* A name in a file never matches a recorded person. */
        if (c->unedited == NULL || login_holder(c->unedited, g->users.v[i], c->arena).n > 0)
            add_person(logins, c, g->users.v[i], t, g->role, site);
    }
    for (size_t i = 0; t != NULL && i < g->groups.n; i++) {
        group_tag(g->groups.v[i], tag);
        *VEC_PUSH(groups) = (struct team_login){arena_str(c->arena, str_from(tag)), t, g->role,
                                                g->groups.v[i], site};
    }
}

static void add_site_grant(struct entries *logins, struct entries *groups,
                           const struct global_config *c, const struct grant *g)
{
    const struct grant viewer = {
        .role = ROLE_VIEWER, .team = c->root->name, .users = g->users, .groups = g->groups};

    VEC_EACH (&g->sites, const struct str, site)
        add_grant(logins, groups, c, &viewer, *site);
}

static void add_token(struct entries *logins, const struct global_config *c,
                      const struct api_token *token)
{
    const struct team *t = token->team.n > 0 ? global_config_find_team(c, token->team) : c->root;

    if (t != NULL && token->role != ROLE_NONE)
        *VEC_PUSH(logins) = (struct team_login){token->user, t, token->role};
}

void permissions_index_roles(struct global_config *c)
{
    struct entries logins = {0}, groups = {0};

    for (const struct team *t = c->teams; t < c->teams + c->teams_n; t++) {
        for (size_t k = 0; k < t->members.n; k++)
            add_person(&logins, c, t->members.v[k], t,
                       c->access != NULL ? ROLE_RESPONDER : ROLE_ADMIN, STR_EMPTY);
    }
    for (size_t i = 0; c->access != NULL && i < c->access->grants_n; i++) {
        const struct grant *g = &c->access->grants[i];

        if (g->sites.n > 0)
            add_site_grant(&logins, &groups, c, g);
        else
            add_grant(&logins, &groups, c, g, STR_EMPTY);
    }
    for (size_t i = 0; c->access != NULL && i < c->access->tokens.n; i++)
        add_token(&logins, c, &c->access->tokens.v[i]);
    c->logins = finish_index(&logins, c->arena, &c->logins_n);
    c->group_roles = finish_index(&groups, c->arena, &c->group_roles_n);
}

void permissions_index(struct global_config *c, struct error_list *warnings)
{
    struct login_aliases aliases = logins_collect(c, c->arena);

    c->aliases = aliases.v;
    c->aliases_n = aliases.n;
    permissions_index_roles(c);
    if (c->access == NULL && c->logins_n > 0 && c->root->members.n == 0 && warnings != NULL)
        error_list_add(
            warnings, c->root->line,
            "the root team has no members, so any user who is not a member of a team "
            "has permissions for all teams; add members to the root team to prevent this");
}

static void check_team(const struct global_config *c, struct str team, int line,
                       struct error_list *warnings)
{
    if (team.n > 0 && global_config_find_team(c, team) == NULL)
        error_list_add(warnings, line,
                       "team \"" STR_FMT "\" is not defined, so no one gets this role",
                       STR_ARG(str_sub(team, 0, 70)));
}

static void check_person(const struct global_config *c, struct str name, int line,
                         struct error_list *warnings)
{
    if (login_owner(c, name, c->arena).n == 0)
        error_list_add(warnings, line,
                       "\"" STR_FMT "\" is not listed under \"users\" or \"access.accounts\", and "
                       "therefore cannot log in",
                       STR_ARG(str_sub(name, 0, LOGIN_BYTES_MAX)));
}

void permissions_check_names(const struct global_config *c, struct error_list *warnings)
{
    const struct access_config *access = c->access;

    if (access == NULL || warnings == NULL)
        return;
    for (size_t i = 0; i < access->grants_n; i++) {
        const struct grant *g = &access->grants[i];

        check_team(c, g->team, g->line, warnings);
        for (size_t k = 0; k < g->users.n; k++)
            check_person(c, g->users.v[k], g->line, warnings);
    }
    for (size_t i = 0; i < access->tokens.n; i++)
        check_team(c, access->tokens.v[i].team, access->tokens.v[i].line, warnings);
    LABELS_EACH (&access->logins, it)
        check_person(c, it->value, access->line, warnings);
    for (const struct team *t = c->teams; t < c->teams + c->teams_n; t++) {
        for (size_t k = 0; k < t->members.n; k++) {
            if (t->file == NULL)
                check_person(c, t->members.v[k], t->line, warnings);
            else
                check_person(c, t->members.v[k], 0, unconst(&t->file->report.warnings));
        }
    }
}

static void add_entries(struct buf *b, const struct team_login *v, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (v[i].site.n > 0)
            buf_add_fmt(b, "at " STR_FMT ": ", STR_ARG(v[i].site));
        buf_add_fmt(b, STR_FMT " " STR_FMT " %d\n", STR_ARG(v[i].login), STR_ARG(v[i].team->name),
                    v[i].role);
    }
}

void permissions_add_text(struct buf *b, const struct global_config *c)
{
    if (c->access == NULL && c->aliases_n == 0)
        return;
    buf_add_str(b, c->access != NULL ? STR("access\n") : STR("logins\n"));
    add_entries(b, c->logins, c->logins_n);
    add_entries(b, c->group_roles, c->group_roles_n);
    /* A user without an entry can still have a role through a group, until the user is removed. */
    for (size_t i = 0; c->group_roles_n > 0 && i < c->users_n; i++)
        buf_add_fmt(b, STR_FMT "\n", STR_ARG(c->users[i].user.name));
}

/* ---- lookups ---- */

struct range {
    const struct team_login *v;
    size_t n;
};

static struct range entries_of(const struct team_login *v, size_t n, struct str login)
{
    size_t low = 0, high = n;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (str_cmp(v[middle].login, login) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    while (high < n && str_eq(v[high].login, login))
        high++;
    return (struct range){v + low, high - low};
}

struct str granted_group_tag(const struct global_config *c, struct str group)
{
    char tag[GROUP_TAG_N + 1];
    struct range r;

    group_tag(group, tag);
    r = entries_of(c->group_roles, c->group_roles_n, str_from(tag));
    for (size_t i = 0; i < r.n; i++) {
        if (str_eq(r.v[i].group, group))
            return r.v[i].login;
    }
    return STR_EMPTY;
}

/* Returns the subject's own entries for `index` 0, and those of its groups for higher numbers. */
static struct range entries_at(const struct global_config *c, struct subject s, size_t index)
{
    if (index == 0)
        return entries_of(c->logins, c->logins_n, s.name);
    return entries_of(c->group_roles, c->group_roles_n,
                      str_sub(s.groups, (index - 1) * GROUP_TAG_N, index * GROUP_TAG_N));
}

/* Groups count only for a user or an account, so that removing a user ends all of their roles. A
 * lock keeps the roles, so that the user's silences continue. */
static size_t groups_of(const struct global_config *c, struct subject s)
{
    if (s.groups.n == 0 || user_offboarding(c, s.name) != NULL)
        return 0;
    return login_is_user(c, s.name) || user_is_locked(c, s.name) ? s.groups.n / GROUP_TAG_N : 0;
}

static bool is_implicit_root_member(const struct global_config *c, struct subject s)
{
    return c->access == NULL && c->root->members.n == 0 && entries_at(c, s, 0).n == 0;
}

enum role subject_role(const struct global_config *c, struct subject s, const struct team *t)
{
    enum role best = is_implicit_root_member(c, s) ? ROLE_ADMIN : ROLE_NONE;
    size_t groups = groups_of(c, s);

    for (size_t index = 0; index <= groups; index++) {
        struct range r = entries_at(c, s, index);

        for (size_t i = 0; i < r.n; i++) {
            if (r.v[i].role > best && (t == NULL || team_is_within(t, r.v[i].team)))
                best = r.v[i].role;
        }
    }
    return best;
}

struct str_list subject_sites(const struct global_config *c, struct subject s, struct arena *a)
{
    struct {
        struct str *v;
        size_t n, cap;
    } sites = {0};
    size_t groups = groups_of(c, s);

    for (size_t index = 0; index <= groups; index++) {
        struct range r = entries_at(c, s, index);

        for (size_t i = 0; i < r.n; i++) {
            if (r.v[i].site.n > 0)
                *ARENA_PUSH(a, &sites) = r.v[i].site;
        }
    }
    return (struct str_list){.v = sites.v, .n = sites.n};
}

bool subject_has_site(const struct global_config *c, struct subject s, struct str site)
{
    struct arena *a CLEARED_ARENA = arena_new(512);
    struct str_list sites = subject_sites(c, s, a);

    return str_is_among(site, sites.v, sites.n);
}

bool login_is_authorized(const struct global_config *c, struct subject s, const struct team *t)
{
    return subject_role(c, s, t) >= ROLE_RESPONDER;
}

enum role *subject_granted_roles(const struct global_config *c, struct subject s, struct arena *a)
{
    enum role *v = ARENA_ARRAY(a, enum role, c->teams_n);
    size_t groups = groups_of(c, s);

    if (is_implicit_root_member(c, s))
        v[c->root->index] = ROLE_ADMIN;
    for (size_t index = 0; index <= groups; index++) {
        struct range r = entries_at(c, s, index);

        for (size_t i = 0; i < r.n; i++) {
            if (r.v[i].role > v[r.v[i].team->index])
                v[r.v[i].team->index] = r.v[i].role;
        }
    }
    return v;
}

const bool *login_authorized_teams(const struct global_config *c, struct subject s, struct arena *a)
{
    const enum role *granted = subject_granted_roles(c, s, a);
    bool *v = ARENA_ARRAY(a, bool, c->teams_n);

    for (size_t i = c->teams_n; i-- > 0;) { /* Visit parents before their children. */
        const struct team *t = c->deepest_first[i];

        v[t->index] =
            granted[t->index] >= ROLE_RESPONDER || (t->parent != NULL && v[t->parent->index]);
    }
    return v;
}

bool team_is_within(const struct team *t, const struct team *ancestor)
{
    while (t != NULL && t != ancestor)
        t = t->parent;
    return t != NULL;
}
