#include "edge/core/uplink/uplink.h"

#include "edge/core/node/rows.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/spool/spool_restore.h"
#include "edge/core/uplink/anti_entropy.h"
#include "edge/core/uplink/batches.h"
#include "edge/core/uplink/fast_failover.h"
#include "edge/core/uplink/heartbeat.h"
#include "edge/core/uplink/lease_renewal.h"
#include "edge/core/uplink/mirror_cache.h"
#include "edge/core/uplink/mirror_relay.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/status.h"
#include "edge/core/uplink/uplink_internal.h"

#include <assert.h>

#define KEY_GRANTED STR("granted")
#define KEY_UNSETTLED STR("unsettled")

struct uplink *uplink_new(struct uplink_standby_hooks standby, struct str external_url)
{
    struct uplink *u = xcalloc(1, sizeof(*u));

    u->spool = spool_new(0);
    u->mirrors = edge_mirrors_new();
    u->standby = standby;
    u->external_url = external_url;
    edge_duty_init(&u->duty, DUTY_LEASE_MS);
    return u;
}

static void node_free(struct uplink_node *n)
{
    VEC_CLEAR(&n->suspects);
    VEC_CLEAR(&n->rejected);
    orphaned_alerts_clear(&n->orphaned);
    free(n);
}

void uplink_free(struct uplink *u)
{
    if (u == NULL)
        return;
    for (size_t i = 0; i < u->nodes_n; i++)
        node_free(u->nodes[i]);
    spool_free(u->spool);
    edge_mirrors_free(u->mirrors);
    VEC_CLEAR(&u->overruled);
    free(u->probe_request);
    free(u);
}

struct spool *uplink_spool(struct uplink *u)
{
    return u->spool;
}

struct edge_duty *uplink_duty(struct uplink *u)
{
    return &u->duty;
}

uint64_t uplink_mirrors_received(const struct uplink *u)
{
    return edge_mirrors_stats(u->mirrors).taken;
}

void uplink_each_mirror(const struct uplink *u, int64_t since_mono_ms, on_edge_mirror *fn,
                        void *arg)
{
    edge_mirrors_each(u->mirrors, since_mono_ms, fn, arg);
}

/* ---- configuration ---- */

static struct uplink_node *node_reuse_or_new(struct uplink *u, struct str name, struct now now)
{
    struct uplink_node *n;

    for (size_t i = 0; i < u->nodes_n; i++) {
        if (u->nodes[i] != NULL && str_eq_c(name, u->nodes[i]->name)) {
            n = u->nodes[i];
            u->nodes[i] = NULL;
            return n;
        }
    }
    n = xcalloc(1, sizeof(*n));
    duty_name_set(n->name, name);
    n->last_answer_ms = now.mono_ms;
    n->rows_max = UPLINK_BATCH_ROWS;
    n->bytes_max = UPLINK_BODY_BYTES_MAX;
    n->stuck_since_ms = TIME_NEVER;
    n->lacks_own_since_ms = TIME_NEVER;
    n->journal_max = EDGE_MIRRORS_JOURNAL_MAX;
    return n;
}

static void node_drop(struct uplink_node *n, struct out *out)
{
    for (size_t k = 0; k < CHANNELS; k++) {
        if (n->channels[k].send_id != 0)
            (void)out_send(out,
                           &(struct engine_send){.id = n->channels[k].send_id, .cancel = true});
    }
    node_free(n);
}

