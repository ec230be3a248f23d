#include "edge/core/uplink/paging_duty_grant.h"

#include <assert.h>

void duty_name_set(char *ret, struct str name)
{
    size_t n = name.n < IDENTITY_NAME_MAX ? name.n : IDENTITY_NAME_MAX;

    if (n > 0)
        memcpy(ret, name.p, n);
    ret[n] = '\0';
}

void edge_duty_init(struct edge_duty *d, int64_t lease_ms)
{
    *d = (struct edge_duty){.lease_ms = lease_ms};
}

void edge_duty_set_nodes(struct edge_duty *d, const struct str *names, size_t n)
{
    struct edge_duty_node old[DUTY_NODES_MAX];
    size_t old_n = d->nodes_n;

    assert(n <= DUTY_NODES_MAX);
    memcpy(old, d->nodes, sizeof(old));
    d->nodes_n = n;
    for (size_t i = 0; i < n; i++) {
        d->nodes[i] = (struct edge_duty_node){0};
        duty_name_set(d->nodes[i].name, names[i]);
        for (size_t j = 0; j < old_n; j++) {
            if (strcmp(old[j].name, d->nodes[i].name) == 0)
                d->nodes[i] = old[j];
        }
    }
}

void edge_duty_start(struct edge_duty *d, bool known, struct str granted, int64_t now_ms)
{
    duty_name_set(d->granted, known ? granted : STR_EMPTY);
    duty_name_set(d->persisted, known ? granted : STR_EMPTY);
    d->persist = DUTY_PERSIST_DONE;
    d->until_ms = known && granted.n == 0 ? now_ms : now_ms + edge_duty_term_ms(d->lease_ms);
    d->until_before_ms = d->until_ms;
    d->unanswered = d->echoed = false;
    d->by[0] = '\0';
}

static bool is_granted(const struct edge_duty *d, size_t i)
{
    return d->granted[0] != '\0' && strcmp(d->nodes[i].name, d->granted) == 0;
}

size_t edge_duty_granted_index(const struct edge_duty *d)
{
    size_t i = 0;

    while (i < d->nodes_n && !is_granted(d, i))
        i++;
    return i;
}

void edge_duty_answered(struct edge_duty *d, size_t i, const struct edge_duty_token *token,
                        bool released, int64_t now_ms)
{
    struct edge_duty_node *node = &d->nodes[i];

    assert(i < d->nodes_n);
    if (!node->has_token || now_ms - node->token_at_ms > DUTY_TOKEN_AGE_MAX_MS)
        node->answers_since_ms = now_ms; /* a single lost heartbeat does not reset this time */
    if (node->has_token && strcmp(node->token.boot, token->boot) != 0)
        node->boot_at_ms = now_ms;
    if (!node->responding || node->released || node->left_behind || node->storage_failing ||
        node->boot_at_ms == now_ms)
        node->stable_since_ms = now_ms;
    node->responding = true;
    node->released = false;
    /* The responses to a heartbeat and a renewal can arrive out of order. */
    if (strcmp(node->token.boot, token->boot) != 0 || token->mono_ms > node->token.mono_ms)
        node->token = *token;
    node->has_token = true;
    node->token_at_ms = now_ms;
    if (is_granted(d, i))
        d->unanswered = false;
    if (released)
        edge_duty_released(d, i, now_ms);
}

void edge_duty_set_vacant(struct edge_duty *d, size_t i, bool vacant, int64_t now_ms)
{
    assert(i < d->nodes_n);
    d->nodes[i].vacant = vacant;
    if (!d->first_start || d->echoed || d->last_message_ms != 0)
        return;
    for (size_t j = 0; j < d->nodes_n; j++) {
        if (!d->nodes[j].responding || !d->nodes[j].vacant)
            return;
    }
    d->first_start = false;
    d->until_ms = d->until_before_ms = min_i64(d->until_ms, now_ms);
}

void edge_duty_released(struct edge_duty *d, size_t i, int64_t now_ms)
{
    assert(i < d->nodes_n);
    d->nodes[i].released = true;
    if (!is_granted(d, i))
        return;
    d->unanswered = false;
    d->until_ms = d->own_until_ms = now_ms;
}

void edge_duty_confirmed(struct edge_duty *d, size_t i, int64_t now_ms)
{
    if (!is_granted(d, i))
        return;
    /* If the grant had gone unconfirmed, the other edges need to learn that it works again. */
    d->must_announce |= now_ms - d->confirmed_ms >= DUTY_MESSAGE_MS;
    d->confirmed_ms = now_ms;
}

