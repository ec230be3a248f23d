#include "edge/core/alerts/doubt.h"

#include "common/base/map.h"
#include "common/core/metrics/metrics_writer.h"
#include "edge/core/alerts/hooks.h"
#include "edge/core/node/node.h"

#include <assert.h>

/* The last firing post before a sender's explicit resolve. It is used only for the status check. */
struct resolved_firing {
    uint32_t sender;
    int64_t starts_wall_ms, ends_wall_ms;
};

/* The last resolve that took effect later than its sender posted it. */
struct delayed_resolve {
    int64_t at_mono_ms, by_ms;
};

struct tracked_alert {
    struct alert *alert;
    struct replica_reports reports;
    int64_t ends_mono_ms;   /* See doubt_ends_mono. Unused while it is reported firing. */
    struct heap_node timer; /* The end of that state, of the wait for a replica, or of a report. */
    struct delayed_resolve delayed;
    struct paging_times times;
    struct resolved_firing resolved;
    bool unsaved;
    UT_hash_handle hh;
};

struct edge_doubts {
    struct tracked_alert *by_fp;
    bool is_isolated; /* See doubt_set_isolated. */
    struct heap timers;
    uint64_t expired, contradicted;
    int64_t confused_mono_ms; /* See doubt_replicas_confused_mono. */
};

struct edge_doubts *edge_doubts_new(void)
{
    struct edge_doubts *t = xcalloc(1, sizeof(*t));

    heap_init(&t->timers);
    t->confused_mono_ms = INT64_MIN;
    return t;
}

void edge_doubts_free(struct edge_doubts *t)
{
    struct tracked_alert *first = t->by_fp, *next;

    heap_clear(&t->timers);
    HASH_CLEAR(hh, t->by_fp);
    for (; first != NULL; first = next) {
        next = first->hh.next;
        free(first);
    }
    free(t);
}

/* The alert must have reports. */
static struct tracked_alert *entry_of(const struct edge *e, const struct alert *a)
{
    struct tracked_alert *t;

    HASH_FIND(hh, edge_modules(e)->doubts->by_fp, &a->fp, sizeof(a->fp), t);
    assert(t != NULL);
    return t;
}

static struct tracked_alert *track(struct edge *e, struct alert *a, struct now now)
{
    struct tracked_alert *t;

    if (a->has_reports)
        return entry_of(e, a);
    t = xcalloc(1, sizeof(*t));
    t->alert = a;
    t->ends_mono_ms = now.mono_ms - ROW_DURATION_MAX_MS;
    a->has_reports = true;
    HASH_ADD_KEYPTR(hh, edge_modules(e)->doubts->by_fp, &a->fp, sizeof(a->fp), t);
    return t;
}

void doubt_forget(struct edge *e, struct alert *a)
{
    struct edge_doubts *doubts = edge_modules(e)->doubts;
    struct tracked_alert *t;

    if (!a->has_reports)
        return;
    t = entry_of(e, a);
    heap_remove(&doubts->timers, &t->timer);
    HASH_DELETE(hh, doubts->by_fp, t);
    free(t);
    a->has_reports = false;
}

/* ---- decisions ---- */

static enum doubt_state state_of(const struct alert *a)
{
    return a->kept_firing ? DOUBT_KEPT_FIRING : a->in_doubt ? DOUBT_OPEN : DOUBT_NONE;
}

static void set_timer(struct edge *e, struct tracked_alert *t)
{
    int64_t at_ms = min_i64(replica_reports_awaited_until_mono(&t->reports),
                            state_of(t->alert) != DOUBT_NONE ? t->ends_mono_ms : TIME_NEVER);

    at_ms = min_i64(at_ms, replica_reports_next_end_mono(&t->reports));
    if (at_ms == TIME_NEVER)
        heap_remove(&edge_modules(e)->doubts->timers, &t->timer);
    else
        heap_set(&edge_modules(e)->doubts->timers, &t->timer, at_ms);
}

static void set_state(struct edge *e, struct tracked_alert *t, enum doubt_state state,
                      int64_t ends_mono_ms)
{
    t->unsaved |= state != state_of(t->alert);
    t->alert->kept_firing = state == DOUBT_KEPT_FIRING;
    t->alert->in_doubt = state == DOUBT_OPEN;
    t->ends_mono_ms = ends_mono_ms;
    /* The wait for a replica continues during a recurrence, but not after a certain resolve. */
    if (state == DOUBT_NONE && !alert_is_reported_firing(t->alert))
        replica_reports_end_wait(&t->reports);
    set_timer(e, t);
}