void uplink_configure(struct uplink *u, const struct federation_config *federation, struct str node,
                      int64_t resolve_timeout_ms, struct now now, struct out *out)
{
    struct uplink_node *nodes[UPLINK_GLOBALS_MAX];
    struct str names[UPLINK_GLOBALS_MAX];
    size_t n = federation != NULL ? federation->uplink.globals_n : 0;

    assert(n <= UPLINK_GLOBALS_MAX);
    for (size_t i = 0; i < n; i++) {
        const struct config_node *g = &federation->uplink.globals[i];

        names[i] = g->name;
        nodes[i] = node_reuse_or_new(u, g->name, now);
        nodes[i]->url = g->url;
    }
    for (size_t i = 0; i < u->nodes_n; i++) {
        if (u->nodes[i] != NULL)
            node_drop(u->nodes[i], out);
    }
    for (size_t i = 0; i < n; i++)
        u->nodes[i] = nodes[i];
    u->nodes_n = n;
    u->config = federation;
    u->resolve_timeout_ms = resolve_timeout_ms;
    duty_name_set(u->node, node);
    duty_name_set(u->duty.self, node);
    /* The global nodes use a fixed lease, so the edge must never assume a shorter one. */
    if (federation != NULL) {
        u->duty.lease_ms = max_i64(federation->lease_ms, DUTY_LEASE_MS);
        u->duty.fast.enabled =
            federation->fast_failover && u->duty.lease_ms == DUTY_LEASE_MS && n > 1;
        spool_set_bytes_max(u->spool, federation->spool_bytes_max);
    }
    edge_duty_set_nodes(&u->duty, names, n);
    edge_mirrors_set_nodes(u->mirrors, names, n);
    /* the indexes of the nodes may have changed */
    u->standby.on_receipts_lost(~0U, u->standby.arg);
}

/* ---- startup ---- */

void uplink_restore(struct uplink *u, const struct row_op *row, struct now now)
{
    spool_restore(u->spool, row, now);
    edge_mirrors_restore(u->mirrors, row, now);
    u->lacks_alerts |= row->kind == EDGE_ROW_NODE && str_eq(row->key, KEY_UNSETTLED);
    if (row->kind == EDGE_ROW_DUTY && str_eq(row->key, KEY_GRANTED) &&
        (row->value.n == 0 || identity_name_valid(row->value))) {
        duty_name_set(u->granted, row->value);
        u->duty_known = true;
    }
}

void uplink_start(struct uplink *u, const struct engine_start *start, struct now now,
                  struct out *out)
{
    bool lost = start->regressed || spool_stats(u->spool).damaged > 0;

    if (u->started)
        return;
    memcpy(u->boot, start->boot, sizeof(u->boot));
    u->boot[sizeof(u->boot) - 1] = '\0';
    rand_seed(&u->rand, str_hash(str_from(u->boot)));
    u->started = true;
    u->started_ms = now.mono_ms;
    u->lacks_alerts |= lost || start->fresh;
    u->clean_start = start->clean && !u->lacks_alerts;
    u->lost = lost;
    if (lost)
        OUT_LOG(out, LOG_WARN, "uplink",
                "database has lost alert updates; resynchronizing with the global nodes",
                KV("damaged", spool_stats(u->spool).damaged));
    /* The edge may be restarted before the senders have repeated the alerts that it lacks. */
    if (lost || start->fresh)
        out_put(out, EDGE_ROW_NODE, KEY_UNSETTLED, STR("1"));
    spool_start(u->spool, start, now, out);
    edge_mirrors_start(u->mirrors, out);
    /* If the database has lost rows, its record of the last grant may be out of date. */
    edge_duty_start(&u->duty, u->duty_known && !lost, str_from(u->granted), now.mono_ms);
    u->duty.first_start = start->fresh && !lost;
    if (!u->duty_known)
        out_put(out, EDGE_ROW_DUTY, KEY_GRANTED, STR_EMPTY);
    for (size_t i = 0; i < u->nodes_n; i++)
        u->nodes[i]->last_answer_ms = now.mono_ms;
}

bool uplink_settled(const struct uplink *u, struct now now)
{
    return u->clean_start || now.mono_ms - u->started_ms >= u->resolve_timeout_ms + 60 * MS_PER_S;
}

void uplink_set_is_resolved(struct uplink *u, bool (*is_resolved)(uint64_t fp, void *arg),
                            void *arg)
{
    u->is_resolved = is_resolved;
    u->is_resolved_arg = arg;
}