void edge_duty_failed(struct edge_duty *d, size_t i)
{
    assert(i < d->nodes_n);
    d->nodes[i].responding = false;
}

void edge_duty_echo_not_sent(struct edge_duty *d)
{
    if (!d->unanswered)
        return;
    d->unanswered = false;
    d->until_ms = d->until_before_ms;
    d->own_until_ms = d->own_until_before_ms;
}

void edge_duty_set_others(struct edge_duty *d, const struct edge_duty_other *lowest)
{
    d->lowest = lowest != NULL ? *lowest : (struct edge_duty_other){0};
}

bool edge_duty_is_usable(const struct edge_duty *d, size_t i)
{
    return d->nodes[i].responding && !d->nodes[i].released && !d->nodes[i].left_behind;
}

static size_t find_usable(const struct edge_duty *d, const char *name)
{
    for (size_t i = 0; i < d->nodes_n; i++) {
        if (name[0] != '\0' && edge_duty_is_usable(d, i) && strcmp(d->nodes[i].name, name) == 0)
            return i;
    }
    return d->nodes_n;
}

/* Returns the earliest time at which node `i` may replace the node that was granted the duty
 * last. */
static int64_t may_replace_at(const struct edge_duty *d, size_t i)
{
    size_t holder = edge_duty_granted_index(d);

    if (holder < d->nodes_n && !d->nodes[holder].released)
        return d->nodes[i].answers_since_ms + DUTY_FAILOVER_WAIT_MS;
    return d->nodes[i].answers_since_ms; /* there is no previous holder to wait for */
}

size_t edge_duty_healthier_node(const struct edge_duty *d, size_t i, int64_t now_ms)
{
    if (i == d->nodes_n || !d->nodes[i].storage_failing)
        return d->nodes_n;
    for (size_t k = 0; k < d->nodes_n; k++) {
        if (edge_duty_is_usable(d, k) && !d->nodes[k].storage_failing &&
            now_ms >= may_replace_at(d, k))
            return k;
    }
    return d->nodes_n;
}

/* Returns whether node `i` gets no further lease because its storage is failing. Short leases
 * continue until the holder yields (fast_failover.h), which leaves no gap between the terms. */
static bool is_passed_over(const struct edge_duty *d, size_t i, int64_t now_ms)
{
    size_t next = edge_duty_healthier_node(d, i, now_ms);

    return next < d->nodes_n && !(is_granted(d, i) && d->last_grant == GRANT_SHORT &&
                                  now_ms < d->own_until_ms && d->nodes[next].offers_short_lease);
}

static size_t find_eligible(const struct edge_duty *d, const char *name, int64_t now_ms)
{
    size_t i = find_usable(d, name);

    return is_passed_over(d, i, now_ms) ? d->nodes_n : i;
}

/* Returns the index of the node that the lowest-named other edge considers the holder, according to
 * the global nodes, or `nodes_n` if there is no such node to follow.
 *
 * Gossip is more recent than these reports, so they are normally ignored while gossip messages
 * arrive. The exception is a reported edge that sorts before the current granter. That edge
 * evidently does not take part in the gossip, because it has no cluster.
 * It cannot follow this edge, so this edge follows it. */
static size_t find_followed(const struct edge_duty *d, int64_t now_ms)
{
    const char *first = d->granter[0] != '\0' ? d->granter : d->self;

    if (d->last_message_ms != 0 && now_ms - d->last_message_ms < edge_duty_term_ms(d->lease_ms) &&
        strcmp(d->lowest.node, first) >= 0)
        return d->nodes_n;
    return find_eligible(d, d->lowest.holder, now_ms);
}

/* All edges of the site must make the same choice, because otherwise two nodes would page. */
size_t edge_duty_choice(const struct edge_duty *d, int64_t now_ms)
{
    size_t followed = find_followed(d, now_ms);
    size_t held = find_eligible(d, d->granted, now_ms);

    /* If another edge has a lower name, follow its choice. */
    if (followed < d->nodes_n && d->self[0] != '\0' && strcmp(d->lowest.node, d->self) < 0)
        return followed;
    /* Keep the current holder if possible, because each change causes a gap in which no node may
     * page. */
    if (held < d->nodes_n && (now_ms < d->until_ms || followed == d->nodes_n))
        return held;
    if (followed < d->nodes_n)
        return followed;
    /* There is no usable holder, so choose the first responding node in configuration order. */
    for (size_t i = 0; i < d->nodes_n; i++) {
        if (edge_duty_is_usable(d, i) && now_ms >= may_replace_at(d, i) &&
            !is_passed_over(d, i, now_ms))
            return i;
    }
    return d->nodes_n;
}

