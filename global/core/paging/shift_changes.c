#include "global/core/paging/shift_changes.h"

#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/config/people.h"
#include "global/core/config/policy_reach.h"
#include "global/core/config/schedule.h"
#include "global/core/incident/action_log.h"
#include "global/core/incident/holder.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/node/node.h"
#include "global/core/oncall/overrides.h"
#include "global/core/paging/deliveries.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/paging_node_selection.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"
#include "global/core/paging/undelivered_fallback.h"

#include <stdio.h>

/* At startup, a node looks this far back for a shift change that it has missed. */
#define LOOK_BACK_MS MS_PER_DAY
/* Maximum time between checks of the schedules, because the wall clock may jump. */
#define RECHECK_MS MS_PER_H

/* Users are stored by name, because a reload replaces the configuration. */
struct shift_user {
    char *name;
    int64_t since_wall_ms; /* When this node saw the user come on call, or 0 if it did not. */
    int64_t began_wall_ms; /* When the shift began, which is earlier if its override came late. */
};

struct shift_users {
    struct shift_user *v;
    size_t n, cap;
};

/* Who is on call in one schedule, and who went off call in its latest change. */
struct shift_change {
    char *schedule;
    struct shift_users on_call, outgoing;
    bool observed;         /* False until the schedule is first looked up. */
    int64_t wall_ms;       /* Time of the latest change, or 0 if no change is known. */
    int64_t until_wall_ms; /* The end of the shift at the last check. */
    bool is_new;           /* The last check found that change. */
};

struct shift_changes {
    struct shift_change *v; /* One entry per schedule, in configuration order. */
    size_t n;
    bool started; /* True once shift_changes_run has been called. */
    int64_t latest_wall_ms;
    /* Times of the last and the next check. No shift ends between them. */
    int64_t checked_wall_ms, next_wall_ms;
    int64_t edited_wall_ms; /* When the latest edit that awaits a check took effect, or 0. */
};

static void clear_users(struct shift_users *users)
{
    VEC_EACH (users, struct shift_user, u)
        free(u->name);
    VEC_CLEAR(users);
}

static void clear_changes(struct shift_changes *t)
{
    for (size_t n = 0; n < t->n; n++) {
        free(t->v[n].schedule);
        clear_users(&t->v[n].on_call);
        clear_users(&t->v[n].outgoing);
    }
    free(t->v);
}

struct shift_changes *shift_changes_new(void)
{
    return xcalloc(1, sizeof(struct shift_changes));
}

void shift_changes_free(struct global *g)
{
    clear_changes(node_modules(g)->shift_changes);
    free(node_modules(g)->shift_changes);
}

void shift_changes_recheck(struct global *g, int64_t edited_wall_ms)
{
    struct shift_changes *t = node_modules(g)->shift_changes;

    t->next_wall_ms = INT64_MIN;
    t->edited_wall_ms = max_i64(t->edited_wall_ms, edited_wall_ms);
}

/* ---- watching the schedules ---- */

static struct shift_change *find(const struct global *g, const struct schedule *s)
{
    const struct shift_changes *t = node_modules(g)->shift_changes;
    /* Start the search at the schedule's own index, which only changes in a reload. */
    size_t first = (size_t)(s - node_config(g)->schedules);

    for (size_t n = 0; n < t->n; n++) {
        struct shift_change *c = &t->v[(first + n) % t->n];

        if (c->schedule != NULL && str_eq_c(s->name, c->schedule))
            return c;
    }
    return NULL;
}

static struct shift_user *find_user(const struct shift_users *users, struct str name)
{
    VEC_EACH (users, struct shift_user, u) {
        if (str_eq_c(name, u->name))
            return u;
    }
    return NULL;
}

static bool has_same_users(const struct shift_users *users, const struct people_set *people)
{
    for (size_t n = 0; n < people->n; n++) {
        if (find_user(users, people->v[n]->user.name) == NULL)
            return false;
    }
    return users->n == people->n;
}

