#include "edge/core/alerts/transitions.h"

#include "common/base/vec.h"
#include "common/core/api/alert_status.h"
#include "common/core/engine/deferred_replies.h"
#include "common/core/integrations/integration.h"
#include "common/core/notify/notifier.h"
#include "edge/core/alerts/alarm_kinds.h"
#include "edge/core/alerts/alert_persistence.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/alerts/forward.h"
#include "edge/core/alerts/forward_selection.h"
#include "edge/core/alerts/hooks.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/alerts/suppression_changes.h"
#include "edge/core/node/dry_run_mode.h"
#include "edge/core/node/node.h"

#include <stdlib.h>

struct edge_transitions {
    struct buf ledger_json; /* scratch buffer for record_state_change */
    /* When the wait for senders to repeat their alerts ends, or TIME_NEVER if it has ended. */
    int64_t unrefreshed_until_mono_ms;
    struct transition_counts count;
};

struct edge_transitions *edge_transitions_new(void)
{
    struct edge_transitions *transitions = xcalloc(1, sizeof(*transitions));

    buf_init(&transitions->ledger_json, 0);
    return transitions;
}

void edge_transitions_free(struct edge_transitions *transitions)
{
    if (transitions == NULL)
        return;
    buf_clear(&transitions->ledger_json);
    free(transitions);
}

bool edge_forwards(const struct edge *e, struct labels labels)
{
    const struct federation_config *f = edge_config(e)->federation;

    return f != NULL && forward_selects(f, edge_config(e)->am->root, labels) &&
           !edge_keeps_alarm(e, labels);
}

/* ---- alerts that have not been repeated since the edge was down ----
 *
 * A restored alert keeps firing, but it may have resolved while the edge was down and could not
 * receive the resolution. If such an alert was already notified, it is not notified again until its
 * sender repeats it or EDGE_UNREFRESHED_MS has passed. An alert that was never notified is sent as
 * usual. */

const struct nflog_entry *edge_last_sent(const struct edge *e, const struct group *group,
                                         size_t integration)
{
    return nflog_last(edge_nflog(e), group_key(group), group_route(group)->receiver, integration);
}

/* Returns whether the last notification of every integration of the group's receiver listed the
 * alert as firing. */
static bool is_notified_firing(const struct edge *e, const struct group_alert *m)
{
    const struct receiver *r = group_route(m->group)->receiver;
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    uint64_t hash = alert_xxh64(m->alert, scratch);
    bool notified = r->n > 0;

    for (size_t i = 0; i < r->n && notified; i++) {
        const struct nflog_entry *entry = edge_last_sent(e, m->group, i);

        notified = entry != NULL && nflog_names_firing(entry, hash);
    }
    return notified;
}

void edge_unrefreshed_begin(struct edge *e, struct now now)
{
    for (struct alert *a = alerts_from(edge_alerts(e), 0); a != NULL;
         a = a->fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), a->fp + 1)) {
        if (!a->firing)
            continue;
        a->missed_posts = true;
        a->overdue = a->overdue || a->until_mono_ms <= now.mono_ms;
        if (a->overdue)
            edge_alert_hooks(e)->on_source_ended(e, a->fp);
        /* at startup, alerts already got their grace period when they were restored */
        if (edge_is_started(e))
            alerts_grant_grace(edge_alerts(e), a, a->ends_wall_ms - a->updated_wall_ms, now);
        for (struct group_alert *m = a->groups; m != NULL; m = m->next)
            m->unrefreshed = m->unrefreshed || is_notified_firing(e, m);
    }
    edge_modules(e)->transitions->unrefreshed_until_mono_ms = now.mono_ms + EDGE_UNREFRESHED_MS;
}

int64_t edge_unrefreshed_next_ms(const struct edge *e)
{
    return edge_modules(e)->transitions->unrefreshed_until_mono_ms;
}

/* Ends the wait for an alert that has been posted again or has timed out. Groups that were holding
 * it back are flushed immediately. */
static void mark_refreshed(struct edge *e, struct alert *a, struct now now, struct arena *scratch)
{
    if (a->firing && a->overdue) {
        a->overdue = false;
        if (inhibit_has(edge_inhibit(e), INHIBIT_ORIGIN_LOCAL, a->fp))
            edge_alert_hooks(e)->on_source_begun(e, a, scratch);
    }
    for (struct group_alert *m = a->groups; m != NULL; m = m->next) {
        m->unrefreshed = m->unrefreshed && !a->firing;
        if (m->awaited)
            group_reschedule(edge_groups(e), m->group, 0, now);
        m->awaited = false;
    }
}

