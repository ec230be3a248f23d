#include "global/core/paging/ack_revoke.h"

#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/firings/ack_coverage.h"
#include "global/core/incident/ack_list.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/timeline.h"
#include "global/core/node/node.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"
#include "global/core/replication/node_status.h"

void incident_drop_ack(struct global *g, struct incident *i, struct str id, struct out *out)
{
    struct ack *a = ack_find(i, id);

    if (a == NULL || a->revoked)
        return;
    responders_forget_answer(g, i, a);
    a->revoked = true;
    ack_coverage_review(g, i);
    incident_add_entry_once(g, i, out, "unacknowledged", str_from(a->user),
                            STR("the acknowledgement could not be saved to the database"), id);
    if (!incident_acked(i))
        incident_log(g, i, out, "ack refused");
    incident_changed(g, i);
}

/* Returns the ID of the newest active acknowledgement, or "" if there is none. Several nodes may
 * revoke the same expired acknowledgement independently, so they use this ID to deduplicate their
 * timeline entries. */
static struct str newest_active_ack_id(const struct incident *i)
{
    const struct ack *newest = NULL;

    VEC_EACH (&i->acks, const struct ack, a) {
        if (!a->revoked && (newest == NULL || ack_cmp(a->at_wall_ms, str_from(a->id), newest) > 0))
            newest = a;
    }
    return newest != NULL ? str_from(newest->id) : STR_EMPTY;
}

void incident_revoke_acks(struct global *g, struct incident *i, struct str who, const char *why,
                          struct out *out)
{
    struct str key = newest_active_ack_id(i);

    if (incident_acked(i))
        marks_cancel_pending(i);
    VEC_EACH (&i->acks, struct ack, a)
        a->revoked = true;
    ack_coverage_review(g, i);
    incident_add_entry_once(g, i, out, "unacknowledged", who, str_from(why), key);
    incident_log(g, i, out, "unacked");
    incident_changed(g, i);
}

bool incident_revoke_foreign_acks(struct global *g, struct incident *i, struct str prefix,
                                  int64_t before_wall_ms, struct str who, const char *why,
                                  struct out *out)
{
    struct str key = newest_active_ack_id(i);
    bool any = false, was_acked = incident_acked(i);

    VEC_EACH (&i->acks, struct ack, a) {
        if (a->revoked || a->at_wall_ms >= before_wall_ms || !str_starts(str_from(a->id), prefix))
            continue;
        a->revoked = any = true;
    }
    if (!any)
        return false;
    ack_coverage_review(g, i);
    if (was_acked ? !incident_acked(i)
                  : i->at.to_acker && !i->at.to_assignee && !incident_has_ack(i))
        escalate_restart(g, i, STR_EMPTY);
    incident_add_entry_once(g, i, out, "unacknowledged", who, str_from(why), key);
    incident_log(g, i, out, "unacked");
    incident_changed(g, i);
    return true;
}

void incident_revoke_removed_users(struct global *g, struct incident *i, struct out *out)
{
    VEC_EACH (&i->acks, const struct ack, a) {
        if (!a->revoked && a->by_user &&
            global_config_user_with_access(node_config(g), str_from(a->user)) == NULL)
            (void)incident_revoke_foreign_acks(
                g, i, str_from(a->id), TIME_NEVER, STR("reload"),
                arena_fmt(out_arena(out), "user %s was removed", a->user).p, out);
    }
}

void incident_revoke_outdated_acks(struct global *g, struct incident *i, struct out *out)
{
    const struct incident_action *d = actions_last_request(i);

    /* Older releases do not keep the times of acknowledgements and requests in order. */
    if (d == NULL || d->answered || node_lacking(g, CAN_OUTRANK).n > 0)
        return;

    VEC_EACH (&i->acks, struct ack, a) {
        /* The request's own node revokes those that it knew, together with any restart. */
        if (a->revoked || a->at_wall_ms >= d->at_wall_ms || ack_predates_request(d, a))
            continue;
        if (incident_acked(i) && actions_step_override(i) == d)
            marks_cancel_pending(i);
        a->revoked = true;
        ack_coverage_review(g, i);
        incident_add_entry_once(g, i, out, "unacknowledged", str_from(d->by),
                                arena_fmt(out_arena(out), "the incident was %s", d->what),
                                str_from(a->id));
        incident_log(g, i, out, "unacked");
        incident_changed(g, i);
    }
}
