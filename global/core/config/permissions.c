#include "global/core/config/permissions.h"

#include "common/base/text/typo.h"
#include "global/core/config/sections.h"

#include <stdlib.h>

static int cmp_login(const void *pa, const void *pb)
{
    const struct team_login *a = pa, *b = pb;
    int c = str_cmp(a->login, b->login);

    return c != 0 ? c : a->team->index < b->team->index ? -1 : a->team->index > b->team->index;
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

void permissions_index(struct global_config *c, struct error_list *warnings)
{
    struct team_login *v;
    size_t n = 0;

    for (size_t i = 0; i < c->teams_n; i++)
        n += c->teams[i].members.n;
    v = ARENA_ARRAY(c->arena, struct team_login, n);
    c->logins_n = 0;
    for (size_t i = 0; i < c->teams_n; i++) {
        const struct team *t = &c->teams[i];

        for (size_t k = 0; k < t->members.n; k++)
            v[c->logins_n++] = (struct team_login){.login = t->members.v[k], .team = t};
    }
    if (n > 1)
        qsort(v, n, sizeof(*v), cmp_login);
    c->logins = v;
    if (n > 0 && c->root->members.n == 0 && warnings != NULL)
        error_list_add(
            warnings, c->root->line,
            "the root team has no members, so any user who is not a member of a team "
            "has permissions for all teams; add members to the root team to prevent this");
}

/* Returns the index of the login's first entry, or the index at which it would be inserted. */
static size_t lower_bound(const struct global_config *c, struct str login)
{
    size_t low = 0, high = c->logins_n;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (str_cmp(c->logins[middle].login, login) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool is_listed(const struct global_config *c, size_t at, struct str login)
{
    return at < c->logins_n && str_eq(c->logins[at].login, login);
}

bool login_is_authorized(const struct global_config *c, struct str login, const struct team *t)
{
    size_t first = lower_bound(c, login);

    if (!is_listed(c, first, login))
        return c->root->members.n == 0;
    for (; t != NULL; t = t->parent) {
        for (size_t i = first; is_listed(c, i, login); i++) {
            if (c->logins[i].team == t)
                return true;
        }
    }
    return false;
}

const bool *login_authorized_teams(const struct global_config *c, struct str login, struct arena *a)
{
    bool *v = ARENA_ARRAY(a, bool, c->teams_n);
    size_t first = lower_bound(c, login);

    v[c->root->index] = c->root->members.n == 0 && !is_listed(c, first, login);
    for (size_t i = first; is_listed(c, i, login); i++)
        v[c->logins[i].team->index] = true;
    for (size_t i = c->teams_n; i-- > 0;) { /* Visit parents before their children. */
        const struct team *t = c->deepest_first[i];

        v[t->index] = v[t->index] || (t->parent != NULL && v[t->parent->index]);
    }
    return v;
}
