#include "global/core/api/access/edit_permissions.h"

#include "global/core/api/access/authorize.h"
#include "global/core/api/access/schedule_owners.h"
#include "global/core/api/access/sessions.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/edit_overlay/conflicts.h"

static bool is_admin(const struct global *g, const struct engine_request *r, const struct team *t)
{
    return r->who.by != LOGIN_LINK &&
           subject_role(node_config(g), request_subject(r), t) >= ROLE_ADMIN;
}

static bool is_person(const struct engine_request *r)
{
    return r->who.kind == PRINCIPAL_USER && r->who.by != LOGIN_NONE && r->who.by <= LOGIN_SSO;
}

static struct str role_denial(const struct global *g, const struct engine_request *r,
                              enum edit_kind kind, struct str name, struct arena *a)
{
    const struct global_config *c = node_config(g);
    const struct team *needed = c->root;

    if (kind == EDIT_USER && is_person(r) && str_eq(r->who.user, name))
        return STR_EMPTY;
    if (kind == EDIT_TEAM && config_has_object(c, kind, name))
        needed = global_config_find_team(c, name);
    if (kind == EDIT_SCHEDULE && config_has_object(c, kind, name))
        needed = schedule_missing_team(c, global_config_find_schedule(c, name), request_subject(r),
                                       ROLE_ADMIN);
    if (needed == NULL || is_admin(g, r, needed))
        return STR_EMPTY;
    return missing_role_error(c, r->who.user, ROLE_ADMIN, needed, a);
}

struct str edit_denial(const struct global *g, const struct engine_request *r, enum edit_kind kind,
                       struct str name, struct arena *a)
{
    if (!config_allows_editing(node_config(g), kind))
        return arena_fmt(a,
                         "%ss can be changed only in the configuration files, because editing.%ss "
                         "is off in global.yml",
                         edit_kind_name(kind), edit_kind_name(kind));
    if (kind == EDIT_USER && !is_person(r))
        return STR("permission denied: log in to edit a profile; a token or the link in a page is "
                   "not sufficient");
    return role_denial(g, r, kind, name, a);
}

/* No team owns an orphaned edit, but its author must be able to move it to the new name. */
static bool is_author_of_orphan(const struct global_config *c, const struct engine_request *r,
                                enum edit_kind kind, struct str name)
{
    const struct edit_key key = {kind, name, kind == EDIT_TEAM ? STR("escalation") : STR("layers")};
    const struct applied_edit *e = edit_is_orphaned(c, key) ? config_find_edit(c, key) : NULL;

    return e != NULL && r->who.by != LOGIN_LINK && str_eq(e->edit.author, r->who.user);
}

struct str edit_reset_denial(const struct global *g, const struct engine_request *r,
                             enum edit_kind kind, struct str name, struct arena *a)
{
    if (is_author_of_orphan(node_config(g), r, kind, name))
        return STR_EMPTY;
    return role_denial(g, r, kind, name, a);
}

bool edit_is_readable(const struct global *g, const struct engine_request *r, struct edit_key key)
{
    if (edit_contact_key(key).n == 0)
        return true;
    /* Without roles, any login may count as an admin. */
    if (node_config(g)->access == NULL)
        return false;
    return is_person(r) && (str_eq(r->who.user, key.name) || is_admin(g, r, node_config(g)->root));
}
