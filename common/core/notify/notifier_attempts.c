/* Runs the delivery attempts for one integration and handles their results. A notification is
 * accepted, retried until the flush deadline, or given up, in which case the fallback receiver is
 * notified. This file also keeps the per-integration counters. */
#include "common/core/notify/notifier_dedup.h"

#include "common/base/hash.h"

#include <assert.h>

#define PEER_RECHECK_MS MS_PER_S /* recheck interval while another peer is sending */
/* An outage is forgotten this long after the last failed try. */
#define OUTAGE_EXPIRY_MS (10 * MS_PER_MIN)

static void stop_trying(struct notification *t)
{
    if (!t->trying)
        return;
    t->trying = false;
    assert(t->job->trying_n > 0);
    t->job->trying_n--;
}

/* Records whether the last try failed. Once none of the job's integrations is trying, announces
 * success or failure to the peers. They learn what was sent from the notification log entry. */
static void set_failing(struct notifier *n, struct notification *t, bool failing, struct now now)
{
    struct job *j = t->job;

    j->failing_n += (unsigned)failing - (unsigned)t->failing;
    t->failing = failing;
    if (j->trying_n > 0)
        return;
    job_announce(n, j, j->failing_n > 0 ? TURN_HAS_FAILED : TURN_DONE);
    if (j->failing_n > 0 && n->options.turns != NULL)
        turns_failed(n->options.turns, j->turn_group, now);
}

/* ---- fallback receivers ---- */

void notification_update_outage(struct notifier *n, const struct notification *t,
                                const struct nflog_entry *entry, struct now now)
{
    struct entry *m = notification_integration_state(n, t);

    if (m->failing_since_mono_ms == TIME_NEVER)
        return;
    if ((entry != NULL && entry->at_wall_ms > 0 && entry->at_mono_ms > m->failing_since_mono_ms) ||
        now.mono_ms - m->failed_mono_ms > OUTAGE_EXPIRY_MS)
        m->failing_since_mono_ms = TIME_NEVER;
}

static bool has_fallback(const struct notification *t)
{
    return t->job->fallback.to != NULL && !t->is_fallback && !t->job->fell_back;
}

/* Returns when the fallback must be notified if the integration accepts nothing until then, or
 * TIME_NEVER if there is no fallback to notify. */
static int64_t fallback_due_ms(struct notifier *n, const struct notification *t)
{
    int64_t since = min_i64(notification_integration_state(n, t)->failing_since_mono_ms,
                            t->attempt.began_mono_ms);

    return has_fallback(t) ? since + t->job->fallback.after_ms : TIME_NEVER;
}

/* Notifies the fallback receiver. Only the start and the end of an outage are logged. The fallback
 * counter records each use in between. */
static void fall_back(struct notifier *n, struct notification *t, struct now now, struct out *out)
{
    struct entry *m = notification_integration_state(n, t);

    if (!has_fallback(t))
        return;
    notification_counters(n, t)->fallbacks++;
    if (m->fallbacks.n++ == 0) {
        m->fallbacks.since_mono_ms = now.mono_ms;
        OUT_LOG(out, LOG_WARN, "notify", "receiver is failing; notifying its fallback receiver",
                KV("integration", t->entry_name), KV("fallback", t->job->fallback.to->name),
                KV("group_key", group_key(t->job->flush->group)),
                KV("err", attempt_describe_failure(&t->attempt, now, out_arena(out))));
    }
    job_notify_fallback(n, t->job, now, out);
}

static void log_recovery(struct notifier *n, const struct notification *t, struct now now,
                         struct out *out)
{
    struct entry *m = notification_integration_state(n, t);

    if (m->fallbacks.n == 0)
        return;
    OUT_LOG(out, LOG_INFO, "notify",
            "receiver has recovered; stopped notifying its fallback receiver",
            KV("integration", t->entry_name), KV("fallback_told", m->fallbacks.n),
            KV("seconds", (now.mono_ms - m->fallbacks.since_mono_ms) / MS_PER_S));
    m->fallbacks.n = 0;
}

