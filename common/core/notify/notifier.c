/* Runs a group's flush. The flush waits for its turn, and is then compared with the last
 * notification of each integration. Integrations for which something has changed get a message
 * (notifier_attempts.c). */
#include "common/core/notify/notifier_dedup.h"

#include "common/core/integrations/route_labels.h"
#include "common/core/integrations/services/registry.h"

#include <assert.h>

struct notifier *notifier_new(const struct notifier_options *options, struct nflog *log)
{
    struct notifier *n = xcalloc(1, sizeof(*n));

    n->arena = arena_new(1024);
    n->options = *options;
    n->options.external_url = arena_str(n->arena, options->external_url);
    n->options.version = arena_str(n->arena, options->version);
    n->options.host = arena_str(n->arena, options->host);
    n->log = log;
    rand_seed(&n->rand, options->seed);
    attempts_init(&n->attempts, "notify", "group_key", &n->rand);
    TAILQ_INIT(&n->jobs);
    heap_init(&n->timers);
    heap_init(&n->waits);
    n->integrations = integrations_all(&n->integrations_n);
    n->counters = xcalloc(n->integrations_n + 1, sizeof(*n->counters));
    return n;
}

/* ---- job lifecycle ---- */

static void job_wait_until(struct notifier *n, struct job *j, int64_t at_mono_ms)
{
    if (!heap_has(&j->wait))
        HASH_ADD(hh, n->waiting, turn_group, sizeof(j->turn_group), j);
    heap_set(&n->waits, &j->wait, at_mono_ms);
}

static void job_end_wait(struct notifier *n, struct job *j)
{
    if (heap_has(&j->wait))
        HASH_DEL(n->waiting, j);
    heap_remove(&n->waits, &j->wait);
}

/* Binds the job to the configuration that the group's route currently belongs to. The job takes a
 * reference because a reload may replace the configuration. */
static void job_bind_config(struct notifier *n, struct job *j, void *config)
{
    j->config = config;
    j->receiver = group_route(j->flush->group)->receiver;
    if (n->options.config_fallback != NULL)
        j->fallback = n->options.config_fallback(config, j->receiver);
    n->options.config_ref(config);
}

static void job_free(struct notifier *n, struct job *j)
{
    for (size_t i = 0; i < j->n; i++) {
        heap_remove(&n->timers, &j->v[i].timer);
        assert(j->v[i].attempt.slot.entry == NULL);
        arena_free(j->v[i].call.arena);
    }
    job_end_wait(n, j);
    TAILQ_REMOVE(&n->jobs, j, link);
    n->options.config_unref(j->config, n->options.arg);
    arena_free(j->arena);
    free(j);
}

struct entry *notification_integration_state(struct notifier *n, const struct notification *t)
{
    return slots_entry(&n->attempts.slots, t->entry_name);
}

void job_announce(struct notifier *n, const struct job *j, enum turn_event event)
{
    if (n->options.turns != NULL && turns_has_tocsin_peers(n->options.turns))
        n->options.announce(j->turn_group, event, n->options.arg);
}

static void job_retract_announcement(struct notifier *n, struct job *j)
{
    if (j->announced_early)
        job_announce(n, j, TURN_DONE);
    j->announced_early = false;
}

static void mark_notified(const struct flush *f)
{
    for (size_t i = 0; i < f->n; i++) {
        const struct flush_item *item = &f->v[i];
        struct group_alert *m = item->group_alert;

        if (m != NULL && !item->resolved && !item->muted &&
            m->alert->changed_state_mono_ms == item->since_mono_ms)
            m->verdict_bits |= GROUP_ALERT_NOTIFIED;
    }
}

static void job_finish(struct notifier *n, struct job *j, struct now now)
{
    struct flush *f = j->flush;
    bool success = !j->failed;

    if (success)
        mark_notified(f);
    job_retract_announcement(n, j);
    job_free(n, j);
    f->job = NULL;
    n->options.on_done(f, success, now, n->options.arg);
}

void notification_finish(struct notifier *n, struct notification *t, struct now now)
{
    struct job *j = t->job;

    heap_remove(&n->timers, &t->timer);
    assert(j->pending > 0);
    if (--j->pending == 0)
        job_finish(n, j, now);
}

/* Returns true if the fallback receiver was notified of firing alerts, in which case it also needs
 * a resolved notification. */
