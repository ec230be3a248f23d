#include "edge/core/uplink/batches.h"

#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/spool/spool_row.h"
#include "edge/core/uplink/mirror_cache.h"
#include "edge/core/uplink/paging_duty.h"
#include "edge/core/uplink/uplink_internal.h"

#include <assert.h>

#define LANES_MUCH 500 /* rows: what comes now need not wait for them */
#define LANES_GAP 50

/* What an answer says of where a node is with the stream. */
struct position {
    uint64_t epoch, cursor, window_from, window_to;
    uint64_t taken; /* of the epoch at sending, durable or not; only heartbeats tell */
};

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static bool get_number(struct json_object *list, size_t i, uint64_t *ret)
{
    struct json_object *o = json_object_array_get_idx(list, i);
    int64_t v = json_object_is_type(o, json_type_int) ? json_object_get_int64(o) : -1;

    if (v < 0)
        return false;
    *ret = (uint64_t)v;
    return true;
}

static bool parse_position(struct json_object *o, uint64_t taken, struct position *ret)
{
    struct json_object *live = NULL;

    *ret = (struct position){.taken = taken};
    if (JSON_GET(o, NULL, INTO("epoch", &ret->epoch), INTO("cursor", &ret->cursor),
                 INTO("taken", &ret->taken), INTO_ARRAY("live", &live)) < 0 ||
        ret->epoch > INT64_MAX || ret->cursor > INT64_MAX)
        return false;
    if (live == NULL)
        return true;
    return json_object_array_length(live) == 2 && get_number(live, 0, &ret->window_from) &&
           get_number(live, 1, &ret->window_to) && ret->window_from <= ret->window_to;
}

void lanes_forget(struct uplink_node *n)
{
    n->cursor = n->taken = n->window_from = n->window_to = n->boundary = 0;
    n->refused.n = 0;
    n->offered = 0;
}

static void set_window(struct uplink_node *n, const struct position *p)
{
    n->window_from = p->window_from;
    n->window_to = p->window_to;
}

/* Takes over what is newer. Two requests may be under way, so an answer can be older than what we
 * know: a cursor only grows, and of two windows the later one is the newer. */
static void merge(struct uplink_node *n, const struct position *p)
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

/* The alerts whose rows it has taken since, those that fire first. */
static void name_taken(const struct uplink *u, uint64_t from, uint64_t to, struct ledger_row *ret,
                       struct out *out)
{
    size_t room = spool_count_after(u->spool, from, UPLINK_TAKEN_MAX);
    uint64_t *fps = ARENA_ARRAY(out_arena(out), uint64_t, room);
    struct spool_row row;

    ret->fps = fps;
    for (int ended = 0; ended < 2; ended++) {
        for (uint64_t at = from;
             ret->fps_n < room && spool_next(u->spool, at + 1, &row) && (at = row.seq) <= to;) {
            if (row.firing == (ended == 0) && str_eq(row.kind, SPOOL_EPISODE))
                fps[ret->fps_n++] = row.fp;
        }
        if (ended == 0)
            ret->firing_n = ret->fps_n;
    }
}

/* was_known: of a node that was not, it has only been learnt what it has. */
static void receipted(struct uplink *u, struct uplink_node *n, uint64_t before, bool was_known,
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
        name_taken(u, before, n->cursor, &row, out);
    out_ledger(out, &row);
}

/* What arrived was not too long for the link, however long the node takes to answer it. It has been
 * halved for that perhaps, and sent again: so twice as long as it was before. */
static void fit_arrived(struct uplink_node *n)
{
    for (size_t k = CHANNEL_BACKLOG; k <= CHANNEL_LIVE; k++) {
        struct channel *c = &n->channels[k];

        if (c->high > n->taken)
            continue;
        n->bytes_max = later(n->bytes_max, 4 * c->bytes);
        c->bytes = 0;
    }
    if (n->bytes_max > UPLINK_BODY_BYTES_MAX)
        n->bytes_max = UPLINK_BODY_BYTES_MAX;
}