static void note_failure(struct notifier *n, struct notification *t, bool gives_up, struct now now,
                         struct out *out)
{
    struct entry *m = notification_integration_state(n, t);

    m->failing_since_mono_ms = min_i64(m->failing_since_mono_ms, t->attempt.began_mono_ms);
    m->failed_mono_ms = now.mono_ms;
    if (gives_up || fallback_due_ms(n, t) <= now.mono_ms)
        fall_back(n, t, now, out);
}

/* ---- handling results ---- */

/* Returns why the notification may be a duplicate, or "" if it cannot be one. */
static const char *duplicate_cause(const struct notification *t)
{
    if (t->lost_response)
        return "lost_answer";
    return t->job->cause != TURN_OURS ? turn_cause_text(t->job->cause) : "";
}

static void add_ledger_row(const struct notification *t, enum ledger_verdict verdict,
                           const char *cause, struct out *out)
{
    content_add_ledger_row(
        t->content,
        &(struct ledger_row){
            .verdict = verdict,
            .target = t->entry_name,
            .what = group_key(t->job->flush->group),
            .cause = str_from(cause),
            .reason = str_from(duplicate_cause(t)),
            .sending = {t->job->flushed_mono_ms, t->job->begun_mono_ms, t->attempt.tries}},
        out);
}

static void call_on_accepted(const struct notifier *n, const struct notification *t)
{
    const struct content *c = t->content;
    struct notifier_accepted accepted = {.group = t->job->flush->group,
                                         .notice = &t->notice,
                                         .to = t->to,
                                         .reason = t->reason,
                                         .alerts = c->alerts,
                                         .alerts_n = c->n,
                                         .muted = c->muted_hashes,
                                         .muted_n = c->muted_n};

    if (n->options.on_accepted != NULL)
        n->options.on_accepted(&accepted, n->options.arg);
}

static void succeed(struct notifier *n, struct notification *t, struct now now, struct out *out)
{
    set_failing(n, t, false, now);
    notification_log(n, t, now, out);
    add_ledger_row(t, LEDGER_NOTIFIED, notify_reason_text(t->reason), out);
    call_on_accepted(n, t);
    OUT_LOG(out, LOG_INFO, "notify", "notify success", KV("receiver", t->receiver->name),
            KV("integration", t->entry_name), KV("group_key", group_key(t->job->flush->group)),
            KV("alerts", t->notice.alerts_n), KV("attempts", t->attempt.tries));
    log_recovery(n, t, now, out);
    notification_finish(n, t, now);
}

size_t failure_reason_index(const char *reason)
{
    for (size_t i = 0; i < ARRAY_SIZE(failure_reasons); i++) {
        if (reason != NULL && str_eq_c(str_from(failure_reasons[i]), reason))
            return i;
    }
    return reason == NULL ? REASON_DEADLINE : 0;
}

static void fail(struct notifier *n, struct notification *t, bool gives_up, const char *msg,
                 struct now now, struct out *out)
{
    size_t reason = failure_reason_index(t->attempt.failure);

    notification_counters(n, t)->failed[reason]++;
    t->job->failed = true;
    /* A flush that a reload interrupted must be retried even if the settings have been changed back
     * since. */
    t->job->flush->refused_by = t->job->outdated
                                    ? SETTINGS_GONE
                                    : n->options.config_settings(t->job->config, t->job->receiver);
    add_ledger_row(t, LEDGER_NOTIFY_FAILED, failure_reasons[reason], out);
    attempt_log_lost(&n->attempts, &t->attempt, msg, now, out);
    /* The fallback is notified within this job, so start it before notification_finish, which may
     * free the job. */
    note_failure(n, t, gives_up, now, out);
    nflog_mark_uncertain(n->log, t->log_key, t->content->resolved_hashes, t->content->resolved_n);
    nflog_not_sent(n->log, t->log_key, out);
    set_failing(n, t, true, now);
    notification_finish(n, t, now);
}

