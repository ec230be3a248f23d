#include "common/core/alerts/replica_reports.h"

#include "common/base/hash.h"
#include "common/core/escalation/stale_state.h"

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

/* An evaluator moves endsAt backward only to resolve the alert. */
static bool is_ending(const struct replica_report *old, const struct replica_report *post,
                      struct now now)
{
    return post->until_mono_ms - now.mono_ms <= RESOLVE_AHEAD_MAX_MS &&
           (post->ends_wall_ms < old->ends_wall_ms ||
            (post->ends_wall_ms == old->ends_wall_ms && old->state == REPLICA_ENDING));
}

static bool is_new_resolve(const struct replica_reports *r, size_t at,
                           const struct replica_report *report)
{
    return report->state == REPLICA_RESOLVED && (at == r->n || r->v[at].state != REPLICA_RESOLVED ||
                                                 r->v[at].ends_wall_ms != report->ends_wall_ms);
}

struct replica_update replica_reports_post(struct replica_reports *r, struct replica_report post,
                                           struct now now)
{
    size_t at = find(r, &post);
    struct replica_update u = {.new_resolve = is_new_resolve(r, at, &post)};

    /* A resolve moves endsAt backward. This is a report that a peer has shared as firing, and it
     * looks resolved here only because this edge's clock is ahead. */
    if (u.new_resolve && at < r->n && r->v[at].state == REPLICA_FIRING && r->v[at].is_from_peer &&
        r->v[at].ends_wall_ms <= post.ends_wall_ms && r->v[at].until_mono_ms > now.mono_ms)
        return (struct replica_update){0};
    if (post.state == REPLICA_FIRING && at < r->n && is_ending(&r->v[at], &post, now))
        post.state = REPLICA_ENDING;
    u.changed = at == r->n || r->v[at].state != post.state;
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
        u.changed |= at == r->n || r->v[at].state != peer->v[i].state;
        u.new_resolve |= is_new_resolve(r, at, &peer->v[i]);
        put(r, at, peer->v[i]);
        r->v[0].is_from_peer = true;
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