static void end_wait(struct edge *e, struct now now)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    edge_modules(e)->transitions->unrefreshed_until_mono_ms = TIME_NEVER;
    for (struct alert *a = alerts_from(edge_alerts(e), 0); a != NULL;
         a = a->fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), a->fp + 1)) {
        if (a->firing)
            mark_refreshed(e, a, now, scratch);
        arena_reset(scratch);
    }
}

static bool is_repetition_due(const struct edge *e, const struct flush *f)
{
    const struct route *r = group_route(f->group);
    bool due = false;

    for (size_t i = 0; i < r->receiver->n && !due; i++) {
        const struct nflog_entry *entry = edge_last_sent(e, f->group, i);

        due = entry != NULL && f->at.mono_ms - entry->at_mono_ms > r->repeat_interval_ms;
    }
    return due;
}

static bool needs_resolved_notification(const struct edge *e, const struct group_alert *m)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    return edge_needs_resolved_notification(e, group_route(m->group),
                                            alert_labels(m->alert, scratch), scratch);
}

void edge_unrefreshed_flush(struct edge *e, struct flush *f)
{
    size_t kept = 0;
    bool any_firing = false, any_refreshed = false;

    for (size_t i = 0; i < f->n; i++) {
        struct flush_item item = f->v[i];

        item.group_alert->awaited = false;
        if (!item.resolved && item.group_alert->unrefreshed &&
            !is_notified_firing(e, item.group_alert)) {
            /* a peer has sent a resolved notification for this alert */
            item.group_alert->awaited = true;
            continue;
        }
        if (item.resolved)
            item.muted =
                item.group_alert->unrefreshed && !needs_resolved_notification(e, item.group_alert);
        any_firing = any_firing || !item.resolved;
        any_refreshed = any_refreshed || (!item.resolved && !item.group_alert->unrefreshed);
        f->v[kept++] = item;
    }
    if (kept < f->n && !any_firing)
        kept = 0; /* Do not send "all resolved" while a held-back alert may still be firing. */
    f->n = kept;
    f->skip_repeat = any_firing && !any_refreshed && is_repetition_due(e, f);
    for (size_t i = 0; i < f->n && f->skip_repeat; i++)
        f->v[i].group_alert->awaited = !f->v[i].resolved;
}

/* ---- transitions ---- */

/* Opens or closes the alert's episode in the spool. The decision depends on a->forwarded and not on
 * `change`, so that an alert that did not fit into the spool is retried when its sender repeats
 * it. */
static void forward_episode(struct edge *e, struct alert *a, enum alert_change change,
                            bool admitted, struct now now, struct out *out)
{
    struct edge_transitions *transitions = edge_modules(e)->transitions;
    bool is_resolve = change == ALERT_QUIET || change == ALERT_RESOLVED || a->resolved_early;
    bool durable;

    if (alert_is_reported_firing(a) && a->forwarded)
        forward_repeated(e, a, now, out);
    if (is_resolve && a->has_reports && !alert_fires_for_paging(a) && !a->in_doubt)
        forward_doubt_ended(e, a, now, out);
    if (change == ALERT_QUIET && a->is_later && a->starts_wall_ms < a->ends_wall_ms &&
        edge_is_federated(e) && edge_forwards(e, alert_labels(a, out_arena(out))))
        forward_resolved_unseen(e, a, now, out);
    if (alert_is_reported_firing(a) && !a->forwarded) {
        if (edge_config(e)->federation == NULL ||
            !edge_forwards(e, alert_labels(a, out_arena(out))))
            return;
        if (!admitted) {
            edge_alert_hooks(e)->on_spool_full(e, a, now);
            return;
        }
        durable = forward_on_alert(e, a, change == ALERT_NEW ? ALERT_NEW : ALERT_REFIRED, now, out);
        a->forwarded = true;
        transitions->count.forwarded_opened++;
    } else if (!alert_fires_for_paging(a) && a->forwarded) {
        durable = forward_on_alert(
            e, a, change == ALERT_TIMED_OUT ? ALERT_TIMED_OUT : ALERT_RESOLVED, now, out);
        a->forwarded = false;
        transitions->count.forwarded_resolved++;
    } else {
        return;
    }
    edge_suppress_watch(e, a, out_arena(out));
    /* Set forward_txn first, so that the alert's row is not postponed and shares the spool row's
     * transaction. */
    if (durable)
        a->forward_txn = out_txn(out);
    edge_put_alert_row(e, a, now, out);
}