static void schedule_retry(struct notifier *n, struct notification *t, struct now now,
                           struct out *out)
{
    int64_t at = t->job->outdated ? now.mono_ms : t->attempt.retry_mono_ms;

    t->lost_response |= t->attempt.unanswered;
    note_failure(n, t, false, now, out);
    nflog_mark_uncertain(n->log, t->log_key, t->content->resolved_hashes, t->content->resolved_n);
    set_failing(n, t, true, now);
    heap_set(&n->timers, &t->timer, min_i64(at, t->job->flush->deadline_mono_ms));
}

/* Sets the timer of a notification that is waiting for a slot or a response. */
static void set_wait_timer(struct notifier *n, struct notification *t, struct now now)
{
    int64_t at = min_i64(t->job->flush->deadline_mono_ms, fallback_due_ms(n, t));

    if (attempt_waits(&t->attempt) && n->options.turns != NULL)
        at = min_i64(at, now.mono_ms + max_i64(turns_claim_ms(n->options.turns) / 2, 1));
    heap_set(&n->timers, &t->timer, at);
}

/* Handles the timer of a notification that is still waiting for a slot or a response. While the
 * receiver keeps accepting the messages ahead in the queue, TURN_BEGUN is announced again. If the
 * receiver accepts nothing from this node, the announcement expires so that another peer can
 * try. */
static void on_wait_timer(struct notifier *n, struct notification *t, struct now now,
                          struct out *out)
{
    if (fallback_due_ms(n, t) <= now.mono_ms)
        fall_back(n, t, now, out);
    if (attempt_waits(&t->attempt) && n->options.turns != NULL &&
        notification_integration_state(n, t)->accepted_mono_ms +
                turns_claim_ms(n->options.turns) / 2 >
            now.mono_ms)
        job_announce(n, t->job, TURN_BEGUN);
    set_wait_timer(n, t, now);
}

static void handle_attempt_state(struct notifier *n, struct notification *t,
                                 enum attempt_state state, struct now now, struct out *out)
{
    if (state == ATTEMPT_IN_FLIGHT) {
        set_wait_timer(n, t, now);
        return;
    }
    stop_trying(t);
    if (state == ATTEMPT_ACCEPTED)
        succeed(n, t, now, out);
    else if (state == ATTEMPT_FAILED)
        schedule_retry(n, t, now, out);
    else
        fail(n, t, true, "notify retry canceled due to unrecoverable error", now, out);
}

/* ---- running attempts ---- */

/* Finishes the notification and returns true if it has become unnecessary. While it waited for a
 * retry or a slot, another peer may have sent it, or the alerts that it repeats may have
 * resolved. */
static bool finish_if_unnecessary(struct notifier *n, struct notification *t, struct now now,
                                  struct out *out)
{
    const struct nflog_entry *entry = nflog_find(n->log, t->log_key);

    if (!notification_is_sent(n, t, entry)) {
        enum dedup_review review = dedup_review_resolved(n, t, entry);

        if (review == DEDUP_REDUCED)
            notification_build_notice(n, t, entry);
        if (review != DEDUP_POSTPONED)
            return false;
        t->job->failed = true; /* keeps the resolved alerts in the group for the next flush */
    } else if (entry->known_mono_ms >= t->job->begun_mono_ms) {
        n->sent_by_others++;
        add_ledger_row(t, LEDGER_SENT_BY_PEER, "", out);
        OUT_LOG(out, LOG_DEBUG, "notify",
                "skipping notification because a cluster peer already sent it",
                KV("integration", t->entry_name), KV("attempts", t->attempt.tries));
    }
    notification_update_outage(n, t, entry, now);
    (void)attempt_stop(&n->attempts, &t->attempt, out);
    nflog_not_sent(n->log, t->log_key, out);
    stop_trying(t);
    set_failing(n, t, false, now);
    notification_finish(n, t, now);
    return true;
}

/* Postpones the retry and returns true if another peer is sending the notification or should get a
 * chance to. */