static bool fallback_needs_resolved(const struct notifier *n, const struct job *j)
{
    const struct receiver *to = j->fallback.to;
    bool needed = false;

    for (size_t i = 0; to != NULL && i < to->n && !needed; i++) {
        const struct nflog_entry *entry = nflog_last(n->log, group_key(j->flush->group), to, i);

        needed = entry != NULL && entry->firing_n + entry->left_out_n > 0;
    }
    return needed;
}

/* ---- building notifications ---- */

static void notification_prepare(struct notification *t, struct job *j, const struct receiver *r,
                                 size_t i)
{
    struct buf b = BUF_EMPTY;

    t->job = j;
    t->receiver = r;
    t->to = &r->v[i];
    t->entry_name = notifier_entry_name(r, i, j->arena);
    nflog_add_key(&b, group_key(j->flush->group), r->name, t->to->integration->name, t->to->index);
    t->log_key = buf_take(&b, j->arena);
}

/* Returns true if this is the first notification of an incident. An entry without a timestamp only
 * records an unconfirmed message, so it does not count. */
static bool is_first_notification(const struct notification *t, const struct nflog_entry *entry)
{
    return t->reason == NOTIFY_FIRST || entry == NULL || entry->at_wall_ms == 0;
}

/* Returns true if the notification needs a distinct deduplication key, because another route or
 * integration may use the same key at the same service. The key is left unchanged while an
 * Alertmanager is in the cluster, because that peer may send the resolved notification and only
 * knows the standard key. */
static bool needs_distinct_key(const struct notifier *n, const struct notification *t,
                               const struct nflog_entry *entry)
{
    const struct turns *turns = n->options.turns;

    return t->to->integration->has_shared_keys && is_first_notification(t, entry) &&
           (t->to->index > 0 || route_repeats_key(group_route(t->job->flush->group))) &&
           (turns == NULL || !turns_has_alertmanager(turns));
}

void notification_build_notice(struct notifier *n, struct notification *t,
                               const struct nflog_entry *entry)
{
    const struct group *group = t->job->flush->group;
    const struct content *c = t->content;
    struct arena *a = t->job->arena;

    t->notice = (struct notice){.receiver = t->receiver->name,
                                .group_key = group_key(group),
                                .group_labels = group_labels(group),
                                .alerts = t->to->send_resolved ? c->alerts : c->firing,
                                .alerts_n = t->to->send_resolved ? c->n : c->firing_n,
                                .resolved = c->firing_n == 0,
                                .external_url = n->options.external_url,
                                .reason = str_from(notify_reason_text(t->reason))};
    if (needs_distinct_key(n, t, entry))
        t->notice.key_suffix = t->entry_name;
    t->notice.order = dedup_order(&t->notice, entry, t->to->integration->is_itemized, a);
    t->notice.common_labels = notice_common_labels(t->notice.alerts, t->notice.alerts_n, a);
    t->notice.common_annotations =
        notice_common_annotations(t->notice.alerts, t->notice.alerts_n, a);
}

/* `entry` is the notification log entry, or NULL. */
static void build_notice_and_attempt(struct notifier *n, struct notification *t,
                                     const struct nflog_entry *entry, struct now now)
{
    const struct group *group = t->job->flush->group;
    struct arena *a = t->job->arena;

    notification_build_notice(n, t, entry);
    t->env = (struct integration_env){.templates = n->options.config_templates(t->job->config),
                                      .now = now,
                                      .zones = n->options.zones,
                                      .version = n->options.version,
                                      .host = n->options.host,
                                      .aws = n->options.aws,
                                      .rand = &n->rand,
                                      .memory = &notification_integration_state(n, t)->m};
    /* Copy the labels because the route may belong to a newer configuration than the one that the
     * job references. */
    t->env.route_labels =
        route_labels_render(labels_copy(a, group_route(group)->labels), &t->notice, &t->env, a);
    t->call = (struct integration_call){
        .config = t->to->config, .notice = &t->notice, .env = &t->env, .arena = arena_new(0)};
    t->attempt = (struct attempt){.to = t->to,
                                  .call = &t->call,
                                  .env = &t->env,
                                  .entry = t->entry_name,
                                  .about = group_key(group),
                                  .repeats = t->reason == NOTIFY_REPEAT,
                                  /* As in Alertmanager, retries continue until the flush deadline.
                                   * TIME_NEVER selects the default response timeout. */
                                  .answer_ms = TIME_NEVER};
}