static void forward(struct edge *e, struct alert *a, enum alert_change change, bool admitted,
                    struct now now, struct out *out)
{
    if (a->gap_confirmed)
        forward_gap_confirmed(e, a, now, out);
    forward_episode(e, a, change, admitted, now, out);
    a->gap_confirmed = false;
}

/* Records in the ledger that the alert has started or stopped firing, for the history. Annotations
 * are omitted, because they would take up most of its space. */
static void record_state_change(struct edge *e, const struct alert *a, struct out *out)
{
    struct buf *b = &edge_modules(e)->transitions->ledger_json;

    buf_reset(b);
    buf_add_str(b, STR("{\"labels\":"));
    alert_add_labels_json(b, a);
    buf_add_str(b, STR(",\"starts_ms\":"));
    buf_add_i64(b, a->starts_wall_ms);
    if (a->firing) {
        buf_add_str(b, STR(",\"firing\":true}"));
    } else {
        buf_add_str(b, STR(",\"ends_ms\":"));
        buf_add_i64(b, a->ends_wall_ms);
        buf_add_str(b, a->timeout ? STR(",\"firing\":false,\"timeout\":true}")
                                  : STR(",\"firing\":false}"));
    }
    out_ledger(out, &(struct ledger_row){
                        .verdict = LEDGER_FIRING_CHANGED, .fp = a->fp, .what = buf_str(b)});
}

void edge_alert_changed(struct edge *e, struct alert *a, enum alert_change change, bool admitted,
                        struct now now, struct out *out)
{
    struct edge_transitions *transitions = edge_modules(e)->transitions;

    /* A sender that repeats an alert moves its end time every minute. Only the first such move is
     * stored. A large move (`leapt`) is stored too, because that sender may not repeat the alert
     * within the grace period after a restart. */
    bool first_move = change == ALERT_REFRESH && a->moved && !a->repeated;
    bool must_store = change != ALERT_QUIET && (change != ALERT_REFRESH || first_move || a->leapt);
    bool forwarded = a->forwarded;

    if (a->has_reports)
        must_store |= doubt_on_change(e, a, change, now);
    if (change != ALERT_QUIET && change != ALERT_REFRESH)
        record_state_change(e, a, out);
    if (change == ALERT_NEW || change == ALERT_REFIRED)
        a->repeated = false;
    else if (first_move)
        a->repeated = true;
    else if (change == ALERT_RESOLVED)
        transitions->count.alerts_resolved++;
    else if (change == ALERT_TIMED_OUT)
        transitions->count.alerts_timed_out++;
    if (change == ALERT_RESOLVED || change == ALERT_TIMED_OUT) {
        notifier_alert_resolved(edge_notifier(e), a, edge_config(e), out);
    } else if (change == ALERT_REFIRED) {
        notifier_doubt_resolved(edge_notifier(e), a, edge_config(e), !edge_start_info(e)->clean,
                                out);
        notifier_alert_refired(a, out);
    }
    /* Update inhibition first, because the alerts that this one inhibits may be flushed in this
     * step. */
    edge_mute_alert(e, a, now, out_arena(out));
    mark_refreshed(e, a, now, out_arena(out));
    /* A dry run needs no groups, but the time intervals of the alert's routes must apply. */
    if (edge_is_dry_run(e))
        a->grouped = true;
    else if (groups_insert(edge_groups(e), edge_config(e)->am->root, a, now, out_arena(out)) < 0)
        OUT_LOG(out, LOG_ERROR, "group",
                "alert group limit reached; some receivers will not be notified of an alert",
                KV("groups", groups_count(edge_groups(e))));
    forward(e, a, change, admitted, now, out);
    /* I1 also covers the changes that a repeated resolve causes, which have no spool row. */
    if (forwarded && a->forwarded && (change == ALERT_RESOLVED || change == ALERT_REFIRED))
        a->forward_txn = out_txn(out);
    /* The same applies when the API follows a resolve that paging has accepted early (M1). */
    if (!forwarded && a->own_row && (change == ALERT_RESOLVED || change == ALERT_TIMED_OUT))
        a->forward_txn = out_txn(out);
    /* if `forwarded` changed, the row has already been written together with the spool row */
    if (must_store && a->forwarded == forwarded)
        edge_put_alert_row(e, a, now, out);
}

