#include "global/core/lifecycle/reassign.h"

#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/config/manual_labels.h"
#include "global/core/incident/action_log.h"
#include "global/core/incident/grouping.h"
#include "global/core/incident/holder.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/system_alert.h"
#include "global/core/incident/timeline.h"
#include "global/core/lifecycle/lifecycle_internal.h"
#include "global/core/node/node.h"
#include "global/core/paging/decision.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/paging_node_selection.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"
#include "global/core/replication/file_hashes.h"
#include "global/core/replication/node_status.h"
#include "global/core/silences/silences.h"
#include "global/core/sites/paging_duty_lease.h"
#include "global/core/sites/reported_alerts.h"

/* Interval between checks of whether the other nodes have the same configuration. */
#define CHECK_INTERVAL_MS MS_PER_S
/* After a change of ownership, this many incidents are reviewed in each engine step. */
#define REVIEWS_PER_STEP 250

struct owners {
    uint64_t agreed; /* The last global_config.ownership_hash that all live nodes agreed on. */
    uint64_t files_generation; /* The file_hashes_generation at that time. */
    bool is_reviewing;         /* Some incidents have not been reviewed since `agreed` was set. */
};

struct owners *owners_new(void)
{
    return xcalloc(1, sizeof(struct owners));
}

/* ---- dedup keys ---- */

static bool may_reopen(const struct global *g, const struct incident *i)
{
    return !i->forced &&
           node_now(g).mono_ms - i->resolved_mono_ms < node_config(g)->reopen_window_ms;
}

void owner_link_keys(struct global *g, struct incident *i, struct out *out)
{
    const struct team *owner;
    struct member *m;

    if (i->system != NULL || (i->resolved && !may_reopen(g, i)))
        return;
    owner = incident_expected_owner(g, i);
    i->owner.linked = false;
    TAILQ_FOREACH (m, &i->members, incident_link) {
        if (i->resolved || team_owner(node_config(g), m->s.labels) == owner)
            i->owner.linked |=
                dedup_link(g, incident_key_of(g, m, out_arena(out)), str_from(i->dedup_key));
    }
}

/* ---- changing the owner ---- */

void owner_apply_silences(const struct global *g, struct incident *i)
{
    struct member *m;

    TAILQ_FOREACH (m, &i->holding, holding_link)
        (void)global_silences_apply(g, m);
}

static void set_owner(struct global *g, struct incident *i, uint64_t n, struct str team,
                      struct str by, unsigned lap, struct out *out)
{
    if (!str_eq_c(team, i->team_name))
        incident_add_entry_once(
            g, i, out, "owner", team,
            arena_fmt(out_arena(out), "previously owned by %s, %s node " STR_FMT, i->team_name,
                      lap > 0 ? "reassigned manually on" : "moved by a configuration change on",
                      STR_ARG(by)),
            arena_fmt(out_arena(out), "%lu/" STR_FMT, n, STR_ARG(by)));
    free(i->team_name);
    i->team_name = xstrndup(team.p, team.n);
    i->owner.n = n;
    str_copy(i->owner.by, sizeof(i->owner.by), by);
    i->owner.lap = lap;
    if (lap > 0) /* The assignee stays if only the configuration has moved the incident. */
        i->owner.user[0] = '\0';
    owner_apply_silences(g, i);
    lifecycle_bind(g, i);
    incident_log(g, i, out, "owner");
    incident_changed(g, i);
}

void owner_reassign_to_team(struct global *g, struct incident *i, struct str team, struct out *out)
{
    escalate_begin_lap(g, i, out);
    set_owner(g, i, i->owner.n + 1, team, str_from(node_name(g)), i->at.lap, out);
}

void owner_reassign_to_user(struct global *g, struct incident *i, struct str user, struct out *out)
{
    struct str team = arena_str(out_arena(out), str_from(i->team_name));

    set_owner(g, i, i->owner.n + 1, team, str_from(node_name(g)), i->owner.lap, out);
    str_copy(i->owner.user, sizeof(i->owner.user), user);
}

/* Returns whether the target belongs to the user who requested the escalation. That user's pending
 * pages are not needed, and those of a user who acknowledged are already canceled. */
static bool is_requester(const struct incident_action *action, const char *target)
{
    return str_eq_c(target_user(target), action->by);
}

/* All nodes must agree on this, or their mirrors would restore a canceled page. */
static bool is_being_sent(const struct global *g, struct mark *m)
{
    return mark_due_mono(g, m) <= node_now(g).mono_ms &&
           (m->tried_after_ms > 0 ||
            (m->due_wall_ms == 0 && !target_gets_digests(node_config(g), str_from(m->target))));
}

/* Cancels the pending pages that a user's action has made obsolete. After a reassignment to a user,
 * it cancels the delayed notification rules of the people whom the current step paged, but keeps
 * pages that are already due, unless they are only waiting for a digest. After an escalation, it
 * cancels the pending pages of the user who escalated. Later steps can page the same people
 * again. */
static void cancel_obsolete_pages(const struct global *g, struct incident *i)
{
    const struct incident_action *action =
        escalate_assignment(i) != NULL ? escalate_assignment(i) : actions_step_override(i);
    size_t kept = 0;

    if (action == NULL)
        return;
    VEC_EACH (&i->marks, struct mark, m) {
        if (m->done || m->failed || is_responder_reason(m->reason) ||
            (action_is(action, ACTION_REASSIGNED) &&
             str_eq_c(target_user(m->target), action->name) && strcmp(m->reason, "step") != 0) ||
            (action_is(action, ACTION_ESCALATED) ? !is_requester(action, m->target)
                                                 : is_being_sent(g, m))) {
            i->marks.v[kept++] = *m;
            continue;
        }
        free(m->target);
        free(m->reason);
    }
    i->marks.n = kept;
}

