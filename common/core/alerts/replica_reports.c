#include "common/core/alerts/replica_reports.h"

#include "common/base/hash.h"

#include <string.h>

/* The rulers of Cortex, Mimir and Loki use Prometheus' notifier, including its User-Agent. vmalert
 * sets no User-Agent, so its default generatorURL distinguishes it from other Go programs. */
bool sender_is_evaluator(struct str user_agent, struct str generator_url)
{
    if (str_starts(user_agent, STR("Go-http-client/")))
        return str_contains(generator_url, STR("/alert?group_id=")) ||
               (str_contains(generator_url, STR("/api/v1/")) &&
                str_ends(generator_url, STR("/status")));
    return str_starts(user_agent, STR("Prometheus/")) || str_starts(user_agent, STR("Thanos/")) ||
           str_starts(user_agent, STR("vmalert"));
}

/* The query is left out, because it can contain the rule's expression or the current time. */
uint32_t replica_sender(struct str address, struct str generator_url)
{
    size_t n = 0;

    while (n < generator_url.n && generator_url.p[n] != '?')
        n++;
    return (uint32_t)xxh64(generator_url.p, n, xxh64(address.p, address.n, 0));
}

/* Returns the index of the same replica's report, or r->n if there is none. */
static size_t find(const struct replica_reports *r, const struct replica_report *like)
{
    size_t i = 0;

    while (i < r->n &&
           (r->v[i].sender != like->sender || r->v[i].starts_wall_ms != like->starts_wall_ms))
        i++;
    return i;
}

static size_t make_room(struct replica_reports *r)
{
    if (r->n < REPLICA_REPORTS_MAX)
        return r->n++;
    for (size_t i = r->n; i-- > 0;) {
        if (r->v[i].state != REPLICA_FIRING)
            return i;
    }
    return r->n - 1;
}

/* Replaces the report at the index that `find` has returned. */
static void put(struct replica_reports *r, size_t at, struct replica_report report)
{
    if (at == r->n)
        at = make_room(r);
    memmove(&r->v[1], &r->v[0], at * sizeof(report));
    r->v[0] = report;
}

/* Returns whether the post, whose previous report has the index `at`, makes report i obsolete. */
static bool supersedes(const struct replica_reports *r, size_t at,
                       const struct replica_report *post, size_t i)
{
    /* M1 needs two replicas that both sent the alert as firing. Any other resolve may come from a
     * known replica that has changed its address or omitted startsAt. */
    if (post->state == REPLICA_RESOLVED)
        return at == r->n && (r->v[i].starts_wall_ms < post->ends_wall_ms ||
                              post->starts_wall_ms == post->ends_wall_ms);
    /* Replicas behind one address take turns. If only the later startsAt is repeated, there is one
     * evaluator, which has restarted and will never resolve its earlier report. */
    return at < i && r->v[at].ends_wall_ms < post->ends_wall_ms && r->v[i].sender == post->sender &&
           r->v[i].starts_wall_ms < post->starts_wall_ms;
}

/* Compares a post whose endsAt has not passed with the replica's last report. An evaluator moves
 * endsAt backward only to resolve the alert. */
static void compare_ends(const struct replica_report *old, struct replica_report *post,
                         struct now now)
{
    int64_t left_ms = post->until_mono_ms - now.mono_ms;
    bool repeats_end = post->ends_wall_ms == old->ends_wall_ms &&
                       (old->state >= REPLICA_ENDING || old->is_moved_back);

    if (post->ends_wall_ms >= old->ends_wall_ms && !repeats_end)
        return;
    if (left_ms <= EARLY_RESOLVE_MAX_MS || (repeats_end && old->state == REPLICA_RESOLVED)) {
        post->state = REPLICA_RESOLVED;
        return;
    }
    post->state = left_ms <= DELAYED_RESOLVE_MAX_MS ? REPLICA_ENDING : REPLICA_FIRING;
    post->is_moved_back = true;
    post->moved_back_mono_ms =
        repeats_end && old->is_moved_back ? old->moved_back_mono_ms : now.mono_ms;
}

/* Returns when the report becomes a resolve, or TIME_NEVER. A peer watches its own reports, and
 * after a restart, the replica's repeat resolves the alert. */
static int64_t delayed_resolve_mono(const struct replica_report *report)
{
    return report->state == REPLICA_ENDING && report->is_moved_back ? report->until_mono_ms
                                                                    : TIME_NEVER;
}