void edge_paging_changed(struct edge *e, struct alert *a, enum alert_change change, struct now now,
                         struct out *out)
{
    edge_mute_alert(e, a, now, out_arena(out));
    forward(e, a, change, !a->firing || forward_admits(e, 1, out), now, out);
    edge_put_alert_row(e, a, now, out);
}

void edge_expire_alerts(struct edge *e, struct now now, struct out *out)
{
    struct {
        struct alert **v;
        size_t n, cap;
    } lapsed = {0};
    struct inhibit_result verdict;
    enum alert_change change;
    struct alert *a;

    while ((a = alerts_expire(edge_alerts(e), now)) != NULL) {
        /* An inhibited alert gets no grace period. If it expired together with its inhibition
         * source, it would otherwise be notified for the first time after it has resolved. */
        if (!a->firing)
            edge_alert_changed(e, a, ALERT_TIMED_OUT, true, now, out);
        else if (inhibit_decide(edge_inhibit(e), alert_labels(a, out_arena(out)), &verdict))
            alerts_expire_now(edge_alerts(e), a, now);
        else
            *VEC_PUSH(&lapsed) = a;
    }
    VEC_EACH (&lapsed, struct alert *, source)
        edge_mute_alert(e, *source, now, out_arena(out));
    VEC_CLEAR(&lapsed);
    while ((a = doubt_expire(e, now, &change)) != NULL) {
        if (change == ALERT_RESOLVED)
            edge_alert_hooks(e)->on_delayed_resolve(e, a, change, now, out);
        edge_paging_changed(e, a, change, now, out);
    }
    if (now.mono_ms >= edge_modules(e)->transitions->unrefreshed_until_mono_ms)
        end_wait(e, now);
}

/* Returns whether the alert's last forwarded transition is not committed yet. Such an alert must
 * stay in the table, because the response to a repeated post has to wait for that transaction. If
 * the database fails for a long time, these resolved alerts accumulate and count toward the table's
 * limit. */
static bool has_uncommitted_transition(const struct edge *e, const struct alert *a)
{
    return a->forward_txn > deferred_stored_txn(edge_deferred_replies(e));
}

/* A resolved alert is kept until it has not been posted for this long. Senders repeat a resolution
 * for a while, and a repeat must not be mistaken for a new alert. */
#define KEEP_RESOLVED_MS (5 * MS_PER_MIN)

/* A sender's resolved alert provides the labels with which its incident reopens. */
static int64_t keep_resolved_ms(const struct alert *a, int64_t reopen_ms)
{
    return reopen_ms > KEEP_RESOLVED_MS && alert_label(a, STR("dedup_key")).n > 0
               ? reopen_ms
               : KEEP_RESOLVED_MS;
}

void edge_sweep_alerts(struct edge *e, int64_t reopen_ms, struct now now, struct out *out)
{
    struct alert *a = alerts_from(edge_alerts(e), 0);

    while (a != NULL) {
        uint64_t fp = a->fp;

        if (!a->firing && !a->kept_firing && !a->in_doubt && a->groups == NULL &&
            !has_uncommitted_transition(e, a) &&
            llabs(now.wall_ms - a->updated_wall_ms) >= keep_resolved_ms(a, reopen_ms)) {
            edge_delete_alert_row(e, a, out);
            doubt_forget(e, a);
            alerts_remove(edge_alerts(e), a);
        }
        a = fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), fp + 1);
    }
}

/* ---- regrouping after a reload ---- */

struct unrefreshed {
    uint64_t fp, group; /* `group` is the result of group_log_id */
};

/* A resolved alert whose group was dropped before it was flushed. */
struct unsent_resolve {
    struct alert *alert;
    struct str group_key, receiver;
    struct labels group_labels;
};