int64_t edge_duty_next_ms(const struct edge_duty *d, int64_t now_ms)
{
    int64_t lapse = max_i64(d->until_ms, d->others_until_ms), next = TIME_NEVER;
    int64_t times[9 + 3 * DUTY_NODES_MAX] = {d->until_ms,
                                             d->until_ms + DUTY_GATE_WAIT_MS,
                                             d->others_until_ms,
                                             lapse + d->turn_ms,
                                             d->listen_until_ms,
                                             d->granter_message_ms + DUTY_MESSAGE_MS,
                                             d->begun_ms + d->turn_ms,
                                             d->paused_ms + DUTY_PAUSE_MS};
    size_t n = 8;

    if (d->last_grant == GRANT_ANNOUNCED)
        times[n++] = d->last_grant_ms + DUTY_ANNOUNCE_MS;
    for (size_t i = 0; i < d->nodes_n; i++) {
        if (!edge_duty_is_usable(d, i))
            continue;
        times[n++] = may_replace_at(d, i);
        times[n++] = d->nodes[i].answers_since_ms + DUTY_GATE_WAIT_MS;
        times[n++] = d->nodes[i].boot_at_ms + DUTY_GATE_WAIT_MS;
    }
    for (size_t i = 0; i < n; i++) {
        if (times[i] > now_ms)
            next = min_i64(next, times[i]);
    }
    return next;
}

/* Returns whether a term that this edge itself granted is still running. */
static bool has_own_term(const struct edge_duty *d, int64_t now_ms)
{
    return now_ms < d->own_until_ms;
}

/* Returns whether the running term may be extended.
 *
 * Every lost echo postpones the time at which another node can be granted the duty. A single edge
 * stops after one unanswered echo, but several edges that take turns with an intermittently
 * reachable node could postpone it forever. With several edges, a term is therefore extended only
 * while the node may still have a confirmed grant. A term that has just begun is exempt, because
 * the edge that began it may be the one whose link loses echoes. */
static bool may_extend_term(const struct edge_duty *d, int64_t now_ms)
{
    int64_t term_ms = edge_duty_term_ms(d->lease_ms);

    if (now_ms >= d->begun_ms + d->turn_ms && now_ms < d->begun_ms + DUTY_BEGIN_MS)
        return true;
    return d->last_message_ms == 0 || now_ms - d->last_message_ms > 2 * term_ms ||
           now_ms < d->confirmed_ms + term_ms;
}

/* Returns whether node `i` has restarted recently and is still waiting for mirrors. It may have
 * been restored from a backup and have lost acknowledgements that this edge has cached. */
static bool awaits_mirrors_after_restart(const struct edge_duty *d, size_t i, int64_t now_ms)
{
    const struct edge_duty_node *node = &d->nodes[i];

    return node->boot_at_ms != 0 && node->mirrors_lacking &&
           now_ms < node->boot_at_ms + DUTY_GATE_WAIT_MS;
}

/* Returns whether node `i` may be granted the duty, considering the terms of other nodes and the
 * mirrors that it lacks. */
static bool is_safe_to_grant(const struct edge_duty *d, size_t i, int64_t now_ms)
{
    bool others = now_ms < d->others_until_ms;
    int64_t gate_ms;

    /* An unanswered echo may have arrived, so no further grant is made until a response comes or
     * its term expires. */
    if (edge_duty_choice(d, now_ms) != i || (d->unanswered && now_ms < d->until_ms) ||
        awaits_mirrors_after_restart(d, i, now_ms))
        return false;
    if (now_ms < d->until_ms && !is_granted(d, i))
        return false; /* another node's term is still running */
    if (others && d->last_grant == GRANT_ANNOUNCED)
        return false; /* Another edge renewed the previous holder's lease at the last moment. */
    /* Extend the running term, which this edge or another one granted. */
    if (now_ms < d->until_ms && d->echoed)
        return may_extend_term(d, now_ms) &&
               (has_own_term(d, now_ms) || (!others && !d->nodes[i].mirrors_lacking));
    if (others ||
        (now_ms >= d->until_ms && now_ms < max_i64(d->until_ms, d->others_until_ms) + d->turn_ms))
        return false;
    /* In the meantime, other edges may have granted the duty to another node. Even the node that
     * was granted it last must therefore receive the mirrors before it pages again. After a restart
     * of this edge, that node waits only until the end of the term assumed at startup. */
    gate_ms = is_granted(d, i) && !d->echoed ? d->until_ms : d->until_ms + DUTY_GATE_WAIT_MS;
    /* The wait for the mirrors counts only from when the node became reachable. */
    gate_ms = max_i64(gate_ms, d->nodes[i].answers_since_ms + DUTY_GATE_WAIT_MS);
    return !d->nodes[i].mirrors_lacking || now_ms >= gate_ms;
}