void uplink_set_roster_hooks(struct uplink *u, struct uplink_roster_hooks hooks)
{
    u->roster = hooks;
}

void uplink_set_orphan_check(struct uplink *u, orphan_check_fn check, void *arg)
{
    u->check_orphan = check;
    u->check_orphan_arg = arg;
}

bool uplink_next_overruled(struct uplink *u, uint64_t *ret_fp)
{
    if (u->overruled.n == 0)
        return false;
    *ret_fp = u->overruled.v[--u->overruled.n];
    return true;
}

bool uplink_now_settled(struct uplink *u, struct now now, struct out *out)
{
    if (u->sent_settled || !u->started || !uplink_settled(u, now))
        return false;
    u->sent_settled = true;
    if (u->lacks_alerts)
        out_delete(out, EDGE_ROW_NODE, KEY_UNSETTLED);
    return true;
}

/* ---- channels ---- */

bool channel_idle(const struct channel *c, struct now now)
{
    return c->send_id == 0 && now.mono_ms >= c->next_ms;
}

bool channel_has_turn(const struct uplink_node *n, struct now now)
{
    for (size_t k = 0; k < CHANNELS && now.mono_ms < n->overloaded_until_ms; k++) {
        if (k != CHANNEL_POLL && n->channels[k].send_id != 0)
            return false;
    }
    return true;
}

void channel_ok(struct channel *c, struct now now)
{
    c->fails = 0;
    c->held = false;
    c->next_ms = now.mono_ms;
}

/* Uses full jitter: the delay is random between the minimum and a limit that doubles with each
 * failure. Edges that lost the same node at the same time therefore do not all retry at once. */
void channel_fail(struct uplink *u, struct channel *c, struct now now)
{
    unsigned shift = c->fails < 6 ? c->fails : 6;
    int64_t most = min_i64(UPLINK_BACKOFF_MAX_MS, (int64_t)UPLINK_BACKOFF_MIN_MS << (shift + 1));

    c->fails++;
    c->held = false;
    c->next_ms = now.mono_ms + rand_between(&u->rand, UPLINK_BACKOFF_MIN_MS, most);
}

void channel_hold(struct channel *c, int64_t ms, struct now now)
{
    c->fails++;
    c->held = true;
    c->next_ms = now.mono_ms + ms;
}

void uplink_open_body(const struct uplink *u, struct buf *b, struct json_writer *w)
{
    json_begin(w, b);
    JSON_PUT(w, KV("v", 1), KV("stream", spool_stream(u->spool)),
             KV("epoch", spool_epoch(u->spool)));
}

void uplink_send(struct uplink *u, struct uplink_node *n, enum channel_kind kind,
                 const char *method, struct str path, struct buf *body, struct now now,
                 struct out *out)
{
    static const char *const lanes[CHANNELS] = {"backlog", "live",    "heartbeat", "digest",
                                                "poll",    "journal", "renewal"};
    struct channel *c = &n->channels[kind];
    struct arena *a = out_arena(out);

    assert(c->send_id == 0);
    c->epoch = spool_epoch(u->spool);
    c->cursor = n->cursor;
    c->sent_ms = now.mono_ms;
    c->bytes = body != NULL ? body->n : 0;
    c->send_id = out_send(
        out, &(struct engine_send){
                 .kind = SEND_UPLINK,
                 .peer = arena_str(a, str_from(n->name)),
                 .queue = arena_fmt(a, "%s/%s", n->name, lanes[kind]),
                 .method = method,
                 .url = arena_fmt(a, STR_FMT STR_FMT, STR_ARG(n->url), STR_ARG(path)),
                 .content_type = body != NULL ? "application/json" : NULL,
                 .body = body != NULL ? buf_take(body, a) : STR_EMPTY,
                 .timeout_ms = kind == CHANNEL_POLL ? UPLINK_POLL_TIMEOUT_MS : UPLINK_TIMEOUT_MS});
}

