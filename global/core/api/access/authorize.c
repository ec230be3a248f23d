#include "global/core/api/access/authorize.h"

#include "common/core/notify/digest.h"
#include "global/core/api/access/sessions.h"
#include "global/core/cluster/node/node.h"
#include "global/core/incidents/record/digest_members.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"

#define ADMINS_NAMED_MAX 3

/* ---- error messages ---- */

static void add_admins(struct buf *b, const struct team_login *v, size_t n, const struct team *t,
                       size_t *named)
{
    for (size_t i = 0; i < n && *named < ADMINS_NAMED_MAX; i++) {
        if (v[i].role != ROLE_ADMIN || v[i].team != t ||
            str_starts(v[i].login, STR(TOKEN_USER_PREFIX)))
            continue;
        buf_add_fmt(b, "%s%s" STR_FMT, (*named)++ > 0 ? ", " : "",
                    v[i].group.n > 0 ? "the group " : "",
                    STR_ARG(str_sub(v[i].group.n > 0 ? v[i].group : v[i].login, 0, 100)));
    }
}

struct str missing_role_error(const struct global_config *c, struct str user, enum role role,
                              const struct team *t, struct arena *a)
{
    struct buf b = BUF_EMPTY, admins CLEARED = BUF_EMPTY;
    bool by_membership = role == ROLE_RESPONDER && !str_starts(user, STR(TOKEN_USER_PREFIX));
    size_t named = 0;

    buf_add_fmt(&b, "permission denied: " STR_FMT " needs the %s role for ", STR_ARG(user),
                role_name(role));
    if (t != NULL)
        buf_add_fmt(&b, "team " STR_FMT, STR_ARG(t->name));
    else
        buf_add_str(&b, STR("at least one team"));
    for (const struct team *it = t != NULL ? t : c->root; it != NULL; it = it->parent) {
        add_admins(&admins, c->logins, c->logins_n, it, &named);
        add_admins(&admins, c->group_roles, c->group_roles_n, it, &named);
    }
    if (named > 0)
        buf_add_fmt(&b, "; ask an admin (%s) to grant it ", admins.p);
    else
        buf_add_str(&b, STR("; ask the maintainers of the configuration to grant it "));
    if (by_membership && t != NULL)
        buf_add_fmt(&b, "under the team's \"members\" in " STR_FMT,
                    STR_ARG(t->file != NULL ? t->file->name : STR("global.yml")));
    else if (by_membership)
        buf_add_str(&b, STR("under a team's \"members\""));
    else
        buf_add_str(&b, STR("under \"access\" in global.yml"));
    return buf_take(&b, a);
}

/* ---- what a request needs ---- */

struct need {
    enum role role;
    const struct team *team; /* NULL if the role may be for any team. */
};

static bool was_paged_for_digest(struct global *g, struct str id, struct str user, struct arena *a)
{
    struct digest_members members = {.n = 0};
    uint64_t digest;

    if (digest_id_parse(id, &digest))
        members = digest_members_find(g, digest, a);
    for (size_t n = 0; n < members.n; n++) {
        if (!facts_have_paged(&members.v[n]->facts, user))
            return false;
    }
    return members.n > 0;
}

static struct need need_of(struct global *g, const struct endpoint_match *m, struct str user,
                           struct arena *a)
{
    enum permission p = m->exact->permission;
    struct str path = str_from(m->exact->path);
    const struct incident *i =
        str_starts(path, STR("/api/v1/incidents/{id}")) ? incident_find(g, m->object) : NULL;

    /* A page for the cause gives no right over other incidents. */
    if (str_ends(path, STR("/attach")))
        return (struct need){ROLE_RESPONDER, NULL};
    /* A manual incident has no firing alert, and its creator may be from any team. */
    if (p == PERMISSION_OWN_TEAM && i != NULL && system_alert_is_manual(i->system) &&
        str_ends(path, STR("/resolve")))
        p = PERMISSION_RESPOND;
    if (p == PERMISSION_RESPOND && ((i != NULL && facts_have_paged(&i->facts, user)) ||
                                    (str_starts(path, STR("/api/v1/digests/{id}")) &&
                                     was_paged_for_digest(g, m->object, user, a))))
        return (struct need){ROLE_VIEWER, NULL};
    if (p == PERMISSION_ADMIN || (p == PERMISSION_OWN_USER && !str_eq(m->object, user)))
        return (struct need){ROLE_ADMIN, node_config(g)->root};
    return (struct need){permission_role(p),
                         p == PERMISSION_OWN_TEAM && i != NULL ? i->team : NULL};
}

/* The handlers of these endpoints limit the holder of a site grant to the granted sites. */
static bool is_allowed_by_site_grant(const struct global_config *c, const struct endpoint_match *m,
                                     const struct engine_request *r, struct arena *a)
{
    return str_starts(str_from(m->exact->action), STR("silence.")) &&
           subject_sites(c, request_subject(r), a).n > 0;
}

struct str request_denial(struct global *g, const struct endpoint_match *m,
                          const struct engine_request *r, struct arena *a)
{
    const struct global_config *c = node_config(g);
    struct need need;

    /* Without roles, the handlers check all team memberships other than this one. */
    if (c->access == NULL)
        return m->exact->permission != PERMISSION_ADMIN ||
                       login_is_authorized(c, request_subject(r), c->root)
                   ? STR_EMPTY
                   : arena_fmt(a,
                               "permission denied: " STR_FMT " is not a member of team " TEAM_ROOT,
                               STR_ARG(r->who.user));
    need = need_of(g, m, r->who.user, a);
    /* Everyone who can log in may view everything. */
    if (need.role <= ROLE_VIEWER || subject_role(c, request_subject(r), need.team) >= need.role ||
        is_allowed_by_site_grant(c, m, r, a))
        return STR_EMPTY;
    return missing_role_error(c, r->who.user, need.role, need.team, a);
}

static bool has_purpose(const struct engine_request *r)
{
    return r->who.token != NULL && r->who.token->purpose != PURPOSE_NONE;
}

bool is_authorized(struct global *g, const struct endpoint_match *m, const struct engine_request *r,
                   struct arena *a)
{
    if (has_purpose(r))
        return api_token_serves(r->who.token, m->exact->permission, m->object);
    return request_denial(g, m, r, a).n == 0;
}

bool authorize(struct global *g, const struct endpoint_match *m, const struct engine_request *r,
               struct out *out)
{
    if (is_authorized(g, m, r, out_arena(out)))
        return true;
    if (has_purpose(r))
        reply_wrong_purpose(r, out);
    else
        out_reply_error(out, r->id, 403, STR_FMT, STR_ARG(request_denial(g, m, r, out_arena(out))));
    return false;
}