void owner_review(struct global *g, struct incident *i, struct out *out)
{
    const struct team *owner;

    cancel_obsolete_pages(g, i);
    if (i->resolved || i->owner.config_hash == node_config(g)->ownership_hash ||
        node_modules(g)->owners->agreed != node_config(g)->ownership_hash ||
        pager_role(g, i) != PAGER_SELF)
        return;
    owner = incident_expected_owner(g, i);
    if (!file_hashes_agree_for(g, i->team) || !file_hashes_agree_for(g, owner))
        return;
    i->owner.config_hash = node_config(g)->ownership_hash;
    if (owner == NULL || str_eq_c(owner->name, i->team_name) ||
        incident_assigned_team(g, i) != NULL)
        return;
    node_modules(g)->lifecycle->counts.owners_changed++;
    set_owner(g, i, i->owner.n + 1, owner->name, str_from(node_name(g)), 0, out);
    if (targets_new_owner_needs_restart(g, i))
        escalate_reset_position(g, i, out);
}

/* Returns whether all live nodes agree on the ownership configuration. A node that has just started
 * waits for the other nodes for up to one lease period, or until an edge, which reports the live
 * nodes, grants it paging duty. */
static bool nodes_agree(const struct global *g)
{
    return node_config(g)->nodes_n <= 1 ||
           ((node_now(g).mono_ms - node_context(g)->started_mono_ms >= DUTY_LEASE_MS ||
             duty_count(g) > 0 || pager_unreachable_node(g).n == 0) &&
            node_status_configs_agree(g));
}

/* Reviews the next incidents whose owner was decided under another configuration. */
static int64_t review_slice(struct global *g, struct out *out)
{
    size_t reviewed = 0;

    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        uint64_t before = i->owner.config_hash;

        if (before == node_config(g)->ownership_hash)
            continue;
        if (reviewed == REVIEWS_PER_STEP)
            return node_now(g).mono_ms;
        owner_review(g, i, out);
        reviewed += i->owner.config_hash != before;
    }
    node_modules(g)->owners->is_reviewing = false;
    return TIME_NEVER;
}

int64_t owners_step(struct global *g, struct out *out)
{
    struct owners *t = node_modules(g)->owners;

    if (t->agreed == node_config(g)->ownership_hash &&
        t->files_generation == file_hashes_generation(g))
        return t->is_reviewing ? review_slice(g, out) : TIME_NEVER;
    if (!nodes_agree(g))
        return node_now(g).mono_ms + CHECK_INTERVAL_MS;
    t->agreed = node_config(g)->ownership_hash;
    t->files_generation = file_hashes_generation(g);
    t->is_reviewing = true;
    return review_slice(g, out);
}

int64_t owner_decided_mono(const struct global *g, const struct incident *i)
{
    int64_t limit_ms =
        max_i64(node_context(g)->configured_mono_ms, node_context(g)->started_mono_ms) +
        TAKEOVER_MS;

    if (node_now(g).mono_ms >= limit_ms || i->owner.config_hash == node_config(g)->ownership_hash ||
        i->at.step < 0 || incident_assigned_team(g, i) != NULL)
        return 0;
    return incident_expected_owner(g, i) != i->team ? limit_ms : 0;
}

bool owner_merge(struct global *g, struct incident *i, const struct incident *remote,
                 struct out *out)
{
    struct str team = str_from(remote->team_name), by = str_from(remote->owner.by);
    bool same = str_eq_c(team, i->team_name) && strcmp(remote->owner.user, i->owner.user) == 0;

    if (remote->owner.n < i->owner.n ||
        (remote->owner.n == i->owner.n && (same || str_cmp(by, str_from(i->owner.by)) <= 0)))
        return false;
    same = str_eq_c(team, i->team_name) && remote->owner.user[0] != '\0';
    set_owner(g, i, remote->owner.n, team, by, remote->owner.lap, out);
    memcpy(i->owner.user, remote->owner.user, sizeof(i->owner.user));
    if (same)
        return false;
    /* Reset the position. The caller then merges the other node's position. */
    escalate_reset_position(g, i, out);
    return true;
}

/* ---- explanation for users ---- */

struct str owner_reason(const struct global *g, const struct incident *i, struct arena *a)
{
    const struct team *current = global_config_find_team(node_config(g), str_from(i->team_name));
    const struct team *owner = incident_expected_owner(g, i);
    struct buf b = BUF_EMPTY;

    if (incident_assigned_team(g, i) != NULL)
        return STR("the incident was reassigned manually");
    if (owner != NULL && owner != current)
        return arena_fmt(a,
                         "%s; this node's configuration assigns the alerts to team " STR_FMT
                         ", but not all global nodes have that configuration yet",
                         current != NULL ? "the team owned the alerts previously"
                                         : "the team no longer exists",
                         STR_ARG(owner->name));
    if (current == NULL)
        return STR("the team no longer exists");
    if (system_alert_is_manual(i->system) &&
        str_eq(labels_get(i->system->labels, STR(MANUAL_TEAM_LABEL)), current->name))
        return STR("the incident was created for this team");
    if (current->owns.n == 0 && system_alert_is_manual(i->system))
        return STR("no more specific team owns the incident's labels");
    if (current->owns.n == 0)
        return STR("no more specific team owns all of the incident's alerts");
    buf_add_str(&b, STR("the team owns alerts that match "));
    matchers_add_text(&b, &current->owns);
    return buf_take(&b, a);
}