static bool yield_to_peer(struct notifier *n, struct notification *t, struct now now)
{
    int64_t at;

    if (n->options.turns == NULL)
        return false;
    at = turns_busy(n->options.turns, t->job->turn_group, now)
             ? now.mono_ms + PEER_RECHECK_MS
             : turns_retry_at_ms(n->options.turns, t->job->turn_group);
    if (at <= now.mono_ms)
        return false;
    heap_set(&n->timers, &t->timer, min_i64(at, t->job->flush->deadline_mono_ms));
    return true;
}

/* Starts the next try. If the notification has to wait for a slot, this function is called again
 * once it has one. */
void notification_attempt(struct notifier *n, struct notification *t, struct now now,
                          struct out *out)
{
    bool has_waited = t->trying;
    enum attempt_state state;

    if ((has_waited || t->attempt.tries > 0) && finish_if_unnecessary(n, t, now, out))
        return;
    /* A notification that has waited for a slot does not yield to other peers, because it has
     * already announced its start and they are waiting for it. */
    if (!has_waited && t->attempt.tries > 0 && yield_to_peer(n, t, now))
        return;
    if (!has_waited) {
        /* The attempt counts as started from here, even if it has to wait for a slot. */
        t->trying = true;
        t->job->announced_early = false;
        if (t->job->trying_n++ == 0)
            job_announce(n, t->job, TURN_BEGUN);
    }
    if (!attempt_request_slot(&n->attempts, &t->attempt, now)) {
        set_wait_timer(n, t, now);
        return;
    }
    arena_reset(t->call.arena);
    t->call.receiver_data = t->kept;
    t->attempt.deadline_mono_ms = t->job->flush->deadline_mono_ms;
    state = attempt_begin(&n->attempts, &t->attempt, now, out);
    /* As in Alertmanager, a try counts as one request even if it consists of several. */
    if (state == ATTEMPT_IN_FLIGHT)
        notification_counters(n, t)->requests++;
    handle_attempt_state(n, t, state, now, out);
}

/* Starts the notifications that were waiting for a slot and have been given one. */
static void start_queued(struct notifier *n, struct now now, struct out *out)
{
    struct attempt *a;

    while ((a = attempts_next(&n->attempts, now)) != NULL)
        notification_attempt(n, CONTAINER_OF(a, struct notification, attempt), now, out);
}

/* Updates the metrics for a try that was sent and has either received its final response or been
 * canceled. */
static void count_finished_try(struct notifier *n, const struct notification *t, bool accepted,
                               struct now now)
{
    struct integration_counters *c = notification_counters(n, t);
    int64_t ms = now.mono_ms - t->attempt.began_mono_ms;
    size_t i = 0;

    while (i < ARRAY_SIZE(latency_bounds_s) && ms > latency_bounds_s[i] * MS_PER_S)
        i++;
    c->latency[i]++;
    c->latency_sum_ms += ms;
    c->requests_failed += !accepted;
    c->cut += accepted && (t->call.truncated || t->call.omitted_alerts > 0);
}

static void note_unanswered(struct notifier *n, const struct notification *t, struct now now)
{
    size_t firing_n;
    const uint64_t *firing = dedup_sent_firing(t, &firing_n);

    nflog_record_unconfirmed(n->log, t->log_key, firing, firing_n, now);
}

bool notifier_delivered(struct notifier *n, const struct engine_delivery *d, struct now now,
                        struct out *out)
{
    struct attempt *a;
    enum attempt_state state = attempts_delivered(&n->attempts, d, &a, now, out);
    struct notification *t;

    if (state == ATTEMPT_UNKNOWN)
        return false;
    t = CONTAINER_OF(a, struct notification, attempt);
    if (state != ATTEMPT_IN_FLIGHT)
        count_finished_try(n, t, state == ATTEMPT_ACCEPTED, now);
    if (a->unanswered)
        note_unanswered(n, t, now);
    handle_attempt_state(n, t, state, now, out);
    /* Start queued notifications here, because a shutdown lets them finish but does not call
     * notifier_tick. */
    start_queued(n, now, out);
    return true;
}