static bool is_persisted(const struct edge_duty *d, size_t i)
{
    return strcmp(d->persisted, d->nodes[i].name) == 0;
}

bool edge_duty_wants_persist(const struct edge_duty *d, size_t i, int64_t now_ms)
{
    return is_safe_to_grant(d, i, now_ms) && !is_persisted(d, i) &&
           d->persist != DUTY_PERSIST_UNDER_WAY;
}

void edge_duty_persisting(struct edge_duty *d, size_t i)
{
    duty_name_set(d->persisted, str_from(d->nodes[i].name));
    d->persist = DUTY_PERSIST_UNDER_WAY;
}

void edge_duty_persisted(struct edge_duty *d)
{
    d->persist = DUTY_PERSIST_DONE;
}

/* Returns whether this edge leaves granting to another edge. It does not if node `i` still reports
 * no grant from a lower-named edge after DUTY_CONFIRM_MS. */
static bool defers_to_peer(const struct edge_duty *d, size_t i)
{
    const struct edge_duty_node *node = &d->nodes[i];

    return d->granter[0] != '\0' && (!node->has_token || node->granted_by_earlier_edge ||
                                     node->token_at_ms < d->granter_since_ms + DUTY_CONFIRM_MS);
}

static bool is_ready_for(const struct edge_duty *d, size_t i, int64_t now_ms)
{
    const struct edge_duty_node *node = &d->nodes[i];

    if (defers_to_peer(d, i) || (now_ms < d->listen_until_ms && !has_own_term(d, now_ms)))
        return false;
    if (d->last_grant == GRANT_ANNOUNCED && now_ms < d->last_grant_ms + DUTY_ANNOUNCE_MS)
        return false;
    return is_safe_to_grant(d, i, now_ms) && is_persisted(d, i) &&
           d->persist == DUTY_PERSIST_DONE && node->has_token &&
           now_ms - node->token_at_ms <= DUTY_TOKEN_AGE_MAX_MS;
}

/* Returns whether another edge may currently be paging on standby. */
static bool peers_may_be_on_standby(const struct edge_duty *d, int64_t now_ms)
{
    return d->peers_may_page && now_ms >= edge_duty_lapses_ms(d) + DUTY_STANDBY_AFTER_MS;
}

static bool is_paused(const struct edge_duty *d, int64_t now_ms)
{
    return d->paused_ms != 0 && now_ms < d->paused_ms + DUTY_PAUSED_MS;
}

bool edge_duty_may_echo(const struct edge_duty *d, size_t i, int64_t now_ms)
{
    return is_ready_for(d, i, now_ms) &&
           (!peers_may_be_on_standby(d, now_ms) ||
            (is_paused(d, now_ms) && now_ms >= d->paused_ms + DUTY_PAUSE_MS));
}

void edge_duty_prepare(struct edge_duty *d, int64_t now_ms)
{
    if (!peers_may_be_on_standby(d, now_ms) || is_paused(d, now_ms))
        return;
    for (size_t i = 0; i < d->nodes_n; i++) {
        if (!is_ready_for(d, i, now_ms))
            continue;
        d->paused_ms = now_ms;
        d->asks_pause = true;
    }
}