/* Records who is on call from `wall_ms`. Returns whether that is a change. */
static bool observe(struct shift_change *c, const struct people_set *people, int64_t wall_ms,
                    int64_t edited_wall_ms)
{
    bool is_edit = edited_wall_ms > 0 && wall_ms < c->until_wall_ms;
    int64_t began = is_edit ? min_i64(max_i64(edited_wall_ms, c->wall_ms), wall_ms) : wall_ms;

    if (c->observed && has_same_users(&c->on_call, people))
        return false;
    c->wall_ms = c->observed ? wall_ms : 0;
    c->observed = true;
    clear_users(&c->outgoing);
    c->outgoing = c->on_call;
    c->on_call = (struct shift_users){0};
    for (size_t n = 0; n < people->n; n++) {
        struct str name = people->v[n]->user.name;
        struct shift_user *stays = find_user(&c->outgoing, name);

        if (stays != NULL) {
            *VEC_PUSH(&c->on_call) = *stays;
            VEC_REMOVE(&c->outgoing, (size_t)(stays - c->outgoing.v));
        } else {
            *VEC_PUSH(&c->on_call) =
                (struct shift_user){xstrndup(name.p, name.n), c->wall_ms, began};
        }
    }
    return c->wall_ms != 0;
}

/* Updates the schedule's entry, and returns when the current shift ends. */
static int64_t update_schedule(const struct global *g, const struct schedule *s,
                               struct shift_change *c)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct schedule_overrides overrides = overrides_of(g, s, a);
    int64_t at = node_now(g).wall_ms - (c->observed ? 0 : LOOK_BACK_MS);

    if (c->observed && c->until_wall_ms < at - TAKEOVER_MS) /* This node was paused. */
        at = max_i64(c->until_wall_ms, at - LOOK_BACK_MS);
    c->is_new = false;
    do {
        struct shift shift =
            schedule_at(s, overrides, at, zones_of_templates(&node_context(g)->zones));

        c->is_new |= observe(c, &shift.people, at, node_modules(g)->shift_changes->edited_wall_ms);
        at = shift.until_wall_ms;
    } while (at <= node_now(g).wall_ms);
    c->until_wall_ms = at;
    return at;
}

/* Updates the entries of all schedules. Returns whether the people on call changed in any of
 * them. */
static bool update_all_schedules(const struct global *g, struct shift_changes *t)
{
    struct shift_changes updated = {.v = xcalloc(node_config(g)->schedules_n + 1, sizeof(*t->v)),
                                    .n = node_config(g)->schedules_n,
                                    .started = true,
                                    .checked_wall_ms = node_now(g).wall_ms,
                                    .next_wall_ms = node_now(g).wall_ms + RECHECK_MS};
    bool changed = false;

    for (size_t n = 0; n < updated.n; n++) {
        const struct schedule *s = &node_config(g)->schedules[n];
        struct shift_change *old = find(g, s), *c = &updated.v[n];

        if (old != NULL) {
            *c = *old;
            *old = (struct shift_change){0};
        } else {
            c->schedule = xstrndup(s->name.p, s->name.n);
        }
        updated.next_wall_ms = min_i64(updated.next_wall_ms, update_schedule(g, s, c));
        changed |= c->is_new;
        updated.latest_wall_ms = max_i64(updated.latest_wall_ms, c->wall_ms);
    }
    clear_changes(t);
    *t = updated;
    return changed;
}

static bool root_schedule_has_changed(const struct global_config *c, const struct shift_changes *t)
{
    for (size_t n = 0; n < (c->root_part != NULL ? c->root_part : c)->schedules_n; n++) {
        if (t->v[n].is_new)
            return true;
    }
    return false;
}

