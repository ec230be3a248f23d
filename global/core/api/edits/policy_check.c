#include "global/core/api/edits/policy_check.h"

#include "common/core/roster/needed_contacts.h"
#include "global/core/config/team_members.h"

bool receiver_works_without_user(const struct receiver *r)
{
    struct arena *a CLEARED_ARENA = arena_new(KIB(1));

    for (size_t i = 0; i < r->n; i++) {
        if (integration_needed_contacts(&r->v[i], a).n == 0)
            return true;
    }
    return false;
}

bool policy_edit_check(struct global *g UNUSED, struct edit_attempt *attempt, struct out *out)
{
    const struct team *t = global_config_find_team(attempt->candidate, attempt->change.key.name);
    const struct policy *p = t->policy;

    if (attempt->change.value.n == 0) /* A reset is always possible. */
        return true;
    for (size_t i = 0; i < p->steps_n; i++) {
        if (step_pages_members(&p->steps[i]) && team_paged_members(attempt->candidate, t).n == 0) {
            out_reply_error(out, attempt->request->id, 400,
                            "step %zu cannot page the team's members, because no user is a member; "
                            "page a user or a schedule instead",
                            i + 1);
            return false;
        }
        for (size_t k = 0; k < p->steps[i].targets_n; k++) {
            const struct receiver *r = p->steps[i].targets[k].receiver;

            if (r == NULL || receiver_works_without_user(r))
                continue;
            out_reply_error(
                out, attempt->request->id, 400,
                "step %zu cannot page receiver \"" STR_FMT
                "\", because it needs a user's contact; page a user or a schedule instead",
                i + 1, STR_ARG(r->name));
            return false;
        }
    }
    return true;
}