/* exact: the answer is the truth, whatever we believed. */
static void take_position(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                          struct position *p, bool exact, struct now now, struct out *out)
{
    uint64_t ours = spool_epoch(u->spool), before = n->cursor, most;
    bool was_known = n->known;

    if (p->epoch > ours) {
        uplink_raise_epoch(u, p->epoch, "a newer epoch was seen there", now, out);
        return;
    }
    if (sent->epoch != ours)
        p->taken = 0;
    if (p->epoch < ours)
        *p = (struct position){.epoch = ours, .taken = p->taken};
    most = later(p->taken, later(p->cursor, p->window_to));
    if (most > spool_high(u->spool) || (!n->known && !exact && most > spool_start_high(u->spool))) {
        uplink_raise_epoch(u, p->epoch, "rows known there are missing here", now, out);
        return;
    }
    if (!n->known || exact || (sent->epoch == ours && p->cursor < sent->cursor)) {
        if (n->known && p->cursor < n->cursor) {
            OUT_LOG(out, LOG_WARN, "uplink", "global node has lost rows, sending them again",
                    KV("node", n->name), KV("cursor", p->cursor), KV("was", n->cursor));
            /* Positions and acks as well, before it is granted duty. */
            edge_mirrors_forget_receipts(u->mirrors, uplink_index(u, n), false);
            n->lost = UINT64_MAX;
        }
        n->known = true;
        n->boundary = 0;
        n->cursor = p->cursor;
        set_window(n, p);
        n->channels[CHANNEL_DIGEST].next_ms = now.mono_ms;
    } else {
        merge(n, p);
    }
    n->taken = p->taken;
    fit_arrived(n);
    receipted(u, n, before, was_known, out);
}

/* A node says which kinds of rows it knows. In place of others it has had voids. */
static void learn_kinds(struct uplink *u, struct uplink_node *n, struct json_object *o,
                        struct now now, struct out *out)
{
    struct spool_refused *r = &n->refused, before = *r;
    struct json_object *kinds = NULL;

    if (json_get_array(o, "kinds", &kinds, NULL) < 0 || kinds == NULL)
        return;
    r->kinds_n = 0;
    JSON_EACH (kinds, it) {
        struct str kind = json_object_is_type(it.o, json_type_string) ? json_str(it.o) : STR_EMPTY;

        if (kind.n <= SPOOL_KIND_CHARS && r->kinds_n < SPOOL_KINDS_MAX &&
            !spool_knows_kind(r, kind))
            (void)snprintf(r->kinds[r->kinds_n++], sizeof(r->kinds[0]), STR_FMT, STR_ARG(kind));
    }
    for (size_t i = 0; i < r->kinds_n; i++) {
        if (!spool_knows_kind(&before, str_from(r->kinds[i])))
            spool_refresh_kind(u->spool, str_from(r->kinds[i]), now, out);
    }
}

/* Granted the duty it would page what has ended since. */
bool lanes_are_lost(struct uplink_node *n)
{
    if (n->cursor >= n->lost)
        n->lost = 0;
    return n->lost != 0;
}

bool lanes_position(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                    struct json_object *o, struct now now, struct out *out)
{
    struct position p;

    if (!parse_position(o, n->taken, &p)) {
        u->count.bad_answers++;
        return false;
    }
    learn_kinds(u, n, o, now, out);
    take_position(u, n, sent, &p, false, now, out);
    return true;
}

/* ---- sending ---- */

static bool is_much(const struct uplink *u, uint64_t after)
{
    return spool_count_after(u->spool, after, LANES_MUCH + 1) > LANES_MUCH;
}

/* When much waits it becomes backlog, up to the next row that is new and no part of the flood: that
 * one, or else what comes now, overtakes it on the live lane. Only while the live lane is idle,
 * since its window moves. */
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
    if (late || is_much(u, sent)) {
        /* the backlog's next batch has what is new at its front, too */
        next = spool_first_from(u->spool, sent == n->cursor ? sent + n->rows_max + 1 : sent + 1);
        n->boundary = next != 0 && next <= top ? next - 1 : top;
    }
    n->was_down = false;
}

