#include "edge/core/uplink/fast_failover.h"

/* Returns whether a node is ready to replace the holder. That node must support short leases too,
 * because it would otherwise not expect the holder to have paged only seconds earlier. */
static bool has_alternative(const struct edge_duty *d, size_t holder)
{
    for (size_t i = 0; i < d->nodes_n; i++) {
        if (i != holder && edge_duty_is_usable(d, i))
            return d->nodes[i].offers_short_lease;
    }
    return false;
}

/* Returns whether the switch from full to short leases must wait for the next heartbeat. The token
 * of the previous heartbeat could expire before a renewal arrives, so the holder would reject the
 * renewal and be suspected. */
static bool awaits_fresh_token(const struct edge_duty *d, size_t i, int64_t now_ms)
{
    return d->last_grant == GRANT_FULL &&
           now_ms - d->nodes[i].token_at_ms > DUTY_SHORT_LEASE_MS - FAILOVER_OVERDUE_MS;
}

bool failover_uses_short_lease(const struct edge_duty *d, size_t i, int64_t now_ms)
{
    const struct edge_duty_node *node = &d->nodes[i];
    /* A renewal is not announced, so its lease must end within the term that the peers know. */
    bool fits_in_term = now_ms + edge_duty_term_ms(DUTY_SHORT_LEASE_MS) < d->own_until_ms;

    return d->fast.enabled && node->offers_short_lease && !node->granted_by_other_edge &&
           now_ms >= node->unreliable_until_ms && d->last_grant != GRANT_ANNOUNCED &&
           fits_in_term && i == edge_duty_granted_index(d) && has_alternative(d, i) &&
           !awaits_fresh_token(d, i, now_ms);
}

bool failover_needs_full_lease(const struct edge_duty *d, size_t i, int64_t now_ms)
{
    return d->last_grant != GRANT_FULL && !failover_uses_short_lease(d, i, now_ms);
}

static bool has_short_lease(const struct edge_duty *d, int64_t now_ms)
{
    return d->last_grant == GRANT_SHORT && now_ms < d->own_until_ms;
}

bool failover_is_ready(const struct edge_duty *d, int64_t now_ms)
{
    return has_short_lease(d, now_ms) &&
           d->leased_until_ms <= now_ms + edge_duty_term_ms(DUTY_SHORT_LEASE_MS);
}

bool failover_is_recent(const struct edge_duty *d, int64_t now_ms)
{
    return d->fast.moved_ms != 0 && now_ms < d->fast.moved_ms + DUTY_LEASE_MS;
}

void failover_renewed(struct edge_duty *d, size_t i, int64_t token_mono_ms, int64_t now_ms)
{
    struct edge_duty_token token = d->nodes[i].token;

    token.mono_ms = token_mono_ms;
    if (i == edge_duty_granted_index(d))
        d->fast.renewing = false;
    edge_duty_confirmed(d, i, now_ms);
    edge_duty_answered(d, i, &token, d->nodes[i].released, now_ms);
}

static int64_t overdue_ms(const struct edge_duty *d)
{
    return d->fast.renewing ? d->last_grant_ms + FAILOVER_OVERDUE_MS : TIME_NEVER;
}

static int64_t earliest_move_ms(const struct edge_duty *d)
{
    return max_i64(d->leased_until_ms, d->fast.suspected_ms + FAILOVER_SUSPECT_MS);
}

/* Probes all nodes, and announces that this edge has stopped granting. If another edge can still
 * reach the holder, that edge renews the lease and no failover is needed. */
static void suspect(struct edge_duty *d, size_t holder, int64_t now_ms)
{
    edge_duty_failed(d, holder);
    d->nodes[holder].unreliable_until_ms = now_ms + FAILOVER_UNRELIABLE_MS;
    d->fast.suspected_ms = now_ms;
    d->fast.renewing = false;
    d->fast.suspicions++;
    d->must_announce = true;
    for (size_t i = 0; i < d->nodes_n; i++) {
        d->nodes[i].needs_heartbeat = true;
        d->nodes[i].answered_probe = false;
    }
}

