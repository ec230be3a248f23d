/* Reduces a failing timeline by trying smaller ones, and keeping each that still fails. */
#include "tests/sim/combined/combined.h"

/* The oracle looks this far ahead, to see whether a page reaches its user by a call. */
#define LOOK_AHEAD_S 70

struct search {
    struct record *best;
    int (*still_fails)(const struct record *, void *);
    void *arg;
};

static void cut_after(struct record *timeline, int failed_at)
{
    timeline->end = (int)min_i64(timeline->end, failed_at + LOOK_AHEAD_S);
    while (timeline->events.n > 0 && timeline->events.v[timeline->events.n - 1].t >= timeline->end)
        timeline->events.n--;
}

/* Takes over the candidate. Returns whether it has become the best timeline. */
static bool try(struct search *s, struct record candidate)
{
    int failed_at = s->still_fails(&candidate, s->arg);

    if (failed_at == 0) {
        timeline_release(&candidate);
        return false;
    }
    cut_after(&candidate, failed_at);
    timeline_release(s->best);
    *s->best = candidate;
    return true;
}

/* Tries the timeline without the events from `from` to `to`, or without the events of all incidents
 * in `incidents`. */
static bool try_without(struct search *s, size_t from, size_t to, unsigned incidents)
{
    struct record candidate = timeline_copy(s->best);
    size_t kept = 0;

    for (size_t i = 0; i < candidate.events.n; i++) {
        if (i >= from && i < to && candidate.events.v[i].verb == DECLARE)
            incidents |= ONE(candidate.events.v[i].incident);
        if ((i < from || i >= to) && !HAS(incidents, candidate.events.v[i].incident))
            candidate.events.v[kept++] = candidate.events.v[i];
    }
    if (kept == candidate.events.n || kept == 0) {
        timeline_release(&candidate);
        return false;
    }
    candidate.events.n = kept;
    return try(s, candidate);
}

static void drop_incidents(struct search *s, unsigned incidents)
{
    unsigned half = incidents;

    if (try_without(s, 0, 0, incidents) || __builtin_popcount(incidents) <= 1)
        return;
    for (int n = __builtin_popcount(incidents) / 2; n > 0; n--)
        half &= half - 1;
    drop_incidents(s, half);
    drop_incidents(s, incidents & ~half);
}

static void try_organization(struct search *s, struct organization org)
{
    struct record candidate;

    if (memcmp(&org, &s->best->org, sizeof(org)) == 0)
        return;
    candidate = timeline_copy(s->best);
    candidate.org = org;
    (void)try(s, candidate);
}

static void simplify_organization(struct search *s)
{
    static const size_t settings[] = {offsetof(struct organization, digests),
                                      offsetof(struct organization, call_after),
                                      offsetof(struct organization, handoff),
                                      offsetof(struct organization, ack_timeout),
                                      offsetof(struct organization, repeats),
                                      offsetof(struct organization, stops),
                                      offsetof(struct organization, standby_user),
                                      offsetof(struct organization, support_begins),
                                      offsetof(struct organization, group_wait),
                                      offsetof(struct organization, wait[TEAM_DB]),
                                      offsetof(struct organization, wait[TEAM_NET]),
                                      offsetof(struct organization, edge_inhibition),
                                      offsetof(struct organization, skew)};
    static const unsigned nodes[] = {ONE(G2) | ONE(G3), ONE(AMS_E2) | ONE(FRA_E2), OF_SITE(1),
                                     ONE(G3)};

    for (size_t i = 0; i < ARRAY_SIZE(nodes) + ARRAY_SIZE(settings); i++) {
        struct organization org = s->best->org;

        if (i < ARRAY_SIZE(nodes))
            org.nodes &= ~nodes[i];
        else
            memset((char *)&org + settings[i - ARRAY_SIZE(nodes)], 0, sizeof(int));
        org.standby_delay = org.standby_user != NOBODY ? org.standby_delay : 0;
        if (org.skew == 0 && org.skew_ms == 0)
            org.ahead = org.behind = 0;
        try_organization(s, org);
    }
}

void timeline_shrink(struct record *timeline, const struct failure *failure,
                     int (*still_fails)(const struct record *, void *), void *arg)
{
    struct search s = {timeline, still_fails, arg};
    unsigned others = 0;
    size_t before;

    cut_after(timeline, failure->t);
    VEC_EACH (&timeline->events, const struct event, e)
        others |= e->incident != 0 && e->incident != failure->incident ? ONE(e->incident) : 0;
    /* Fewer nodes make each of the following attempts faster. */
    simplify_organization(&s);
    drop_incidents(&s, others);
    do {
        before = timeline->events.n;
        for (size_t size = before > 12 ? before / 3 : 1; size > 0; size /= 3) {
            for (size_t to = timeline->events.n; to >= size;
                 to = (size_t)min_i64((int64_t)(to - size), (int64_t)timeline->events.n))
                (void)try_without(&s, to - size, to, 0);
        }
    } while (before > 12 && timeline->events.n < before);
    simplify_organization(&s);
}