/* Returns whether the policy of the team or of a team above it uses a schedule that has changed. */
static bool uses_changed_schedule(const struct global *g, const struct team *team)
{
    struct reach r = {.wakes = true}; /* Setting `wakes` skips its computation. */
    bool found = false;

    for (; team != NULL; team = team->parent)
        reach_add_policy(&r, team);
    VEC_EACH (&r.schedules, const struct schedule *, s)
        found |= node_modules(g)->shift_changes->v[*s - node_config(g)->schedules].is_new;
    reach_clear(&r);
    return found;
}

/* A review is expensive, so a change in a team file's schedule is kept away from the incidents of
 * other teams. An action, such as adding a responder, can involve any schedule. */
static void review_incidents(struct global *g)
{
    bool all = root_schedule_has_changed(node_config(g), node_modules(g)->shift_changes);

    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if (!i->resolved && (all || i->actions.n > 0 || uses_changed_schedule(g, i->team)))
            incident_changed(g, i);
    }
}

int64_t shift_changes_run(struct global *g)
{
    struct shift_changes *t = node_modules(g)->shift_changes;
    /* The first run triggers no review, because all open incidents are reviewed at startup
     * anyway. */
    bool is_start = !t->started;

    t->started = true;
    if ((node_now(g).wall_ms >= t->next_wall_ms || node_now(g).wall_ms < t->checked_wall_ms) &&
        update_all_schedules(g, t) && !is_start)
        review_incidents(g);
    return t->n == 0 ? TIME_NEVER : node_now(g).mono_ms + (t->next_wall_ms - node_now(g).wall_ms);
}

/* ---- applying changes to an incident ---- */

/* Returns whether the mark belongs to `request`. Throughout this file, `request` is a responder
 * request, or NULL for the escalation policy. */
static bool belongs_to(const struct incident *i, const struct mark *m,
                       const struct incident_action *request)
{
    return request != NULL ? responder_request(i, m->reason) == request
                           : !is_responder_reason(m->reason);
}

static bool is_still_named(const struct global *g, const struct incident *i, const struct mark *m,
                           const struct incident_action *request)
{
    struct str target = str_from(m->target);
    struct holder holder = incident_holder(g, i);

    if (request != NULL)
        return targets_request_includes(g, request->target_kind, str_from(request->name), target);
    if (holder.user != NULL
            ? str_eq(target_user(m->target), holder.user->user.name)
            : holder.schedule != NULL &&
                  targets_request_includes(g, "schedule", holder.schedule->name, target))
        return true;
    return targets_policy_includes(g, i->team, target) ||
           (i->at.phase > 0 && targets_policy_includes(g, node_config(g)->root, target));
}

/* Returns whether the mark may belong to a person who has gone off call. Any user qualifies, not
 * only the last outgoing ones, because another node's mirror can restore marks from an earlier
 * shift. A user who is paged for new alerts qualifies only if they left in the latest change,
 * because they are paged for having acknowledged and need not be in the policy. */
static bool may_be_outgoing(const struct incident *i, const struct mark *m,
                            const struct shift_change *c)
{
    struct str user = target_user(m->target);

    return user.n > 0 &&
           ((c->wall_ms > i->new_alerts.wall_ms && find_user(&c->outgoing, user) != NULL) ||
            !str_starts(str_from(m->reason), STR("new_alerts")));
}

/* The paging node keeps a page that it has tried as a failed one, because that attempt has started
 * the step's delay. */
static void cancel_outgoing(struct global *g, struct incident *i, const struct shift_change *c,
                            const struct incident_action *request, struct out *out)
{
    for (size_t n = i->marks.n; c->wall_ms != 0 && n-- > 0;) {
        struct mark *m = &i->marks.v[n];

        if (m->done || m->failed || !may_be_outgoing(i, m, c) || !belongs_to(i, m, request) ||
            is_still_named(g, i, m, request))
            continue;
        page_record_interrupted(g, i, m, out);
        notified_withdraw(&i->notified, str_from(m->target));
        if (m->tried_after_ms > 0 && m->due_wall_ms == 0 && request == NULL && !i->at.to_acker &&
            strcmp(m->reason, "shift_change") != 0 && pager_role(g, i) == PAGER_SELF)
            m->failed = true;
        else
            mark_remove(i, n);
        incident_changed(g, i);
    }
}