/* Of much that waits the live lane takes only what is new, and what lies between when it is little.
 */
static uint64_t live_end(const struct uplink *u, uint64_t from, uint64_t top)
{
    uint64_t end = from, next;

    if (!is_much(u, from - 1))
        return top;
    while ((next = spool_first_from(u->spool, end + 1)) != 0 && next <= top &&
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

    if (n->ends.epoch == spool_epoch(u->spool) && from <= n->ends.last && n->ends.last < to)
        to = n->ends.last; /* what fires behind them may be refused */
    uplink_open_body(u, &b, &w);
    JSON_PUT(&w, kv_bool("settled", uplink_settled(u, now)),
             KV("lane", kind == CHANNEL_LIVE ? STR("live") : STR("backlog")), KV("start", start));
    buf_add_char(&b, ',');
    to =
        spool_write_batch(u->spool, from, to, &n->refused, n->rows_max, n->bytes_max, &b, &c->rows);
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

/* A batch is one piece of the stream, and a flood lies between what is new in it. While the first
 * of that is under way, the rest is put side by side. */
static void gather(struct uplink *u, uint64_t sent, struct now now, struct out *out)
{
    uint64_t next = spool_first_from(u->spool, sent + 1);
    uint64_t after = next != 0 ? spool_first_from(u->spool, next + 1) : 0;

    if (after != 0 && (next - sent > LANES_GAP || after - next > LANES_GAP))
        spool_bring_forward(u->spool, next, now, out);
}

/* What is new passes what has waited: behind an outage of hours a new critical alert would else
 * come last. So the stream is sent from two places at once, the backlog from the cursor up to the
 * boundary, and the live lane from there on. Once the two have met there is one lane again. */
static void run_live(struct uplink *u, struct uplink_node *n, struct now now, struct out *out)
{
    uint64_t from = n->cursor + 1, top = spool_sendable(u->spool), end;
    bool start = false;

    if (!channel_idle(&n->channels[CHANNEL_LIVE], now) || !channel_has_turn(n, now))
        return;
    if (n->boundary != 0) {
        /* a window that the global kept from before may begin further back */
        start = n->window_to == 0 || n->window_from > n->boundary + 1 || n->window_to < n->boundary;
        from = start ? n->boundary + 1 : n->window_to + 1;
    }
    if (from > top)
        return;
    end = live_end(u, from, top);
    send_batch(u, n, CHANNEL_LIVE, from, end, start, now, out);
    if (n->boundary != 0 && end < top)
        gather(u, end, now, out);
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

/* What lies behind the cursor need not be remembered. */
static void sweep_refused(struct uplink_node *n, struct now now)
{
    size_t done = 0;

    while (done < n->refused.n && n->refused.v[done] <= n->cursor)
        done++;
    n->refused.n -= done;
    memmove(n->refused.v, n->refused.v + done, n->refused.n * sizeof(*n->refused.v));
    if ((n->offered != 0 && n->cursor >= n->offered) ||
        now.mono_ms - n->refused_ms > UPLINK_REFUSED_MS)
        n->refused_ms = 0; /* it takes them by now */
}

/* A node whose disk is full or hangs pages from memory. */
static uint64_t has_up_to(const struct uplink_node *n)
{
    return later(n->taken, n->cursor);
}

void lanes_watch(const struct uplink *u, struct uplink_node *n, struct now now)
{
    uint64_t at = has_up_to(n);

    if (n->refused_ms != 0)
        sweep_refused(n, now);

    if (!n->known || at >= spool_sendable(u->spool))
        n->stuck_since_ms = TIME_NEVER;
    else if (n->stuck_since_ms == TIME_NEVER || at != n->stuck_at)
        n->stuck_since_ms = now.mono_ms;
    n->stuck_at = at;
}

bool lanes_left_behind(const struct uplink *u, const struct uplink_node *n, struct now now)
{
    /* While it did not answer it could take nothing. */
    int64_t since_ms =
        max_i64(n->stuck_since_ms, u->duty.nodes[uplink_index(u, n)].answers_since_ms);

    if (n->stuck_since_ms == TIME_NEVER || now.mono_ms < since_ms + UPLINK_STUCK_MS)
        return false;
    for (size_t i = 0; i < u->nodes_n; i++) {
        const struct edge_duty_node *d = &u->duty.nodes[i];

        /* one lost heartbeat is no absence */
        if (u->nodes[i]->known && has_up_to(u->nodes[i]) > has_up_to(n) && d->has_token &&
            !d->released && now.mono_ms - d->token_at_ms <= DUTY_TOKEN_AGE_MAX_MS)
            return true;
    }
    return false;
}

/* ---- answers ---- */

static void need_base(struct uplink *u, struct uplink_node *n, struct channel *c,
                      const struct channel *sent, struct json_object *o, struct now now,
                      struct out *out)
{
    struct position p;

    n->count.need_base++;
    OUT_LOG(out, LOG_WARN, "uplink", "global node wants rows from another place",
            KV("node", n->name), KV("ours", n->cursor));
    if (!parse_position(o, 0, &p)) {
        u->count.bad_answers++;
        channel_hold(c, UPLINK_HOLD_MS, now);
        return;
    }
    if (c->fails > 0)
        channel_fail(u, c, now);
    else
        c->fails = 1; /* at once, unless it says so again */
    p.window_from = p.window_to = 0;
    if (sent->epoch == spool_epoch(u->spool))
        take_position(u, n, sent, &p, true, now, out);
}

static void fenced(struct uplink *u, struct uplink_node *n, struct json_object *o, struct now now,
                   struct out *out)
{
    uint64_t epoch = 0;

    n->count.fenced++;
    if (json_get_u64(o, "epoch", &epoch, NULL) < 0 || epoch > INT64_MAX) {
        u->count.bad_answers++;
        return;
    }
    if (epoch >= spool_epoch(u->spool))
        uplink_raise_epoch(u, epoch, "fenced by a global node", now, out);
}

/* One row that the node does not take holds no other one up: it gets a void in its place, and the
 * row, as long as it fires, with the next digests under a new seq: by then the node may be another
 * version. The row is named, or looked for by halves. False: it is none of the rows. */
static bool leave_out(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                      uint64_t seq, struct str why, struct now now, struct out *out)
{
    uint64_t from = sent->from;
    struct spool_row row = {0};
    size_t at = n->refused.n;

    if (seq == 0 && sent->rows > 1) {
        n->rows_max = sent->rows / 2;
        return true;
    }
    while (spool_next(u->spool, seq != 0 ? seq : from, &row) &&
           spool_is_refused(&n->refused, row.seq) && seq == 0)
        from = row.seq + 1;
    if (sent->rows == 0 || row.seq > sent->high || row.seq < sent->from ||
        (seq != 0 && row.seq != seq) || spool_is_refused(&n->refused, row.seq))
        return false;
    seq = row.seq;
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_NOT_TAKEN,
                                         .node = str_from(n->name),
                                         .fp = row.fp,
                                         .seq = seq,
                                         .cause = why});
    (void)VEC_PUSH(&n->refused);
    for (; at > 0 && n->refused.v[at - 1] > seq; at--)
        n->refused.v[at] = n->refused.v[at - 1];
    n->refused.v[at] = seq;
    n->rows_max = UPLINK_BATCH_ROWS;
    if (n->refused_ms == 0)
        n->refused_since_ms = now.mono_ms;
    n->refused_ms = now.mono_ms;
    n->offered = 0;
    return true;
}

/* A full node has room again when it hears of ends, and these may lie behind what it refuses. So
 * what fires in the batch goes behind them. Later ends wait for the next time: else each would move
 * all that waits. False: that changes nothing. */
static bool let_ends_pass(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                          struct now now, struct out *out)
{
    struct spool_row row;

    if (sent->epoch != spool_epoch(u->spool))
        return false;
    if (n->ends.epoch != sent->epoch)
        n->ends = (struct ends_ahead){.epoch = sent->epoch};
    if (n->ends.last < sent->from && now.mono_ms >= n->ends.again_ms) {
        for (uint64_t from = sent->from; spool_next(u->spool, from, &row); from = row.seq + 1)
            n->ends.last = row.firing ? n->ends.last : row.seq;
        if (n->ends.last >= sent->from)
            n->ends.again_ms = now.mono_ms + UPLINK_BACKOFF_MAX_MS;
    }
    if (n->ends.last < sent->from)
        return false;
    return spool_put_back(u->spool, sent->from,
                          sent->high < n->ends.last ? sent->high : n->ends.last, now, out) > 0 ||
           sent->high > n->ends.last;
}

/* The node may have room for fewer than these: they become backlog, so that what comes later need
 * not wait behind them. */
static void let_later_pass(const struct uplink *u, struct uplink_node *n, const struct channel *c,
                           const struct channel *sent)
{
    if (c == &n->channels[CHANNEL_LIVE] && sent->rows > 1 && sent->epoch == spool_epoch(u->spool) &&
        sent->high > later(n->cursor, n->boundary))
        n->boundary = sent->high;
}

static void refused(struct uplink *u, struct uplink_node *n, struct channel *c,
                    const struct channel *sent, const struct engine_delivery *d,
                    struct json_object *o, struct now now, struct out *out)
{
    struct str error = STR_EMPTY, detail = STR_EMPTY;
    uint64_t seq = 0;
    bool ours = true;

    if (JSON_GET(o, NULL, INTO("error", &error), INTO("detail", &detail)) < 0)
        error = STR("?");
    (void)!json_get_u64(o, "seq", &seq, NULL);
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
        ours = false;
    } else if ((d->status == 400 || d->status == 422) &&
               leave_out(u, n, sent, d->status == 422 ? seq : 0, error, now, out)) {
        channel_ok(c, now);
    } else if (str_eq_c(error, "too_many_members") && let_ends_pass(u, n, sent, now, out)) {
        channel_ok(c, now);
        ours = false;
    } else if (d->status == 503 || d->status == 429 || d->status >= 500) {
        channel_fail(u, c, now);
        if (d->retry_after_ms >= 0)
            channel_hold(c, clamp_i64(d->retry_after_ms, 0, UPLINK_HOLD_MS), now);
        if (str_eq_c(error, "too_many_members"))
            let_later_pass(u, n, c, sent);
        ours = false;
    } else {
        channel_hold(c, UPLINK_HOLD_MS, now);
    }
    OUT_LOG(out, ours ? LOG_ERROR : LOG_WARN, "uplink", "global node refuses a batch",
            KV("node", n->name), KV("status", d->status), KV("error", error), KV("detail", detail),
            KV("seq", seq), KV("to", sent->high));
}

static void accepted(struct uplink *u, struct uplink_node *n, struct channel *c,
                     const struct channel *sent, struct json_object *o, struct now now,
                     struct out *out)
{
    bool understood = true;

    if (sent->epoch == spool_epoch(u->spool))
        understood = lanes_position(u, n, sent, o, now, out);
    /* An answer that moves nothing must not make us spin. */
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
    struct json_object *o = uplink_answer(u, n, d->body, out);
    struct str error = STR_EMPTY;

    if (o != NULL && d->status == 200) {
        accepted(u, n, c, sent, o, now, out);
    } else if (o != NULL && d->status == 409 && json_get_str(o, "error", &error, NULL) == 0) {
        if (str_eq_c(error, "fenced"))
            fenced(u, n, o, now, out);
        else
            need_base(u, n, c, sent, o, now, out);
    } else {
        refused(u, n, c, sent, d, o, now, out);
    }
    json_object_put(o);
}