/* Starts or extends the term of node `i`. A term has its full length for every kind of grant. */
static void extend_term(struct edge_duty *d, size_t i, enum duty_grant kind, int64_t now_ms)
{
    size_t previous = edge_duty_granted_index(d);

    if (previous < d->nodes_n && !d->nodes[previous].responding && !d->nodes[previous].released)
        d->fast.moved_ms = now_ms;
    if (kind == GRANT_ANNOUNCED ||
        (!has_own_term(d, now_ms) && now_ms < d->until_ms && d->nodes[i].offers_short_lease)) {
        d->fast.announced_ms = now_ms;
        d->fast.announce_until_ms = now_ms + DUTY_SHORT_LEASE_MS;
    }
    d->until_before_ms = is_granted(d, i) ? d->until_ms : now_ms;
    d->own_until_before_ms = is_granted(d, i) ? d->own_until_ms : now_ms;
    if (now_ms >= d->until_ms)
        d->begun_ms = now_ms;
    duty_name_set(d->granted, str_from(d->nodes[i].name));
    duty_name_set(d->by, str_from(d->self));
    d->own_until_ms = now_ms + edge_duty_term_ms(d->lease_ms);
    d->until_ms = max_i64(d->until_ms, d->own_until_ms);
    d->last_grant = kind;
    d->last_grant_ms = now_ms;
    d->unanswered = kind != GRANT_ANNOUNCED;
    d->echoed = true;
}

static void record_lease(struct edge_duty *d, int64_t until_ms)
{
    d->leased_until_ms = max_i64(d->leased_until_ms, until_ms);
}

void edge_duty_assume_full_lease(struct edge_duty *d, int64_t now_ms)
{
    record_lease(d, now_ms + edge_duty_term_ms(d->lease_ms));
}

void edge_duty_echo_sent(struct edge_duty *d, size_t i, int64_t now_ms)
{
    assert(edge_duty_may_echo(d, i, now_ms));
    extend_term(d, i, GRANT_FULL, now_ms);
    record_lease(d, d->own_until_ms);
    d->must_announce = true;
}

/* The lease is counted from the arrival of the token, because the node issued it before then. A
 * renewal is not announced, because the term that the last heartbeat announced covers it. */
void edge_duty_renewal_sent(struct edge_duty *d, size_t i, int64_t now_ms)
{
    assert(edge_duty_may_echo(d, i, now_ms));
    extend_term(d, i, GRANT_SHORT, now_ms);
    d->fast.renewing = true;
    record_lease(d, d->nodes[i].token_at_ms + edge_duty_term_ms(DUTY_SHORT_LEASE_MS));
}

/* Reports a new holder to all nodes, which would otherwise wait for the previous holder to page. */
static void report_holder(struct edge_duty *d)
{
    for (size_t i = 0; i < d->nodes_n; i++)
        d->nodes[i].needs_heartbeat |= d->nodes[i].responding;
}

void edge_duty_replace_holder(struct edge_duty *d, size_t i, int64_t now_ms)
{
    assert(now_ms >= d->leased_until_ms);
    d->until_ms = d->confirmed_ms = now_ms;
    extend_term(d, i, GRANT_ANNOUNCED, now_ms);
    d->must_announce = true;
    report_holder(d);
}

bool edge_duty_grant_is_urgent(const struct edge_duty *d, int64_t now_ms)
{
    return !has_own_term(d, now_ms);
}

const char *edge_duty_holder(const struct edge_duty *d, int64_t now_ms)
{
    return now_ms < d->until_ms ? d->granted : "";
}

int64_t edge_duty_lapses_ms(const struct edge_duty *d)
{
    return max_i64(d->until_ms, d->others_until_ms);
}

bool edge_duty_has_usable_node(const struct edge_duty *d)
{
    for (size_t i = 0; i < d->nodes_n; i++) {
        if (edge_duty_is_usable(d, i))
            return true;
    }
    return false;
}

/* ---- other edges of the site ---- */

/* Stops deferring to the granting edge. With short leases, the holder must respond again before
 * this edge renews its lease, because a full lease for a dead node would prevent a fast failover.
 */
static void stop_deferring(struct edge_duty *d)
{
    size_t holder = edge_duty_granted_index(d);

    d->granter[0] = '\0';
    if (holder == d->nodes_n || !d->nodes[holder].offers_short_lease)
        return;
    edge_duty_failed(d, holder);
    d->nodes[holder].needs_heartbeat = true;
}

/* Updates `granter` from a peer's message. This edge defers to the lowest-named granting edge that
 * sorts before it. */
static void update_granter(struct edge_duty *d, const struct edge_duty_message *w, int64_t now_ms)
{
    int order = strcmp(w->edge, d->granter);

    if (strcmp(w->edge, d->self) >= 0)
        return;
    if (w->granting && (d->granter[0] == '\0' || order <= 0)) {
        if (order != 0)
            d->granter_since_ms = now_ms;
        duty_name_set(d->granter, str_from(w->edge));
        d->granter_message_ms = now_ms;
    } else if (!w->granting && order == 0) {
        stop_deferring(d); /* It has stopped granting, and this message covers its last grant. */
    }
}