void notification_log(struct notifier *n, const struct notification *t, struct now now,
                      struct out *out)
{
    const struct content *c = t->content;
    struct nflog_sent sent = {.firing = c->firing_hashes,
                              .firing_n = c->firing_n,
                              .resolved = c->resolved_hashes,
                              .resolved_n = c->resolved_n,
                              .muted = c->muted_hashes,
                              .muted_n = n->options.keep_muted_resolved ? 0 : c->muted_n,
                              .kept = t->call.receiver_data};

    if (t->call.omitted_alerts > 0 && t->to->integration->is_itemized &&
        dedup_leave_out(n, t, &sent))
        t->job->failed = true; /* keeps the resolved alerts in the group for the next flush */
    nflog_set(n->log, t->log_key, &sent, 2 * group_route(t->job->flush->group)->repeat_interval_ms,
              now, out);
}

/* Starts notifying one integration, if there is a reason to. Each integration has a separate log
 * entry, so a failed integration is notified again without duplicates for the others. */
static void notification_start(struct notifier *n, struct notification *t, struct now now,
                               struct out *out)
{
    const struct nflog_entry *entry;

    t->reason = dedup_decide(n, t, now, &entry, out);
    if (t->reason == NOTIFY_NONE) {
        notification_finish(n, t, now);
        return;
    }
    notification_counters(n, t)->notifications++;
    if (entry != NULL && t->reason != NOTIFY_FIRST) /* a new incident starts without saved state */
        t->kept = labels_copy(t->job->arena, entry->kept);
    if (!t->to->send_resolved && t->content->firing_n == 0) {
        /* The integration does not want resolved notifications. Update the log anyway, so that the
         * alert is notified if it fires again. */
        t->call.receiver_data = t->kept;
        attempts_cancel_mail_retry(&n->attempts, group_key(t->job->flush->group), t->entry_name,
                                   out);
        notification_log(n, t, now, out);
        notification_finish(n, t, now);
    } else {
        n->possible_duplicates[t->job->cause]++;
        build_notice_and_attempt(n, t, entry, now);
        notification_attempt(n, t, now, out);
    }
}

void job_notify_fallback(struct notifier *n, struct job *j, struct now now, struct out *out)
{
    const struct receiver *to = j->fallback.to;

    if (j->fell_back)
        return;
    j->fell_back = true;
    j->pending += to->n;
    for (size_t i = 0; i < to->n; i++) {
        struct notification *t = &j->v[j->n++];

        notification_prepare(t, j, to, i);
        t->is_fallback = true;
        notification_start(n, t, now, out);
    }
}

/* ---- waiting for this node's turn ---- */

static struct turn turn_of(const struct notifier *n, const struct job *j, struct now now)
{
    struct turn_query query = {.group = j->turn_group,
                               .due_mono_ms = j->flushed_mono_ms,
                               .announced_mono_ms = j->announced_mono_ms,
                               .asked_mono_ms = j->asked_mono_ms};

    return turns_of(n->options.turns, &query, now);
}

/* Returns true if the log shows that no integration needs a notification for this flush. */
static bool is_sent(const struct notifier *n, struct job *j)
{
    const struct receiver *r = j->receiver;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct content all;
    bool sent;

    content_read(j->flush, a, &all);
    sent = !(all.firing_n == 0 && fallback_needs_resolved(n, j));
    for (size_t i = 0; i < r->n && sent; i++)
        sent = dedup_is_sent(n, j, &r->v[i], &all,
                             nflog_last(n->log, group_key(j->flush->group), r, i), a);
    return sent;
}

/* Returns true if the job must still wait for other peers, and schedules the next check. Only one
 * edge of a cluster notifies a group. The others wait until it has succeeded or is unable to
 * (peer_turns.h). */