const struct json_view *uplink_answer(struct uplink *u, const struct uplink_node *n,
                                      struct str body, struct out *out)
{
    const struct json_view *o = NULL;

    if (json_view_parse_object(body, out_arena(out), &o, NULL) < 0) {
        u->count.bad_answers++;
        OUT_LOG(out, LOG_WARN, "uplink",
                "invalid response from a global node: expected a JSON object", KV("node", n->name));
    }
    return o;
}

size_t uplink_index(const struct uplink *u, const struct uplink_node *n)
{
    size_t i = 0;

    while (i < u->nodes_n && u->nodes[i] != n)
        i++;
    assert(i < u->nodes_n);
    return i;
}

void uplink_raise_epoch(struct uplink *u, uint64_t above, const char *cause, struct now now,
                        struct out *out)
{
    spool_raise_epoch(u->spool, above, now, out);
    u->mark_high = 0;
    u->count.epochs_raised++;
    OUT_LOG(out, LOG_WARN, "uplink",
            "resynchronizing with the global nodes; resending all firing alerts",
            KV("epoch", spool_epoch(u->spool)), KV("cause", cause),
            KV("rows", spool_high(u->spool)));
    for (size_t i = 0; i < u->nodes_n; i++)
        lanes_forget(u->nodes[i]);
}

/* ---- request results ---- */

/* Cancels the request in flight, so that a new one is sent. Data that was lost in a network
 * partition arrives only when TCP retransmits it, which can take as long again as it has been
 * waiting. */
static void restart_request(struct channel *c, struct now now, struct out *out)
{
    if (c->send_id == 0)
        return;
    (void)out_send(out, &(struct engine_send){.id = c->send_id, .cancel = true});
    c->send_id = 0;
    channel_ok(c, now);
}

/* Records a response from the node. If the node was unreachable, the requests that were backing off
 * become due immediately. */
static void node_answered(struct uplink_node *n, struct now now, struct out *out)
{
    if (!n->reachable) {
        OUT_LOG(out, LOG_INFO, "uplink", "global node is reachable", KV("node", n->name),
                KV("silent_ms", now.mono_ms - n->last_answer_ms));
        n->was_down = now.mono_ms - n->last_answer_ms > UPLINK_BACKLOG_MS;
        for (size_t k = 0; k < CHANNELS; k++) {
            struct channel *c = &n->channels[k];

            if (c->send_id == 0 && c->fails > 0 && !c->held)
                channel_ok(c, now);
        }
        n->channels[CHANNEL_DIGEST].next_ms = now.mono_ms;
        restart_request(&n->channels[CHANNEL_POLL], now, out);
        /* R1: the node must receive the updates of an outage before it pages again. */
        if (n->was_down) {
            restart_request(&n->channels[CHANNEL_BACKLOG], now, out);
            restart_request(&n->channels[CHANNEL_LIVE], now, out);
        }
    }
    n->reachable = true;
    n->last_answer_ms = now.mono_ms;
}

/* Compares two error messages and ignores digits, because a timeout message includes the elapsed
 * milliseconds. */
static bool is_same_cause(const char *a, const char *b)
{
    for (;; a++, b++) {
        a += strspn(a, "0123456789");
        b += strspn(b, "0123456789");
        if (*a != *b)
            return false;
        if (*a == '\0')
            return true;
    }
}

/* Records and logs the error of a failed request. The same error is logged again only after
 * UPLINK_ERROR_LOG_MS. This includes nodes that have never responded, as happens with a wrong
 * address or CA. */
static void node_failed(struct uplink_node *n, struct str why, struct now now, struct out *out)
{
    char was[UPLINK_ERROR_MAX];

    memcpy(was, n->last_error, sizeof(was));
    str_copy(n->last_error, sizeof(n->last_error), why);
    if (is_same_cause(was, n->last_error) && now.mono_ms < n->error_logged_ms + UPLINK_ERROR_LOG_MS)
        return;
    n->error_logged_ms = now.mono_ms;
    OUT_LOG(out, LOG_WARN, "uplink", "request to a global node failed; will retry",
            KV("node", n->name), KV("url", n->url), KV("error", n->last_error));
}