struct regroup {
    struct edge *e;
    struct arena *scratch;
    struct out *out;
    struct {
        struct unrefreshed *v;
        size_t n, cap;
    } unrefreshed; /* unrefreshed alerts from the groups that were dropped */
    struct {
        struct unsent_resolve *v;
        size_t n, cap;
    } unsent; /* its strings are allocated in the step's arena */
};

/* Returns a hash of the group key and the receiver name, which identify the group in the
 * notification log. Other route settings do not affect it. */
static uint64_t group_log_id(const struct group *group)
{
    return turns_group(group_key(group), group_route(group)->receiver->name);
}

static void on_drop(struct group *group, void *arg)
{
    struct regroup *ctx = arg;
    struct arena *arena = out_arena(ctx->out);

    notifier_cancel(edge_notifier(ctx->e), group, ctx->out);
    for (const struct group_alert *m = group_alerts(group); m != NULL; m = TAILQ_NEXT(m, link)) {
        if (m->unrefreshed)
            *VEC_PUSH(&ctx->unrefreshed) =
                (struct unrefreshed){.fp = m->alert->fp, .group = group_log_id(group)};
        if (!m->alert->firing)
            *VEC_PUSH(&ctx->unsent) = (struct unsent_resolve){
                .alert = m->alert,
                .group_key = arena_str(arena, group_key(group)),
                .receiver = arena_str(arena, group_route(group)->receiver->name),
                .group_labels = labels_copy(arena, group_labels(group))};
    }
}

static void keep_unrefreshed(struct regroup *ctx)
{
    VEC_EACH (&ctx->unrefreshed, const struct unrefreshed, u) {
        struct group_alert *m = alerts_find(edge_alerts(ctx->e), u->fp)->groups;

        for (; m != NULL; m = m->next)
            m->unrefreshed = m->unrefreshed || group_log_id(m->group) == u->group;
    }
    VEC_CLEAR(&ctx->unrefreshed);
}

static bool was_notified(const struct edge *e, struct str group, const struct receiver *receiver,
                         uint64_t alert_hash)
{
    bool notified = false;

    for (size_t i = 0; i < receiver->n && !notified; i++) {
        const struct nflog_entry *entry = nflog_last(edge_nflog(e), group, receiver, i);

        notified = entry != NULL && nflog_sent_firing(entry, alert_hash);
    }
    return notified;
}

static bool owes_resolve(const struct edge *e, struct str group, const struct receiver *receiver,
                         uint64_t alert_hash)
{
    const struct fallback *f = edge_config_fallback(edge_config(e), receiver);

    return was_notified(e, group, receiver, alert_hash) ||
           (f != NULL && was_notified(e, group, f->to, alert_hash));
}

bool edge_needs_resolved_notification(const struct edge *e, const struct route *r,
                                      struct labels labels, struct arena *scratch)
{
    struct buf group CLEARED = BUF_EMPTY;

    route_add_group_key(&group, r, route_group_labels(r, labels, scratch));
    return owes_resolve(e, buf_str(&group), r->receiver, labels_xxh64(labels));
}

/* Returns the first route in the tree `r` that uses `receiver`, or NULL. The recursion is at most
 * ROUTE_DEPTH_MAX deep. */
static const struct route *first_route_to(const struct route *r, struct str receiver)
{
    const struct route *found = str_eq(r->receiver->name, receiver) ? r : NULL;

    for (size_t i = 0; i < r->children_n && found == NULL; i++)
        found = first_route_to(r->children[i], receiver);
    return found;
}

/* Returns the route on which to send the resolved notification of a dropped group, preferring a
 * route that the alert matches. Returns NULL if the alert is in a group with the same key again, or
 * if no route uses the receiver. */
static const struct route *drain_route(const struct regroup *ctx, const struct unsent_resolve *u)
{
    const struct route *root = edge_config(ctx->e)->am->root;
    struct route_list routes =
        route_match(root, alert_labels(u->alert, ctx->scratch), ctx->scratch);

    for (const struct group_alert *m = u->alert->groups; m != NULL; m = m->next) {
        if (group_log_id(m->group) == turns_group(u->group_key, u->receiver))
            return NULL;
    }
    for (size_t i = 0; i < routes.n; i++) {
        if (str_eq(routes.v[i]->receiver->name, u->receiver))
            return routes.v[i];
    }
    return first_route_to(root, u->receiver);
}

