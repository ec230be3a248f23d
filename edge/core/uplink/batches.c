#include "edge/core/uplink/batches.h"

#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_batch.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/mirror_cache.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/uplink_internal.h"

#include <assert.h>

/* If more rows than this are waiting, new rows may overtake them. */
#define LANES_BACKLOG_ROWS 500
#define LANES_GAP 50

/* A global node's position in this edge's stream, as reported in a response. */
struct position {
    uint64_t epoch, cursor, window_from, window_to;
    /* The node has all rows up to here, though perhaps only in memory. Only heartbeat responses
     * report this, and it refers to the epoch of the request. */
    uint64_t taken;
};

static uint64_t max_seq(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static bool get_number(const struct json_view *list, size_t i, uint64_t *ret)
{
    const struct json_view *o = &list->v[i];
    int64_t v = json_view_is_integer(o) ? json_view_clamped_i64(o) : -1;

    if (v < 0)
        return false;
    *ret = (uint64_t)v;
    return true;
}

static bool parse_position(const struct json_view *o, uint64_t taken, struct position *ret)
{
    const struct json_view *live = NULL;

    *ret = (struct position){.taken = taken};
    if (JSON_GET(o, NULL, INTO("epoch", &ret->epoch), INTO("cursor", &ret->cursor),
                 INTO("taken", &ret->taken), INTO_ARRAY("live", &live)) < 0 ||
        ret->epoch > INT64_MAX || ret->cursor > INT64_MAX)
        return false;
    if (live == NULL)
        return true;
    return json_view_count(live) == 2 && get_number(live, 0, &ret->window_from) &&
           get_number(live, 1, &ret->window_to) && ret->window_from <= ret->window_to;
}

void lanes_forget(struct uplink_node *n)
{
    n->cursor = n->taken = n->window_from = n->window_to = n->boundary = 0;
    n->rejected.n = 0;
    n->resent_seq = 0;
}

static void set_window(struct uplink_node *n, const struct position *p)
{
    n->window_from = p->window_from;
    n->window_to = p->window_to;
}

/* Merges a reported position into the known one. Two requests can be in flight, so a response may
 * be out of date. The cursor therefore only increases, and the window that is further ahead
 * wins. */
static void merge_position(struct uplink_node *n, const struct position *p)
{
    if (p->cursor > n->cursor)
        n->cursor = p->cursor;
    if (p->window_to > n->window_to || p->window_from > n->window_from)
        set_window(n, p);
    if (n->cursor >= n->window_to)
        n->window_from = n->window_to = 0;
    if (n->cursor >= n->boundary)
        n->boundary = 0;
}

/* Lists in the ledger row the fingerprints of the alerts with a row in (from, to], unsuppressed
 * alerts first, then suppressed alerts, and then resolved alerts. */
static void list_received_alerts(const struct uplink *u, uint64_t from, uint64_t to,
                                 struct ledger_row *ret, struct out *out)
{
    enum { UNSUPPRESSED, SUPPRESSED, RESOLVED };
    size_t room = spool_count_after(u->spool, from, UPLINK_RECEIPT_ALERTS_MAX);
    uint64_t *fps = ARENA_ARRAY(out_arena(out), uint64_t, room);
    struct spool_row row;

    ret->fps = fps;
    for (int part = UNSUPPRESSED; part <= RESOLVED; part++) {
        size_t before = ret->fps_n;

        for (uint64_t at = from;
             ret->fps_n < room && spool_next(u->spool, at + 1, &row) && (at = row.seq) <= to;) {
            int of_row = !row.firing ? RESOLVED : row.suppressed.n > 0 ? SUPPRESSED : UNSUPPRESSED;

            if (of_row == part && str_eq(row.kind, SPOOL_EPISODE))
                fps[ret->fps_n++] = row.fp;
        }
        if (part == SUPPRESSED) {
            ret->firing_n = ret->fps_n;
            ret->ver = ret->fps_n - before;
        }
    }
}

/* Writes a ledger row if the node's cursor has advanced past `before`. The alerts are listed only
 * if the node's position was already known, because otherwise the node may have had them for a long
 * time. */
static void record_receipt(struct uplink *u, struct uplink_node *n, uint64_t before, bool was_known,
                           struct out *out)
{
    struct ledger_row row = {.verdict = LEDGER_RECEIPTED,
                             .node = str_from(n->name),
                             .stream = spool_stream(u->spool),
                             .epoch = spool_epoch(u->spool),
                             .seq = n->cursor};

    if (n->cursor <= before)
        return;
    n->count.receipts++;
    if (was_known)
        list_received_alerts(u, before, n->cursor, &row, out);
    out_ledger(out, &row);
}

/* Raises the body size limit after a batch that timed out turns out to have arrived. In that case
 * the node was slow, not the link. The batch may already have been halved and resent, so the limit
 * becomes four times its size, which is twice the original size. */
static void grow_limit_if_arrived(struct uplink_node *n)
{
    for (size_t k = CHANNEL_BACKLOG; k <= CHANNEL_LIVE; k++) {
        struct channel *c = &n->channels[k];

        if (c->high > n->taken)
            continue;
        n->bytes_max = max_seq(n->bytes_max, 4 * c->bytes);
        c->bytes = 0;
    }
    if (n->bytes_max > UPLINK_BODY_BYTES_MAX)
        n->bytes_max = UPLINK_BODY_BYTES_MAX;
}

/* Applies a position that the node has reported. Raises the epoch if the node knows a newer epoch
 * or rows that this edge lacks. If `exact` is set, the position replaces the known one instead of
 * being merged with it. */
static void apply_position(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                           struct position *p, bool exact, struct now now, struct out *out)
{
    uint64_t local_epoch = spool_epoch(u->spool), before = n->cursor, most;
    bool was_known = n->known;

    if (p->epoch > local_epoch) {
        uplink_raise_epoch(u, p->epoch,
                           "the global node has newer data from this edge than the local database",
                           now, out);
        return;
    }
    if (sent->epoch != local_epoch)
        p->taken = 0;
    if (p->epoch < local_epoch)
        *p = (struct position){.epoch = local_epoch, .taken = p->taken};
    most = max_seq(p->taken, max_seq(p->cursor, p->window_to));
    if (most > spool_high(u->spool) || (!n->known && !exact && most > spool_start_high(u->spool))) {
        uplink_raise_epoch(
            u, p->epoch, "the global node has alert updates that are missing from the local spool",
            now, out);
        return;
    }
    if (!n->known || exact || (sent->epoch == local_epoch && p->cursor < sent->cursor)) {
        if (n->known && p->cursor < n->cursor) {
            OUT_LOG(out, LOG_WARN, "uplink", "global node has lost alert updates; resending them",
                    KV("node", n->name), KV("cursor", p->cursor), KV("was", n->cursor));
            /* The node may have lost incident positions and acknowledgements too, so resend all
             * mirrors before granting it paging duty. */
            edge_mirrors_forget_receipts(u->mirrors, uplink_index(u, n), false);
            n->lost = UINT64_MAX;
        }
        n->known = true;
        n->boundary = 0;
        n->cursor = p->cursor;
        set_window(n, p);
        n->channels[CHANNEL_DIGEST].next_ms = now.mono_ms;
    } else {
        merge_position(n, p);
    }
    n->taken = p->taken;
    grow_limit_if_arrived(n);
    record_receipt(u, n, before, was_known, out);
}

/* Records which row kinds the node supports. If it supports a new kind, the rows of that kind are
 * queued again, because the node has only received voids for them. */
static void learn_kinds(struct uplink *u, struct uplink_node *n, const struct json_view *o,
                        struct now now, struct out *out)
{
    struct spool_rejected *r = &n->rejected, before = *r;
    const struct json_view *kinds = NULL;

    if (JSON_GET(o, NULL, INTO_ARRAY("kinds", &kinds)) < 0 || kinds == NULL)
        return;
    r->kinds_n = 0;
    JSON_VIEW_EACH (kinds, it) {
        struct str kind = json_view_is(it, JSON_STRING) ? it->text : STR_EMPTY;

        if (kind.n <= SPOOL_KIND_CHARS && r->kinds_n < SPOOL_KINDS_MAX &&
            !spool_knows_kind(r, kind))
            str_copy(r->kinds[r->kinds_n++], sizeof(r->kinds[0]), kind);
    }
    for (size_t i = 0; i < r->kinds_n; i++) {
        if (!spool_knows_kind(&before, str_from(r->kinds[i])))
            spool_refresh_kind(u->spool, str_from(r->kinds[i]), now, out);
    }
}

/* A node that has lost rows should not get paging duty yet, because it would page for alerts that
 * have resolved since. */
bool lanes_node_lost_rows(struct uplink_node *n)
{
    if (n->cursor >= n->lost)
        n->lost = 0;
    return n->lost != 0;
}

bool lanes_position(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                    const struct json_view *o, struct now now, struct out *out)
{
    struct position p;

    if (!parse_position(o, n->taken, &p)) {
        u->count.bad_answers++;
        return false;
    }
    learn_kinds(u, n, o, now, out);
    apply_position(u, n, sent, &p, false, now, out);
    return true;
}

/* ---- sending ---- */

static bool has_large_backlog(const struct uplink *u, uint64_t after)
{
    return spool_count_after(u->spool, after, LANES_BACKLOG_ROWS + 1) > LANES_BACKLOG_ROWS;
}

/* Moves the boundary between the backlog lane and the live lane. If many rows are waiting, or the
 * node is back after an outage, the rows before the next priority row (or all rows, if there is
 * none) become backlog, so that later rows can overtake them. The boundary moves only while the
 * live lane is idle, because moving it also moves that lane's window. */
static void set_boundary(struct uplink *u, struct uplink_node *n)
{
    uint64_t top = spool_sendable(u->spool);
    uint64_t sent = n->cursor, next;
    bool late;

    if (n->channels[CHANNEL_LIVE].send_id != 0 || top <= n->cursor)
        return;
    if (n->boundary != 0)
        sent = n->window_to > n->boundary ? n->window_to : n->boundary;
    late = n->boundary == 0 && n->was_down;
    if (late || has_large_backlog(u, sent)) {
        /* Skip the priority rows that the next backlog batch will carry anyway. */
        next = spool_next_priority(u->spool, sent == n->cursor ? sent + n->rows_max + 1 : sent + 1);
        n->boundary = next != 0 && next <= top ? next - 1 : top;
    }
    n->was_down = false;
}

/* Returns the last sequence number for a live batch that starts at `from`. If many rows are
 * waiting, the batch includes only priority rows and the gaps of up to LANES_GAP between them. */
static uint64_t live_end(const struct uplink *u, uint64_t from, uint64_t top)
{
    uint64_t end = from, next;

    if (!has_large_backlog(u, from - 1))
        return top;
    while ((next = spool_next_priority(u->spool, end + 1)) != 0 && next <= top &&
           next - end <= LANES_GAP)
        end = next;
    return end;
}

static void send_batch(struct uplink *u, struct uplink_node *n, enum channel_kind kind,
                       uint64_t from, uint64_t to, bool start, struct now now, struct out *out)
{
    struct channel *c = &n->channels[kind];
    struct json_writer w;
    struct buf b;

    /* End the batch at the last resolved row, because a full node may reject the firing rows after
     * it. */
    if (n->ends.epoch == spool_epoch(u->spool) && from <= n->ends.last && n->ends.last < to)
        to = n->ends.last;
    uplink_open_body(u, &b, &w);
    JSON_PUT(&w, kv_bool("settled", uplink_settled(u, now)),
             KV("lane", kind == CHANNEL_LIVE ? STR("live") : STR("backlog")), KV("start", start));
    buf_add_char(&b, ',');
    to = spool_write_batch(u->spool, from, to, &n->rejected, n->rows_max, n->bytes_max, now, &b,
                           &c->rows);
    json_close_object(&w);
    c->from = from;
    c->high = to;
    n->count.batches++;
    n->count.rows += c->rows;
    uplink_send(u, n, kind, "POST", STR("/federation/v1/batches"), &b, now, out);
}

static void run_backlog(struct uplink *u, struct uplink_node *n, struct now now, struct out *out)
{
    if (n->boundary > n->cursor && channel_idle(&n->channels[CHANNEL_BACKLOG], now) &&
        channel_has_turn(n, now))
        send_batch(u, n, CHANNEL_BACKLOG, n->cursor + 1, n->boundary, false, now, out);
}

/* Makes the remaining priority rows adjacent if they are scattered through a flood. A batch covers
 * a contiguous range, so each of them would otherwise need a separate batch. This runs while the
 * first of them is in flight. */
static void compact_priority_rows(struct uplink *u, uint64_t sent, struct now now, struct out *out)
{
    uint64_t next = spool_next_priority(u->spool, sent + 1);
    uint64_t after = next != 0 ? spool_next_priority(u->spool, next + 1) : 0;

    if (after != 0 && (next - sent > LANES_GAP || after - next > LANES_GAP))
        spool_promote_priority(u->spool, next, now, out);
}

/* Sends the next batch on the live lane. After a long outage, a new critical alert would be sent
 * last if the stream were sent in order. It is therefore sent from two positions at once. The
 * backlog lane covers the rows from the cursor to the boundary, and the live lane covers the rest.
 * When the backlog is done, only the live lane remains. */
static void run_live(struct uplink *u, struct uplink_node *n, struct now now, struct out *out)
{
    uint64_t from = n->cursor + 1, top = spool_sendable(u->spool), end;
    bool start = false;

    if (!channel_idle(&n->channels[CHANNEL_LIVE], now) || !channel_has_turn(n, now))
        return;
    if (n->boundary != 0) {
        /* A window that the node already has is continued if it reaches the boundary, even if it
         * starts earlier. */
        start = n->window_to == 0 || n->window_from > n->boundary + 1 || n->window_to < n->boundary;
        from = start ? n->boundary + 1 : n->window_to + 1;
    }
    if (from > top)
        return;
    end = live_end(u, from, top);
    send_batch(u, n, CHANNEL_LIVE, from, end, start, now, out);
    if (n->boundary != 0 && end < top)
        compact_priority_rows(u, end, now, out);
}

int64_t lanes_run(struct uplink *u, struct uplink_node *n, struct now now, struct out *out)
{
    int64_t wake = TIME_NEVER;

    if (!n->known || n->cursor >= spool_sendable(u->spool))
        return TIME_NEVER;
    set_boundary(u, n);
    run_live(u, n, now, out);
    run_backlog(u, n, now, out);
    for (size_t k = CHANNEL_BACKLOG; k <= CHANNEL_LIVE; k++) {
        if (n->channels[k].send_id == 0 && n->channels[k].next_ms > now.mono_ms)
            wake = min_i64(wake, n->channels[k].next_ms);
    }
    return wake;
}

/* Forgets the rejected rows that the node's cursor has passed, and clears the rejection state if
 * the node seems to have recovered. */
static void prune_rejected(struct uplink_node *n, struct now now)
{
    size_t done = 0;

    while (done < n->rejected.n && n->rejected.v[done] <= n->cursor)
        done++;
    n->rejected.n -= done;
    memmove(n->rejected.v, n->rejected.v + done, n->rejected.n * sizeof(*n->rejected.v));
    if ((n->resent_seq != 0 && n->cursor >= n->resent_seq) ||
        now.mono_ms - n->rejected_ms > UPLINK_REJECTED_MS)
        n->rejected_ms = 0; /* the node has accepted the resent rows, or has rejected none lately */
}

/* Returns the sequence number up to which the node has all rows, stored or not. A node whose disk
 * is full or hung can still page from memory. */
static uint64_t received_up_to(const struct uplink_node *n)
{
    return max_seq(n->taken, n->cursor);
}

void lanes_watch(const struct uplink *u, struct uplink_node *n, struct now now)
{
    uint64_t at = received_up_to(n);
    struct spool_row row;

    if (n->rejected_ms != 0)
        prune_rejected(n, now);

    /* If no row is left above the floor, the node lacks only withdrawn probes. */
    if (!n->known || at >= spool_sendable(u->spool) ||
        (at >= spool_floor(u->spool) && !spool_next(u->spool, at + 1, &row)))
        n->stuck_since_ms = TIME_NEVER;
    else if (n->stuck_since_ms == TIME_NEVER || at != n->stuck_at)
        n->stuck_since_ms = now.mono_ms;
    n->stuck_at = at;
}

bool lanes_left_behind(const struct uplink *u, const struct uplink_node *n, struct now now)
{
    /* Time during which the node was unreachable does not count as being stuck. */
    int64_t since_ms =
        max_i64(n->stuck_since_ms, u->duty.nodes[uplink_index(u, n)].answers_since_ms);

    if (n->stuck_since_ms == TIME_NEVER || now.mono_ms < since_ms + UPLINK_STUCK_MS)
        return false;
    for (size_t i = 0; i < u->nodes_n; i++) {
        const struct edge_duty_node *d = &u->duty.nodes[i];

        /* Use the age of the token, so that one lost heartbeat does not rule out the other node. */
        if (u->nodes[i]->known && received_up_to(u->nodes[i]) > received_up_to(n) && d->has_token &&
            !d->released && now.mono_ms - d->token_at_ms <= DUTY_TOKEN_AGE_MAX_MS)
            return true;
    }
    return false;
}

/* ---- responses ---- */

static void handle_need_base(struct uplink *u, struct uplink_node *n, struct channel *c,
                             const struct channel *sent, const struct json_view *o, struct now now,
                             struct out *out)
{
    struct position p;

    n->count.need_base++;
    OUT_LOG(out, LOG_WARN, "uplink",
            "global node expects a different position in the spool; resuming from there",
            KV("node", n->name), KV("ours", n->cursor));
    if (!parse_position(o, 0, &p)) {
        u->count.bad_answers++;
        channel_hold(c, UPLINK_HOLD_MS, now);
        return;
    }
    if (c->fails > 0)
        channel_fail(u, c, now);
    else
        c->fails = 1; /* retry immediately, but back off if this response repeats */
    p.window_from = p.window_to = 0;
    if (sent->epoch == spool_epoch(u->spool))
        apply_position(u, n, sent, &p, true, now, out);
}

static void handle_fenced(struct uplink *u, struct uplink_node *n, const struct json_view *o,
                          struct now now, struct out *out)
{
    uint64_t epoch = 0;

    n->count.fenced++;
    if (JSON_GET(o, NULL, INTO("epoch", &epoch)) < 0 || epoch > INT64_MAX) {
        u->count.bad_answers++;
        return;
    }
    if (epoch >= spool_epoch(u->spool))
        uplink_raise_epoch(
            u, epoch, "the global node rejected this edge's alert updates as outdated", now, out);
}

/* Skips a row that the node has rejected, so that it does not block the others. The node is sent a
 * void instead. While the alert is firing, digests resend it under a new sequence number, in case
 * the node has been upgraded. If `seq` is 0, the node did not name the row, and it is found by
 * halving the batch. Returns false if no row of the batch can be the cause. */
static bool skip_rejected_row(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                              uint64_t seq, struct str why, struct now now, struct out *out)
{
    uint64_t from = sent->from;
    struct spool_row row = {0};
    size_t at = n->rejected.n;

    if (seq == 0 && sent->rows > 1) {
        n->rows_max = sent->rows / 2;
        return true;
    }
    while (spool_next(u->spool, seq != 0 ? seq : from, &row) &&
           spool_is_rejected(&n->rejected, row.seq) && seq == 0)
        from = row.seq + 1;
    if (sent->rows == 0 || row.seq > sent->high || row.seq < sent->from ||
        (seq != 0 && row.seq != seq) || spool_is_rejected(&n->rejected, row.seq))
        return false;
    seq = row.seq;
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_ROW_REJECTED,
                                         .node = str_from(n->name),
                                         .fp = row.fp,
                                         .seq = seq,
                                         .cause = why});
    (void)VEC_PUSH(&n->rejected);
    for (; at > 0 && n->rejected.v[at - 1] > seq; at--)
        n->rejected.v[at] = n->rejected.v[at - 1];
    n->rejected.v[at] = seq;
    n->rows_max = UPLINK_BATCH_ROWS;
    if (n->rejected_ms == 0)
        n->rejected_since_ms = now.mono_ms;
    n->rejected_ms = now.mono_ms;
    n->resent_seq = 0;
    return true;
}