static bool waits_for_others(struct notifier *n, struct job *j, struct now now, struct out *out)
{
    struct turn turn = turn_of(n, j, now);

    /* Shortly before its turn, this node asks the Alertmanagers whether they have already sent the
     * notification. It also announces that it is about to start, so that two edges whose waits end
     * together do not both send. Either action may delay the turn. */
    if (min_i64(turn.announce_mono_ms, turn.ask_mono_ms) <= now.mono_ms) {
        if (turn.ask_mono_ms <= now.mono_ms) {
            j->asked_mono_ms = now.mono_ms;
            /* Alertmanagers gossip a log entry only a few times, to random peers. During a burst,
             * about one entry in a hundred fails to reach some peer. */
            if (!is_sent(n, j))
                n->options.ask(n->options.arg);
        }
        if (turn.announce_mono_ms <= now.mono_ms) {
            j->announced_mono_ms = now.mono_ms;
            j->announced_early = true;
            job_announce(n, j, TURN_BEGUN);
        }
        turn = turn_of(n, j, now);
    }
    if (turn.at_mono_ms > now.mono_ms) {
        job_wait_until(n, j,
                       min_i64(turn.at_mono_ms, min_i64(turn.announce_mono_ms, turn.ask_mono_ms)));
        return true;
    }
    if (heap_has(&j->wait)) {
        /* started early because a peer ahead failed or is gone */
        n->taken_over += turn.cause >= TURN_FAILED;
        OUT_LOG(out, LOG_DEBUG, "notify",
                "finished waiting for cluster peers to send the notification",
                KV("group_key", group_key(j->flush->group)),
                KV("waited_ms", now.mono_ms - j->flushed_mono_ms),
                KV("cause", turn_cause_text(turn.cause)));
        job_end_wait(n, j);
    }
    j->cause = turn.cause;
    return false;
}

void job_begin_if_turn(struct notifier *n, struct job *j, struct now now, struct out *out)
{
    const struct receiver *r = j->receiver;
    struct content *c;

    if (n->options.turns != NULL && waits_for_others(n, j, now, out))
        return;
    if (j->cause == TURN_OURS && j->flush->resumed)
        j->cause = TURN_RESUMED;
    j->begun_mono_ms = now.mono_ms;
    /* Extend the deadline so that the wait for other peers does not reduce the receiver's time.
     * Alerts that changed during the wait are left to the next flush (dedup_decide). */
    j->flush->deadline_mono_ms += now.mono_ms - j->flushed_mono_ms;
    c = ARENA_NEW(j->arena, struct content);
    content_read(j->flush, j->arena, c);
    j->content = c;
    j->v = ARENA_ARRAY(j->arena, struct notification,
                       r->n + (j->fallback.to != NULL ? j->fallback.to->n : 0));
    j->pending = r->n + 1; /* the extra count keeps the job alive until this function is done */
    j->n = r->n;
    for (size_t i = 0; i < r->n; i++)
        notification_prepare(&j->v[i], j, r, i);
    for (size_t i = 0; i < r->n; i++)
        notification_start(n, &j->v[i], now, out);
    if (j->content->firing_n == 0 && fallback_needs_resolved(n, j))
        job_notify_fallback(n, j, now, out);
    if (--j->pending == 0) /* NOLINT(clang-analyzer-unix.Malloc): the extra count keeps j alive */
        job_finish(n, j, now);
}

void notifier_flush(struct notifier *n, struct flush *f, void *config, struct now now,
                    struct out *out)
{
    struct job *j = xcalloc(1, sizeof(*j));

    *j = (struct job){.flush = f, .arena = arena_new(0), .flushed_mono_ms = now.mono_ms};
    job_bind_config(n, j, config);
    j->turn_group = turns_group(group_key(f->group), j->receiver->name);
    TAILQ_INSERT_TAIL(&n->jobs, j, link);
    f->job = j;
    job_begin_if_turn(n, j, now, out);
}

void notifier_turns_changed(struct notifier *n, struct now now, struct out *out)
{
    uint64_t before = n->taken_over;
    struct job *j, *next;

    TAILQ_FOREACH_SAFE (j, &n->jobs, link, next) {
        if (heap_has(&j->wait))
            job_begin_if_turn(n, j, now, out);
    }
    if (n->taken_over > before)
        OUT_LOG(out, LOG_INFO, "notify",
                "taking over notifications from an unavailable cluster peer",
                KV("notifications", n->taken_over - before), KV("still_waiting", n->waits.n));
}

static struct job *find_waiting_job(const struct notifier *n, uint64_t turn_group)
{
    struct job *j;

    HASH_FIND(hh, n->waiting, &turn_group, sizeof(turn_group), j);
    return j;
}

void notifier_turn_event(struct notifier *n, uint64_t turn_group, struct now now, struct out *out)
{
    struct job *j = find_waiting_job(n, turn_group);

    if (j != NULL)
        job_begin_if_turn(n, j, now, out);
}