/* Prometheus sets endsAt four resend delays ahead. It resends at the first evaluation after that
 * delay, so the real period is up to twice as long. A quarter of a period allows for delivery. */
static int64_t two_resends_ms(const struct replica_report *old, const struct replica_report *post,
                              struct now now)
{
    int64_t valid_ms = max_i64(post->until_mono_ms - now.mono_ms, 0);
    int64_t period_ms = max_i64(valid_ms / 4, old != NULL ? now.mono_ms - old->heard_mono_ms : 0);

    return min_i64(2 * period_ms + period_ms / 4, valid_ms);
}

/* Returns whether the report's sender stands for several replicas, because it has resolved another
 * startsAt while this one was firing. */
static bool has_shared_sender(const struct replica_reports *r, const struct replica_report *report)
{
    for (size_t i = 0; i < r->n; i++) {
        if (r->v[i].sender == report->sender && r->v[i].state == REPLICA_RESOLVED &&
            r->v[i].ends_wall_ms > report->starts_wall_ms)
            return true;
    }
    return false;
}

/* Stops waiting for a replica that has returned with a new startsAt. Returns whether it was the
 * last awaited one. */
static bool note_return(struct replica_reports *r, const struct replica_report *post)
{
    bool has_returned = false;

    for (size_t i = 0; i < r->n; i++) {
        struct replica_report *old = &r->v[i];

        if (!old->is_awaited || old->sender != post->sender || has_shared_sender(r, old))
            continue;
        old->is_awaited = false;
        old->state = REPLICA_EXPIRED;
        has_returned = true;
    }
    return has_returned && replica_reports_awaited_until_mono(r) == TIME_NEVER;
}

static bool is_new_resolve(const struct replica_reports *r, size_t at,
                           const struct replica_report *report)
{
    return report->state == REPLICA_RESOLVED && (at == r->n || r->v[at].state != REPLICA_RESOLVED ||
                                                 r->v[at].ends_wall_ms != report->ends_wall_ms);
}

struct replica_update replica_reports_post(struct replica_reports *r, struct replica_report post,
                                           bool is_resolved, struct now now)
{
    size_t at = find(r, &post);
    const struct replica_report *old = at < r->n ? &r->v[at] : NULL;
    struct replica_update u = {0};

    if (post.state == REPLICA_FIRING && old != NULL)
        compare_ends(old, &post, now);
    if (post.state == REPLICA_ENDING && is_resolved)
        post.state = REPLICA_RESOLVED;
    post.heard_mono_ms = now.mono_ms;
    post.two_resends_ms = two_resends_ms(old, &post, now);
    u.resolves = post.state == REPLICA_RESOLVED;
    u.new_resolve = is_new_resolve(r, at, &post);
    /* A resolve moves endsAt backward. This is a report that a peer has shared as firing, and it
     * looks resolved here only because this edge's clock is ahead. */
    if (u.new_resolve && at < r->n && r->v[at].state == REPLICA_FIRING && r->v[at].is_from_peer &&
        r->v[at].ends_wall_ms <= post.ends_wall_ms && r->v[at].until_mono_ms > now.mono_ms)
        return (struct replica_update){0};
    u.changed = old == NULL || old->state != post.state || old->is_awaited;
    if (old != NULL && old->is_awaited)
        replica_reports_end_wait(r);
    else if (old == NULL && !u.resolves)
        u.gap_confirmed = note_return(r, &post);
    for (size_t i = 0; i < r->n; i++) {
        if (i != at && r->v[i].state == REPLICA_FIRING &&
            (r->v[i].until_mono_ms <= now.mono_ms || supersedes(r, at, &post, i))) {
            r->v[i].state = REPLICA_EXPIRED;
            u.changed = true;
        }
    }
    put(r, at, post);
    return u;
}

/* A replica advances endsAt until it resolves the alert, which is final for that startsAt. */
static bool is_newer(const struct replica_report *a, const struct replica_report *than)
{
    bool both_unresolved = a->state < REPLICA_ENDING && than->state < REPLICA_ENDING;

    if (a->state == than->state || (both_unresolved && a->ends_wall_ms != than->ends_wall_ms))
        return a->ends_wall_ms > than->ends_wall_ms;
    return a->state > than->state;
}