/* Handles a node that has too many firing alerts. Only resolutions can free space there, but they
 * may be queued behind the rejected batch, so the batch's firing rows are moved behind them.
 * Resolutions that arrive later wait for the next round, because otherwise each of them would move
 * all waiting rows. Returns false if reordering would not help. */
static bool send_resolves_first(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                                struct now now, struct out *out)
{
    struct spool_row row;

    if (sent->epoch != spool_epoch(u->spool))
        return false;
    if (n->ends.epoch != sent->epoch)
        n->ends = (struct resolves_first){.epoch = sent->epoch};
    if (n->ends.last < sent->from && now.mono_ms >= n->ends.again_ms) {
        for (uint64_t from = sent->from; spool_next(u->spool, from, &row); from = row.seq + 1)
            n->ends.last = row.firing ? n->ends.last : row.seq;
        if (n->ends.last >= sent->from)
            n->ends.again_ms = now.mono_ms + UPLINK_BACKOFF_MAX_MS;
    }
    if (n->ends.last < sent->from)
        return false;
    return spool_requeue_firing(u->spool, sent->from,
                                sent->high < n->ends.last ? sent->high : n->ends.last, now,
                                out) > 0 ||
           sent->high > n->ends.last;
}

/* Turns a live batch that a full node has rejected into backlog. The node may still have room for
 * fewer alerts, so later rows should not wait behind this batch. */