static void begin_doubt(struct edge *e, struct tracked_alert *t, uint64_t *counter, struct now now)
{
    (*counter)++;
    set_state(e, t, DOUBT_OPEN, now.mono_ms + edge_alert_hooks(e)->reopen_window_ms(e));
}

static void on_expiry(struct edge *e, struct tracked_alert *t, struct now now)
{
    replica_reports_end_wait(&t->reports);
    if (replica_reports_until_mono(&t->reports) > now.mono_ms)
        begin_doubt(e, t, &edge_modules(e)->doubts->contradicted, now);
    else if (t->reports.n > 0 && t->reports.v[0].state != REPLICA_ENDING)
        begin_doubt(e, t, &edge_modules(e)->doubts->expired, now);
    else
        set_state(e, t, DOUBT_NONE, now.mono_ms);
}

/* Returns the change that a put would have caused if alerts_put accepted early resolves. */
static enum alert_change on_put(struct tracked_alert *t, enum alert_change change,
                                const struct alert_input *in, bool resolves)
{
    struct alert *a = t->alert;
    int64_t resolved_ms = t->times.ends_wall_ms;
    bool was_firing = resolved_ms == 0 && (change == ALERT_REFRESH || change == ALERT_RESOLVED);

    if (change == ALERT_IGNORED)
        return change;
    a->resolved_early = a->firing && resolves;
    t->times.ends_wall_ms = a->resolved_early ? in->ends_wall_ms : 0;
    t->unsaved |= t->times.ends_wall_ms != resolved_ms;
    if (!alert_is_reported_firing(a))
        return was_firing ? ALERT_RESOLVED : ALERT_QUIET;
    if (change == ALERT_REFIRED && !a->kept_firing)
        t->times.starts_wall_ms = 0;
    if (resolved_ms == 0)
        return change;
    if (in->starts_wall_ms >= resolved_ms)
        t->times.starts_wall_ms = in->starts_wall_ms;
    return ALERT_REFIRED;
}

static enum alert_change on_report(struct edge *e, struct tracked_alert *t,
                                   enum alert_change change, struct replica_update u,
                                   struct now now)
{
    struct alert *a = t->alert;
    int64_t until_ms = replica_reports_until_mono(&t->reports);

    t->unsaved |= u.changed;
    a->gap_confirmed |= u.gap_confirmed;
    if (alert_is_reported_firing(a))
        return a->kept_firing ? ALERT_REFRESH : change;
    a->is_later = a->is_later && u.new_resolve && state_of(a) == DOUBT_NONE;
    if (change != ALERT_RESOLVED && state_of(a) == DOUBT_NONE)
        return change;
    /* A repeat neither ends a doubt nor replaces an expiry that is due in this step. */
    if (!u.new_resolve && (a->in_doubt || (a->kept_firing && t->ends_mono_ms <= now.mono_ms)))
        return ALERT_IGNORED;
    if (!u.new_resolve && until_ms > now.mono_ms) {
        set_state(e, t, DOUBT_KEPT_FIRING, until_ms);
        return ALERT_IGNORED;
    }
    if (!replica_reports_await(&t->reports, now))
        set_state(e, t, DOUBT_NONE, now.mono_ms);
    else if (a->in_doubt)
        set_timer(e, t);
    else
        begin_doubt(e, t, &edge_modules(e)->doubts->contradicted, now);
    return ALERT_RESOLVED;
}

/* M1: applies the moved-back ends that have proved to be resolves, as if they were posted now.
 * Returns ALERT_IGNORED if nothing has changed for paging. */
static enum alert_change resolve_ended(struct edge *e, struct tracked_alert *t,
                                       const struct replica_report *post, struct now now)
{
    const struct replica_report *last = replica_reports_resolve_ended(&t->reports, post, now);
    enum alert_change change;

    if (last == NULL)
        return ALERT_IGNORED;
    t->delayed = (struct delayed_resolve){
        now.mono_ms, now.mono_ms - replica_reports_last_firing_mono(&t->reports)};
    t->alert->is_later = false;
    change = on_put(t, t->alert->firing ? ALERT_REFRESH : ALERT_QUIET,
                    &(struct alert_input){.ends_wall_ms = last->ends_wall_ms}, true);
    change =
        on_report(e, t, change, (struct replica_update){.changed = true, .new_resolve = true}, now);
    set_timer(e, t);
    return change;
}

/* A repeat is recognized by its end time alone, because the clock may have been set back since. */
static bool repeats_early_resolve(const struct edge *e, const struct alert *a,
                                  const struct alert_input *in)
{
    return a->has_reports && entry_of(e, a)->times.ends_wall_ms == in->ends_wall_ms;
}