/* Handles a message that announces a grant to a different node than `granted`. Two nodes may now
 * hold the duty, and the grant of the edge with the lower name is the one that continues. If the
 * same edge made both grants, there is no overlap, because it knew that the earlier term had
 * ended. */
static void merge_grant_to_other_node(struct edge_duty *d, const struct edge_duty_message *w,
                                      int64_t until_ms, int64_t now_ms)
{
    bool runs = now_ms < d->until_ms, same_edge = strcmp(w->edge, d->by) == 0;

    if (has_own_term(d, now_ms) && now_ms >= d->others_until_ms)
        d->splits++;
    if (runs && !same_edge && d->by[0] != '\0' && strcmp(w->edge, d->by) > 0) {
        d->others_until_ms = max_i64(d->others_until_ms, until_ms);
        return;
    }
    if (runs && !same_edge)
        d->others_until_ms = max_i64(d->others_until_ms, d->until_ms);
    duty_name_set(d->granted, str_from(w->node));
    duty_name_set(d->by, str_from(w->edge));
    d->granter_since_ms = d->begun_ms = now_ms;
    d->until_ms = d->until_before_ms = until_ms;
    d->own_until_ms = d->own_until_before_ms = now_ms;
    d->unanswered = false;
    d->echoed = true;
    report_holder(d);
}

void edge_duty_receive(struct edge_duty *d, const struct edge_duty_message *w, int64_t now_ms)
{
    int64_t left_ms = clamp_i64(w->left_ms, 0, edge_duty_term_ms(d->lease_ms));
    /* add a margin for the drift of both clocks */
    int64_t until_ms = now_ms + edge_duty_term_ms(left_ms);

    d->last_message_ms = now_ms;
    update_granter(d, w, now_ms);
    if (w->granting && (strcmp(w->node, d->granted) == 0 || strcmp(w->edge, d->granter) == 0))
        d->confirmed_ms = now_ms;
    if (left_ms == 0)
        return;
    record_lease(d, until_ms);
    if (strcmp(w->node, d->granted) != 0) {
        merge_grant_to_other_node(d, w, until_ms, now_ms);
        return;
    }
    if (!has_own_term(d, now_ms))
        duty_name_set(d->by, str_from(w->edge));
    /* On the sender's clock the previous term had expired, so this is a new term. */
    if (until_ms - d->until_ms > edge_duty_term_ms(d->lease_ms) - DUTY_TURN_MS)
        d->begun_ms = now_ms;
    d->until_ms = max_i64(d->until_ms, until_ms);
    d->until_before_ms = max_i64(d->until_before_ms, until_ms);
    d->echoed = true;
}

void edge_duty_check_granter(struct edge_duty *d, bool alive, int64_t now_ms)
{
    size_t holder;

    if (d->granter[0] == '\0' || (alive && now_ms - d->granter_message_ms < DUTY_MESSAGE_MS))
        return;
    stop_deferring(d);
    holder = edge_duty_granted_index(d);
    if (alive && holder < d->nodes_n && d->nodes[holder].released)
        return; /* The messages have stopped because there is no term to announce. */
    /* The granting edge's last message may have been lost, so assume that it renewed the grant just
     * now. */
    d->until_ms = max_i64(d->until_ms, now_ms + edge_duty_term_ms(d->lease_ms));
    record_lease(d, d->until_ms);
}

bool edge_duty_message(const struct edge_duty *d, int64_t now_ms, struct edge_duty_message *ret)
{
    size_t i = find_usable(d, d->granted);

    if (!has_own_term(d, now_ms))
        return false;
    *ret = (struct edge_duty_message){.left_ms = d->own_until_ms - now_ms,
                                      .granting = i < d->nodes_n && !defers_to_peer(d, i) &&
                                                  now_ms - d->confirmed_ms < DUTY_MESSAGE_MS};
    duty_name_set(ret->edge, str_from(d->self));
    duty_name_set(ret->node, str_from(d->granted));
    return true;
}

const char *edge_duty_granter(const struct edge_duty *d, int64_t now_ms)
{
    if (d->granter[0] != '\0')
        return d->granter;
    return has_own_term(d, now_ms) ? d->self : "";
}
