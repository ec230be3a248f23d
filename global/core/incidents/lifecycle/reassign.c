#include "global/core/incidents/lifecycle/reassign.h"

#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/file_hashes.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/config/manual_labels.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/paging/decision.h"
#include "global/core/incidents/paging/paging_node_selection.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/holder.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/timeline.h"
#include "global/core/incidents/silences/silences.h"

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
    return !i->facts.shared.forced &&
           node_now(g).mono_ms - i->resolved_mono_ms < node_config(g)->reopen_window_ms;
}

void owner_link_keys(struct global *g, struct incident *i, struct out *out)
{
    const struct team *owner;
    struct report *report;

    if (i->system != NULL || (i->facts.resolved && !may_reopen(g, i)))
        return;
    owner = incident_expected_owner(g, i);
    i->facts.shared.owner.linked = false;
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (i->facts.resolved || team_owner(node_config(g), report->s.labels) == owner)
            i->facts.shared.owner.linked |=
                dedup_link(g, incident_key_of(g, report, out_arena(out)), str_from(i->dedup_key));
    }
}

/* ---- changing the owner ---- */

void owner_apply_silences(const struct global *g, struct incident *i)
{
    struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        (void)global_silences_apply(g, report);
        (void)standing_update(g, report);
        report->was_audible = !report_suppressed(report);
    }
}

void owner_changed(struct global *g, struct incident *i, struct str previous_team, struct out *out)
{
    const struct shared_incident *shared = &i->facts.shared;

    if (!str_eq_c(previous_team, shared->team_name))
        incident_add_entry_once(
            g, i, out, "owner", str_from(shared->team_name),
            arena_fmt(out_arena(out), "previously owned by " STR_FMT ", %s node %s",
                      STR_ARG(previous_team),
                      shared->owner.run > 0 ? "reassigned manually on"
                                            : "moved by a configuration change on",
                      facts_owner_node(&i->facts)),
            arena_fmt(out_arena(out), "%lu/%s", shared->owner.n, shared->owner.by));
    owner_apply_silences(g, i);
    lifecycle_bind(g, i);
    incident_log(i, out, "owner");
    incident_changed(g, i);
}

static void set_owner(struct global *g, struct incident *i, struct str team, struct str user,
                      unsigned run, struct out *out)
{
    struct str previous = arena_str(out_arena(out), str_from(i->facts.shared.team_name));

    facts_set_owner(&i->facts, (struct owner_change){team, user, str_from(node_name(g)), run});
    owner_changed(g, i, previous, out);
}

void owner_reassign_to_team(struct global *g, struct incident *i, struct str team, struct out *out)
{
    incident_reset_position(g, i, true, out);
    set_owner(g, i, team, STR_EMPTY, i->facts.shared.at.run, out);
}

void owner_reassign_to_user(struct global *g, struct incident *i, struct str user, struct out *out)
{
    set_owner(g, i, str_from(i->facts.shared.team_name), user, i->facts.shared.owner.run, out);
}

void owner_review(struct global *g, struct incident *i, struct out *out)
{
    const struct team *owner;

    if (i->facts.resolved)
        return;
    /* The owner has already been decided under this configuration. */
    if (i->facts.shared.owner.config_hash == node_config(g)->ownership_hash)
        return;
    /* Wait until all live nodes have this configuration. */
    if (node_modules(g)->owners->agreed != node_config(g)->ownership_hash)
        return;
    if (pager_role(g, i) != PAGER_SELF)
        return;
    owner = incident_expected_owner(g, i);
    if (!file_hashes_agree_for(g, i->team) || !file_hashes_agree_for(g, owner))
        return;
    i->facts.shared.owner.config_hash = node_config(g)->ownership_hash;
    if (owner == NULL || str_eq_c(owner->name, i->facts.shared.team_name))
        return;
    /* A team that a user has chosen takes precedence over the configuration. */
    if (incident_assigned_team(g, i) != NULL)
        return;
    node_modules(g)->lifecycle->counts.owners_changed++;
    /* The assignee stays if only the configuration has moved the incident. */
    set_owner(g, i, owner->name, str_from(i->facts.shared.owner.user), 0, out);
    if (decide_new_team_restarts(DECISION_INPUT(g, i, INPUT_POLICY)))
        incident_reset_position(g, i, false, out);
}

/* Returns whether all live nodes agree on the ownership configuration. */
static bool nodes_agree(const struct global *g)
{
    if (node_config(g)->nodes_n <= 1)
        return true;
    /* A node that has just started waits for the other nodes for up to one lease period, or until
     * an edge, which reports the live nodes, grants it paging duty. */
    if (node_now(g).mono_ms - node_context(g)->started_mono_ms < DUTY_LEASE_MS &&
        duty_count(g) == 0 && pager_unreachable_node(g).n > 0)
        return false;
    return node_status_configs_agree(g);
}

/* Reviews the next incidents whose owner was decided under another configuration. */
static int64_t review_slice(struct global *g, struct out *out)
{
    size_t reviewed = 0;

    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        uint64_t before = i->facts.shared.owner.config_hash;

        if (before == node_config(g)->ownership_hash)
            continue;
        if (reviewed == REVIEWS_PER_STEP)
            return node_now(g).mono_ms;
        owner_review(g, i, out);
        reviewed += i->facts.shared.owner.config_hash != before;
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

    if (node_now(g).mono_ms >= limit_ms ||
        i->facts.shared.owner.config_hash == node_config(g)->ownership_hash ||
        i->facts.shared.at.step < 0 || incident_assigned_team(g, i) != NULL)
        return 0;
    return incident_expected_owner(g, i) != i->team ? limit_ms : 0;
}

/* ---- explanation for users ---- */

struct str owner_reason(const struct global *g, const struct incident *i, struct arena *a)
{
    const struct team *current =
        global_config_find_team(node_config(g), str_from(i->facts.shared.team_name));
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