/* Returns whether a post moves the end of the whole alert back to the present, or repeats that. */
static bool is_early_resolve(const struct edge *e, const struct alert *a,
                             const struct alert_input *in, struct now now)
{
    if (!a->firing || in->timeout)
        return false;
    return repeats_early_resolve(e, a, in) ||
           (a->shortened && in->ends_wall_ms - now.wall_ms <= EARLY_RESOLVE_MAX_MS);
}

/* A sender that is not an evaluator, such as amtool, speaks for the whole alert. */
static enum alert_change on_other_sender(struct edge *e, struct alert *a, enum alert_change change,
                                         const struct alert_input *in, bool resolves_early,
                                         struct now now)
{
    struct tracked_alert *t;

    if (change == ALERT_IGNORED || (!a->has_reports && !resolves_early))
        return change;
    t = track(e, a, now);
    change = on_put(t, change, in, resolves_early);
    t->unsaved |= t->reports.n > 0;
    t->reports.n = 0;
    return on_report(e, t, change, (struct replica_update){.new_resolve = true}, now);
}

void doubt_set_isolated(struct edge *e, bool is_isolated)
{
    edge_modules(e)->doubts->is_isolated = is_isolated;
}

/* Returns whether the replica has begun again since the last post, without a resolve in between. */
static bool has_skipped_resolve(const struct tracked_alert *t, const struct replica_report *post)
{
    if (post->state != REPLICA_FIRING || !t->alert->began_since)
        return false;
    for (size_t i = 0; i < t->reports.n; i++) {
        const struct replica_report *last = &t->reports.v[i];

        if (last->sender == post->sender)
            return last->state <= REPLICA_EXPIRED && last->starts_wall_ms < post->starts_wall_ms;
    }
    return false;
}

/* A delayed post can look like a resolve or like its reversal. A resolve therefore counts only if
 * it moves endsAt backward, and a reversal only if its endsAt is later than before that resolve. */
static void detect_confused_replicas(struct edge *e, struct tracked_alert *t,
                                     const struct replica_report *post, struct now now)
{
    if (post->ends_wall_ms > now.wall_ms + EARLY_RESOLVE_MAX_MS) {
        if (post->sender == t->resolved.sender &&
            post->starts_wall_ms == t->resolved.starts_wall_ms &&
            post->ends_wall_ms > t->resolved.ends_wall_ms) {
            edge_modules(e)->doubts->confused_mono_ms = now.mono_ms;
            t->resolved = (struct resolved_firing){0};
        }
        return;
    }
    for (size_t i = 0; i < t->reports.n; i++) {
        const struct replica_report *last = &t->reports.v[i];

        if (last->sender == post->sender && last->starts_wall_ms == post->starts_wall_ms &&
            last->state == REPLICA_FIRING && !last->is_from_peer &&
            last->ends_wall_ms > post->ends_wall_ms)
            t->resolved =
                (struct resolved_firing){last->sender, last->starts_wall_ms, last->ends_wall_ms};
    }
}

int64_t doubt_replicas_confused_mono(const struct edge *e)
{
    return edge_modules(e)->doubts->confused_mono_ms;
}

enum alert_change doubt_before_post(struct edge *e, const struct alert *a,
                                    const struct engine_request *r, const struct alert_input *in,
                                    struct now now)
{
    if (in->starts_wall_ms <= paging_starts_wall_ms(e, a) ||
        !sender_is_evaluator(r->user_agent, in->generator_url))
        return ALERT_IGNORED;
    return resolve_ended(
        e, entry_of(e, a),
        &(struct replica_report){.sender = replica_sender(r->from, in->generator_url),
                                 .starts_wall_ms = in->starts_wall_ms},
        now);
}

enum alert_change doubt_on_post(struct edge *e, struct alert *a, enum alert_change change,
                                const struct engine_request *r, const struct alert_input *in,
                                struct now now)
{
    if (!sender_is_evaluator(r->user_agent, in->generator_url))
        return on_other_sender(e, a, change, in, is_early_resolve(e, a, in, now), now);
    struct tracked_alert *t = track(e, a, now);
    bool fires = a->firing && change != ALERT_IGNORED && !repeats_early_resolve(e, a, in);
    struct replica_report post = {
        .sender = replica_sender(r->from, in->generator_url),
        .state = fires ? REPLICA_FIRING : REPLICA_RESOLVED,
        .starts_wall_ms = in->starts_wall_ms,
        .ends_wall_ms = in->ends_wall_ms,
        .until_mono_ms = a->firing && a->extended ? a->until_mono_ms
                                                  : now.mono_ms + in->ends_wall_ms - now.wall_ms};