static void page_person(struct global *g, struct incident *i, const struct person *p,
                        const char *reason)
{
    size_t marks_n = i->marks.n;
    struct str winner;
    enum pager who = escalate_pager(g, i, &winner);

    /* The preferred node is not paging. */
    if (who == PAGER_OTHER && (i->claim == CLAIM_TAKEN_OVER || pager_is_absent(g, i, winner)))
        who = PAGER_SELF;
    if (who == PAGER_OTHER)
        responders_review_later(g, i);
    if (who != PAGER_SELF)
        return;
    targets_bind_person(g, i, p, reason);
    if (i->marks.n > marks_n)
        incident_changed(g, i);
}

/* The new pages count as delayed rules, so that they do not start the step's delay again. */
static void resume_rules(struct global *g, struct incident *i, const struct person *p,
                         const char *reason)
{
    page_person(g, i, p, reason);
    VEC_EACH (&i->marks, struct mark, m) {
        if (!m->done && m->due_wall_ms == 0 && str_eq(target_user(m->target), p->user.name))
            m->due_wall_ms = node_now(g).wall_ms;
    }
}

static void page_incoming(struct global *g, struct incident *i, const struct shift_user *incoming,
                          const struct incident_action *request)
{
    const struct person *p = global_config_find_user(node_config(g), str_from(incoming->name));
    int64_t known_wall_ms =
        i->claim == CLAIM_OTHER ? incoming->began_wall_ms : incoming->since_wall_ms;
    char reason[64] = "shift_change";

    if (p == NULL)
        return;
    VEC_EACH (&i->marks, const struct mark, m) {
        if (m->failed || !str_eq_c(target_user(m->target), incoming->name) ||
            !belongs_to(i, m, request) || mark_is_outdated(g, i, m))
            continue;
        /* The person was already paged in this step, so only their canceled notification rules are
         * restarted. This happens only once, at the moment of the change. */
        (void)snprintf(reason, sizeof(reason), "%s", m->reason);
        if (m->done && strstr(reason, REMINDER_SUFFIX) == NULL &&
            strstr(reason, REDIAL_SUFFIX) == NULL && incoming->since_wall_ms == node_now(g).wall_ms)
            resume_rules(g, i, p, reason);
        return;
    }
    /* If the change happened before the current step, the person may have been paged already.
     * Another node that took the step may have known of the change earlier than this one. */
    if (request == NULL && known_wall_ms <= i->step_wall_ms &&
        notified_has_user(&i->notified, p->user.name))
        return;
    if (request != NULL)
        (void)snprintf(reason, sizeof(reason), RESPONDER_REASON "%u", request->n);
    page_person(g, i, p, reason);
}

/* Applies the shift changes of the schedules in `reach` to the incident, and then clears
 * `reach`. */
static void apply(struct global *g, struct incident *i, struct reach *reach,
                  const struct incident_action *request, int64_t since_wall_ms, struct out *out)
{
    VEC_EACH (&reach->schedules, const struct schedule *, s) {
        const struct shift_change *c = find(g, *s);

        if (c == NULL)
            continue;
        cancel_outgoing(g, i, c, request, out);
        VEC_EACH (&c->on_call, const struct shift_user, u) {
            if (u->since_wall_ms > since_wall_ms)
                page_incoming(g, i, u, request);
        }
    }
    reach_clear(reach);
}

static void apply_to_policy(struct global *g, struct incident *i, int64_t since_wall_ms,
                            struct out *out)
{
    const struct team *team = escalate_team(g, i, i->at.phase);
    struct reach reached = {0}, all = {0};