void notifier_sent_by_peer(struct notifier *n, struct str group_key, struct str receiver,
                           struct now now, struct out *out)
{
    struct job *j = find_waiting_job(n, turns_group(group_key, receiver));
    struct content all;

    if (j == NULL || !is_sent(n, j))
        return;
    n->sent_by_others++;
    content_read(j->flush, j->arena, &all);
    for (size_t i = 0; i < j->receiver->n; i++) {
        skipped_add_ledger_rows(j, i, nflog_last(n->log, group_key, j->receiver, i), true, now,
                                out);
        content_add_ledger_row(
            &all,
            &(struct ledger_row){.verdict = LEDGER_SENT_BY_PEER,
                                 .target = notifier_entry_name(j->receiver, i, out_arena(out)),
                                 .what = group_key},
            out);
    }
    job_end_wait(n, j);
    job_finish(n, j, now);
}

/* ---- resolved alerts ---- */

static bool is_sending_firing(const struct notification *t, uint64_t alert_hash)
{
    return t->attempt.send_id != 0 && t->to->send_resolved && content_fires(t->content, alert_hash);
}

static void persist_resolved_if_dirty(struct notifier *n, const struct group *group,
                                      const struct receiver *r, uint64_t alert_hash,
                                      struct out *out)
{
    for (size_t i = 0; r != NULL && i < r->n; i++) {
        struct buf key CLEARED = BUF_EMPTY;

        if (!r->v[i].send_resolved)
            continue;
        nflog_add_key(&key, group_key(group), r->name, r->v[i].integration->name, r->v[i].index);
        nflog_persist_pending_resolved(n->log, buf_str(&key), alert_hash, false, out);
    }
}

void notifier_alert_resolved(struct notifier *n, const struct alert *a, void *config,
                             struct out *out)
{
    uint64_t hash;

    if (HASH_COUNT(n->attempts.by_send) == 0 && nflog_unwritten(n->log) == 0)
        return;
    hash = alert_xxh64(a, out_arena(out));
    for (const struct group_alert *m = a->groups; m != NULL; m = m->next) {
        const struct flush *f = group_flush(m->group);
        const struct job *j = f != NULL ? f->job : NULL;

        for (size_t i = 0; j != NULL && i < j->n; i++) {
            if (is_sending_firing(&j->v[i], hash))
                nflog_persist_pending_resolved(n->log, j->v[i].log_key, hash, true, out);
        }
        if (nflog_unwritten(n->log) > 0) {
            const struct receiver *r = group_route(m->group)->receiver;

            persist_resolved_if_dirty(n, m->group, r, hash, out);
            if (n->options.config_fallback != NULL)
                persist_resolved_if_dirty(n, m->group, n->options.config_fallback(config, r).to,
                                          hash, out);
        }
    }
}

static bool is_sending_resolved(const struct notification *t, uint64_t alert_hash)
{
    return t->attempt.send_id != 0 && t->to->send_resolved &&
           content_has_resolved(t->content, alert_hash);
}

static void doubt_receiver(struct notifier *n, const struct group *group, const struct receiver *r,
                           uint64_t alert_hash)
{
    for (size_t i = 0; r != NULL && i < r->n; i++) {
        struct buf key CLEARED = BUF_EMPTY;

        if (!r->v[i].send_resolved)
            continue;
        nflog_add_key(&key, group_key(group), r->name, r->v[i].integration->name, r->v[i].index);
        nflog_mark_uncertain(n->log, buf_str(&key), &alert_hash, 1);
    }
}

void notifier_doubt_resolved(struct notifier *n, const struct alert *a, void *config,
                             bool after_crash, struct out *out)
{
    uint64_t hash;

    if (HASH_COUNT(n->attempts.by_send) == 0 && !after_crash)
        return;
    hash = alert_xxh64(a, out_arena(out));
    for (const struct group_alert *m = a->groups; m != NULL; m = m->next) {
        const struct flush *f = group_flush(m->group);
        const struct job *j = f != NULL ? f->job : NULL;

        for (size_t i = 0; j != NULL && i < j->n; i++) {
            if (is_sending_resolved(&j->v[i], hash))
                nflog_mark_uncertain(n->log, j->v[i].log_key, &hash, 1);
        }
        if (after_crash && group_is_resumed(m->group)) {
            const struct receiver *r = group_route(m->group)->receiver;

            doubt_receiver(n, m->group, r, hash);
            if (n->options.config_fallback != NULL)
                doubt_receiver(n, m->group, n->options.config_fallback(config, r).to, hash);
        }
    }
}