    detect_confused_replicas(e, t, &post, now);
    /* M1, M8: the replica may have restarted, or its resolve may have reached only the peers. An
     * isolated edge cannot find out, so the firing is new, and all earlier reports are outdated. */
    if (edge_modules(e)->doubts->is_isolated && has_skipped_resolve(t, &post)) {
        a->new_firing = true;
        t->reports.n = 0;
    }
    bool is_resolved = !a->kept_firing && (change == ALERT_REFIRED || t->times.ends_wall_ms != 0);
    struct replica_update u = replica_reports_post(&t->reports, post, is_resolved, now);

    if (t->reports.v[0].state == REPLICA_ENDING)
        set_timer(e, t);
    return on_report(e, t, on_put(t, change, in, u.resolves), u, now);
}

bool doubt_on_change(struct edge *e, struct alert *a, enum alert_change change, struct now now)
{
    struct tracked_alert *t = entry_of(e, a);
    bool unsaved;

    if (alert_is_reported_firing(a))
        set_state(e, t, DOUBT_NONE, now.mono_ms);
    else if (change == ALERT_TIMED_OUT && !a->resolved_early)
        on_expiry(e, t, now);
    a->resolved_early = a->resolved_early && a->firing;
    if (!a->resolved_early)
        t->times.ends_wall_ms = 0;
    unsaved = t->unsaved;
    t->unsaved = false;
    return unsaved && a->own_row;
}

void doubt_overrule(struct edge *e, const struct alert *a, struct now now)
{
    if (a->has_reports)
        entry_of(e, a)->reports.n = 0;
    if (a->kept_firing)
        set_state(e, entry_of(e, a), DOUBT_KEPT_FIRING, now.mono_ms);
}

/* ---- timers ---- */

/* M1: the replicas that contradicted the resolve have missed two resends. */
static void confirm_gap(struct edge *e, struct tracked_alert *t, struct now now)
{
    t->alert->gap_confirmed = true;
    replica_reports_end_wait(&t->reports);
    if (t->alert->in_doubt)
        set_state(e, t, DOUBT_NONE, now.mono_ms);
    else
        set_timer(e, t);
}

struct alert *doubt_expire(struct edge *e, struct now now, enum alert_change *ret_change)
{
    while (doubt_next_ms(e) <= now.mono_ms) {
        struct tracked_alert *t =
            CONTAINER_OF(heap_first(&edge_modules(e)->doubts->timers), struct tracked_alert, timer);

        *ret_change = resolve_ended(e, t, NULL, now);
        if (*ret_change != ALERT_IGNORED)
            return t->alert;
        *ret_change = ALERT_TIMED_OUT;
        if (replica_reports_awaited_until_mono(&t->reports) <= now.mono_ms) {
            confirm_gap(e, t, now);
            return t->alert;
        }
        /* The timer was for a replica that has posted in the meantime. */
        if (state_of(t->alert) == DOUBT_NONE || now.mono_ms < t->ends_mono_ms) {
            set_timer(e, t);
            continue;
        }
        if (t->alert->kept_firing) {
            on_expiry(e, t, now);
            return t->alert;
        }
        set_state(e, t, DOUBT_NONE, t->ends_mono_ms);
    }
    return NULL;
}

int64_t doubt_next_ms(const struct edge *e)
{
    return heap_next_ms(&edge_modules(e)->doubts->timers);
}

int64_t doubt_ends_mono(const struct edge *e, const struct alert *a)
{
    return alert_is_reported_firing(a) ? a->until_mono_ms : entry_of(e, a)->ends_mono_ms;
}

int64_t paging_starts_wall_ms(const struct edge *e, const struct alert *a)
{
    int64_t starts_ms = a->has_reports ? entry_of(e, a)->times.starts_wall_ms : 0;

    return starts_ms != 0 ? max_i64(starts_ms, a->starts_wall_ms) : a->starts_wall_ms;
}

int64_t paging_ends_wall_ms(const struct edge *e, const struct alert *a)
{
    return a->resolved_early ? entry_of(e, a)->times.ends_wall_ms : a->ends_wall_ms;
}

int64_t paging_resolve_delay_ms(const struct edge *e, const struct alert *a, struct now now)
{
    const struct delayed_resolve *d = a->has_reports ? &entry_of(e, a)->delayed : NULL;

    return d != NULL && d->at_mono_ms == now.mono_ms && !alert_fires_for_paging(a) ? d->by_ms : 0;
}