    reach_add_policy(&all, team);
    /* Cancel outgoing users in all steps, because notification rules may be left over from the
     * previous round. INT64_MAX ensures that this call pages no one. */
    apply(g, i, &all, NULL, INT64_MAX, out);
    if (i->at.to_acker) /* The policy has not started yet in this lap. */
        return;
    if (i->at.phase > 0)
        reach_add_policy(&reached, i->team);
    for (size_t n = 0; n <= escalate_step_index(g, i, &i->at) && n < team->policy->steps_n; n++)
        reach_add_step(&reached, team, &team->policy->steps[n]);
    apply(g, i, &reached, NULL, since_wall_ms, out);
}

static void apply_to_request(struct global *g, struct incident *i, const struct incident_action *d,
                             struct out *out)
{
    const struct schedule *s = global_config_find_schedule(node_config(g), str_from(d->name));
    const struct team *team = global_config_find_team(node_config(g), str_from(d->name));
    struct reach reach = {0};

    if (strcmp(d->target_kind, "schedule") == 0 && s != NULL)
        *VEC_PUSH(&reach.schedules) = s;
    else if (strcmp(d->target_kind, "team") == 0 && team != NULL)
        reach_add_step(&reach, team, policy_first_recipients(team->policy));
    apply(g, i, &reach, d, d->at_wall_ms, out);
}

/* Returns whether the people behind the policy's steps are expected to answer. Otherwise the next
 * step looks them up itself. */
static bool is_waiting_for_answer(const struct incident *i)
{
    return !incident_acked(i) && !escalate_is_restarting(i) && actions_step_override(i) == NULL &&
           i->empty_steps == 0;
}

/* Returns whether a configuration was loaded since the incident first opened, which includes a
 * restart. */
static bool was_reconfigured(const struct global *g, const struct incident *i)
{
    int64_t mono_ms = node_context(g)->configured_mono_ms;

    return mono_ms > min_i64(i->begun_mono_ms, i->step_received_mono_ms) ||
           (i->reopened_mono_ms != 0 &&
            node_now(g).mono_ms - mono_ms < node_now(g).wall_ms - i->opened_wall_ms);
}

void shift_changes_apply_config(struct global *g, struct incident *i, struct out *out)
{
    const struct person *p, *last = NULL;
    bool has_successor = false;

    if (!was_reconfigured(g, i) || i->at.step < 0 || i->at.to_acker ||
        (i->notified.n == 0 && i->marks.n > 0) || i->notified.n >= NOTIFIED_MAX ||
        !str_eq_c(i->team->name, i->team_name) || !is_waiting_for_answer(i))
        return;
    for (; (p = targets_find_successor(g, i)) != NULL && p != last; last = p)
        page_person(g, i, p, "shift_change");
    /* Another node's mirror can restore the predecessor's marks. A successor who was paged earlier
     * in the lap still takes over the step's unsent pages. */
    for (size_t n = 0; n < i->marks.n; n++) {
        const struct mark *m = &i->marks.v[n];

        has_successor |= strcmp(m->reason, "shift_change") == 0 ||
                         (!m->done && m->due_wall_ms == 0 && strcmp(m->reason, "step") == 0 &&
                          !m->failed && target_user(m->target).n > 0 &&
                          target_receiver(node_config(g), str_from(m->target), NULL) != NULL &&
                          !is_still_named(g, i, m, NULL) && pager_role(g, i) == PAGER_SELF &&
                          targets_replace(g, i, str_from(m->target), STR("step")));
    }
    if (has_successor || last != NULL)
        cancel_outgoing(g, i, &(struct shift_change){.wall_ms = 1}, NULL, out);
}

void shift_changes_apply(struct global *g, struct incident *i, int64_t since_wall_ms,
                         struct out *out)
{
    const struct shift_changes *t = node_modules(g)->shift_changes;

    if (t == NULL || t->latest_wall_ms <= i->opened_wall_ms)
        return;
    if (is_waiting_for_answer(i))
        apply_to_policy(g, i, since_wall_ms, out);
    VEC_EACH (&i->actions, const struct incident_action, d) {
        if (d->paged && responder_request_waits(i, d))
            apply_to_request(g, i, d, out);
    }
}