/* Adapts the body size limit to the speed of the link, because a body that cannot be transferred
 * within the timeout would never arrive. The limit is halved after a timeout, and doubled when a
 * large body took less than a quarter of the timeout. */
static void adapt_body_limit(struct uplink_node *n, const struct channel *sent,
                             enum send_outcome outcome, struct now now)
{
    size_t half = sent->bytes / 2;

    if (outcome == SEND_AMBIGUOUS && half >= UPLINK_BODY_BYTES_MIN && half < n->bytes_max)
        n->bytes_max = half;
    else if (outcome == SEND_ANSWERED && sent->bytes > n->bytes_max / 2 &&
             now.mono_ms - sent->sent_ms < UPLINK_TIMEOUT_MS / 4)
        n->bytes_max =
            n->bytes_max < UPLINK_BODY_BYTES_MAX / 2 ? 2 * n->bytes_max : UPLINK_BODY_BYTES_MAX;
}

/* Sets or clears the node's error according to the HTTP status of a heartbeat. A status other than
 * 200 can mean that the server is not a global node, or that it does not accept this edge's
 * certificate. */
static void check_heartbeat_status(struct uplink_node *n, const struct engine_delivery *d,
                                   struct now now, struct out *out)
{
    if (d->status == 200)
        n->last_error[0] = '\0';
    else
        node_failed(n,
                    arena_fmt(out_arena(out), "heartbeat failed with HTTP status %d: " STR_FMT,
                              d->status, STR_ARG(str_sub(d->body, 0, 160))),
                    now, out);
}

/* Reduces the load on a node to which many edges are reconnecting. The poll is delayed so that
 * other edges can connect first, because it needs an extra connection and no page depends on it. */
static void back_off_overloaded(struct uplink *u, struct uplink_node *n, struct now now)
{
    n->overloaded_until_ms = now.mono_ms + UPLINK_OVERLOADED_MS;
    u->duty.nodes[uplink_index(u, n)].unreliable_until_ms = now.mono_ms + FAILOVER_UNRELIABLE_MS;
    n->channels[CHANNEL_POLL].next_ms =
        now.mono_ms + rand_between(&u->rand, UPLINK_OVERLOADED_MS / 6, UPLINK_OVERLOADED_MS / 2);
}

static void on_outcome(struct uplink *u, struct uplink_node *n, enum channel_kind kind,
                       const struct engine_delivery *d, struct now now, struct out *out)
{
    struct channel *c = &n->channels[kind];
    struct channel sent = *c;
    bool slow_reconnect = d->outcome == SEND_ANSWERED && !n->reachable && kind != CHANNEL_POLL &&
                          now.mono_ms - sent.sent_ms > UPLINK_OVERLOADED_RESPONSE_MS;

    c->send_id = 0;
    if (d->outcome == SEND_ANSWERED)
        c->bytes = 0;
    adapt_body_limit(n, &sent, d->outcome, now);
    if (d->outcome == SEND_ANSWERED) {
        node_answered(n, now, out);
    } else if (kind != CHANNEL_RENEWAL) { /* A heartbeat probes the node after a failed renewal. */
        /* An interrupted long poll does not show that the node is unreachable. */
        if (kind != CHANNEL_POLL || d->outcome == SEND_NOT_SENT) {
            node_failed(n, d->error, now, out);
            n->reachable = false;
        }
        channel_fail(u, c, now);
    }
    if (kind == CHANNEL_HEARTBEAT) {
        if (d->outcome == SEND_ANSWERED)
            check_heartbeat_status(n, d, now, out);
        heartbeat_delivered(u, n, &sent, d, now, out);
        relay_note_boot(u, n);
    }
    if (slow_reconnect && n->edges > UPLINK_OVERLOAD_EDGES)
        back_off_overloaded(u, n, now);
    if (kind == CHANNEL_RENEWAL)
        renewal_delivered(u, n, &sent, d, now, out);
    if (kind == CHANNEL_JOURNAL)
        relay_journal_delivered(u, n, d, now, out);
    if (d->outcome != SEND_ANSWERED)
        return;
    if (kind == CHANNEL_BACKLOG || kind == CHANNEL_LIVE)
        lanes_answered(u, n, kind, &sent, d, now, out);
    if (kind == CHANNEL_DIGEST)
        digest_answered(u, n, &sent, d, now, out);
    if (kind == CHANNEL_POLL)
        relay_poll_answered(u, n, &sent, d, now, out);
}