static void grant_grace(struct edge *e, struct tracked_alert *t, struct now now)
{
    int64_t until_ms = now.mono_ms + ALERTS_GRACE_MS;

    for (size_t i = 0; i < t->reports.n; i++)
        t->reports.v[i].heard_mono_ms = now.mono_ms;
    set_timer(e, t);
    if (!alert_fires_for_paging(t->alert))
        return;
    for (size_t i = 0; i < t->reports.n; i++) {
        t->reports.v[i].until_mono_ms = max_i64(t->reports.v[i].until_mono_ms, until_ms);
        t->reports.v[i].is_from_peer = false;
    }
    if (t->alert->kept_firing)
        set_state(e, t, DOUBT_KEPT_FIRING, max_i64(t->ends_mono_ms, until_ms));
}

void doubt_grant_grace(struct edge *e, struct now now)
{
    for (struct tracked_alert *t = edge_modules(e)->doubts->by_fp; t != NULL; t = t->hh.next)
        grant_grace(e, t, now);
}

/* ---- rows, from the database or from a peer ---- */

static struct replica_reports shifted(struct replica_reports r, int64_t by_ms)
{
    for (size_t i = 0; i < r.n; i++)
        r.v[i].until_mono_ms += by_ms;
    return r;
}

const struct row_reports *doubt_row(const struct edge *e, const struct alert *a, struct now now,
                                    struct arena *arena)
{
    const struct tracked_alert *t = a->has_reports ? entry_of(e, a) : NULL;
    struct row_reports *row;

    if (t == NULL || (t->reports.n == 0 && !a->resolved_early && t->times.starts_wall_ms == 0))
        return NULL;
    row = ARENA_NEW(arena, struct row_reports);
    *row = (struct row_reports){.at_wall_ms = now.wall_ms,
                                .state = state_of(a),
                                .left_ms = t->ends_mono_ms - now.mono_ms,
                                .times = t->times,
                                .reports = shifted(t->reports, -now.mono_ms)};
    return row;
}

void doubt_restore(struct edge *e, struct alert *a, const struct row_reports *row, struct now now)
{
    struct tracked_alert *t = track(e, a, now);
    int64_t at_mono_ms = now.mono_ms - max_i64(now.wall_ms - row->at_wall_ms, 0);

    t->reports = shifted(row->reports, at_mono_ms);
    t->times = row->times;
    a->resolved_early = a->firing && t->times.ends_wall_ms != 0;
    set_state(e, t, alert_is_reported_firing(a) ? DOUBT_NONE : row->state,
              at_mono_ms + row->left_ms);
    grant_grace(e, t, now);
}

void doubt_on_peer(struct edge *e, struct alert *a, enum alert_change change,
                   const struct alert_input *in, const struct row_reports *peer, struct now now)
{
    if (peer == NULL) {
        (void)on_other_sender(e, a, change, in, false, now);
        return;
    }
    struct tracked_alert *t = track(e, a, now);
    struct replica_reports reports = shifted(peer->reports, now.mono_ms);

    if (in != NULL)
        change = on_put(t, change, in, false);
    (void)on_report(e, t, change, replica_reports_merge(&t->reports, &reports), now);
}

void doubt_merge_reports(struct edge *e, const struct alert *a, const struct row_reports *peer,
                         struct now now)
{
    if (peer == NULL || !a->has_reports)
        return;
    struct tracked_alert *t = entry_of(e, a);
    struct replica_reports reports = shifted(peer->reports, now.mono_ms);

    t->unsaved |= replica_reports_merge(&t->reports, &reports).changed;
}

bool doubt_is_repeated_resolve(const struct edge *e, const struct alert *a,
                               const struct row_reports *peer, struct now now)
{
    if (peer == NULL || !a->has_reports)
        return false;
    struct replica_reports own = entry_of(e, a)->reports;
    struct replica_reports reports = shifted(peer->reports, now.mono_ms);

    return !replica_reports_merge(&own, &reports).new_resolve &&
           replica_reports_until_mono(&own) > now.mono_ms;
}

void doubt_metrics(const struct edge *e, struct metrics *m)
{
    const char *name = "tocsin_resolves_in_doubt_total";

    metrics_family(m, name, "counter",
                   "Total number of times a critical or inhibiting alert from a rule evaluator "
                   "expired, or was resolved while another replica still reported it as firing.");
    metrics_labeled(m, name, "reason", "expired", edge_modules(e)->doubts->expired);
    metrics_labeled(m, name, "reason", "contradicted", edge_modules(e)->doubts->contradicted);
}