/* ---- reloads, cancellation and cleanup ---- */

void notifier_set_files(struct notifier *n, const struct secret_files *files)
{
    slots_forget(&n->attempts.slots);
    n->attempts.files = files;
}

static void job_outdate(struct notifier *n, struct job *j, struct now now)
{
    struct flush *f = j->flush;

    j->outdated = true;
    f->deadline_mono_ms = min_i64(f->deadline_mono_ms, now.mono_ms + NOTIFIER_OUTDATED_MS);
    for (size_t i = 0; i < j->n; i++) {
        struct notification *t = &j->v[i];

        if (heap_has(&t->timer))
            heap_set(&n->timers, &t->timer,
                     t->attempt.send_id != 0 ? min_i64(t->timer.at_ms, f->deadline_mono_ms)
                                             : now.mono_ms);
    }
}

void notifier_set_config(struct notifier *n, void *config, struct now now)
{
    struct job *j;

    slots_forget(&n->attempts.slots);
    TAILQ_FOREACH (j, &n->jobs, link) {
        void *old = j->config;

        if (!heap_has(&j->wait)) { /* the job has already started */
            if (j->receiver->settings_hash != group_route(j->flush->group)->receiver->settings_hash)
                job_outdate(n, j, now);
            continue;
        }
        job_bind_config(n, j, config);
        n->options.config_unref(old, n->options.arg);
    }
}

void notifier_cancel(struct notifier *n, struct group *group, struct out *out)
{
    struct flush *f = group_flush(group);
    struct job *j = f != NULL ? f->job : NULL;

    if (j == NULL)
        return;
    for (size_t i = 0; i < j->n; i++) {
        struct notification *t = &j->v[i];

        if (!heap_has(&t->timer))
            continue; /* this notification has already finished */
        (void)attempt_stop(&n->attempts, &t->attempt, out);
        nflog_not_sent(n->log, t->log_key, out);
        notification_counters(n, t)
            ->failed[t->attempt.failure != NULL ? failure_reason_index(t->attempt.failure)
                                                : REASON_CANCELED]++;
        content_add_ledger_row(t->content,
                               &(struct ledger_row){.verdict = LEDGER_NOTIFY_FAILED,
                                                    .target = t->entry_name,
                                                    .what = group_key(group),
                                                    .cause = STR("contextCanceled")},
                               out);
    }
    if (j->trying_n > 0)
        job_announce(n, j, TURN_HAS_FAILED);
    job_retract_announcement(n, j);
    f->job = NULL;
    job_free(n, j);
}

void notifier_free(struct notifier *n)
{
    struct job *j;

    if (n == NULL)
        return;
    while ((j = TAILQ_FIRST(&n->jobs)) != NULL) {
        for (size_t i = 0; i < j->n; i++)
            (void)attempt_stop(&n->attempts, &j->v[i].attempt, NULL);
        job_free(n, j);
    }
    attempts_clear(&n->attempts);
    heap_clear(&n->timers);
    heap_clear(&n->waits);
    notifier_counters_free(n);
    arena_free(n->arena);
    free(n);
}

/* ---- accessors ---- */

struct outages *notifier_outages(const struct notifier *n)
{
    return n->attempts.outages;
}

size_t notifier_sending(const struct notifier *n)
{
    return HASH_COUNT(n->attempts.by_send);
}

int64_t notifier_next_ms(const struct notifier *n)
{
    return min_i64(min_i64(heap_next_ms(&n->timers), heap_next_ms(&n->waits)),
                   attempts_next_ms(&n->attempts));
}

uint64_t notifier_digest(const struct notifier *n)
{
    const struct job *j;
    uint64_t sum = 0;

    TAILQ_FOREACH (j, &n->jobs, link) {
        for (size_t i = 0; i < j->n; i++) {
            uint64_t h = str_hash(j->v[i].log_key);

            sum +=
                hash_mix(h, (uint64_t)j->v[i].attempt.tries << 1 | (j->v[i].attempt.send_id != 0));
        }
    }
    return sum;
}