bool uplink_delivered(struct uplink *u, const struct engine_delivery *d, struct now now,
                      struct out *out)
{
    for (size_t i = 0; i < u->nodes_n; i++) {
        for (unsigned k = 0; k < CHANNELS; k++) {
            if (u->nodes[i]->channels[k].send_id == d->send_id && d->send_id != 0) {
                on_outcome(u, u->nodes[i], k, d, now, out);
                return true;
            }
        }
    }
    return false;
}

static void finish_duty_write(struct uplink *u, bool stored, struct out *out)
{
    if (!stored)
        OUT_LOG(out, LOG_WARN, "uplink",
                "failed to save the paging duty assignment to the database; assigning paging duty "
                "anyway",
                KV("node", u->duty.persisted));
    u->duty_txn = 0;
    edge_duty_persisted(&u->duty);
}

void uplink_stored(struct uplink *u, uint64_t txn, enum store_result result, struct now now,
                   struct out *out)
{
    (void)spool_stored(u->spool, txn, result);
    for (size_t i = 0; i < u->nodes_n; i++)
        relay_stored(u->nodes[i], txn, result, now);
    if (u->duty_txn != 0 && txn >= u->duty_txn)
        finish_duty_write(u, result == STORE_OK, out);
    if (u->mirrors_txn != 0 && txn >= u->mirrors_txn && result != STORE_UNKNOWN)
        u->mirrors_txn = 0;
    if (result == STORE_FULL)
        u->rows_lost = true;
    u->is_store_stalled = result != STORE_OK;
}

bool uplink_rewrite_rows(struct uplink *u, size_t bytes_max, struct out *out)
{
    if (u->rows_lost) {
        u->rows_lost = false;
        edge_mirrors_put_all(u->mirrors, out);
        u->mirrors_txn = out_txn(out);
        out_put(out, EDGE_ROW_DUTY, KEY_GRANTED, str_from(u->duty.persisted));
        u->rewriting = true;
        u->rewrite_next_seq = 0;
    }
    if (u->rewriting) {
        u->rewrite_next_seq = spool_put_slice(u->spool, u->rewrite_next_seq, bytes_max, out);
        u->rewriting = u->rewrite_next_seq != 0;
    }
    return !u->rewriting;
}

/* ---- work in every step ---- */