/* Sends the outstanding resolved notifications of dropped groups under their old group keys.
 * Changing a route changes its group keys, but a service such as PagerDuty needs the key of the
 * firing notification to resolve its incident. */
static void drain_unsent_resolves(struct regroup *ctx, struct now now)
{
    struct edge *e = ctx->e;

    VEC_EACH (&ctx->unsent, const struct unsent_resolve, u) {
        const struct route *r = drain_route(ctx, u);

        if (r != NULL &&
            owes_resolve(e, u->group_key, r->receiver, alert_xxh64(u->alert, ctx->scratch)) &&
            groups_drain(edge_groups(e), r, u->group_key, u->group_labels, u->alert, now) < 0)
            OUT_LOG(ctx->out, LOG_ERROR, "group",
                    "alert group limit reached; dropping a resolved notification",
                    KV("group_key", u->group_key));
        arena_reset(ctx->scratch);
    }
    VEC_CLEAR(&ctx->unsent);
}

/* Returns whether to add the alert to the group for route `r`. A resolved alert is added only if it
 * still needs a resolved notification there. After a reload, a resolved alert that had already left
 * its groups is not added, because its resolution was sent or muted. */
static bool is_wanted(const struct alert *a, const struct route *r, struct labels labels, void *arg)
{
    const struct regroup *ctx = arg;

    return a->firing || ((!edge_is_started(ctx->e) || a->was_grouped) &&
                         edge_needs_resolved_notification(ctx->e, r, labels, ctx->scratch));
}

static void note_grouped(struct edge *e)
{
    for (struct alert *a = alerts_from(edge_alerts(e), 0); a != NULL;
         a = a->fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), a->fp + 1))
        a->was_grouped = a->groups != NULL;
}

void edge_regroup(struct edge *e, struct now now, struct out *out)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct regroup ctx = {.e = e, .scratch = scratch, .out = out};
    const struct route *root = edge_config(e)->am->root;

    note_grouped(e);
    groups_retarget(edge_groups(e), root, now, on_drop, &ctx);
    for (struct alert *a = alerts_from(edge_alerts(e), 0); a != NULL;
         a = a->fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), a->fp + 1)) {
        if (groups_regroup(edge_groups(e), root, a,
                           (struct group_wanted){.ask = is_wanted, .arg = &ctx}, now, scratch) < 0)
            OUT_LOG(out, LOG_ERROR, "group",
                    "alert group limit reached; some receivers will not be notified of an alert",
                    KV("groups", groups_count(edge_groups(e))));
        if (edge_is_started(e))
            forward(e, a, ALERT_REFRESH, forward_admits(e, 1, out), now, out);
        arena_reset(scratch);
    }
    drain_unsent_resolves(&ctx, now);
    keep_unrefreshed(&ctx);
}

struct transition_counts edge_transition_counts(const struct edge *e)
{
    return edge_modules(e)->transitions->count;
}

static bool may_be_owed(const struct group_alert *m, const struct edge_config *old)
{
    const struct receiver *now = group_route(m->group)->receiver, *before;

    if (m->mark != GROUP_ALERT_ACTIVE)
        return m->mark == GROUP_ALERT_SUPPRESSED;
    before = receivers_find(&old->am->receivers, now->name);
    return before != NULL && before->settings_hash != now->settings_hash;
}

static bool is_muted(struct edge *e, const struct group_alert *m, struct now now,
                     struct arena *scratch)
{
    struct alert_status status;

    edge_alert_status(e, m->alert, now, scratch, &status);
    return status.suppressed || interval_mutes(&group_route(m->group)->intervals, now.wall_ms,
                                               edge_options(e)->zones, NULL, NULL);
}

void edge_flush_owed(struct edge *e, const struct edge_config *old, struct now now)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    for (struct alert *a = alerts_from(edge_alerts(e), 0); a != NULL;
         a = a->fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), a->fp + 1)) {
        for (struct group_alert *m = a->groups; m != NULL && a->firing; m = m->next) {
            if (may_be_owed(m, old) && !is_muted(e, m, now, scratch) && !is_notified_firing(e, m))
                group_reschedule(edge_groups(e), m->group, 0, now);
        }
        arena_reset(scratch);
    }
}