struct replica_update replica_reports_merge(struct replica_reports *r,
                                            const struct replica_reports *peer)
{
    struct replica_update u = {0};

    for (size_t i = peer->n; i-- > 0;) {
        size_t at = find(r, &peer->v[i]);

        if (at < r->n && !is_newer(&peer->v[i], &r->v[at]))
            continue;
        if (at < r->n && r->v[at].is_awaited) {
            /* The peer has not received a further post either. */
            if (peer->v[i].ends_wall_ms == r->v[at].ends_wall_ms)
                continue;
            replica_reports_end_wait(r);
            u.changed = true;
        }
        u.changed |= at == r->n || r->v[at].state != peer->v[i].state;
        u.new_resolve |= is_new_resolve(r, at, &peer->v[i]);
        put(r, at, peer->v[i]);
        r->v[0].is_from_peer = true;
        r->v[0].is_awaited = false;
        r->v[0].two_resends_ms = 0; /* A peer does not pass on every resend. */
    }
    return u;
}

int64_t replica_reports_until_mono(const struct replica_reports *r)
{
    int64_t until_ms = INT64_MIN;

    for (size_t i = 0; i < r->n; i++) {
        if (r->v[i].state == REPLICA_FIRING)
            until_ms = max_i64(until_ms, r->v[i].until_mono_ms);
    }
    return until_ms;
}

int64_t replica_reports_next_end_mono(const struct replica_reports *r)
{
    int64_t next_ms = TIME_NEVER;

    for (size_t i = 0; i < r->n; i++)
        next_ms = min_i64(next_ms, delayed_resolve_mono(&r->v[i]));
    return next_ms;
}

/* The start of another replica's firing shows only what time it is on the senders' clocks. */
static bool starts_after_end(const struct replica_report *post, const struct replica_report *report)
{
    if (post->starts_wall_ms < report->ends_wall_ms || report->state == REPLICA_RESOLVED)
        return false;
    return report->state == REPLICA_ENDING ||
           (report->is_moved_back && post->sender == report->sender);
}

const struct replica_report *replica_reports_resolve_ended(struct replica_reports *r,
                                                           const struct replica_report *post,
                                                           struct now now)
{
    const struct replica_report *latest = NULL;

    for (struct replica_report *report = r->v; report < r->v + r->n; report++) {
        if (delayed_resolve_mono(report) > now.mono_ms &&
            (post == NULL || !starts_after_end(post, report)))
            continue;
        report->state = REPLICA_RESOLVED;
        if (latest == NULL || report->ends_wall_ms > latest->ends_wall_ms)
            latest = report;
    }
    return latest;
}

int64_t replica_reports_last_firing_mono(const struct replica_reports *r)
{
    int64_t last_ms = INT64_MIN;

    for (const struct replica_report *report = r->v; report < r->v + r->n; report++) {
        if (report->is_moved_back)
            last_ms = max_i64(last_ms, report->moved_back_mono_ms);
        else if (report->state != REPLICA_RESOLVED)
            last_ms = max_i64(last_ms, report->heard_mono_ms);
    }
    return last_ms;
}

bool replica_reports_await(struct replica_reports *r, struct now now)
{
    replica_reports_end_wait(r);
    for (size_t i = 0; i < r->n; i++) {
        struct replica_report *report = &r->v[i];

        if (report->state != REPLICA_FIRING || report->until_mono_ms <= now.mono_ms)
            continue;
        /* This edge cannot tell whether that replica misses a resend. */
        if (report->two_resends_ms == 0) {
            replica_reports_end_wait(r);
            return true;
        }
        report->is_awaited = now.mono_ms < report->heard_mono_ms + report->two_resends_ms;
    }
    return replica_reports_awaited_until_mono(r) != TIME_NEVER;
}

int64_t replica_reports_awaited_until_mono(const struct replica_reports *r)
{
    int64_t until_ms = INT64_MIN;

    for (size_t i = 0; i < r->n; i++) {
        if (r->v[i].is_awaited)
            until_ms = max_i64(until_ms, r->v[i].heard_mono_ms + r->v[i].two_resends_ms);
    }
    return until_ms != INT64_MIN ? until_ms : TIME_NEVER;
}

void replica_reports_end_wait(struct replica_reports *r)
{
    for (size_t i = 0; i < r->n; i++)
        r->v[i].is_awaited = false;
}