uint64_t uplink_custody_cursor(const struct uplink *u)
{
    uint64_t sorted[UPLINK_GLOBALS_MAX] = {0};
    size_t custody = u->config->uplink.custody;

    for (size_t i = 0; i < u->nodes_n; i++) {
        uint64_t cursor = u->nodes[i]->known ? u->nodes[i]->cursor : 0;
        size_t at = i;

        for (; at > 0 && sorted[at - 1] < cursor; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = cursor;
    }
    custody = custody < 1 ? 1 : custody > u->nodes_n ? u->nodes_n : custody;
    return custody > 0 ? sorted[custody - 1] : 0;
}

/* The nodes that lack the freed rows receive voids instead, and digests later bring them the alerts
 * that are still firing. */
void uplink_make_room(struct uplink *u, struct out *out)
{
    uint64_t freed;

    if (!u->started || u->config == NULL || uplink_custody_cursor(u) <= spool_floor(u->spool))
        return;
    freed = spool_stats(u->spool).freed;
    spool_free_to(u->spool, uplink_custody_cursor(u), out);
    freed = spool_stats(u->spool).freed - freed;
    u->count.freed_early += freed;
    OUT_LOG(out, LOG_WARN, "uplink",
            "spool is full; dropping alert updates that some global nodes have not received",
            KV("rows", freed));
}

/* Frees the rows that every configured node has. A node whose position is unknown counts as having
 * none. Also records when `custody` nodes last had all rows, which uplink_down_ms uses. */
static void free_rows(struct uplink *u, struct now now, struct out *out)
{
    uint64_t least = UINT64_MAX;

    for (size_t i = 0; i < u->nodes_n; i++) {
        uint64_t cursor = u->nodes[i]->known ? u->nodes[i]->cursor : 0;

        least = cursor < least ? cursor : least;
    }
    if (least != UINT64_MAX)
        spool_free_to(u->spool, least, out);
    if (uplink_spool_full(u))
        uplink_make_room(u, out);
    if (uplink_custody_cursor(u) >= u->mark_high) {
        u->delivered_until_ms = u->mark_ms;
        u->mark_ms = now.mono_ms;
        u->mark_high = spool_high(u->spool);
    }
}

static void run_fast_failover(struct uplink *u, struct now now, struct out *out)
{
    enum failover_event event = failover_run(&u->duty, now.mono_ms);

    if (event == FAILOVER_SUSPECTED)
        OUT_LOG(out, LOG_WARN, "duty",
                "global node with paging duty did not respond in time; checking all global nodes",
                KV("node", u->duty.granted));

    if (event == FAILOVER_MOVED)
        OUT_LOG(out, LOG_WARN, "duty", "failing over paging duty to another global node",
                KV("from", u->recorded_holder), KV("node", u->duty.granted));
}

/* Updates what each node lacks, so that paging duty goes to a node that knows the firing alerts,
 * and then writes the chosen node to the database. The choice must be stored before a heartbeat
 * grants the duty, because after a restart the edge must know which node may still hold it. */
static void choose_holder(struct uplink *u, struct now now, struct out *out)
{
    size_t choice;

    for (size_t i = 0; i < u->nodes_n; i++) {
        struct edge_duty_node *d = &u->duty.nodes[i];
        bool behind;

        lanes_watch(u, u->nodes[i], now);
        d->mirrors_lacking = edge_mirrors_lacking(u->mirrors, i) ||
                             (d->responding && (lanes_node_lost_rows(u->nodes[i]) ||
                                                u->standby.lacks_records(i, u->standby.arg) ||
                                                u->standby.is_incomplete(now, u->standby.arg)));
        behind = lanes_left_behind(u, u->nodes[i], now);
        if (behind && !d->left_behind)
            OUT_LOG(out, LOG_WARN, "uplink",
                    "global node is not accepting alerts; moving paging duty to another node",
                    KV("node", d->name), KV("cursor", u->nodes[i]->cursor),
                    KV("high", spool_high(u->spool)));
        d->left_behind = behind;
        /* A node with failing storage applies these records, but can never confirm them. Once it
         * has had the time to receive them, waiting longer would only leave the site without duty.
         */
        if (d->storage_failing &&
            now.mono_ms >= max_i64(d->answers_since_ms, d->boot_at_ms) + DUTY_GATE_WAIT_MS)
            d->mirrors_lacking = false;
    }
    run_fast_failover(u, now, out);
    choice = edge_duty_choice(&u->duty, now.mono_ms);
    if (u->duty_txn != 0 && now.mono_ms >= u->duty_put_ms + SPOOL_COMMIT_WAIT_MS)
        finish_duty_write(u, false, out); /* the disk is hung, so stop waiting for it */
    if (choice == u->nodes_n || !edge_duty_wants_persist(&u->duty, choice, now.mono_ms))
        return;
    edge_duty_persisting(&u->duty, choice);
    out_put(out, EDGE_ROW_DUTY, KEY_GRANTED, str_from(u->duty.nodes[choice].name));
    u->duty_txn = out_txn(out);
    u->duty_put_ms = now.mono_ms;
}

/* Returns the next time at which a timeout can change paging duty, uplink_is_down or
 * uplink_settled. */
static int64_t next_deadline(const struct uplink *u, struct now now)
{
    int64_t wake = edge_duty_next_ms(&u->duty, now.mono_ms);
    int64_t settles = u->started_ms + u->resolve_timeout_ms + 60 * MS_PER_S;
    int64_t duty_ms = u->duty_txn != 0 ? u->duty_put_ms + SPOOL_COMMIT_WAIT_MS : TIME_NEVER;
    int64_t times[] = {settles, uplink_down_ms(u), duty_ms};

    for (size_t i = 0; i < ARRAY_SIZE(times); i++) {
        if (times[i] > now.mono_ms && times[i] < TIME_NEVER)
            wake = min_i64(wake, times[i]);
    }
    return wake;
}

static void record_holder(struct uplink *u, struct now now, struct out *out)
{
    struct str holder = uplink_holder(u, now);

    if (str_eq_c(holder, u->recorded_holder))
        return;
    str_copy(u->recorded_holder, sizeof(u->recorded_holder), holder);
    out_ledger(out, &(struct ledger_row){
                        .verdict = LEDGER_DUTY_HOLDER, .site = u->config->site, .node = holder});
}

/* Frees delivered rows, chooses the duty holder and sends heartbeats. Heartbeats are sent before
 * all other requests, because they carry the grant on which paging depends. */
static int64_t run_duty(struct uplink *u, struct now now, struct out *out)
{
    int64_t wake = spool_check_waits(u->spool, now);

    spool_expire_resolves(u->spool, now, out);
    free_rows(u, now, out);
    choose_holder(u, now, out);
    edge_duty_prepare(&u->duty, now.mono_ms);
    wake = min_i64(wake, next_deadline(u, now));
    for (size_t i = 0; i < u->nodes_n; i++) {
        wake = min_i64(wake, heartbeat_run(u, u->nodes[i], now, out));
        wake = min_i64(wake, renewal_run(u, u->nodes[i], now, out));
    }
    record_holder(u, now, out);
    return min_i64(wake, failover_next_ms(&u->duty, now.mono_ms));
}

/* Runs the mirror relay and the digest comparison for each node. */
static int64_t run_exchange(struct uplink *u, struct now now, struct out *out)
{
    int64_t wake = TIME_NEVER;

    for (size_t i = 0; i < u->nodes_n; i++) {
        wake = min_i64(wake, relay_run(u, u->nodes[i], now, out));
        wake = min_i64(wake, digest_run(u, u->nodes[i], now, out));
    }
    return wake;
}

int64_t uplink_run(struct uplink *u, struct now now, struct out *out)
{
    int64_t wake;

    if (!u->started || u->config == NULL)
        return TIME_NEVER;
    wake = run_duty(u, now, out);
    /* Each node has separate lanes, so a hung node does not block the others. */
    for (size_t i = 0; i < u->nodes_n; i++)
        wake = min_i64(wake, lanes_run(u, u->nodes[i], now, out));
    return min_i64(wake, run_exchange(u, now, out));
}

uint64_t uplink_digest(const struct uplink *u)
{
    uint64_t h = hash_mix(spool_digest(u->spool), edge_mirrors_digest(u->mirrors));

    for (size_t i = 0; i < u->nodes_n; i++) {
        const struct uplink_node *n = u->nodes[i];

        h = hash_mix(h, hash_mix(n->cursor, hash_mix(n->window_to, n->boundary)));
        for (size_t k = 0; k < CHANNELS; k++)
            h = hash_mix(h, hash_mix(n->channels[k].send_id, (uint64_t)n->channels[k].next_ms));
    }
    return hash_mix(h, (uint64_t)u->duty.until_ms);
}