static void demote_to_backlog(const struct uplink *u, struct uplink_node *n,
                              const struct channel *c, const struct channel *sent)
{
    if (c == &n->channels[CHANNEL_LIVE] && sent->rows > 1 && sent->epoch == spool_epoch(u->spool) &&
        sent->high > max_seq(n->cursor, n->boundary))
        n->boundary = sent->high;
}

static void handle_rejection(struct uplink *u, struct uplink_node *n, struct channel *c,
                             const struct channel *sent, const struct engine_delivery *d,
                             const struct json_view *o, struct now now, struct out *out)
{
    struct str error = STR_EMPTY, detail = STR_EMPTY;
    uint64_t seq = 0;
    bool is_error = true;

    if (JSON_GET(o, NULL, INTO("error", &error), INTO("detail", &detail)) < 0)
        error = STR("?");
    (void)!JSON_GET(o, NULL, INTO("seq", &seq));
    if (d->status == 403)
        n->count.foreign++;
    else if (d->status == 422)
        n->count.unknown_kind++;
    else if (d->status == 400)
        n->count.bad_request++;
    else if (d->status == 503)
        n->count.not_stored++;
    else
        n->count.other++;
    if (d->status == 413 && sent->rows > 1) {
        n->rows_max = sent->rows / 2;
        is_error = false;
    } else if ((d->status == 400 || d->status == 422) &&
               skip_rejected_row(u, n, sent, d->status == 422 ? seq : 0, error, now, out)) {
        channel_ok(c, now);
    } else if (str_eq_c(error, "too_many_members") && send_resolves_first(u, n, sent, now, out)) {
        channel_ok(c, now);
        is_error = false;
    } else if (d->status == 503 || d->status == 429 || d->status >= 500) {
        channel_fail(u, c, now);
        if (d->retry_after_ms >= 0)
            channel_hold(c, clamp_i64(d->retry_after_ms, 0, UPLINK_HOLD_MS), now);
        if (str_eq_c(error, "too_many_members"))
            demote_to_backlog(u, n, c, sent);
        is_error = false;
    } else {
        channel_hold(c, UPLINK_HOLD_MS, now);
    }
    OUT_LOG(out, is_error ? LOG_ERROR : LOG_WARN, "uplink",
            "global node rejected a batch of alert updates", KV("node", n->name),
            KV("status", d->status), KV("error", error), KV("detail", detail), KV("seq", seq),
            KV("to", sent->high));
}