static void record_probe_responses(struct edge_duty *d)
{
    for (size_t i = 0; i < d->nodes_n; i++) {
        int64_t after_ms = d->nodes[i].token_at_ms - d->fast.suspected_ms;

        d->nodes[i].answered_probe |= after_ms >= 0 && after_ms <= FAILOVER_PROBE_MS;
    }
}

static bool try_move(struct edge_duty *d, int64_t now_ms)
{
    size_t next = edge_duty_choice(d, now_ms);

    if (now_ms < earliest_move_ms(d) || next == d->nodes_n || !d->nodes[next].answered_probe ||
        !d->nodes[next].offers_short_lease || d->nodes[next].mirrors_lacking)
        return false;
    edge_duty_replace_holder(d, next, now_ms);
    d->fast.moves++;
    return true;
}

/* A peer may be about to end a term early, so it must learn of this edge's new grant within
 * seconds, even if some datagrams are lost. */
static int64_t next_announcement_ms(const struct edge_duty *d)
{
    return d->fast.announced_ms < d->fast.announce_until_ms
               ? d->fast.announced_ms + FAILOVER_REANNOUNCE_MS
               : TIME_NEVER;
}

enum failover_event failover_run(struct edge_duty *d, int64_t now_ms)
{
    size_t holder = has_short_lease(d, now_ms) ? edge_duty_granted_index(d) : d->nodes_n;

    if (now_ms >= next_announcement_ms(d)) {
        d->fast.announced_ms = now_ms;
        d->must_announce = true;
    }
    if (holder == d->nodes_n || (d->nodes[holder].responding && now_ms < overdue_ms(d))) {
        d->fast.suspected_ms = 0;
        return FAILOVER_NONE;
    }
    if (d->fast.suspected_ms == 0) {
        suspect(d, holder, now_ms);
        return FAILOVER_SUSPECTED;
    }
    record_probe_responses(d);
    return try_move(d, now_ms) ? FAILOVER_MOVED : FAILOVER_NONE;
}

int64_t failover_next_ms(const struct edge_duty *d, int64_t now_ms)
{
    int64_t next_ms = d->fast.suspected_ms != 0 ? earliest_move_ms(d) : overdue_ms(d);

    return min_i64(has_short_lease(d, now_ms) && next_ms > now_ms ? next_ms : TIME_NEVER,
                   next_announcement_ms(d));
}

/* Returns the replacement for a holder whose storage is failing, or else the first node before the
 * holder that has been stable for long enough, or else the holder. */
static size_t preferred_node(const struct edge_duty *d, int64_t now_ms)
{
    size_t i = 0, holder = edge_duty_granted_index(d);
    size_t healthier = edge_duty_healthier_node(d, holder, now_ms);

    if (healthier < d->nodes_n)
        return d->nodes[healthier].offers_short_lease ? healthier : holder;
    while (i < holder && !(edge_duty_is_usable(d, i) && d->nodes[i].offers_short_lease &&
                           now_ms >= d->nodes[i].stable_since_ms + FAILOVER_RETURN_MS))
        i++;
    return i;
}

bool failover_wants_return(const struct edge_duty *d, int64_t now_ms)
{
    size_t next = preferred_node(d, now_ms);

    return next != edge_duty_granted_index(d) && failover_is_ready(d, now_ms) &&
           !d->nodes[next].mirrors_lacking;
}

bool failover_yielded(struct edge_duty *d, size_t i, int64_t now_ms)
{
    if (i != edge_duty_granted_index(d) || !failover_wants_return(d, now_ms))
        return false; /* The next renewal gives the duty back to the same node. */
    d->leased_until_ms = now_ms;
    edge_duty_replace_holder(d, preferred_node(d, now_ms), now_ms);
    return true;
}