static bool is_expired(const struct notification *t, struct now now)
{
    return now.mono_ms >= t->job->flush->deadline_mono_ms ||
           (t->job->outdated && t->attempt.send_id == 0);
}

static void abort_notification(struct notifier *n, struct notification *t, struct now now,
                               struct out *out)
{
    if (attempt_stop(&n->attempts, &t->attempt, out)) {
        note_unanswered(n, t, now);
        count_finished_try(n, t, false, now);
    }
    stop_trying(t);
    fail(n, t, false,
         t->job->outdated ? "notify retry canceled because the receiver's configuration changed"
                          : "notify retry canceled because the delivery deadline passed",
         now, out);
}

void notifier_tick(struct notifier *n, struct now now, struct out *out)
{
    struct heap_node *first;

    attempts_tick(&n->attempts, now, out);
    while ((first = heap_first(&n->waits)) != NULL && first->at_ms <= now.mono_ms) {
        job_begin_if_turn(n, CONTAINER_OF(first, struct job, wait), now, out);
    }
    while ((first = heap_first(&n->timers)) != NULL && first->at_ms <= now.mono_ms) {
        struct notification *t = CONTAINER_OF(first, struct notification, timer);

        if (is_expired(t, now)) {
            abort_notification(n, t, now, out);
        } else if (t->trying) {
            on_wait_timer(n, t, now, out);
        } else {
            notification_attempt(n, t, now, out);
        }
    }
    start_queued(n, now, out);
}

/* ---- counters per integration type, or per receiver and integration type ---- */

static size_t index_of(const struct notifier *n, const struct integration *integration)
{
    size_t i = 0;

    while (i < n->integrations_n && n->integrations[i] != integration)
        i++;
    return i; /* the extra last index is for unregistered integrations, as used in tests */
}

static struct named_counters *find_counters(struct named_counters *all,
                                            const struct counters_id *id)
{
    struct named_counters *found;

    HASH_FIND(hh, all, id, sizeof(*id), found);
    return found;
}

struct integration_counters *notification_counters(struct notifier *n, const struct notification *t)
{
    size_t integration = index_of(n, t->to->integration);

    if (n->named != NULL) {
        struct str name = t->receiver->name;
        struct counters_id id = {.integration = integration, .receiver = xxh64(name.p, name.n, 0)};
        struct named_counters *c = find_counters(n->named, &id);

        if (c != NULL)
            return &c->counters;
    }
    return &n->counters[integration];
}

static void free_counters(struct named_counters *all)
{
    struct named_counters *c, *next;

    HASH_ITER (hh, all, c, next) {
        HASH_DELETE(hh, all, c);
        free(c);
    }
}

/* Adds the counters for one receiver and integration type, reusing those in `old` if they exist. */
static void add_counters(struct notifier *n, struct named_counters **old, struct counters_id id,
                         struct str name)
{
    struct named_counters *c;

    if (find_counters(n->named, &id) != NULL || HASH_COUNT(n->named) == NOTIFIER_NAMED_MAX)
        return;
    c = find_counters(*old, &id);
    if (c != NULL) {
        HASH_DELETE(hh, *old, c);
    } else {
        c = xcalloc(1, sizeof(*c) + name.n);
        c->id = id;
        c->name_n = name.n;
        memcpy(c->name, name.p, name.n);
    }
    HASH_ADD(hh, n->named, id, sizeof(c->id), c);
}

void notifier_count_receivers(struct notifier *n, const struct receivers *all, const bool *used)
{
    struct named_counters *old = n->named;

    n->named = NULL;
    for (size_t i = 0; i < all->n; i++) {
        const struct receiver *r = &all->v[i];
        struct counters_id id = {.receiver = xxh64(r->name.p, r->name.n, 0)};

        for (size_t k = 0; used[i] && k < r->n; k++) {
            id.integration = index_of(n, r->v[k].integration);
            add_counters(n, &old, id, r->name);
        }
    }
    n->names_receivers = true;
    free_counters(old);
}

void notifier_counters_free(struct notifier *n)
{
    free_counters(n->named);
    free(n->counters);
}