static void handle_success(struct uplink *u, struct uplink_node *n, struct channel *c,
                           const struct channel *sent, const struct json_view *o, struct now now,
                           struct out *out)
{
    bool understood = true;

    if (sent->epoch == spool_epoch(u->spool))
        understood = lanes_position(u, n, sent, o, now, out);
    /* Back off if the response shows no progress, to avoid a busy loop. */
    if (understood && (sent->epoch != spool_epoch(u->spool) || n->cursor >= sent->high ||
                       n->window_to >= sent->high))
        channel_ok(c, now);
    else
        channel_fail(u, c, now);
}

void lanes_answered(struct uplink *u, struct uplink_node *n, enum channel_kind kind,
                    const struct channel *sent, const struct engine_delivery *d, struct now now,
                    struct out *out)
{
    struct channel *c = &n->channels[kind];
    const struct json_view *o = uplink_answer(u, n, d->body, out);
    struct str error = STR_EMPTY;

    if (o != NULL && d->status == 200) {
        handle_success(u, n, c, sent, o, now, out);
    } else if (o != NULL && d->status == 409 && JSON_GET(o, NULL, INTO("error", &error)) == 0) {
        if (str_eq_c(error, "fenced"))
            handle_fenced(u, n, o, now, out);
        else
            handle_need_base(u, n, c, sent, o, now, out);
    } else {
        handle_rejection(u, n, c, sent, d, o, now, out);
    }
}
